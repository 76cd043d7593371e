/** Runs one scenario in one simulated cluster and collects what it reports. Every kind of exploration goes through here. */
import { type CodedError, codeOf } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import { type Obligation, outOfScope, unmeasured } from '../../base/obligations.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { ChaosResult } from '../../faults/result.js'
import type { HostObserver } from '../../kernel/recording.js'
import type { TraceRecorder } from '../../kernel/trace/recorder.js'
import { nodes as nodesResource } from '../../kubernetes/client/resources.js'
import type { ScenarioContext } from './scenario-context.js'
import type { Scenario, ScenarioOptions, ScenarioReporter } from './scenarios/scenario.js'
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
  readonly options?: Partial<Omit<ScenarioOptions, 'reporter'>> | undefined
  /** Receives these reports of the scenario as they happen. */
  readonly listener?: Partial<Pick<ScenarioReporter, 'planStarted' | 'finalObjects'>>
}

/** Something that `skip` can leave out. Its number is its position in the list, from 1. */
interface Numbered {
  readonly description: string
  readonly isRequest: boolean
}

export interface ScenarioOutcome {
  readonly result: SimulationResult
  /** The plan that ran. Absent if the scenario has fixed faults. */
  readonly plan?: Plan | undefined
  /** The plan's result. Absent if the plan did not finish. */
  readonly chaos?: ChaosResult | undefined
  /** Set if the plan does not fit the running actors (code 'InvalidPlan'), or a Node cannot be used ('InvalidManifest'). */
  readonly refused?: CodedError | undefined
  /** See ScenarioReporter.historyChecked. Absent if no history was checked. */
  readonly judged?: number | undefined
  readonly numbered: readonly Numbered[]
  /** See ScenarioReporter.returned. */
  readonly value?: unknown
  readonly assessment: RunAssessment
}

/** Runs the scenario. Never rejects. */
export async function runScenario(request: ScenarioRun, { scenario: _, drive, ...environment }: RunEnvironment): Promise<ScenarioOutcome> {
  const { seed, mutants, schedule, observer, wrapBinding, settings, options } = request
  const scenario = request.scenario.fresh?.() ?? request.scenario
  const reported: Reported = { obligations: [], goals: [], numbered: [] }
  const { obligations, goals } = reported
  const reporter = reporterInto(reported, request.listener)
  let refused: CodedError | undefined
  const { nodes, replicas } = scenario
  const cluster = {
    topology: scenario.topology,
    ...(nodes === undefined ? {} : { nodes }),
    ...(replicas === undefined ? {} : { replicas }),
    ...scenario.settings?.(seed),
    ...settings,
    // A directed fault relies on its target being back while the fault lasts.
    ...((options?.isReference || options?.reference) && { isTimedLikeThreads: false }),
    own: scenario.own?.(reporter.unchecked),
    monitor: scenario.monitor,
    expectedCrashes: scenario.expectedCrashes,
  }
  const assess = (end: RunEnd, events: number): RunAssessment => {
    const met = `the assertions of the scenario and its actors, over ${events} events`
    return assessRun(end.outcome === 'failed' ? end.message : undefined, [
      ...obligations,
      { measured: events, met, unmet: 'The run had no events' },
      ...goals,
    ])
  }
  const driven = drive && { drive: (simulation: DrivenSimulation) => drive(withAssessment(simulation, assess)) }
  const result = await simulate({ seed, ...cluster, mutants, schedule, observer, wrapBinding, ...environment, ...driven }, async (sim) => {
    if (options?.plan?.steps.some(({ fault }) => 'zones' in fault)) await awaitNodes(sim)
    await scenario.run(sim, { seed, mutants, ...options, reporter }).catch((error: unknown) => {
      if (codeOf(error) === 'InvalidPlan' || codeOf(error) === 'InvalidManifest') refused = error as CodedError
      throw error
    })
  })
  const assessment = { ...assess(result, result.events), ...(goals.length > 0 && { goals }) }
  const { plan, chaos, judged, numbered, value } = reported
  return { result: { ...result, outcome: assessment.outcome }, plan, chaos, judged, numbered, value, assessment, refused }
}

/** What a scenario has reported so far. */
interface Reported {
  plan?: Plan
  chaos?: ChaosResult
  judged?: number
  value?: unknown
  readonly obligations: Obligation[]
  readonly goals: Obligation[]
  readonly numbered: Numbered[]
}

function reporterInto(reported: Reported, listener: ScenarioRun['listener'] = {}): ScenarioReporter {
  const { obligations, goals, numbered } = reported
  return {
    planStarted(plan) {
      reported.plan = plan
      listener.planStarted?.(plan)
    },
    planFinished(result) {
      reported.chaos = result
      obligations.push(...planObligations(result))
    },
    historyChecked(operations) {
      reported.judged = operations
    },
    returned(value) {
      reported.value = value
    },
    measured: (obligation) => void obligations.push(obligation),
    goal: (goal) => void goals.push(goal),
    unchecked: (reason, topic) => void obligations.push(unmeasured(reason, topic)),
    faultRequested: (description) => numbered.push({ description, isRequest: false }),
    requestDrawn: (description) => numbered.push({ description, isRequest: true }),
    finalObjects: (objects) => listener.finalObjects?.(objects),
  }
}

/** Makes a stepped run end with the same outcome as one that runs by itself. */
function withAssessment(simulation: DrivenSimulation, assess: (end: RunEnd, events: number) => RunAssessment): DrivenSimulation {
  const over = (): RunEnd | undefined => {
    const end = simulation.over()
    if (end?.outcome !== 'passed') return end
    const { outcome, unchecked = [] } = assess(end, simulation.timeline.events)
    return { outcome, message: unchecked.join('; ') }
  }
  return { ...simulation, over }
}

/** A node has no zone until its kubelet has registered it. */
async function awaitNodes({ client, faultTarget, until }: ScenarioContext): Promise<void> {
  const kubelets = faultTarget.actors().filter(({ role }) => role === 'kubelet').length
  if (kubelets > 0) await until('the nodes are registered', async () => (await client.list(nodesResource)).items.length >= kubelets)
}

/** Takes over the chaos runner's decision, and its lines about steps and probes. The scenario reports its other checks itself. */
function planObligations({ steps, verdict, statements }: ChaosResult): Obligation[] {
  const ofPlan = statements.filter(({ kind, status }) => (kind === 'step' || kind === 'probe') && status !== 'failed')
  return [
    ...(verdict.outcome === 'inconclusive' ? verdict.reasons.map((reason) => unmeasured(reason)) : []),
    ...ofPlan.map(({ status, message }) => (status === 'checked' ? { measured: 1, met: message, unmet: message } : outOfScope(message))),
    ...(steps.length === 0 ? [outOfScope('the faults of a plan: it has no steps')] : []),
  ]
}
