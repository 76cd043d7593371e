/** Shrinks a plan that has failed, saves the smallest one, and builds the command that replays it. */
import { defined } from '../../base/assert.js'
import { shellOf } from '../../base/shell.js'
import { type LiveShrinkOptions, type Shrunk, shrinkLive } from '../../faults/live-shrink.js'
import { formatPlan, type Plan } from '../../faults/plan/plan.js'
import type { ChaosResult } from '../../faults/result.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import type { PlanCluster } from '../../finders/chaos/plan-cluster.js'
import type { OpenSearch } from '../../finders/chaos/search.js'
import { shrinkRunsDefault } from '../../finders/chaos/settings.js'
import { replayLine } from '../../finders/replay-line.js'
import { writeText } from '../../kernel/trace/drivers/save.js'
import { showProgress } from '../report-output.js'
import type { RunOptions } from './chaos-options.js'

type Limits = Pick<LiveShrinkOptions, 'signal' | 'isOutOfTime' | 'symptom'>

export const shrinkRunsOf = ({ shrinkRuns, shrink, random }: RunOptions): number =>
  shrinkRuns ?? ((shrink ?? random) ? shrinkRunsDefault : 0)
export const fileNameOf = ({ name }: Plan): string => name.replace(/^\W|[^\w.-]/g, '_')
export const shrunkFileOf = ({ savePlan }: RunOptions, plan: Plan): string =>
  `${savePlan?.replace(/\.(json|ya?ml)$/, '') ?? fileNameOf(plan)}.shrunk.json`

export type Saved = Shrunk & { readonly file: string; readonly replay: string }

export async function shrink(options: RunOptions, cluster: PlanCluster, failed: ChaosResult, limits: Limits): Promise<Saved | undefined> {
  const runsMax = shrinkRunsOf(options)
  if (failed.verdict.outcome !== 'failed' || runsMax === 0 || failed.plan.steps.length === 0) return undefined
  showProgress(`Shrinking the plan in at most ${runsMax} runs. Ctrl-C keeps the smallest one so far.`)
  const run = async (plan: Plan): Promise<ChaosResult> => {
    const result = await cluster.run(plan, { mayIdle: true, onEvent: () => {} })
    const steps = plan.steps.map(({ name, forMs }) => (forMs === undefined ? name : `${name} for ${formatDuration(forMs)}`))
    showProgress(
      `Shrinking: it ${result.verdict.outcome === 'failed' ? 'still fails' : 'does not fail'} with ${steps.join(', ') || 'no faults'}`,
    )
    return result
  }
  const file = shrunkFileOf(options, failed.plan)
  const save = (plan: Plan): Promise<void> => writeText(file, `${formatPlan(plan)}\n`)
  await save(failed.plan)
  const shrunk = await shrinkLive(failed, { run, isFresh: cluster.isFresh, runsMax, onSmaller: save, ...limits })
  await save(shrunk.plan)
  return { ...shrunk, file, replay: replayCommand(options, file) }
}

/** As shrink(), for the simulated run that failed. The file is named after `base`, the plan of the search. */
export async function shrinkSimulated(opened: OpenSearch<RunOptions>, base: Plan): Promise<Saved | undefined> {
  const { settings: options } = opened
  if (shrinkRunsOf(options) === 0) return undefined
  showProgress('Shrinking the simulated run. Ctrl-C keeps the smallest one so far.')
  const { spec, shrunk } = defined(await opened.shrinkSimulated(options.shrinkRuns), 'a simulated failure with a plan can be shrunk')
  const file = shrunkFileOf(options, base)
  await writeText(file, `${formatPlan(shrunk.plan)}\n`)
  const shell = shellOf(process)
  const replay = replayLine({ ...spec, plan: undefined }, shell) + (spec.plan ? ` --plan ${shell.word(file)}` : '')
  return { ...shrunk, file, replay }
}

/** A generated plan can be replayed only from a file. So this saves a failed one that neither --save-plan nor the shrinking saves. */
export async function replayOfGenerated(options: RunOptions, { plan, verdict }: ChaosResult): Promise<string | undefined> {
  if (options.savePlan) return replayCommand(options, options.savePlan)
  const isShrunk = shrinkRunsOf(options) > 0 && plan.steps.length > 0
  if (verdict.outcome !== 'failed' || isShrunk) return undefined
  const file = `${fileNameOf(plan)}.failed.json`
  await writeText(file, `${formatPlan(plan)}\n`)
  return replayCommand(options, file)
}

/** `more` has the flags that changed the plan in the file. */
export function replayCommand(options: RunOptions, file: string, more: readonly string[] = []): string {
  const { ephemeral, name = '', nodes = 1, apiServers, runtime, powerLoss, clientNode, manifests = [] } = options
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
  return ['troupe', 'chaos', 'run', file, ...more, ...(ephemeral ? fresh : ['--name', name])].map(shellOf(process).word).join(' ')
}
