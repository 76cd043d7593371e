/**
 * How a scenario with a Kubernetes API is judged: every change in the store is watched from the first on, faults go on while
 * users work, and afterwards everything must come to rest. All invariants hold meanwhile, and at the end there is what was asked for:
 * in directed runs what there was at the end of the same run without faults.
 */
import { sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import { programmingErrorOf } from '../../base/programming-error.js'
import type { Invariant } from '../../chaos/invariants/invariant.js'
import { kubernetesInvariants } from '../../chaos/invariants/kubernetes/catalogue.js'
import { defaultMask, type EndStateMask, sameEndState } from '../../chaos/invariants/kubernetes/same-end-state.js'
import { createMonitor, type Monitor } from '../../chaos/invariants/monitor.js'
import type { ObjectEvent } from '../../chaos/invariants/observed.js'
import type { Violation } from '../../chaos/invariants/violation.js'
import { groupKindOf } from '../../chaos/invariants/world.js'
import { runPlan } from '../../chaos/nemesis.js'
import { randomPlan } from '../../chaos/random-plan.js'
import type { ChaosEvent } from '../../chaos/result.js'
import type { WorkloadOptions } from '../../chaos/workload.js'
import type { Stagehand } from '../stagehand.js'
import { observeObjects } from './observer.js'
import { mustHold, mustPass, type ScenarioOptions } from './scenario.js'

export interface JudgedScenario {
  /** What users ask of the cluster; it begins with the faults and goes on under them. */
  readonly work: (hand: Stagehand) => Promise<void>
  /** Waits until the cluster is as it was asked to be, after work and faults. */
  readonly converged?: (hand: Stagehand) => Promise<void>
  /** How long faults that a seed draws begin. */
  readonly faultsMs: number
  /** The client that writes besides, under faults that a seed draws. */
  readonly workload: WorkloadOptions | false
  /** Beside those of the catalogue. */
  readonly invariants?: readonly Invariant[]
  /** What is not compared with the end of a run without faults, beside what never is. */
  readonly mask?: Partial<EndStateMask>
  /** Whether it must come to rest in every run; directed ones must in any case. */
  readonly rests?: boolean
}

/** Nothing that counts is written for so long: the cluster rests. */
const restMs = 3_000
const restWithinMs = 120_000
const lookEveryMs = 100

/** Plays it. Rejects with code 'Violated' when something promised did not hold. */
export async function playJudged(hand: Stagehand, options: ScenarioOptions, scenario: JudgedScenario): Promise<void> {
  const { clock } = hand.context
  const { reference, onEnd } = options
  const { invariants = [], mask = {}, rests = false } = scenario
  const whole: EndStateMask = {
    kinds: new Set([...defaultMask.kinds, ...(mask.kinds ?? [])]),
    paths: [...defaultMask.paths, ...(mask.paths ?? [])],
  }
  const monitor = createMonitor({
    invariants: [...kubernetesInvariants, ...invariants, ...(reference ? [sameEndState(reference, whole)] : [])],
  })
  let lastChangeAt = 0
  observeObjects(hand, (event) => {
    tellAtOnce(hand, monitor.observe(event))
    if (counts(event, whole)) lastChangeAt = clock.monotonic()
  })
  const plan = options.plan ?? drawn(hand, options, scenario.faultsMs)
  options.onPlan?.(plan)
  const directed = reference !== undefined || onEnd !== undefined
  options.explore?.()
  const working = scenario.work(hand)
  // A bug in the work ends the run at once. Other failures wait for the plan's verdict, which often explains them.
  working.catch((error: unknown) => programmingErrorOf(error) && hand.context.crash(error))
  const result = await runPlan(hand.stage, plan, {
    workload: directed ? false : scenario.workload,
    onEvent: (event) => tellAtOnce(hand, tellFault(monitor, event, clock.monotonic())),
  })
  options.onResult?.(result)
  mustPass(result)
  await working
  await scenario.converged?.(hand)
  if (rests || directed) await rest(hand, monitor, () => lastChangeAt)
  tellAtOnce(hand, monitor.finish())
  mustHold(monitor.violations)
  onEnd?.(monitor.world.everything())
}

function drawn({ stage }: Stagehand, { seed, draw = randomPlan }: ScenarioOptions, durationMs: number) {
  return draw({ seed, stage: 'sim', actors: stage.actors(), durationMs })
}

function counts({ object }: ObjectEvent, { kinds }: EndStateMask): boolean {
  return !kinds.has(groupKindOf(object))
}

/** Waits until nothing that counts was written for a while. */
async function rest({ context: { clock } }: Stagehand, monitor: Monitor, lastChangeAt: () => number): Promise<void> {
  const deadline = clock.monotonic() + restWithinMs
  while (clock.monotonic() < lastChangeAt() + restMs) {
    if (clock.monotonic() > deadline) {
      // An invariant says better what does not end.
      mustHold(monitor.violations)
      throw new CodedError(
        'Violated',
        `the cluster did not become idle: it is still writing ${restWithinMs / 1000} s after the faults ended`,
      )
    }
    await sleep(clock, lookEveryMs)
  }
}

/** The trace has what is wrong when it is seen. */
function tellAtOnce(hand: Stagehand, violations: readonly Violation[]): void {
  for (const violation of violations) hand.violated(violation)
}

function tellFault(monitor: Monitor, event: ChaosEvent, timeMs: number): readonly Violation[] {
  if (event.type === 'injected') return monitor.observe({ type: 'FAULT', id: event.id, phase: 'begin', timeMs })
  if (event.type === 'healed') return monitor.observe({ type: 'FAULT', id: event.id, phase: 'end', timeMs })
  // A crash is over when its actor is back.
  if (event.type === 'actor' && event.event === 'ended')
    return monitor.observe({ type: 'FAULT', id: `down/${event.actor}`, phase: 'begin', timeMs })
  if (event.type === 'actor' && event.event === 'running')
    return monitor.observe({ type: 'FAULT', id: `down/${event.actor}`, phase: 'end', timeMs })
  return []
}
