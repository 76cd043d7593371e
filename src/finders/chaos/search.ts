/**
 * Runs a chaos search from start to end: it opens the clusters, runs plans within the time budget, and reports its progress. A try is one
 * run of one generated plan. Side clusters are extra temporary clusters on which tries run in parallel with the main cluster.
 */
import { freemem } from 'node:os'
import { defined } from '../../base/assert.js'
import { CodedError } from '../../base/errors.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { readManifests } from '../../cluster/threads/handle/drivers/manifests.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import type { SearchPlans } from '../../faults/candidates/candidate.js'
import { faultTypesOf } from '../../faults/candidates/fault-groups.js'
import type { SearchScope } from '../../faults/candidates/search-plans.js'
import { isProven } from '../../faults/confirmation.js'
import type { Plan } from '../../faults/plan/plan.js'
import { describeEvent } from '../../faults/report/event.js'
import { plainReasons } from '../../faults/report/loss.js'
import type { ChaosEvent, ChaosResult } from '../../faults/result.js'
import { Budget } from '../../faults/verdicts/search/budget.js'
import { JobRoom } from '../../faults/verdicts/search/load.js'
import { measureRunQueue, readMachine } from '../hunt/drivers/machine.js'
import { namespaceOf, whyNoPowerLoss } from './deploy.js'
import type { PlanCluster } from './plan-cluster.js'
import { keepSearch, readSavedSearch } from './resume.js'
import { searchable } from './searchable.js'
import { jobsMaxDefault, mayHaveJobs, runtimeOf, type SearchSettings, searchesActors, whyNoSimulation } from './settings.js'
import { shardOf } from './shards.js'
import { openSimulator, type ShrunkRun, shrinkSimulated } from './simulator.js'
import { ephemeralCluster } from './temporary-cluster.js'
import type { Job, SideJobs } from './tries/jobs.js'
import { inShard } from './tries/rounds.js'
import { type SearchResult, search, verdictOnly } from './tries/run.js'
import { type SimulatedRuns, SimulatedSearch } from './tries/simulation.js'
import { SimulatorTurns } from './tries/turns.js'
import type { ChaosSearchProgress, ChaosSearchReport } from './types.js'

export interface SearchRequest<Settings> {
  readonly settings: Settings
  /** The seed, clients and probes of every try. */
  readonly base: Plan
  /** The minimum duration of a try that injects faults into pods. */
  readonly podTryMsMin: number
  readonly signal: AbortSignal
  /** Connects to a running cluster. It is needed unless `settings.ephemeral` is set. */
  readonly connect?: (signal: AbortSignal) => Promise<PlanCluster>
  readonly onProgress: (progress: ChaosSearchProgress) => void
  /** Called when the application does not start. `isFirst` is true only for the first start of the main cluster, unless it was aborted. */
  readonly onFailedStart?: (error: unknown, isFirst: boolean) => Promise<void>
  /** Called with each failed run that the result might not show, because the result holds only one run. */
  readonly onOtherFailure?: (run: ChaosResult) => Promise<void>
}

/** A search whose cluster is available. */
export interface OpenSearch<Settings> {
  /** The request's settings, with the defaults for a temporary cluster filled in. */
  readonly settings: Settings
  readonly cluster: PlanCluster
  /** For work after the search, such as shrinking. The signal aborts at the budget's deadline too. */
  readonly limits: { readonly signal: AbortSignal; readonly isOutOfTime: () => boolean }
  /** The plans that run() would try. */
  plans(): Promise<SearchPlans & { readonly simulation?: SimulatedRuns }>
  /** Runs the search. `onFailure` is called with the result so far when a try fails, and again when the failure is confirmed. */
  run(
    onFailure?: (soFar: SearchResult) => Promise<void>,
  ): Promise<{ readonly run: ChaosResult; readonly summary: ChaosSearchReport['search']; readonly found: SearchResult }>
  /** Shrinks the simulated run that failed in run(), within `limits`. Resolves with undefined if there is nothing to shrink. */
  shrinkSimulated(runsMax?: number): Promise<ShrunkRun | undefined>
  close(): Promise<void>
}

type Report = (progress: Omit<ChaosSearchProgress, 'spentMs'>) => void

/** Opens the search and passes it to `use`. The temporary clusters and the simulator's threads are stopped when `use` has settled. */
export async function withSearch<Settings extends SearchSettings, T>(
  request: SearchRequest<Settings>,
  use: (search: OpenSearch<Settings>) => Promise<T>,
): Promise<T> {
  const budget = new Budget(createSystemClock(), request.settings.budget ?? Number.POSITIVE_INFINITY)
  try {
    const opened = await open(request, budget)
    return await use(opened).finally(() => opened.close())
  } finally {
    budget.stop()
  }
}

async function open<Settings extends SearchSettings>(request: SearchRequest<Settings>, budget: Budget): Promise<OpenSearch<Settings>> {
  const { settings: given, base, podTryMsMin, connect, onFailedStart } = request
  const { resume, namespace, shard, faults = [], allowPartial = false } = given
  const signal = AbortSignal.any([request.signal, budget.deadline])
  const report: Report = (progress) => request.onProgress({ ...progress, spentMs: Math.round(budget.spentMs()) })
  const onNotice = (message: string): void => report({ type: 'notice', message })
  const obstacle = whyNoSimulation(given, base)
  if (obstacle && (given.jobs ?? 1) > 1 && !mayHaveJobs(given))
    throw new CodedError(
      'InvalidOption',
      `Cannot search: --jobs above 1 has no effect. Faults of actors are tried one plan at a time, and ${obstacle}`,
    )
  const objects = await readManifests(given.manifests ?? [], signal)
  const settings = given.ephemeral ? withClusterDefaults(given, objects) : given
  const earlier = resume === undefined ? undefined : await readSavedSearch(resume)
  const onProgress = resume === undefined ? undefined : await keepSearch(resume, earlier, { base, options: settings, objects })
  const placed = objects.filter(({ kind, metadata, spec }) => metadata.namespace || kind === 'Pod' || spec?.template)
  const scope = { namespaces: namespace ? [namespace] : placed.map(namespaceOf).filter((name) => name !== 'kube-system') }
  // Plans of actor faults have competing clients, unless the base turns them off.
  const typicalPlan: Plan = { contention: searchesActors(settings) !== 'no', ...base }
  const temporary = (until: AbortSignal, isSide: boolean) =>
    ephemeralCluster({ ...settings, isSide }, typicalPlan, until, { onNotice, ...(onFailedStart && { onFailedStart }) })
  const first = given.ephemeral ? temporary(signal, false) : undefined
  const cluster = searchable(first ?? (await defined(connect, 'a search has a cluster')(signal)), given, podTryMsMin)
  const jobOf = reportingJobs(scope, report, request.onOtherFailure)
  const clock = createSystemClock()
  const room = new JobRoom(readMachine, freemem, clock)
  const sideJobs: SideJobs = {
    clock,
    jobsMax: given.jobs ?? jobsMaxDefault,
    isFixed: given.jobs !== undefined,
    hasRoom: (jobs) => room.hasRoom(jobs),
    open(cancelled) {
      const side = temporary(AbortSignal.any([signal, cancelled]), true)
      return { ...side, ...jobOf(searchable(side, given, podTryMsMin)) }
    },
    onLimit: (jobsMax, reason) => onNotice(`Making ${jobsMax === 1 ? 'one try' : `at most ${jobsMax} tries`} at a time, because ${reason}`),
  }
  onNotice(`Seed ${base.seed}`)
  if (earlier) onNotice(`Resuming the search in ${resume}, after try ${Math.max(0, ...earlier.tries.map(({ number }) => number))}`)
  const { isOutOfTime, deadline, onFirstResult } = budget
  const simulator = obstacle ? undefined : openSimulator(signal, given.jobs)
  const simulated = simulator && new SimulatedSearch(simulator, base.seed, shard, earlier?.simulation)
  const simulation =
    simulated &&
    new SimulatorTurns(simulated, {
      clock,
      budgetMs: given.budget,
      spentMs: () => budget.spentMs(),
      onProgress: ({ passed, required }) =>
        report({ type: 'simulation', message: `Simulator: ${passed}${passed > required ? '' : ` of ${required}`} runs done` }),
    })
  return {
    settings,
    cluster,
    limits: { signal, isOutOfTime },
    async plans() {
      const all = await cluster.searchPlans(base, scope)
      return { ...all, candidates: inShard(all.candidates, shard), ...(simulated && { simulation: simulated.progress }) }
    },
    shrinkSimulated: async (runsMax) =>
      simulator && simulated?.failure && shrinkSimulated(simulator, simulated.failure, isOutOfTime, runsMax),
    async close() {
      await Promise.all([cluster.close(), simulator?.close()])
    },
    async run(onFailure) {
      if (!cluster.isFresh) onNotice('The data is kept between tries. To start each from empty data, use --delete-data, or remove --name.')
      const job = jobOf(cluster)
      let offered: SearchPlans | undefined
      const found = await search(base, {
        ...{ isOutOfTime, deadline, onFirstResult, signal: request.signal, faults, shard, allowPartial, earlier, isFresh: cluster.isFresh },
        ...job,
        simulation,
        endsWhenDone: given.budget === undefined,
        async plansFor(plan) {
          const plans = await job.plansFor(plan)
          offered ??= plans
          return plans
        },
        ...(onProgress && { onProgress }),
        ...(onFailure && { onFailure }),
        sideJobs: first && mayHaveJobs(given) ? async () => ifPossible(sideJobs, await first.reasonForOneJob()) : undefined,
        load: { clock, slowdown: measureRunQueue() },
        onVoid: (number, reason) => report({ type: 'verdict', try: number, message: `does not count, because ${reason}` }),
        onFinding: (title) => report({ type: 'finding', message: `Found: ${title}` }),
      })
      const noRun = verdictOnly(base, 'inconclusive', ['no plan was tried'], Date.now())
      const { run = noRun, ...summary } = { ...found, searchMs: Math.round(budget.spentMs()) }
      const own = shard && { shard: shardOf(shard, { base, settings, objects, offered, found, isFinished: !request.signal.aborted }) }
      return { run, summary: { ...summary, ...own }, found }
    },
  }
}

/**
 * `obstacle` is the reason, if any, why tries cannot run in parallel.
 * - Without one, or if the user asked for one job, it returns `side`.
 * - With one, it reports the reason and returns undefined, which means a single job.
 * - If the user asked for several jobs in spite of it, it throws code 'InvalidOption'.
 */
function ifPossible(side: SideJobs, obstacle: string | undefined): SideJobs | undefined {
  if (!obstacle || side.jobsMax === 1) return side
  if (side.isFixed) throw new CodedError('InvalidOption', `Cannot use --jobs ${side.jobsMax}: ${obstacle}`)
  side.onLimit(1, obstacle)
  return undefined
}

function withClusterDefaults<Settings extends SearchSettings>(given: Settings, objects: readonly Unstructured[]): Settings {
  const { manifests = [], faults = [] } = given
  const runtime = runtimeOf(given)
  const powerLoss = faultTypesOf(faults).includes('power-loss') && !whyNoPowerLoss(runtime, objects)
  // Without faults of Troupe's actors, more store replicas and API servers would only take CPU time from the application.
  const [replicas, apiServers] = searchesActors(given) === 'no' ? [1, 1] : [3, 2]
  return { nodes: 3, replicas, apiServers, sharesThreads: replicas === 1, runtime, powerLoss, clientNode: manifests.length > 0, ...given }
}

/** Returns a function that wraps a cluster as a job that reports its progress. Once there are several jobs, reports name their try. */
function reportingJobs(
  scope: SearchScope,
  report: Report,
  onOtherFailure?: (run: ChaosResult) => Promise<void>,
): (cluster: PlanCluster) => Job {
  const warned = new Set<string>()
  let jobs = 0
  return (cluster) => {
    jobs++
    return {
      async plansFor(plan) {
        const plans = await cluster.searchPlans(plan, scope)
        for (const { fault, reason } of plans.missing)
          if (!warned.has(fault) && warned.add(fault)) report({ type: 'notice', message: `Warning: ${fault} cannot run: ${reason}` })
        return plans
      },
      async run(plan, title, ofTry) {
        const named = () => (ofTry && jobs > 1 ? { try: ofTry.number } : {})
        const onEvent = (event: ChaosEvent): void => {
          const message = (event.type === 'injected' || event.type === 'phase') && describeEvent(event)
          if (message) report({ type: 'event', message, event, ...named() })
        }
        report({ type: 'try', message: title })
        const result = await cluster.run(plan, { mayIdle: false, onEvent, signal: ofTry?.signal })
        report({ type: 'verdict', message: [result.verdict.outcome, ...plainReasons(result).slice(0, 1)].join(': '), ...named() })
        // The search's result holds only one run. This failed run may be replaced if it still needs confirming or if tries run in parallel,
        // so it is passed on now.
        if (result.verdict.outcome === 'failed' && (!isProven(result) || (ofTry && jobs > 1))) await onOtherFailure?.(result)
        return result
      },
    }
  }
}
