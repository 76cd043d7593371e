/**
 * The state of a replica without a usable log, because its disk is new, wiped or damaged. It has forgotten its votes and entries, and
 * voting again under its old id could lose acknowledged writes. So it asks to join as a new member. The leader (admissions.ts) replaces the
 * old member with a learner under a new id. The replica creates an empty log with that id and restarts. Raft then catches it up like any
 * lagging member, and it is promoted to voter.
 *
 * A new cluster has no leader to admit anyone. Each replica reports that its disk is empty (a 'census'), and becomes a founding member once
 * it has heard the same from all others. A replica with damaged or quarantined data reports 'lost' instead, so losing all data that way
 * never starts an empty cluster.
 */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { ReplicaSettings } from '../config.js'
import type { Disk } from '../disk.js'
import type { PeerMessage } from '../peer-message.js'
import type { StoreProtocol } from '../protocol.js'
import { openWal } from '../wal.js'
import { quarantine } from './quarantine.js'

export interface JoiningOptions {
  readonly settings: ReplicaSettings
  readonly disk: Disk
  /** 'empty' means that the disk shows no trace of an earlier log. */
  readonly state: 'empty' | 'lost'
  /** A human-readable explanation of why there is no log. */
  readonly reason: string
  /** False if the disk holds foreign or incompatible data. The data is left untouched, and the replica stays out until an operator acts. */
  readonly mayJoin: boolean
}

export interface Joining {
  receive(from: string, messages: readonly PeerMessage[]): void
  /** The error with which all requests are rejected. */
  refusal(): CodedError
  inspect(): Readonly<Record<string, unknown>>
  close(): Promise<void>
}

export function createJoining(context: Context, { settings, disk, state, reason, mayJoin }: JoiningOptions): Joining {
  const others = settings.peers.filter(({ id }) => id !== settings.id)
  /** Identifies this attempt in the leader's response. */
  const attempt = context.ids.uid()
  /** The log state that each other replica has reported. */
  const census = new Map<number, string>()
  let isCreatingLog = false

  const cast = (name: string, message: PeerMessage): void => context.actor<StoreProtocol>(name).cast('raft', { messages: [message] })
  const requestJoin = (name: string): void => {
    if (mayJoin && !isCreatingLog) cast(name, { type: 'join', attempt, state })
  }

  function createLog(member: number): void {
    if (isCreatingLog) return
    isCreatingLog = true
    context.log.info('Creating a new log', { member, reason })
    context.spawn('create a log', async () => {
      await quarantine(disk)
      const { wal } = await openWal(disk, { replica: settings.id, member, cluster: settings.cluster })
      await wal.close()
      // The next incarnation opens the new log.
      context.finish()
    })
  }

  function receiveOne(ordinal: number, name: string, message: PeerMessage): void {
    if (message.type === 'join') {
      census.set(ordinal, message.state)
      cast(name, { type: 'census', state })
    } else if (message.type === 'census') census.set(ordinal, message.state)
    else if (message.type === 'admitted' && message.attempt === attempt) return createLog(message.member)
    else return
    const allAreNew = others.every(({ id }) => ['empty', 'founding'].includes(census.get(id) ?? ''))
    if (mayJoin && state === 'empty' && allAreNew) createLog(settings.id)
  }

  for (const { name } of others)
    context.monitor(name, ({ type }) => {
      if (type === 'up') requestJoin(name)
    })
  context.clock.every(settings.electionTicks * settings.tickMs, () => {
    for (const { name } of others) requestJoin(name)
  })
  if (mayJoin) context.log.warn('No usable log; requesting to join as a new member', { reason })
  else context.log.error('Not joining the cluster: the log is incompatible', { reason })

  return {
    receive(from, messages) {
      const peer = others.find(({ name }) => name === from)
      if (peer) for (const message of messages) receiveOne(peer.id, from, message)
    },
    refusal: () => new CodedError('NoLeader', `This replica is not a member yet: ${reason}`, { details: { joining: true, reason } }),
    inspect: () => ({ joining: true, state, reason, census: Object.fromEntries(census) }),
    close: () => disk.close(),
  }
}
