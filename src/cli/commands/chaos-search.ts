/** `troupe chaos run --random --budget`: tries plans until one fails, and reports what it covered. */
import { formatPlan, type Plan } from '../../chaos/plan/plan.js'
import type { ChaosEvent, ChaosResult } from '../../chaos/result.js'
import type { SearchPlans } from '../../chaos/search/candidate.js'
import { actorTypes, faultTypesOf } from '../../chaos/search/fault-groups.js'
import { type SearchResult, search } from '../../chaos/search/search.js'
import type { SearchScope } from '../../chaos/search/search-plans.js'
import { formatSections, without } from '../../checks/report/parts.js'
import { readManifests } from '../../cluster/handle/drivers/manifests.js'
import { writeText } from '../../trace/drivers/save.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'
import { exitCodeOfOutcome } from './chaos.js'
import { ephemeralCluster, type PlanCluster, runningCluster } from './chaos-clusters.js'
import { namespaceOf, whyNoPowerLoss } from './chaos-deploy.js'
import { type RunOptions, runtimeOf, searchesActors } from './chaos-options.js'
import { note, printProgress } from './chaos-progress.js'
import { reportAndShrink, writeReports } from './chaos-results.js'

const minutesOf = (ms: number): string => `${Math.floor(ms / 60_000)}:${String(Math.floor(ms / 1_000) % 60).padStart(2, '0')}`

/** A try with faults of pods lasts at least `podTryMsMin`, which leaves a slow failure time to show. */
export async function runSearch(given: RunOptions, base: Plan, podTryMsMin: number, signal: AbortSignal): Promise<number> {
  const { ephemeral, manifests = [], faults = [], namespace, deleteData, dryRun } = given
  const objects = await readManifests(manifests, signal)
  const runtime = runtimeOf(given)
  const powerLoss = faultTypesOf(faults).includes('power-loss') && !whyNoPowerLoss(runtime, objects)
  // Without faults of the store, its other replicas and its test client would only take CPU time from the application.
  const replicas = searchesActors(given) === 'no' ? 1 : 3
  const options = ephemeral ? { nodes: 3, replicas, runtime, powerLoss, clientNode: manifests.length > 0, ...given } : given
  const placed = objects.filter(({ kind, metadata, spec }) => metadata.namespace || kind === 'Pod' || spec?.template)
  const scope = { namespaces: namespace ? [namespace] : placed.map(namespaceOf).filter((name) => name !== 'kube-system') }
  const target = ephemeral
    ? ephemeralCluster(options, base, signal)
    : await runningCluster(given.name, signal, deleteData && !dryRun ? given : undefined)
  const searchPlans = keepingFaults(target, faults)
  const cluster: PlanCluster = {
    ...target,
    searchPlans: async (plan, within) => lengthened(await searchPlans(plan, within), podTryMsMin),
    run: (plan, more) => target.run(plan, actsOnActors(plan) ? more : { ...more, workload: false }),
  }
  try {
    note(`Seed ${base.seed}`)
    if (namespace && searchesActors(given) === 'only')
      note('Warning: --namespace has no effect, because faults of actors affect the whole cluster')
    if (!dryRun) return await searchAndReport(options, cluster, base, scope, signal)
    const plans = await cluster.searchPlans(base, scope)
    print(plans, given.json ?? false, () =>
      formatSections({ Plans: plans.candidates.map(({ title }) => title), 'Left out': plans.skipped }),
    )
    return exitCodes.ok
  } finally {
    await cluster.close()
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

function lengthened({ candidates, skipped }: SearchPlans, podTryMsMin: number): SearchPlans {
  const lengthen = (plan: Plan): Plan => (actsOnActors(plan) ? plan : { ...plan, durationMs: Math.max(plan.durationMs, podTryMsMin) })
  return { candidates: candidates.map((one) => ({ ...one, plan: lengthen(one.plan) })), skipped }
}

async function searchAndReport(
  options: RunOptions,
  cluster: PlanCluster,
  base: Plan,
  scope: SearchScope,
  signal: AbortSignal,
): Promise<number> {
  const { budget = 0, allowPartial = false, savePlan, json } = options
  const began = performance.now()
  const spent = (): string => `${minutesOf(performance.now() - began)} of ${minutesOf(budget)}`
  const limits = { signal, isOutOfTime: (): boolean => performance.now() - began >= budget }
  const onEvent = (event: ChaosEvent): void => void ((event.type === 'injected' || event.type === 'phase') && printProgress(event))
  const run = async (plan: Plan, title: string): Promise<ChaosResult> => {
    note(`[${spent()}] ${title}`)
    const result = await cluster.run(plan, { mayIdle: false, onEvent })
    note(`[${spent()}] ${[result.verdict.outcome, ...result.verdict.reasons.slice(0, 1)].join(': ')}`)
    return result
  }
  if (!cluster.isFresh) note('The data is kept between tries. To start each from empty data, use --ephemeral or --delete-data.')
  const plansFor = (plan: Plan): ReturnType<PlanCluster['searchPlans']> => cluster.searchPlans(plan, scope)
  const { run: shown, ...found } = await search(base, { ...limits, plansFor, run, allowPartial, isFresh: cluster.isFresh })
  const [searchMs, summary] = [Math.round(performance.now() - began), describeSearch(found, spent())]
  if (shown && savePlan) await writeText(savePlan, `${formatPlan(shown.plan)}\n`)
  const failure = shown && found.outcome === 'failed' && (await reportAndShrink(options, cluster, shown, limits))
  const reported = failure || (await writeReports(options, asResult(base, found, shown)))
  if (json) print({ ...reported, search: { ...found, searchMs } }, true, String)
  else process.stdout.write(`${failure ? '\n' : ''}${summary}\n`)
  return exitCodeOfOutcome(found.outcome)
}

/** Without a failure, the reports show one run under the verdict of the whole search. */
function asResult(plan: Plan, { outcome, reasons, checked, notChecked }: SearchResult, run: ChaosResult | undefined): ChaosResult {
  const empty = { plan, stage: 'threads', startedAt: Date.now(), lengthMs: 0, events: [], steps: [], probes: [], recoveries: [] } as const
  return { ...(run ?? empty), verdict: { outcome, within: 'safe', reasons }, outcome, checked, notChecked }
}

function describeSearch({ seed, tries, outcome, reasons, checked, notChecked }: SearchResult, spent: string): string {
  return formatSections({
    Search: [`${tries.length} ${tries.length === 1 ? 'try' : 'tries'} in ${spent}, seed ${seed}`],
    Result: [outcome, ...reasons],
    Passed: checked,
    'Not covered': without(notChecked, reasons),
  })
}
