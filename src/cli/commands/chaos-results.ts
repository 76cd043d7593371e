/** What `troupe chaos run` does with a result: it writes the reports, and shrinks a plan that failed. */
import { access, constants } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { shellOf } from '../../base/shell.js'
import { type LiveShrinkOptions, type Shrunk, shrinkLive } from '../../chaos/live-shrink.js'
import { describeStep } from '../../chaos/plan/describe-fault.js'
import { formatPlan, type Plan } from '../../chaos/plan/plan.js'
import { reportHtml } from '../../chaos/report/html.js'
import { reportJunit } from '../../chaos/report/junit.js'
import { reportText } from '../../chaos/report/text.js'
import type { ChaosResult } from '../../chaos/result.js'
import { formatDuration } from '../../checks/duration.js'
import { historyFiles } from '../../checks/histories/elle.js'
import { formatSections } from '../../checks/report/parts.js'
import { makeDirectory } from '../../kernel/drivers/make-directory.js'
import { writeText } from '../../trace/drivers/save.js'
import type { PlanCluster } from './chaos-clusters.js'
import type { RunOptions } from './chaos-options.js'
import { note } from './chaos-progress.js'

type Limits = Pick<LiveShrinkOptions, 'signal' | 'isOutOfTime'>

const shrinkRunsDefault = 20

const shrinkRunsOf = ({ shrinkRuns, random }: RunOptions): number => shrinkRuns ?? (random ? shrinkRunsDefault : 0)
const shrunkFileOf = ({ savePlan }: RunOptions, { name }: Plan): string =>
  `${savePlan?.replace(/\.(json|ya?ml)$/, '') ?? name.replace(/^\W|[^\w.-]/g, '_')}.shrunk.json`

/** Fails before the run instead of after it. */
export async function checkOutputs(options: RunOptions, plan: Plan): Promise<void> {
  const { report, junit, histories, savePlan, dryRun } = options
  const unwritable = (what: string, path: string) => (error: unknown) => {
    throw new CodedError('FileUnusable', `Cannot write ${what} to "${path}": ${messageOf(error)}`)
  }
  const check = (what: string, file: string) => access(dirname(resolve(file)), constants.W_OK).catch(unwritable(what, file))
  for (const file of [report, junit]) if (file) await check('the report', file)
  if (savePlan || (shrinkRunsOf(options) > 0 && !dryRun)) await check('the plan', savePlan ?? shrunkFileOf(options, plan))
  if (histories) await Promise.resolve(histories).then(makeDirectory).catch(unwritable('the histories', histories))
}

/** Resolves with what `--json` prints. */
export async function reportAndShrink(options: RunOptions, cluster: PlanCluster, result: ChaosResult, limits: Limits): Promise<object> {
  const json = await writeReports(options, result)
  if (!options.json) process.stdout.write(`${reportText(result, options.report)}\n`)
  const shrunk = await shrink(options, cluster, result, limits)
  if (shrunk && !options.json) process.stdout.write(`${describeShrunk(options, result.plan, shrunk)}\n`)
  return { ...json, shrunk }
}

/** Resolves with the result as `--json` prints it, without the histories. */
export async function writeReports({ report, junit, histories }: RunOptions, result: ChaosResult): Promise<object> {
  if (report) await writeText(report, reportHtml(result))
  if (junit) await writeText(junit, reportJunit(result))
  if (histories) await writeHistories(histories, result)
  return { ...result, clients: result.clients?.map(({ history: _saved, ...client }) => client) }
}

async function writeHistories(histories: string, result: ChaosResult): Promise<void> {
  if (!result.plan.clients) note('Warning: --histories has no effect on a plan without clients')
  for (const [name, text] of (result.clients ?? []).flatMap(historyFiles)) await writeText(join(histories, name), text)
}

type Saved = Shrunk & { readonly file: string; readonly replay: string }

async function shrink(options: RunOptions, cluster: PlanCluster, failed: ChaosResult, limits: Limits): Promise<Saved | undefined> {
  const runsMax = shrinkRunsOf(options)
  if (failed.verdict.outcome !== 'failed' || runsMax === 0 || failed.plan.steps.length === 0) return undefined
  note(`Shrinking the plan in at most ${runsMax} runs. Ctrl-C keeps the smallest one so far.`)
  const run = async (plan: Plan): Promise<ChaosResult> => {
    const result = await cluster.run(plan, { mayIdle: true, onEvent: () => {} })
    const steps = plan.steps.map(({ name, forMs }) => (forMs === undefined ? name : `${name} for ${formatDuration(forMs)}`))
    note(`  ${steps.join(', ') || 'no faults'}: ${result.verdict.outcome}`)
    return result
  }
  const shrunk = await shrinkLive(failed, { run, isFresh: cluster.isFresh, runsMax, ...limits })
  const file = shrunkFileOf(options, failed.plan)
  await writeText(file, `${formatPlan(shrunk.plan)}\n`)
  return { ...shrunk, file, replay: replayCommand(options, file) }
}

function replayCommand(options: RunOptions, file: string): string {
  const { ephemeral, name, nodes = 1, apiServers, runtime, powerLoss, clientNode, manifests = [] } = options
  const fresh = [
    '--ephemeral',
    '--nodes',
    String(nodes),
    '--runtime',
    runtime ?? 'sim',
    ...(apiServers ? ['--api-servers', String(apiServers)] : []),
    ...(powerLoss ? ['--power-loss'] : []),
    ...(clientNode ? ['--client-node'] : []),
    ...manifests.flatMap((path) => ['--manifests', path]),
  ]
  return ['troupe', 'chaos', 'run', file, ...(ephemeral ? fresh : ['--name', name])].map(shellOf(process).word).join(' ')
}

function describeShrunk({ ephemeral }: RunOptions, original: Plan, { plan, symptom, runs, stopped, replay }: Saved): string {
  const isSmaller = plan !== original
  const summary = `${plan.steps.length} of ${original.steps.length} steps after ${runs} ${runs === 1 ? 'run' : 'runs'}, with the symptom: ${symptom}`
  const advice = stopped?.includes('damage') && !ephemeral ? ['With --ephemeral and --manifests, each run gets a new cluster.'] : []
  return formatSections({
    [isSmaller || !stopped ? 'Shrunk' : 'Not shrunk']: [summary, ...(stopped ? [`Stopped: ${stopped}.`] : []), ...advice],
    Steps: plan.steps.map(describeStep),
    Replay: [replay],
  })
}
