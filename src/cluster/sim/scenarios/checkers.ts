/**
 * Runs a scenario's workload against the Kubernetes API under faults, and checks the result. The invariants are checked on every change in
 * the store, from the first revision. The first violation ends the run. After the faults, the cluster must converge and
 * come to rest (ending.ts). A directed run must also end in the same state as the reference run.
 */
import { unmeasured } from '../../../base/obligations.js'
import { programmingErrorOf } from '../../../base/programming-error.js'
import { summaryOf } from '../../../faults/contention/result.js'
import { noProgramRan } from '../../../faults/coverage.js'
import { runPlan } from '../../../faults/nemesis.js'
import type { Step } from '../../../faults/plan/plan.js'
import { randomPlan } from '../../../faults/plan/random-plan.js'
import type { ChaosEvent } from '../../../faults/result.js'
import { downtimeOf, groupKindOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { Invariant } from '../../../faults/verdicts/invariants/invariant.js'
import { kubernetesInvariants, selfTestInvariants } from '../../../faults/verdicts/invariants/kubernetes/catalog.js'
import { type EndStateMask, sameEndState } from '../../../faults/verdicts/invariants/kubernetes/same-end-state.js'
import { createMonitor, type Monitor } from '../../../faults/verdicts/invariants/monitor.js'
import type { ObjectEvent, Observed } from '../../../faults/verdicts/invariants/observed.js'
import type { WorkloadOptions } from '../../../faults/workload.js'
import type { ScenarioContext } from '../scenario-context.js'
import { ChangeHistory } from './change-history.js'
import { Ending } from './ending.js'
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
  /** See OwnRunOptions.contests. */
  readonly contests?: readonly string[] | undefined
  /** Replaces the Kubernetes catalog. */
  readonly catalog?: readonly Invariant[]
  /** Invariants to check in addition to the Kubernetes catalog. */
  readonly invariants?: readonly Invariant[]
  /** Kinds and paths to ignore in the comparison with the reference run, in addition to the default mask. */
  readonly mask?: EndStateMask
  /** Calls the listener with every change, from the first revision. Default: a watch of the store. */
  readonly observeChanges?: (listener: (event: ObjectEvent) => void) => void
  /** Whether the scenario injects a fault itself, so that a random plan need not act. */
  readonly hasOwnFault?: boolean
  /** Whether the run may pass although no step of the plan takes effect. Default: true if `hasOwnFault` is set and no plan was given. */
  readonly mayIdle?: boolean
  /** Called when the plan's faults begin, which is after the set-up of its competing clients. It may be called again. */
  readonly onFaultsBegin?: () => void
  /** Whether it has a user's code, which cannot say that it has finished. Such a run must become idle, as directed runs always must. */
  readonly hasUserCode?: boolean
}

/** How often the invariants learn the time when nothing changes. */
const tickMs = 1_000

/** Whether this is a directed run or its reference run. These have no faults but their plan's. */
export const isDirected = ({ reference, isReference = false }: ScenarioOptions): boolean => reference !== undefined || isReference

/** Runs the scenario. Rejects with code 'Violated' if a check fails. */
export async function runChecked(sim: ScenarioContext, options: ScenarioOptions, scenario: CheckedScenario): Promise<void> {
  const { clock } = sim.context
  const { reference, isReference, reporter } = options
  const { catalog = scenario.hasUserCode ? kubernetesInvariants : selfTestInvariants, invariants = [], mask = {} } = scenario
  const history = new ChangeHistory(mask)
  const comparison = reference ? [sameEndState(reference, mask, (object) => history.scheduled.strip(object))] : []
  const monitor = createMonitor({
    invariants: [...catalog, ...invariants, ...comparison],
  })
  let stop = (): void => {}
  const violated = new Promise<void>((resolve) => (stop = resolve))
  const untilViolation = async (phase: Promise<void>): Promise<void> => {
    await Promise.race([phase, violated])
    mustHold(monitor.violations)
  }
  const observe = (event: Observed): void => {
    for (const violation of monitor.observe(event)) sim.violated(violation)
    if (monitor.violations.length > 0) stop()
  }
  let changes = 0
  let hasPods = false
  const { observeChanges = (listener) => observeObjects(sim, listener) } = scenario
  observeChanges((event) => {
    const { namespace, name } = event.object.metadata
    changes++
    hasPods ||= event.object.kind === 'Pod'
    history.observe(event, monitor.cluster.get(groupKindOf(event.object), namespace, name))
    observe(event)
  })
  const ticks = clock.every(tickMs, () => observe({ type: 'TIME', timeMs: clock.monotonic() }))
  try {
    await untilViolation(runWorkAndFaults(sim, options, scenario, observe))
    await untilViolation(awaitEnd(new Ending(sim, monitor, history), monitor, options, scenario))
  } finally {
    ticks.cancel()
  }
  for (const violation of monitor.finish()) sim.violated(violation)
  mustHold(monitor.violations)
  reporter.measured({
    measured: changes,
    met: `the Kubernetes invariants, on ${changes} changes in the store`,
    unmet: 'The invariants saw no change in the store',
  })
  if (scenario.hasUserCode && hasPods) reporter.measured(noProgramRan)
  if (reference)
    reporter.measured({
      measured: reference.length,
      met: 'the final state, against the run without faults',
      unmet: 'The run without faults left no object to compare',
    })
  if (isReference) reporter.finalObjects(monitor.cluster.everything().flatMap((object) => history.scheduled.strip(object) ?? []))
}

async function runWorkAndFaults(
  sim: ScenarioContext,
  options: ScenarioOptions,
  scenario: CheckedScenario,
  observe: (event: Observed) => void,
): Promise<void> {
  const plan = options.plan ?? generatePlan(sim, options, scenario.faultsMs)
  options.reporter.planStarted(plan)
  options.explore?.()
  const working = scenario.work(sim)
  // A programming error in the workload ends the run at once. Other failures wait for the plan's verdict, which often explains them.
  working.catch((error: unknown) => programmingErrorOf(error) && sim.context.crash(error))
  const active = new Set<string>()
  const observeFault = (fault: FaultEdge | undefined): void => {
    if (!fault) return
    if (fault.phase === 'begin') active.add(fault.id)
    else active.delete(fault.id)
    observe({ type: 'FAULT', ...fault, timeMs: sim.context.clock.monotonic() })
  }
  const result = await runPlan(sim.faultTarget, plan, {
    workload: isDirected(options) ? false : scenario.workload,
    contests: scenario.contests,
    mayIdle: scenario.mayIdle ?? (scenario.hasOwnFault === true && !options.plan),
    onEvent(event) {
      if (event.type === 'phase' && event.phase === 'during') scenario.onFaultsBegin?.()
      observeFault(faultEdgeOf(event))
    },
  })
  // If the plan failed to start, the callback has not run yet, and the workload would wait for ever.
  scenario.onFaultsBegin?.()
  // The plan sends no more events, so a fault left open would suspend the time limits for ever.
  for (const id of active) observeFault({ id, phase: 'end' })
  options.reporter.planFinished(result)
  if (plan.contention) options.reporter.measured(summaryOf(result.contention ? [result.contention] : []))
  mustPass(result)
  await working
  await scenario.converged?.(sim)
}

async function awaitEnd(
  ending: Ending,
  monitor: Monitor,
  options: ScenarioOptions,
  { hasUserCode = false }: CheckedScenario,
): Promise<void> {
  if (hasUserCode || isDirected(options)) for (const open of await ending.awaitRest(hasUserCode)) options.reporter.measured(open)
  else await ending.awaitRules()
  for (const { invariant, objects, message } of monitor.pending()) {
    const about = objects?.length > 0 ? ` (${objects.join(', ')})` : ''
    options.reporter.measured(unmeasured(`Invariant "${invariant}" was still pending at the end: ${message}${about}`))
  }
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

interface FaultEdge {
  readonly id: string
  readonly phase: 'begin' | 'end'
}

function faultEdgeOf(event: ChaosEvent): FaultEdge | undefined {
  if (event.type === 'injected') return { id: event.id, phase: 'begin' }
  if (event.type === 'healed') return { id: event.id, phase: 'end' }
  // A crash counts as a fault until the actor runs again.
  if (event.type === 'actor' && event.event === 'ended') return { id: downtimeOf(event.actor), phase: 'begin' }
  if (event.type === 'actor' && event.event === 'running') return { id: downtimeOf(event.actor), phase: 'end' }
  return undefined
}
