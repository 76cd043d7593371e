/** `troupe chaos run`: runs a plan from a file or a seed, writes its reports, and shrinks it if it fails. */
import { randomInt } from 'node:crypto'
import { access, constants } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { shellOf } from '../../base/shell.js'
import { type Shrunk, shrinkLive } from '../../chaos/live-shrink.js'
import { formatDuration } from '../../chaos/plan/duration.js'
import { parsePlan } from '../../chaos/plan/parse-plan.js'
import { formatPlan, type Plan, type Step } from '../../chaos/plan/plan.js'
import { describeFault } from '../../chaos/plan/random-plan.js'
import { reportHtml } from '../../chaos/report/html.js'
import { reportJunit } from '../../chaos/report/junit.js'
import { formatSections, reportText } from '../../chaos/report/text.js'
import type { ChaosEvent, ChaosResult } from '../../chaos/result.js'
import { makeDirectory } from '../../kernel/drivers/make-directory.js'
import { writeText } from '../../trace/drivers/save.js'
import { exitCodes } from '../exit-codes.js'
import { print } from '../output.js'
import { exitCodeOfOutcome, readPlan } from './chaos.js'
import { type EphemeralOptions, ephemeralCluster, type PlanCluster, runningCluster } from './chaos-clusters.js'

export interface RunOptions extends EphemeralOptions {
  readonly name: string
  readonly ephemeral?: boolean
  readonly report?: string
  readonly junit?: string
  readonly histories?: string
  readonly json?: boolean
  readonly seed?: string
  readonly duration?: number
  readonly random?: boolean
  readonly namespace?: string
  readonly dryRun?: boolean
  readonly savePlan?: string
  readonly shrinkRuns?: number
}

const randomDurationMs = 30_000
const shrinkRunsDefault = 20

const shrinkRunsOf = ({ shrinkRuns, random }: RunOptions): number => shrinkRuns ?? (random ? shrinkRunsDefault : 0)
const shrunkFileOf = ({ savePlan }: RunOptions, { name }: Plan): string =>
  `${savePlan?.replace(/\.(json|ya?ml)$/, '') ?? name.replace(/^\W|[^\w.-]/g, '_')}.shrunk.json`

const note = (line: string): void => void process.stderr.write(`${line}\n`)

/** The exit code reflects the verdict of the first run. */
export async function run(options: RunOptions, path: string | undefined): Promise<number> {
  checkFlags(options, path)
  const given = await basePlan(options, path)
  await checkOutputs(options, given)
  const interrupt = interruption()
  const cluster = options.ephemeral ? ephemeralCluster(options, interrupt) : await runningCluster(options.name, interrupt)
  try {
    const plan = options.random ? await generate(cluster, given, options.namespace ?? '') : given
    if (options.savePlan) await writeText(options.savePlan, `${formatPlan(plan)}\n`)
    if (options.dryRun) {
      process.stdout.write(`${formatPlan(plan)}\n`)
      return exitCodes.ok
    }
    const result = await cluster.run(plan, { mayIdle: false, onEvent: printProgress })
    await writeReports(options, result)
    if (!options.json) process.stdout.write(`${reportText(result, options.report)}\n`)
    const shrunk = await shrink(options, cluster, result, interrupt)
    const clients = result.clients?.map(({ history: _saved, ...client }) => client)
    if (options.json) print({ ...result, clients, shrunk }, true, String)
    else if (shrunk) process.stdout.write(`${describeShrunk(options, result.plan, shrunk)}\n`)
    return exitCodeOfOutcome(result.verdict.outcome)
  } finally {
    await cluster.close()
  }
}

function checkFlags({ random, namespace, dryRun, ephemeral, manifests = [], runtime }: RunOptions, path: string | undefined): void {
  const mistakes: [unknown, string][] = [
    [!random && !path, 'give a plan file, or use --random'],
    [random && !namespace, '--random needs --namespace'],
    [!random && (namespace || dryRun), '--namespace and --dry-run need --random'],
    [!ephemeral && (manifests.length > 0 || runtime), '--manifests and --runtime need --ephemeral'],
    [random && ephemeral && manifests.length === 0, '--random with --ephemeral needs --manifests, because a new cluster has no workloads'],
  ]
  const [, mistake] = mistakes.find(([applies]) => applies) ?? []
  if (mistake) throw new CodedError('InvalidOption', `Cannot run a plan: ${mistake}`)
}

async function basePlan({ seed, duration, random }: RunOptions, path: string | undefined): Promise<Plan> {
  const chosen = seed ?? (random ? String(randomInt(1e9)) : undefined)
  const plan = path ? await readPlan(path, chosen) : parsePlan({ name: `random-${chosen}`, seed: chosen, duration: randomDurationMs })
  if (random && plan.steps.length > 0) note("Warning: --random replaces the plan's own steps")
  const steps = random ? [] : plan.steps
  return duration === undefined ? { ...plan, steps } : parsePlan({ ...plan, steps, durationMs: duration })
}

/** Fails before the run instead of after it. */
async function checkOutputs(options: RunOptions, plan: Plan): Promise<void> {
  const { report, junit, histories, savePlan, dryRun } = options
  const unwritable = (what: string, path: string) => (error: unknown) => {
    throw new CodedError('FileUnusable', `Cannot write ${what} to "${path}": ${messageOf(error)}`)
  }
  const check = (what: string, file: string) => access(dirname(resolve(file)), constants.W_OK).catch(unwritable(what, file))
  for (const file of [report, junit]) if (file) await check('the report', file)
  if (savePlan || (shrinkRunsOf(options) > 0 && !dryRun)) await check('the plan', savePlan ?? shrunkFileOf(options, plan))
  if (histories) await Promise.resolve(histories).then(makeDirectory).catch(unwritable('the histories', histories))
}

async function generate(cluster: PlanCluster, base: Plan, namespace: string): Promise<Plan> {
  const { plan, skipped } = await cluster.generate(base, namespace)
  for (const line of skipped) note(`Left out: ${line}`)
  note(formatSections({ Seed: [plan.seed], Steps: plan.steps.map(describeStep) }))
  return plan
}

async function writeReports({ report, junit, histories }: RunOptions, result: ChaosResult): Promise<void> {
  if (report) await writeText(report, reportHtml(result))
  if (junit) await writeText(junit, reportJunit(result))
  if (!histories) return
  if (!result.plan.clients) note('Warning: --histories has no effect on a plan without clients')
  for (const { name, history } of result.clients ?? []) await writeText(join(histories, `${name}.jsonl`), history)
}

type Saved = Shrunk & { readonly file: string; readonly replay: string }

async function shrink(options: RunOptions, cluster: PlanCluster, failed: ChaosResult, signal: AbortSignal): Promise<Saved | undefined> {
  const [runsMax, isFresh] = [shrinkRunsOf(options), Boolean(options.ephemeral)]
  if (failed.verdict.outcome !== 'failed' || runsMax === 0 || failed.plan.steps.length === 0) return undefined
  note(`Shrinking the plan in at most ${runsMax} runs. Ctrl-C keeps the smallest one so far.`)
  const run = async (plan: Plan): Promise<ChaosResult> => {
    const result = await cluster.run(plan, { mayIdle: true, onEvent: () => {} })
    const steps = plan.steps.map(({ name, forMs }) => (forMs === undefined ? name : `${name} for ${formatDuration(forMs)}`))
    note(`  ${steps.join(', ') || 'no faults'}: ${result.verdict.outcome}`)
    return result
  }
  const shrunk = await shrinkLive(failed, { run, isFresh, runsMax, signal })
  const file = shrunkFileOf(options, failed.plan)
  await writeText(file, `${formatPlan(shrunk.plan)}\n`)
  return { ...shrunk, file, replay: replayCommand(options, file) }
}

function replayCommand({ ephemeral, name, nodes, runtime, manifests = [] }: RunOptions, file: string): string {
  const fresh = [
    '--ephemeral',
    '--nodes',
    String(nodes),
    '--runtime',
    runtime ?? 'sim',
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

const describeStep = ({ name, atMs, forMs, fault }: Step): string =>
  `${name} at ${formatDuration(atMs)}${forMs === undefined ? '' : ` for ${formatDuration(forMs)}`}: ${describeFault(fault)}`

/** The first Ctrl-C aborts the signal, so that faults are healed before the command ends. The second exits at once. */
function interruption(): AbortSignal {
  const controller = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      if (controller.signal.aborted) process.exit(exitCodes.failed)
      controller.abort()
    })
  return controller.signal
}

function printProgress(event: ChaosEvent): void {
  const words = describeEvent(event)
  if (words) process.stderr.write(`${(event.atMs / 1_000).toFixed(3).padStart(9)}  ${words}\n`)
}

function describeEvent(event: ChaosEvent): string | undefined {
  switch (event.type) {
    case 'injected':
      return `${event.step}: ${describeFault(event.fault)} → ${event.actors.join(', ') || 'nothing matched'}`
    case 'healed':
      return event.hits > 0 ? `${event.step}: finished, hits: ${event.hits}` : `${event.step}: finished without taking effect`
    case 'actor':
      return `${event.actor} ${event.event}${event.reason ? ` (${event.reason})` : ''}`
    case 'probe':
      return event.ok ? undefined : `probe ${event.probe}: ${event.found}`
    case 'begun':
      return `plan ${event.plan}${event.within === 'unsafe' ? ' (contains unsafe faults)' : ''}`
    case 'ended':
      return `${event.verdict.outcome}`
    case 'phase':
      return event.phase === 'healed' ? 'all faults healed; waiting for the cluster to converge' : undefined
    case 'acted':
      return undefined
  }
}
