/** Creates the parts of one incarnation of an actor, and connects them to its message loop. */
import { createMetrics, type Metrics } from '../base/metrics.js'
import { ActivityTracker } from './activity.js'
import { Actor } from './actor.js'
import { type ActorClocks, createActorClocks } from './actor-clocks.js'
import { ActorFaults } from './actor-faults.js'
import { PoisonGuard } from './actor-poison.js'
import { type ActorSessions, connectSessions, deadLetterRecorder } from './actor-sessions.js'
import type { Address } from './address.js'
import { createDeadLetters, type DeadLetters } from './dead-letters.js'
import type { Platform } from './platform.js'
import type { PoisonState } from './poison.js'
import { ResetTracker } from './resets.js'
import { collectUsage } from './scrape.js'
import { createTracer, type Tracer } from './tracer.js'

export interface ActorParts extends ActorClocks, ActorSessions {
  readonly self: Address
  readonly platform: Platform
  readonly actor: Actor
  readonly faults: ActorFaults
  readonly poison: PoisonGuard
  readonly tracer: Tracer
  readonly metrics: Metrics
  readonly deadLetters: DeadLetters
  readonly activity: ActivityTracker
  readonly resets: ResetTracker
  /** The messages of Context.problem(), by key. */
  readonly problems: Map<string, string>
  /** Aborted when the actor begins to stop. */
  readonly stopping: AbortController
}

export function createActorParts(self: Address, slot: number, platform: Platform, poisonState: PoisonState | undefined): ActorParts {
  const faults = new ActorFaults(platform)
  const poison = new PoisonGuard(platform, poisonState)
  const tracer = createTracer(slot, self.incarnation, () => platform.clock.monotonic(), platform.tracing)
  const metrics = createMetrics()
  if (platform.usage) collectUsage(metrics, platform.usage)
  const deadLetters = createDeadLetters(metrics, () => platform.clock.now())
  const deadLetter = deadLetterRecorder(self, deadLetters)
  const actor = new Actor({ name: self.name, platform, faults, poison, tracer, deadLetter })

  const runCallback = (run: () => void): void => actor.runCallback(run)
  const clocks = createActorClocks(platform.clock, faults.active, runCallback)
  const activity = new ActivityTracker(clocks.offsetClock)
  const resets = new ResetTracker(() => clocks.clock.now(), runCallback)

  const stopping = new AbortController()
  const { signal } = stopping
  platform.manyListeners?.(signal)
  const sessions = connectSessions(actor, { self, platform, clocks, faults: faults.active, tracer, metrics, deadLetters, signal })

  const problems = new Map<string, string>()
  return {
    self,
    platform,
    actor,
    faults,
    poison,
    tracer,
    metrics,
    deadLetters,
    activity,
    resets,
    problems,
    stopping,
    ...clocks,
    ...sessions,
  }
}
