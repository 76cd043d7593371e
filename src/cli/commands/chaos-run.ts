/** `troupe chaos run`: runs a plan from a file or a seed, writes its reports, and shrinks it if it fails. */

import { describeStep } from '../../faults/plan/describe-fault.js'
import { formatPlan, type Plan } from '../../faults/plan/plan.js'
import { formatSections } from '../../faults/verdicts/report/parts.js'
import type { PlanCluster } from '../../finders/chaos/plan-cluster.js'
import { ephemeralCluster } from '../../finders/chaos/temporary-cluster.js'
import { writeText } from '../../kernel/trace/drivers/save.js'
import { exitCodeByOutcome, exitCodes } from '../exit-codes.js'
import { runningCluster } from '../local-clusters/running-plan-cluster.js'
import { clearProgress, note } from '../report-output.js'
import { checkRunFlags, type RunOptions } from './chaos-options.js'
import { printProgress } from './chaos-progress.js'
import { checkOutputs, conclude, failedStartKeeper } from './chaos-results.js'
import { replayCommand, replayOfGenerated, shrink } from './chaos-shrink.js'
import { basePlan, interruption } from './chaos-start.js'

/** The exit code reflects the verdict of the first run. */
export async function run(options: RunOptions & { readonly name: string }, path: string | undefined): Promise<number> {
  checkRunFlags(options, path)
  const given = await basePlan(options, path)
  await checkOutputs(options, given)
  const interrupt = interruption()
  const cluster = options.ephemeral
    ? ephemeralCluster({ apiServers: apiServersFor(given), ...options }, given, interrupt, {
        onNotice: note,
        onFailedStart: failedStartKeeper(options, given),
      })
    : await runningCluster({ name: options.name, otherwise: 'use --ephemeral to start a temporary cluster' }, interrupt)
  try {
    const plan = options.random ? await generate(cluster, given, options.namespace ?? '') : given
    if (options.savePlan) await writeText(options.savePlan, `${formatPlan(plan)}\n`)
    if (options.dryRun) {
      process.stdout.write(`${formatPlan(plan)}\n`)
      return exitCodes.ok
    }
    const result = await cluster.run(plan, { mayIdle: false, onEvent: printProgress })
    const replay = options.random ? await replayOfGenerated(options, result) : replayOf(options, plan, path)
    await conclude(options, { run: result, replay }, () => shrink(options, cluster, result, { signal: interrupt }))
    const { outcome } = result.verdict
    return outcome === 'aborted' ? exitCodes.violated : exitCodeByOutcome[outcome]
  } finally {
    clearProgress()
    await cluster.close()
  }
}

function replayOf(options: RunOptions, { seed, durationMs }: Plan, path: string | undefined): string | undefined {
  const overrides = [
    ...(options.seed === undefined ? [] : ['--seed', seed]),
    ...(options.duration === undefined ? [] : ['--duration', `${durationMs}ms`]),
  ]
  return path && replayCommand(options, path, overrides)
}

/** A search of actor faults has two API servers, and the plans that it saves must run without further flags. */
function apiServersFor({ steps }: Plan): number {
  const values = steps.flatMap(({ fault, when = {} }) => [...Object.values(fault), ...Object.values(when)]).flat()
  return values.includes('apiserver-2') ? 2 : 1
}

async function generate(cluster: PlanCluster, base: Plan, namespace: string): Promise<Plan> {
  const { plan, skipped } = await cluster.generate(base, namespace)
  for (const line of skipped) note(`Left out: ${line}`)
  note(formatSections({ Seed: [plan.seed], Steps: plan.steps.map(describeStep) }))
  return plan
}
