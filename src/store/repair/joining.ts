/**
 * A replica without a log that could be used: its disk is new, was wiped, or is damaged. It must not vote: what it once promised, a
 * vote or an entry, it does not know any more, and a second promise under the same id loses what was acknowledged. So it
 * asks to be taken in as somebody new. The leader (admissions.ts) puts a learner with a new id in its place; it begins an empty log
 * under that id, is brought up by Raft like any member that lags, with a snapshot and the log, and becomes a voter when it has caught up.
 *
 * Nobody can take it in where nobody has anything: on a cluster's first day. Then all replicas have new disks, each says so (a
 * 'census'), and each that has heard it of all others begins its log as a member of the first day. A replica that has lost its data
 * never says so: if all have lost theirs, no empty cluster takes their place.
 *
 * States: asking -> admitted or founding (a log is begun) -> the actor is started again, with a log. Next: admissions.ts.
 */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { ReplicaSettings } from '../config.js'
import type { Disk } from '../disk.js'
import type { PeerMessage } from '../peer-message.js'
import type { StoreProtocol } from '../protocol.js'
import { openWal } from '../wal.js'
import { putAside } from './aside.js'
import { startAnew } from './start-anew.js'

export interface JoiningOptions {
  readonly settings: ReplicaSettings
  readonly disk: Disk
  /** 'empty': nothing was ever promised by this disk, as far as it shows. */
  readonly state: 'empty' | 'lost'
  /** Why there is no log, for people. */
  readonly reason: string
  /** False where what is on the disk is somebody else's: it is left alone, and the replica stays out until somebody has seen to it. */
  readonly asks: boolean
}

export interface Joining {
  receive(from: string, messages: readonly PeerMessage[]): void
  /** What everybody is told who asks for anything else. */
  refusal(): CodedError
  inspect(): Readonly<Record<string, unknown>>
  close(): Promise<void>
}

export function createJoining(context: Context, { settings, disk, state, reason, asks }: JoiningOptions): Joining {
  const others = settings.peers.filter(({ id }) => id !== settings.id)
  /** Names this attempt, in answers to it. */
  const attempt = context.ids.uid()
  /** What the others say of their logs. */
  const census = new Map<number, string>()
  let begun = false

  const cast = (name: string, message: PeerMessage): void => context.actor<StoreProtocol>(name).cast('raft', { messages: [message] })
  const ask = (name: string): void => {
    if (asks && !begun) cast(name, { type: 'join', attempt, state })
  }

  function begin(member: number): void {
    if (begun) return
    begun = true
    context.log.info('Creating a new log', { member, reason })
    context.spawn('begin a log', async () => {
      await putAside(disk)
      const { wal } = await openWal(disk, { replica: settings.id, member, cluster: settings.cluster })
      await wal.close()
      startAnew(context, 'StoreJoined', `Restarting the replica as member ${member}`)
    })
  }

  function receiveOne(place: number, name: string, message: PeerMessage): void {
    if (message.type === 'join') {
      census.set(place, message.state)
      cast(name, { type: 'census', state })
    } else if (message.type === 'census') census.set(place, message.state)
    else if (message.type === 'admitted' && message.attempt === attempt) return begin(message.member)
    else return
    const nobodyHasAnything = others.every(({ id }) => ['empty', 'founding'].includes(census.get(id) ?? ''))
    if (asks && state === 'empty' && nobodyHasAnything) begin(settings.id)
  }

  for (const { name } of others)
    context.monitor(name, ({ type }) => {
      if (type === 'up') ask(name)
    })
  context.clock.every(settings.electionTicks * settings.tickMs, () => {
    for (const { name } of others) ask(name)
  })
  if (asks) context.log.warn('No usable log; requesting to join as a new member', { reason })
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
