/** Runs one scenario in one simulated cluster and collects what it reports. Every kind of exploration goes through here. */
import { type CodedError, codeOf } from '../base/errors.js'
import type { LogRecord } from '../base/log.js'
import { type Obligation, outOfScope, type Topic, unmeasured } from '../base/obligations.js'
import type { Plan } from '../chaos/plan/plan.js'
import type { ChaosResult } from '../chaos/result.js'
import { nodes as nodesResource } from '../client/resources.js'
import type { HostObserver } from '../kernel/recording.js'
import type { TraceRecorder } from '../trace/recorder.js'
import type { ScenarioContext } from './scenario-context.js'
import type { Scenario, ScenarioOptions } from './scenarios/scenario.js'
import type { Schedule } from './schedule/strategy.js'
import { type DrivenSimulation, type SimulateOptions, type SimulationResult, simulate } from './simulation.js'
import { assessRun, type RunAssessment, type RunEnd } from './tally.js'
import type { Turn } from './timeline.js'

/** The parts of a run that are not plain data. The caller supplies them. */
export interface RunEnvironment {
  readonly turn: Turn
  readonly signal?: AbortSignal | undefined
  readonly manyListeners?: SimulateOptions['manyListeners']
  readonly onLog?: (record: LogRecord) => void
  readonly trace?: TraceRecorder
  /** See SimulateOptions.drive. */
  readonly drive?: SimulateOptions['drive']
  /** A loaded user scenario, which overrides the one that the spec names. */
  readonly scenario?: Scenario | undefined
}

export interface ScenarioRun {
  readonly scenario: Scenario
  readonly seed: string
  readonly mutants?: readonly string[] | undefined
  readonly schedule?: Schedule | undefined
  readonly observer?: HostObserver | undefined
  readonly wrapBinding?: SimulateOptions['wrapBinding']
  /** Overrides the scenario's cluster settings for this run. */
  readonly settings?: Pick<SimulateOptions, 'nodes' | 'wire'> | undefined
  readonly options?: Partial<ScenarioOptions> | undefined
}

export interface ScenarioOutcome {
  readonly result: SimulationResult
  /** The plan that ran. Absent if the scenario has fixed faults. */
  readonly plan?: Plan | undefined
  /** The plan's result. Absent if the plan did not finish. */
  readonly chaos?: ChaosResult | undefined
  /** Set if the plan does not fit the running actors (code 'InvalidPlan'), or a Node cannot be used ('InvalidManifest'). */
  readonly refused?: CodedError | undefined
  /** See ScenarioOptions.onChecked. Absent if no history was checked. */
  readonly judged?: number | undefined
  readonly assessment: RunAssessment
}

/** Runs the scenario. Never rejects. */
export async function runScenario(request: ScenarioRun, { scenario: _, drive, ...environment }: RunEnvironment): Promise<ScenarioOutcome> {
  const { seed, mutants, schedule, observer, wrapBinding, settings, options } = request
  const scenario = request.scenario.fresh?.() ?? request.scenario
  let plan: Plan | undefined
  let chaos: ChaosResult | undefined
  let judged: number | undefined
  let refused: CodedError | undefined
  const obligations: Obligation[] = []
  const onMeasured = (obligation: Obligation): void => void obligations.push(obligation)
  const goals: Obligation[] = []
  const onGoal = (goal: Obligation): void => void goals.push(goal)
  const onUnchecked = (reason: string, topic?: Topic): void => onMeasured(unmeasured(reason, topic))
  const { nodes, replicas } = scenario
  const cluster = {
    topology: scenario.topology,
    ...(nodes === undefined ? {} : { nodes }),
    ...(replicas === undefined ? {} : { replicas }),
    ...scenario.settings?.(seed),
    ...settings,
    own: scenario.own?.(onUnchecked),
    monitor: scenario.monitor,
    expectedCrashes: scenario.expectedCrashes,
  }
  const onPlan = (one: Plan): void => {
    plan = one
    options?.onPlan?.(one)
  }
  const onResult = (one: ChaosResult): void => {
    chaos = one
    obligations.push(...planObligations(one))
    options?.onResult?.(one)
  }
  const onChecked = (operations: number): void => {
    judged = operations
    options?.onChecked?.(operations)
  }
  const assess = (end: Pick<RunEnd, 'ok' | 'message'>, events: number): RunAssessment => {
    const met = `the assertions of the scenario and its actors, over ${events} events`
    return assessRun(end, [...obligations, { measured: events, met, unmet: 'The run had no events' }, ...goals])
  }
  const driven = drive && { drive: (simulation: DrivenSimulation) => drive(withAssessment(simulation, assess)) }
  const result = await simulate({ seed, ...cluster, mutants, schedule, observer, wrapBinding, ...environment, ...driven }, async (sim) => {
    if (options?.plan?.steps.some(({ fault }) => 'zones' in fault)) await awaitNodes(sim)
    await scenario
      .run(sim, { seed, mutants, ...options, onPlan, onResult, onChecked, onUnchecked, onMeasured, onGoal })
      .catch((error: unknown) => {
        if (codeOf(error) === 'InvalidPlan' || codeOf(error) === 'InvalidManifest') refused = error as CodedError
        throw error
      })
  })
  const assessment = { ...assess(result, result.events), ...(goals.length > 0 && { goals }) }
  return { result, plan, chaos, judged, assessment, refused }
}

/** Makes a stepped run end with the same outcome as one that runs by itself. */
function withAssessment(simulation: DrivenSimulation, assess: (end: RunEnd, events: number) => RunAssessment): DrivenSimulation {
  const over = (): RunEnd | undefined => {
    const end = simulation.over()
    if (end?.outcome !== 'passed') return end
    const { outcome, unchecked = [] } = assess(end, simulation.timeline.events)
    return { ...end, outcome, message: unchecked.join('; ') }
  }
  return { ...simulation, over }
}

/** A node has no zone until its kubelet has registered it. */
async function awaitNodes({ client, faultTarget, until }: ScenarioContext): Promise<void> {
  const kubelets = faultTarget.actors().filter(({ role }) => role === 'kubelet').length
  if (kubelets > 0) await until('the nodes are registered', async () => (await client.list(nodesResource)).items.length >= kubelets)
}

/** Takes over the chaos runner's decision, and its lines about steps and probes. The scenario reports its other checks itself. */
function planObligations({ steps, verdict, statements = [] }: ChaosResult): Obligation[] {
  const ofPlan = statements.filter(({ kind, status }) => (kind === 'step' || kind === 'probe') && status !== 'failed')
  return [
    ...(verdict.outcome === 'inconclusive' ? verdict.reasons.map((reason) => unmeasured(reason)) : []),
    ...ofPlan.map(({ status, message }) => (status === 'checked' ? { measured: 1, met: message, unmet: message } : outOfScope(message))),
    ...(steps.length === 0 ? [outOfScope('the faults of a plan: it has no steps')] : []),
  ]
}
