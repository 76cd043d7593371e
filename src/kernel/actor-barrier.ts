/** An actor's response to the barrier (client/barrier.ts): it enters the requested phase of a reset, and lists its unfinished work. */
import { type ActivityQuery, type ActivityReport, startingReport } from './activity.js'
import type { ActorParts } from './actor-parts.js'

export function respondToBarrier({ actor, activity, resets, peers, faults }: ActorParts, query: ActivityQuery): ActivityReport {
  const isCacheBehind = (): boolean => activity.tasks({ ...query, kinds: ['cache'] }, () => []).length > 0
  if (query.reset) resets.enter(query.reset, isCacheBehind)
  // Send the messages that a fault is delaying now. Otherwise a request that was sent before the reset could arrive after it.
  if (query.reset?.phase === 'held') peers.skipDelays()
  if (!actor.instance) return startingReport
  const tasks = activity.tasks(query, () => [
    ...(actor.mailbox.size > 0 ? [`${actor.mailbox.size} queued messages`] : []),
    ...peers.awaited().map(({ peerName }) => `waiting for a response from ${peerName}`),
  ])
  const isInAnotherCallersReset = !query.reset && resets.state.phase !== 'running'
  if (isInAnotherCallersReset) tasks.push({ kind: 'work', what: 'a reset' })
  return { tasks, isPaused: faults.isPaused }
}
