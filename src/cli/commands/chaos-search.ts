/** `troupe chaos run --random --budget`: tries plans until one fails, and reports what it covered. */
import { formatPlan, type Plan } from '../../chaos/plan/plan.js'
import { without } from '../../chaos/report/parts.js'
import { formatSections } from '../../chaos/report/text.js'
import type { ChaosEvent, ChaosResult } from '../../chaos/result.js'
import { faultTypesOf } from '../../chaos/search/fault-groups.js'
import { type SearchResult, search } from '../../chaos/search/search.js'
import type { SearchScope } from '../../chaos/search/search-plans.js'
import { readManifests } from '../../cluster/handle/drivers/manifests.js'
import { writeText } from '../../trace/drivers/save.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'
import { exitCodeOfOutcome } from './chaos.js'
import { ephemeralCluster, type PlanCluster, runningCluster } from './chaos-clusters.js'
import { namespaceOf, whyNoPowerLoss } from './chaos-deploy.js'
import type { RunOptions } from './chaos-options.js'
import { note, printProgress } from './chaos-progress.js'
import { reportAndShrink, writeReports } from './chaos-results.js'

const minutesOf = (ms: number): string => `${Math.floor(ms / 60_000)}:${String(Math.floor(ms / 1_000) % 60).padStart(2, '0')}`

export async function runSearch(given: RunOptions, base: Plan, signal: AbortSignal): Promise<number> {
  const { ephemeral, runtime = 'oci', manifests = [], namespace, deleteData, dryRun } = given
  const faults = faultTypesOf(given.faults)
  const objects = await readManifests(manifests, signal)
  const powerLoss = faults.includes('power-loss') && !whyNoPowerLoss(runtime, objects)
  const options = ephemeral ? { nodes: 3, replicas: 1, runtime, powerLoss, clientNode: true, ...given } : given
  const placed = objects.filter(({ kind, metadata, spec }) => metadata.namespace || kind === 'Pod' || spec?.template)
  const scope = { faults, namespaces: namespace ? [namespace] : placed.map(namespaceOf).filter((name) => name !== 'kube-system') }
  const target = ephemeral
    ? ephemeralCluster(options, base, signal)
    : await runningCluster(given.name, signal, deleteData && !dryRun ? given : undefined)
  // No try has a fault of the store, so its test client and its other replicas would only take CPU time from the application.
  const cluster: PlanCluster = { ...target, run: (plan, more) => target.run(plan, { ...more, workload: false }) }
  try {
    note(`Seed ${base.seed}`)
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
