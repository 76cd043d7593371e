/** Starts and stops one incarnation of an actor. The host (thread/ or sim/) supplies a Platform, incoming links and directory events. */
import { CodedError } from '../base/errors.js'
import { respondToBarrier } from './actor-barrier.js'
import { createContext } from './actor-context.js'
import { healthOf } from './actor-health.js'
import { type ActorParts, createActorParts } from './actor-parts.js'
import type { Address } from './address.js'
import type { Behaviour } from './behaviour.js'
import type { FaultSpec } from './faults.js'
import type { Platform } from './platform.js'
import type { PoisonState } from './poison.js'
import type { Protocol } from './protocol.js'
import type { RunningActor } from './running-actor.js'

export interface ActorStart<Config, Ports> {
  readonly address: Address
  /** The actor's index in vector clocks. All incarnations of a name use the same slot. */
  readonly slot: number
  readonly config: Config
  readonly ports: Ports
  readonly platform: Platform
  /** The messages that crashed earlier incarnations and are now rejected, and whether to report each message before handling it. */
  readonly poison?: PoisonState
  /** Called before init. The actor can already accept links and directory events. */
  readonly started?: (actor: RunningActor) => void
  /** Faults to inject before init runs. */
  readonly faults?: readonly FaultSpec[]
}

/** Starts a behaviour and resolves when its init is done. Messages that arrive earlier wait in the mailbox. */
export async function startActor<Config, Ports>(
  behaviour: Behaviour<Protocol, Config, Ports>,
  { address, slot, config, ports, platform, poison, started, faults = [] }: ActorStart<Config, Ports>,
): Promise<RunningActor> {
  const parts = createActorParts(address, slot, platform, poison)
  const running = hostControls(parts)
  for (const spec of faults) running.fault(spec)
  started?.(running)
  await parts.actor.start(() => behaviour.init(createContext(parts), config, ports))
  return running
}

async function stop(parts: ActorParts): Promise<void> {
  const { self, actor, stopping } = parts
  if (actor.isHalted) return
  stopping.abort(new CodedError('Cancelled', `"${self.name}" is stopping`))
  await actor.instance?.terminate?.()
  halt(parts)
}

/** A halted actor has no effects: it handles no messages, fires no timers and sends nothing. */
function halt({ self, actor, peers, offsetClock, waits, stopping }: ActorParts): void {
  if (actor.isHalted) return
  peers.stop()
  actor.halt()
  offsetClock.cancelAll()
  waits.stop()
  // No response or timer will arrive any more. Abort pending waits so that they can be garbage collected.
  stopping.abort(new CodedError('Cancelled', `"${self.name}" stopped`))
}

function hostControls(parts: ActorParts): RunningActor {
  const { actor, peers, faults, tracer } = parts
  return {
    stop: () => stop(parts),
    halt: () => halt(parts),

    accept: (link) => peers.accept(link),
    directory: (event) => peers.update(event),
    failCall: (wait, message) => peers.failCall(wait, message),
    park: (parked) => parts.poison.park(parked),

    health: () => healthOf(parts),
    inspect: () => actor.instance?.inspect?.(),
    metrics: () => parts.metrics.text(),
    deadLetters: () => parts.deadLetters.report(),
    trace: () => tracer.recent(),
    observe: (observer) => tracer.observe(observer),

    activity: (query) => respondToBarrier(parts, query),
    setClockOffset: (offset) => parts.offsetClock.set(offset),

    fault(spec) {
      if (!actor.isHalted) faults.inject(spec)
    },
    hits: (id) => faults.active.hits(id),
    heal(id) {
      const hits = faults.active.heal(id)
      actor.resume()
      return hits
    },
  }
}
