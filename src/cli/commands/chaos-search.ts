/** `troupe chaos run --random --budget`: tries plans until one fails, and reports what it covered. */

import { isProven } from '../../chaos/confirmation.js'
import { formatPlan, type Plan } from '../../chaos/plan/plan.js'
import { reportHtml } from '../../chaos/report/html.js'
import { type SearchSummary, searchText } from '../../chaos/report/search.js'
import type { ChaosEvent, ChaosResult } from '../../chaos/result.js'
import type { SearchPlans } from '../../chaos/search/candidate.js'
import { actorTypes, faultTypesOf } from '../../chaos/search/fault-groups.js'
import type { Job } from '../../chaos/search/job-pool.js'
import { inShard } from '../../chaos/search/rounds.js'
import { type SearchOptions, type SearchResult, search } from '../../chaos/search/search.js'
import type { SearchScope } from '../../chaos/search/search-plans.js'
import { formatSections } from '../../checks/report/parts.js'
import { Budget } from '../../checks/search/budget.js'
import { readManifests } from '../../cluster/handle/drivers/manifests.js'
import { measureRunQueue } from '../../hunt/drivers/machine.js'
import { createSystemClock } from '../../nodejs/system-clock.js'
import { ifRewritable, writeText } from '../../trace/drivers/save.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'
import { exitCodeOfOutcome } from './chaos.js'
import { ephemeralCluster, type PlanCluster, runningCluster } from './chaos-clusters.js'
import { namespaceOf, whyNoPowerLoss } from './chaos-deploy.js'
import { sideJobs } from './chaos-jobs.js'
import { mayHaveJobs, type RunOptions, runtimeOf, searchesActors } from './chaos-options.js'
import { note, printProgress } from './chaos-progress.js'
import { failedStartKeeper, jsonOf, keepReport, shrink, writeReports } from './chaos-results.js'
import { keepSearch, readSavedSearch } from './chaos-resume.js'

const earlierRelease =
  'an earlier release of Troupe started the cluster, and does not report the strong faults that cannot run. Restart it with "troupe down" and "troupe up", or use --allow-partial'

const minutesOf = (ms: number): string => `${Math.floor(ms / 60_000)}:${String(Math.floor(ms / 1_000) % 60).padStart(2, '0')}`

/** A try with faults of pods lasts at least `podTryMsMin`, which leaves a slow failure time to show. */
export async function runSearch(given: RunOptions, base: Plan, podTryMsMin: number, interrupt: AbortSignal): Promise<number> {
  const budget = new Budget(createSystemClock(), given.dryRun ? Number.POSITIVE_INFINITY : (given.budget ?? 0))
  return searchCluster(given, base, podTryMsMin, { budget, interrupt, signal: AbortSignal.any([interrupt, budget.deadline]) }).finally(() =>
    budget.stop(),
  )
}

interface Limits {
  readonly budget: Budget
  readonly interrupt: AbortSignal
  /** Aborted by an interrupt or by the deadline. */
  readonly signal: AbortSignal
}

async function searchCluster(given: RunOptions, base: Plan, podTryMsMin: number, limits: Limits): Promise<number> {
  const { signal } = limits
  const { ephemeral, manifests = [], faults = [], namespace, deleteData, dryRun } = given
  const objects = await readManifests(manifests, signal)
  const runtime = runtimeOf(given)
  const powerLoss = faultTypesOf(faults).includes('power-loss') && !whyNoPowerLoss(runtime, objects)
  // Without faults of the store, its other replicas and its test client would only take CPU time from the application.
  const replicas = searchesActors(given) === 'no' ? 1 : 3
  const apiServers = searchesActors(given) === 'no' ? 1 : 2
  const options = ephemeral
    ? { nodes: 3, replicas, apiServers, sharesThreads: replicas === 1, runtime, powerLoss, clientNode: manifests.length > 0, ...given }
    : given
  const earlier = given.resume === undefined ? undefined : await readSavedSearch(given.resume)
  const onProgress = given.resume === undefined ? undefined : await keepSearch(given.resume, earlier, { base, options, objects })
  const placed = objects.filter(({ kind, metadata, spec }) => metadata.namespace || kind === 'Pod' || spec?.template)
  const scope = { namespaces: namespace ? [namespace] : placed.map(namespaceOf).filter((name) => name !== 'kube-system') }
  const temporary = (until: AbortSignal, isSide: boolean) =>
    ephemeralCluster({ ...options, isSide }, base, until, failedStartKeeper(options, base))
  const first = ephemeral ? temporary(signal, false) : undefined
  const cluster = searchable(
    first ?? (await runningCluster(given.name, signal, deleteData && !dryRun ? given : undefined)),
    given,
    podTryMsMin,
  )
  const jobOf = reportingJobs(options, scope, limits.budget)
  const jobsUnless = sideJobs(given.jobs, (cancelled) => {
    const side = temporary(AbortSignal.any([signal, cancelled]), true)
    return { ...side, ...jobOf(searchable(side, given, podTryMsMin)) }
  })
  const jobs = {
    ...jobOf(cluster),
    earlier,
    ...(onProgress && { onProgress }),
    sideJobs: first && mayHaveJobs(given) ? () => first.reasonForOneJob().then(jobsUnless) : undefined,
  }
  try {
    note(`Seed ${base.seed}`)
    if (earlier) note(`Resuming the search in ${given.resume}, after try ${Math.max(0, ...earlier.tries.map(({ number }) => number))}`)
    if (namespace && searchesActors(given) === 'only')
      note('Warning: --namespace has no effect, because faults of actors affect the whole cluster')
    if (!dryRun) return await searchAndReport(options, cluster, base, jobs, limits)
    const all = await cluster.searchPlans(base, scope)
    const plans = { ...all, candidates: inShard(all.candidates, given.shard) }
    print(plans, given.json ?? false, () =>
      formatSections({ Plans: plans.candidates.map(({ title }) => title), 'Left out': plans.skipped }),
    )
    return exitCodes.ok
  } finally {
    await cluster.close()
  }
}

function searchable(target: PlanCluster, { faults = [], powerLoss }: RunOptions, podTryMsMin: number): PlanCluster {
  const searchPlans = keepingFaults(target, faults)
  return {
    ...target,
    searchPlans: async (plan, within) => {
      const { missing, ...plans } = lengthened(await searchPlans(plan, within), podTryMsMin)
      if (!missing) return plans
      const isWaived = powerLoss === false && !faults.includes('power-loss')
      return { ...plans, missing: missing.filter(({ fault }) => !(isWaived && fault === 'power-loss')) }
    },
    run: (plan, more) => target.run(plan, actsOnActors(plan) ? more : { ...more, workload: false }),
  }
}

const actsOnActors = ({ steps }: Plan): boolean => steps.some(({ fault }) => actorTypes.includes(fault.type))

/** Without `faults`, the first call chooses the default. A workload that disappears later must stop the search, not turn it to the actors. */
export function keepingFaults(cluster: Pick<PlanCluster, 'searchPlans'>, faults: readonly string[]): PlanCluster['searchPlans'] {
  let chosen = faults
  return async (plan, scope) => {
    const plans = await cluster.searchPlans(plan, { ...scope, faults: chosen })
    if (chosen.length === 0) chosen = [plans.candidates.some((one) => actsOnActors(one.plan)) ? 'actors' : 'default']
    return plans
  }
}

function lengthened({ candidates, ...rest }: SearchPlans, podTryMsMin: number): SearchPlans {
  const lengthen = (plan: Plan): Plan => (actsOnActors(plan) ? plan : { ...plan, durationMs: Math.max(plan.durationMs, podTryMsMin) })
  return { candidates: candidates.map((one) => ({ ...one, plan: lengthen(one.plan) })), ...rest }
}

const spentOf = (options: RunOptions, budget: Budget): string => `${minutesOf(budget.spentMs())} of ${minutesOf(options.budget ?? 0)}`

/** The function turns a cluster into a job that prints its progress. Once there are several, each line names its try. */
function reportingJobs(options: RunOptions, scope: SearchScope, budget: Budget): (cluster: PlanCluster) => Job {
  const progress = (line: string): void => note(`[${spentOf(options, budget)}] ${line}`)
  const warned = new Set<string>()
  let [jobs, failures] = [0, 0]
  return (cluster) => {
    jobs++
    return {
      async plansFor(plan) {
        const plans = await cluster.searchPlans(plan, scope)
        if (!plans.missing) return { ...plans, doubt: earlierRelease }
        for (const { fault, reason } of plans.missing)
          if (!warned.has(fault) && warned.add(fault)) note(`Warning: ${fault} cannot run: ${reason}`)
        return plans
      },
      async run(plan, title, ofTry) {
        const label = (): string => (ofTry && jobs > 1 ? `(try ${ofTry.number}) ` : '')
        const onEvent = (event: ChaosEvent): void =>
          void ((event.type === 'injected' || event.type === 'phase') && printProgress(event, label()))
        progress(title)
        const result = await cluster.run(plan, { mayIdle: false, onEvent, signal: ofTry?.signal })
        progress(label() + [result.verdict.outcome, ...result.verdict.reasons.slice(0, 1)].join(': '))
        // The search's report shows one run, and only a proof that is not one of several tries is sure to be that one.
        const file =
          result.verdict.outcome === 'failed' &&
          (!isProven(result) || (ofTry && jobs > 1)) &&
          (await keepReport(options, plan, `failure-${++failures}`, reportHtml(result)))
        if (file) note(`The report of this run is in ${file}`)
        return result
      },
    }
  }
}

async function searchAndReport(
  options: RunOptions,
  cluster: PlanCluster,
  base: Plan,
  jobs: Job & Pick<SearchOptions, 'sideJobs' | 'earlier' | 'onProgress'>,
  { budget, interrupt, signal }: Limits,
): Promise<number> {
  const { allowPartial = false, faults = [], shard, json } = options
  const { isOutOfTime, deadline, onFirstResult } = budget
  const spent = (): string => spentOf(options, budget)
  const progress = (line: string): void => note(`[${spent()}] ${line}`)
  if (!cluster.isFresh) note('The data is kept between tries. To start each from empty data, use --ephemeral or --delete-data.')
  const found = await search(base, {
    ...{ isOutOfTime, deadline, onFirstResult, signal: interrupt, faults, shard, allowPartial, isFresh: cluster.isFresh },
    ...jobs,
    load: { clock: createSystemClock(), slowdown: measureRunQueue() },
    onVoid: (number, reason) => progress(`(try ${number}) does not count, because ${reason}`),
    onFailure: (soFar) => saveSoFar(options, soFar),
    onFinding: (title) => progress(`Found: ${title}`),
  })
  const { run = emptyRun(base), ...summary } = { ...found, searchMs: Math.round(budget.spentMs()) }
  const report = await save(options, run, summary)
  if (!json) process.stdout.write(`${searchText(found, spent())}\n${report ? `${formatSections({ Report: [report] })}\n` : ''}`)
  const symptom = found.tries.at(-1)?.symptom
  const shrunk = found.outcome === 'failed' ? await shrink(options, cluster, run, { signal, isOutOfTime, symptom }) : undefined
  if (json) print({ ...jsonOf(run, summary), shrunk }, true, String)
  return exitCodeOfOutcome(found.outcome)
}

async function save(options: RunOptions, run: ChaosResult, summary: SearchSummary): Promise<string | undefined> {
  if (summary.shown && options.savePlan) await writeText(options.savePlan, `${formatPlan(run.plan)}\n`)
  return writeReports(options, run, summary)
}

/** Saves the result so far to the files that can be written again. */
async function saveSoFar(options: RunOptions, { run, ...summary }: SearchResult): Promise<void> {
  const [report, junit, savePlan] = await Promise.all([options.report, options.junit, options.savePlan].map(ifRewritable))
  if (run) await save({ ...options, report, junit, savePlan }, run, summary)
}

function emptyRun(plan: Plan): ChaosResult {
  const verdict = { outcome: 'inconclusive', within: 'safe', reasons: ['no plan was tried'] } as const
  return { plan, verdict, stage: 'threads', startedAt: Date.now(), lengthMs: 0, events: [], steps: [], probes: [], recoveries: [] }
}
