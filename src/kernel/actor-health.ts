/** An actor's response to a health check, which `troupe ps` and the dashboard show. */
import type { ActorParts } from './actor-parts.js'
import type { ActorHealth } from './running-actor.js'

export function healthOf(parts: ActorParts): ActorHealth {
  const { actor, faults, peers, deadLetters } = parts
  const problems = [...faults.problems(), ...parts.problems.values()]
  return {
    mailbox: actor.mailbox.size,
    handled: [...actor.handledFrom.values()].reduce((sum, count) => sum + count, 0),
    handledFrom: Object.fromEntries(actor.handledFrom),
    deadLetters: deadLetters.counts(),
    waitingFor: Object.fromEntries(peers.awaited().map(({ peerName, pending }) => [peerName, pending])),
    heapBytes: 0,
    ...(problems.length > 0 ? { problems } : {}),
    ...(faults.isPaused ? { paused: true } : {}),
  }
}
