/**
 * `troupe/sim` runs a cluster and your own controllers deterministically, on one thread and in virtual time.
 * See docs/guides/simulate.md.
 *
 * ```ts
 * const { runs } = await simulateCluster({ nodes: 3, seeds: 100 }, (cluster) => cluster.apply('web.yaml'))
 * ```
 */

import '../base/platform/guard-unbundled.js'
import { setMaxListeners } from 'node:events'
import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { inOrder } from '../base/in-order.js'
import type { LogRecord } from '../base/log.js'
import type { Assessment } from '../base/obligations.js'
import { checkCall } from '../base/platform/check-options.js'
import { requireNodeGlobals } from '../base/platform/environment.js'
import { nextTurn } from '../base/platform/event-loop.js'
import { createJobPool } from '../base/platform/job-pool.js'
import { rejectionScope } from '../base/platform/rejection-scope.js'
import { signal as abortSignal, anyArray, anyObject, anything, boolean, callback, either, number, string, strings } from '../base/schema.js'
import type { ManifestSource } from '../cluster/config/manifest-source.js'
import { type Exhausted, exhaust } from '../cluster/sim/exhaustive.js'
import { type OwnScenario, ownScenario } from '../cluster/sim/own-scenario.js'
import { directedPoints, executeRun, type RunResult, type RunSpec } from '../cluster/sim/run.js'
import { scenarioOf } from '../cluster/sim/scenarios/catalog.js'
import type { Scenario } from '../cluster/sim/scenarios/scenario.js'
import { seedAt } from '../cluster/sim/seeds.js'
import { DirectedTally, groupRuns, isNotable, Tally } from '../cluster/sim/tally.js'
import { jobsEntry } from '../cluster/threads/topology/entries.js'
import { parseWrittenPlan } from '../faults/plan/parse-plan.js'
import { type CheckManifestsOptions, checkManifestSource } from '../finders/manifests/drivers/manifest-check.js'
import type { ManifestResult } from '../finders/manifests/types.js'
import { check, checkSignal, positiveInteger } from '../study/user-actors/definition.js'
import type { ClusterRuns, ClusterTest, SimulateClusterOptions } from './simulated-cluster/options.js'
import { loadScenario } from './tasks/drivers/scenario-file.js'

export { type Clock, sleep, type Timer } from '../base/clock.js'
export { CodedError } from '../base/errors.js'
export type { Logger } from '../base/log.js'
export type { Random } from '../base/random.js'
export type { ClusterState } from '../faults/verdicts/invariants/cluster-state.js'
export type { Checker, Invariant } from '../faults/verdicts/invariants/invariant.js'
export type { ApiObject, KubeObject } from '../kubernetes/api/meta/object.js'
export type { Client, WriteOptions } from '../kubernetes/client/client.js'
export {
  configMaps,
  cronJobs,
  daemonSets,
  deployments,
  endpointSlices,
  jobs,
  leases,
  namespaces,
  nodes,
  pods,
  type ResourceType,
  replicaSets,
  resourceType,
  secrets,
  serviceAccounts,
  services,
  statefulSets,
} from '../kubernetes/client/resources.js'
export type { Blocker, CauseStep, Explanation } from '../kubernetes/why/explanation.js'
export { formatExplanation } from '../kubernetes/why/format.js'

import { library } from '../finders/manifests/drivers/library-caller.js'

export type { Crash, ExpectedCrash } from '../cluster/sim/crash-watch.js'
export type { Exhausted } from '../cluster/sim/exhaustive.js'
export type { CachedReader, OwnController, Reconcile, ReconcileRequest, ReconcileResult } from '../cluster/sim/own-controller.js'
export type { OwnScenario } from '../cluster/sim/own-scenario.js'
export type { OwnScenarioContext as ScenarioContext } from '../cluster/sim/scenario-context.js'
export {
  type ManifestReportOptions,
  type ManifestTextOptions,
  manifestReportHtml as htmlReport,
  manifestReportJunit as junitReport,
  manifestReportText as textReport,
} from '../finders/manifests/report/formats.js'
export type {
  AcceptedManifestFinding,
  ManifestApplication,
  ManifestFinding,
  ManifestRule,
  PodTimeline,
  SourceLocation,
} from '../finders/manifests/types.js'
export type { ClusterRun, ClusterRuns, ClusterTest, SimulateClusterOptions } from './simulated-cluster/options.js'
export type { CheckManifestsOptions, ManifestResult, ManifestSource, RunResult }

/** A scenario object, the name of a built-in scenario, or the URL of a scenario module. Only a module runs on all cores. */
export type AnyScenario = OwnScenario | string | URL

export interface SimOptions {
  /** Seeds the run's timing and faults. Default '1'. */
  readonly seed?: string
  /** The scheduling strategy, as in `troupe sim --strategy`. Default 'random'. */
  readonly strategy?: string
  /** Replays the scheduling decisions reported by a failed run. */
  readonly schedule?: string
  /** A chaos plan, as an object, to use instead of randomly generated faults. */
  readonly plan?: unknown
  /** Names or roles of the actors that directed faults target. Default: the scenario's controllers. */
  readonly targets?: readonly string[]
  /** Names of planted bugs to enable. See docs/internals/mutants.md. */
  readonly mutants?: readonly string[]
  /** Records which messages and faults the run exercised, in the result's `coverage`. */
  readonly coverage?: boolean
}

export interface SimRun extends RunResult {
  /** Pass these options to simulate() to reproduce the run. */
  readonly replay: SimOptions
}

export interface SimRuns extends Assessment {
  /** The number of runs. */
  readonly runs: number
  /** The `value` of each run, in order. */
  readonly values: readonly unknown[]
  /** The runs that failed. */
  readonly failed: readonly SimRun[]
  /** The other runs that had an undeclared crash. Absent if there are none. */
  readonly crashed?: readonly SimRun[]
  /** The other runs with something `unchecked`. Absent if there are none. */
  readonly inconclusive?: readonly SimRun[]
}

export interface Abortable {
  /** Ends the call, which then rejects with code 'Aborted'. */
  readonly signal?: AbortSignal | undefined
}

export interface ManyOptions extends Omit<SimOptions, 'schedule'>, Abortable {
  /** Stops at the first failed run. */
  readonly untilFail?: boolean
  /** Called with the result of each run. */
  readonly onRun?: (run: SimRun) => void
}

const seeded = { seed: either(string, number), signal: abortSignal }
const runOptions = { ...seeded, strategy: string, schedule: string, plan: anyObject, targets: strings, mutants: strings, coverage: boolean }
const manyOptions = { ...runOptions, untilFail: boolean, onRun: callback }

/**
 * Calls the test with a new simulated cluster for each seed, and once more with the first seed to prove that it replays. Rejects at the
 * first failure, with code 'SeedFailed' or 'NotDeterministic' and with `details.seed`. Rejects with 'Inconclusive' if evidence is missing,
 * as when a controller never reconciled. See docs/guides/simulate.md.
 */
export async function simulateCluster<Value>(options: SimulateClusterOptions, test: ClusterTest<Value>): Promise<ClusterRuns<Value>> {
  requireNodeGlobals()
  return (await import('./simulated-cluster/seeds.js')).runSeeds(options, test)
}

/**
 * Runs a scenario once on this thread. A failed run resolves with `outcome: 'failed'`. Invalid input rejects with code 'InvalidOption',
 * 'InvalidPlan', 'InvalidScenario' or 'FileUnusable'.
 */
export async function simulate(
  scenario: AnyScenario,
  options: SimOptions & Abortable & { readonly onLog?: (record: LogRecord) => void } = {},
): Promise<SimRun> {
  checkCall('simulate()', options, { ...runOptions, onLog: callback })
  const { onLog, signal, ...replay } = options
  const found = await resolve(scenario)
  return { ...(await runLocally(specOf(replay, found.file), found.scenario, signal, onLog)), replay }
}

/** Runs a scenario with `seeds` consecutive seeds, starting at `seed`. */
export async function sweep(scenario: AnyScenario, given: ManyOptions & { readonly seeds: number }): Promise<SimRuns> {
  checkCall('sweep()', given, { ...manyOptions, seeds: positiveInteger })
  const { seeds, ...options } = given
  check('sweep(): seeds', seeds, positiveInteger)
  const { seed = '1' } = options
  return many(
    await resolve(scenario),
    Array.from({ length: seeds }, (_, n) => ({ seed: seedAt(String(seed), n) })),
    options,
  )
}

/**
 * Runs a scenario once per fault injection point: crashes around each write, stale caches and missed events. `points` limits the
 * number of runs, and a search that leaves out points is inconclusive. Rejects like simulate(), and also with 'ReferenceFailed' if the scenario fails
 * without faults, 'NotDeterministic' if two runs with the same seed differ, or 'NoPoints' if there is nothing to test.
 */
export async function directed(
  scenario: AnyScenario,
  given: Omit<ManyOptions, 'strategy' | 'plan'> & { readonly points?: number } = {},
): Promise<SimRuns> {
  const { strategy: _, plan: __, ...known } = manyOptions
  checkCall('directed()', given, { ...known, points: positiveInteger })
  const { points: most, ...options } = given
  const found = await resolve(scenario)
  const prepared = await directedPoints(specOf(options, found.file), { ...onThisThread, scenario: found.scenario })
  return many(
    found,
    prepared.points.slice(0, most).map(({ number }) => ({ strategy: `directed:${number}` })),
    options,
    new DirectedTally(prepared),
  )
}

/**
 * Tries the orders of events due within 5 ms of each other, for the first `depth` decisions (default 12) and at most `ordersMax` runs
 * (default 1000). It runs on this thread, and suits small scenarios.
 */
export async function exhaustive(
  scenario: AnyScenario,
  options: Abortable & { readonly seed?: string; readonly depth?: number; readonly ordersMax?: number } = {},
): Promise<Exhausted> {
  checkCall('exhaustive()', options, { ...seeded, depth: positiveInteger, ordersMax: positiveInteger })
  const { seed = '1', signal, ...bounds } = options
  const found = await resolve(scenario)
  return exhaust({ ...bounds, seed, scenario: found.scenario }, { ...onThisThread, signal }).finally(() => checkSignal(signal))
}

/**
 * Rehearses rollouts, drains and outages of your manifests on all cores, as `troupe check` does. For a chart alone, pass `[]` as
 * the source. See docs/reference/manifests-command.md. Rejects with code 'InvalidOption', 'InvalidManifest', 'FileUnusable' or 'Aborted'.
 */
export async function checkManifests(source: ManifestSource, options: CheckManifestsOptions = {}): Promise<ManifestResult> {
  checkCall('checkManifests()', options, {
    ...seeded,
    seeds: positiveInteger,
    steps: strings,
    shrink: boolean,
    namespace: string,
    kubernetesVersion: string,
    kubeApiServer: anyObject,
    failOn: strings,
    exclude: strings,
    chart: string,
    values: strings,
    set: strings,
    setString: strings,
    version: string,
    apiVersions: strings,
    upgradeValues: strings,
    upgradeSet: strings,
    release: string,
    upgradeTo: anything,
    accepted: either(string, anyArray),
    base: string,
    applications: strings,
    offline: boolean,
    onProgress: callback,
  })
  const given: CheckManifestsOptions = Object.fromEntries(Object.entries(options ?? {}).filter(([, value]) => value !== null))
  return checkManifestSource(source, { ...given, seed: given.seed?.toString() }, library)
}

interface Found {
  readonly scenario: Scenario
  readonly file: string | undefined
}

/** Caches the Scenario of each definition, because the injection points are cached per Scenario. */
const made = new WeakMap<OwnScenario, Scenario>()

async function resolve(scenario: AnyScenario): Promise<Found> {
  requireNodeGlobals()
  if (typeof scenario === 'string') return { scenario: scenarioOf(scenario), file: undefined }
  if (scenario instanceof URL) {
    const file = fileURLToPath(scenario)
    return { scenario: await loadScenario(file), file }
  }
  const found = made.get(scenario) ?? ownScenario(scenario, 'the scenario', rejectionScope)
  made.set(scenario, found)
  return { scenario: found, file: undefined }
}

function specOf({ seed = '1', plan, ...rest }: SimOptions, file: string | undefined): RunSpec {
  return {
    ...rest,
    seed,
    keepsValue: true,
    ...(plan === undefined ? {} : { plan: parseWrittenPlan(plan) }),
    ...(file === undefined ? {} : { scenarioFile: file }),
  }
}

/** For runs on the caller's thread. An actor's stop signal has many listeners, so its limit is lifted. */
const onThisThread = { turn: nextTurn, manyListeners: (signal: AbortSignal): void => setMaxListeners(0, signal) }

function runLocally(
  spec: RunSpec,
  scenario: Scenario,
  signal: AbortSignal | undefined,
  onLog?: (record: LogRecord) => void,
): Promise<RunResult> {
  return executeRun(spec, { ...onThisThread, scenario, signal, ...(onLog ? { onLog } : {}) }).finally(() => checkSignal(signal))
}

async function many(
  { scenario, file }: Found,
  all: readonly Partial<SimOptions>[],
  options: ManyOptions,
  tally = new Tally(),
): Promise<SimRuns> {
  const { untilFail = false, onRun, signal, ...common } = options
  const threads = availableParallelism()
  // Each pool thread can load a module, but a scenario object cannot leave this thread.
  const pool = file === undefined ? undefined : createJobPool({ entry: jobsEntry, threadsMax: threads, queueMax: 4 * threads })
  const submit = async (own: Partial<SimOptions>): Promise<SimRun> => {
    const replay = { ...common, ...own }
    const spec = specOf(replay, file)
    const result = pool
      ? pool.run<RunResult>('simulate', spec, signal).finally(() => checkSignal(signal))
      : runLocally(spec, scenario, signal)
    return { ...(await result), replay }
  }
  const notable: SimRun[] = []
  const values: unknown[] = []
  try {
    for await (const run of inOrder(all, pool ? 2 * threads : 1, submit)) {
      tally.add(tally instanceof DirectedTally ? 'points' : 'seeds', run)
      values.push(run.value)
      onRun?.(run)
      if (isNotable(run)) notable.push(run)
      if (untilFail && run.outcome === 'failed') break
    }
  } finally {
    await pool?.close()
  }
  return { ...tally.assess(), runs: values.length, values, ...groupRuns(notable) }
}
