/** Passes each message from another replica to the part of this one that handles it. */
import type { Logger } from '../base/log.js'
import type { Applied } from './applied.js'
import type { Forwarding } from './forwarding.js'
import { keepEntries, type PeerMessage } from './peer-message.js'
import type { Peers } from './peers.js'
import type { Proposals } from './proposals.js'
import type { RaftNode } from './raft/node.js'
import type { Message } from './raft/types.js'
import type { Admissions } from './repair/admissions.js'
import { ordinalOf } from './repair/member-id.js'
import type { RestartGuard } from './restart-guard.js'
import type { SentSnapshots } from './sent-snapshots.js'
import type { Slabs } from './slabs.js'
import type { Snapshots } from './snapshots.js'
import type { Ticker } from './ticker.js'

/** `sender` is the other replica's ordinal. */
export type PeerInbox = (sender: number, message: PeerMessage) => void

interface Recipients {
  readonly node: Pick<RaftNode, 'step' | 'status' | 'reportLogLost'>
  readonly ticker: Pick<Ticker, 'receive'>
  readonly guard: Pick<RestartGuard, 'receive' | 'hasNoLog' | 'pass'>
  readonly forwarding: Pick<Forwarding, 'receive' | 'refused'>
  readonly proposals: Pick<Proposals, 'refused'>
  readonly admissions: Pick<Admissions, 'receive'>
  readonly snapshots: Pick<Snapshots, 'fetch'>
  readonly snapshotsSent: Pick<SentSnapshots, 'settle'>
  takeSnapshot(): void
}

interface LocalMember {
  readonly member: number
  readonly applied: Pick<Applied, 'index'>
  readonly peers: Pick<Peers, 'send'>
  readonly slabs: Slabs
  readonly log: Logger
}

export function createPeerInbox(
  { member, applied, peers, slabs, log }: LocalMember,
  { node, ticker, guard, forwarding, proposals, admissions, snapshots, snapshotsSent, takeSnapshot }: Recipients,
): PeerInbox {
  /**
   * A heartbeat commits only entries that this replica has acknowledged. If they are missing, the disk has lost synced writes. Raft assumes
   * that this cannot happen, and would fail an assertion on every heartbeat from this leader.
   */
  function reportLostEntries(leader: number, commit: number): boolean {
    if (commit <= applied.index) return false
    const { lastIndex } = node.status()
    if (commit <= lastIndex) return false
    log.warn('The disk has lost acknowledged log entries; the leader will send them again', { lastIndex, commit })
    peers.send(leader, { type: 'logLost', member, lastIndex })
    return true
  }

  function step(sender: number, message: Message): void {
    if (message.type === 'heartbeat' && reportLostEntries(sender, message.commit)) return
    if (message.type === 'snapshot') snapshots.fetch(message)
    else node.step(keepEntries(message, slabs))
  }

  return (sender, message) => {
    ticker.receive(sender, message)
    switch (message.type) {
      case 'quiesce':
      case 'quiesced':
      case 'wake':
        return
      case 'forward':
        return forwarding.receive(sender, message)
      case 'refused':
        forwarding.refused(sender)
        return proposals.refused(message.life, message.numbers)
      case 'snapshotResult':
        // The snapshot was damaged on this disk or in transit. A new one helps in either case.
        if (message.damaged) takeSnapshot()
        return snapshotsSent.settle(sender, message.index, message.ok)
      case 'logLost':
        return node.reportLogLost(message.member, message.lastIndex)
      case 'positionRequest':
      case 'position':
        return guard.receive(sender, message)
      case 'join':
        guard.hasNoLog(sender)
        return admissions.receive(sender, message)
      case 'census':
      case 'admitted':
      case 'stillMember':
      case 'replaced':
        return admissions.receive(sender, message)
      default:
        if (message.to !== member || ordinalOf(message.from) !== sender) return
        return guard.pass(message, () => step(sender, message))
    }
  }
}
