/**
 * Runs a scenario's workload against the Kubernetes API under faults, and checks the result. The invariants are checked on every change in
 * the store, from the first revision. After the faults, the cluster must converge. A directed run must also end in the same state as the
 * reference run.
 */
import { sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import { programmingErrorOf } from '../../base/programming-error.js'
import { groupKindOf } from '../../chaos/invariants/cluster-state.js'
import type { Invariant } from '../../chaos/invariants/invariant.js'
import { kubernetesInvariants } from '../../chaos/invariants/kubernetes/catalog.js'
import { defaultMask, type EndStateMask, sameEndState } from '../../chaos/invariants/kubernetes/same-end-state.js'
import { createMonitor, type Monitor } from '../../chaos/invariants/monitor.js'
import type { ObjectEvent } from '../../chaos/invariants/observed.js'
import type { Violation } from '../../chaos/invariants/violation.js'
import { runPlan } from '../../chaos/nemesis.js'
import type { Step } from '../../chaos/plan/plan.js'
import { randomPlan } from '../../chaos/plan/random-plan.js'
import type { ChaosEvent } from '../../chaos/result.js'
import type { WorkloadOptions } from '../../chaos/workload.js'
import { barrier, describeBusy, everyTask } from '../../client/barrier.js'
import type { ScenarioContext } from '../scenario-context.js'
import { observeObjects } from './observer.js'
import { mustHold, mustPass, type ScenarioOptions } from './scenario.js'

export interface CheckedScenario {
  /** The workload. It starts together with the faults. */
  readonly work: (sim: ScenarioContext) => Promise<void>
  /** Waits for the desired state, after the workload and the faults have ended. */
  readonly converged?: (sim: ScenarioContext) => Promise<void>
  /** The period in which random faults start. */
  readonly faultsMs: number
  /** A background client that writes during the faults. Directed runs omit it. */
  readonly workload: WorkloadOptions | false
  /** Invariants to check in addition to the Kubernetes catalog. */
  readonly invariants?: readonly Invariant[]
  /** Kinds and paths to ignore in the comparison with the reference run, in addition to the default mask. */
  readonly mask?: Partial<EndStateMask>
  /** Whether the scenario injects a fault itself, so that a random plan need not act. */
  readonly hasOwnFault?: boolean
  /** Whether it has a user's code, which cannot say that it has finished. Such a run must become idle, as directed runs always must. */
  readonly hasUserCode?: boolean
}

/** A run waits for the timers that fire within this time of its last write to an unmasked kind, and observes a user's code as long. */
const horizonMs = 3_000
const idleWithinMs = 120_000

/** Whether this is a directed run or its reference run. These have no faults but their plan's. */
export const isDirected = ({ reference, onEnd }: ScenarioOptions): boolean => reference !== undefined || onEnd !== undefined

/** Runs the scenario. Rejects with code 'Violated' if a check fails. */
export async function runChecked(sim: ScenarioContext, options: ScenarioOptions, scenario: CheckedScenario): Promise<void> {
  const { clock } = sim.context
  const { reference, onEnd } = options
  const { invariants = [], mask = {}, hasUserCode = false } = scenario
  const whole: EndStateMask = {
    kinds: new Set([...defaultMask.kinds, ...(mask.kinds ?? [])]),
    paths: [...defaultMask.paths, ...(mask.paths ?? [])],
  }
  const monitor = createMonitor({
    invariants: [...kubernetesInvariants, ...invariants, ...(reference ? [sameEndState(reference, whole)] : [])],
  })
  let lastChangeAt = 0
  let changes = 0
  observeObjects(sim, (event) => {
    changes++
    recordViolations(sim, monitor.observe(event))
    if (isUnmasked(event, whole)) lastChangeAt = clock.monotonic()
  })
  const plan = options.plan ?? generatePlan(sim, options, scenario.faultsMs)
  options.onPlan?.(plan)
  const directed = isDirected(options)
  options.explore?.()
  const working = scenario.work(sim)
  // A programming error in the workload ends the run at once. Other failures wait for the plan's verdict, which often explains them.
  working.catch((error: unknown) => programmingErrorOf(error) && sim.context.crash(error))
  const result = await runPlan(sim.faultTarget, plan, {
    workload: directed ? false : scenario.workload,
    mayIdle: scenario.hasOwnFault === true && !options.plan,
    onEvent: (event) => recordViolations(sim, observeFault(monitor, event, clock.monotonic())),
  })
  options.onResult?.(result)
  mustPass(result)
  await working
  await scenario.converged?.(sim)
  if (hasUserCode || directed) await awaitIdle(sim, monitor, () => lastChangeAt, hasUserCode)
  recordViolations(sim, monitor.finish())
  mustHold(monitor.violations)
  options.onMeasured?.({
    measured: changes,
    met: `the Kubernetes invariants, on ${changes} changes in the store`,
    unmet: 'The invariants saw no change in the store',
  })
  if (reference)
    options.onMeasured?.({
      measured: reference.length,
      met: 'the final state, against the run without faults',
      unmet: 'The run without faults left no object to compare',
    })
  onEnd?.(monitor.cluster.everything())
}

function generatePlan({ faultTarget }: ScenarioContext, { seed, draw = randomPlan }: ScenarioOptions, durationMs: number) {
  return draw({ seed, stage: 'sim', actors: faultTarget.actors(), durationMs })
}

/** Makes a random plan act on every seed: one without a kill gets a kill of this actor. */
export function withKill(options: ScenarioOptions, actor: string, atMs: number): ScenarioOptions {
  const step: Step = { name: `kill-${actor}`, atMs, fault: { type: 'kill', actors: [actor], pick: 'all' } }
  return {
    ...options,
    draw(wanted) {
      const plan = (options.draw ?? randomPlan)(wanted)
      return plan.steps.some(({ fault }) => fault.type === 'kill') ? plan : { ...plan, steps: [step, ...plan.steps] }
    },
  }
}

function isUnmasked({ object }: ObjectEvent, { kinds }: EndStateMask): boolean {
  return !kinds.has(groupKindOf(object))
}

/** Waits until Troupe's actors have finished, and nothing more is due within the horizon. */
async function awaitIdle(
  { context, supervisor }: ScenarioContext,
  monitor: Monitor,
  lastChangeAt: () => number,
  hasUserCode: boolean,
): Promise<void> {
  const { clock } = context
  const deadline = clock.monotonic() + idleWithinMs
  // own-progress.ts reports on a user's controllers.
  const options = { kinds: everyTask, includes: (role: string) => role !== 'cluster', patienceMs: horizonMs }
  for (;;) {
    const { busy, timers } = await barrier({ context, clock, supervisor }, options)
    const leftMs = lastChangeAt() + horizonMs - clock.monotonic()
    const isDue = leftMs > 0 && (hasUserCode || timers.some(({ inMs }) => inMs <= leftMs))
    if (busy.length === 0 && !isDue) return
    if (clock.monotonic() > deadline) {
      // Prefer a violation, which explains the endless writes better.
      mustHold(monitor.violations)
      const state = leftMs > 0 ? 'writing' : 'busy'
      const who = busy.length > 0 ? ` (${describeBusy(busy)})` : ''
      throw new CodedError(
        'Violated',
        `the cluster did not become idle: it is still ${state} ${idleWithinMs / 1000} s after the faults ended${who}`,
      )
    }
    await sleep(clock, isDue ? Math.ceil(leftMs) : horizonMs)
  }
}

/** Records violations in the trace at the time they are detected. */
function recordViolations(sim: ScenarioContext, violations: readonly Violation[]): void {
  for (const violation of violations) sim.violated(violation)
}

function observeFault(monitor: Monitor, event: ChaosEvent, timeMs: number): readonly Violation[] {
  if (event.type === 'injected') return monitor.observe({ type: 'FAULT', id: event.id, phase: 'begin', timeMs })
  if (event.type === 'healed') return monitor.observe({ type: 'FAULT', id: event.id, phase: 'end', timeMs })
  // A crash counts as a fault until the actor runs again.
  if (event.type === 'actor' && event.event === 'ended')
    return monitor.observe({ type: 'FAULT', id: `down/${event.actor}`, phase: 'begin', timeMs })
  if (event.type === 'actor' && event.event === 'running')
    return monitor.observe({ type: 'FAULT', id: `down/${event.actor}`, phase: 'end', timeMs })
  return []
}
