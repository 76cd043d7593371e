/** `troupe chaos`: runs and validates fault plans, heals faults and lists the fault types. */
import { access, constants } from 'node:fs/promises'
import { dirname, extname, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { CodedError, messageOf } from '../../base/errors.js'
import { faultCatalog, faultTypes } from '../../chaos/catalog.js'
import { parsePlan, parsePlanText } from '../../chaos/plan/parse-plan.js'
import { formatPlan, type Plan, summarize } from '../../chaos/plan/plan.js'
import { inPlanFile } from '../../chaos/plan/plan-reader.js'
import { describeFault } from '../../chaos/plan/random-plan.js'
import { reportHtml } from '../../chaos/report/html.js'
import { reportJunit } from '../../chaos/report/junit.js'
import { reportText } from '../../chaos/report/text.js'
import type { ChaosEvent, ChaosResult, Verdict } from '../../chaos/result.js'
import type { FaultKind } from '../../chaos/vocabulary.js'
import { readTextFile } from '../../client/drivers/user-file.js'
import { type Cluster, createCluster } from '../../index.js'
import { writeText } from '../../trace/drivers/save.js'
import { exitCodes } from '../exit-codes.js'
import { print, table } from '../output.js'
import { registrationOf } from '../registry.js'
import type { ChaosLine } from '../socket/chaos.js'
import { send } from '../socket/client.js'

export interface ChaosOptions {
  readonly name: string
  readonly ephemeral?: boolean
  readonly nodes: number
  readonly report?: string
  readonly junit?: string
  readonly json?: boolean
  readonly seed?: string
}

/** Runs a plan on a running cluster or a temporary one. The exit code reflects the verdict. */
export async function run(options: ChaosOptions, path: string): Promise<number> {
  const plan = await readPlan(path, options.seed)
  // Fail before the run instead of after it.
  for (const file of [options.report, options.junit]) if (file) await access(dirname(resolve(file)), constants.W_OK).catch(unwritable(file))
  const result = await (options.ephemeral ? onFreshCluster(options, plan) : onRunningCluster(options, plan))
  if (options.report) await writeText(options.report, reportHtml(result))
  if (options.junit) await writeText(options.junit, reportJunit(result))
  if (options.json) print(result, true, String)
  else process.stdout.write(`${reportText(result, options.report)}\n`)
  return exitCodeOfVerdict(result.verdict)
}

function unwritable(path: string): (error: unknown) => never {
  return (error) => {
    throw new CodedError('FileUnusable', `Cannot write the report to "${path}": ${messageOf(error)}`)
  }
}

/** Parses a plan and prints its warnings. Checks that need a cluster, such as whether an actor exists, happen when it runs. */
export async function validate({ json = false, seed }: Pick<ChaosOptions, 'json' | 'seed'>, path: string): Promise<number> {
  const plan = await readPlan(path, seed)
  for (const warning of new Set(plan.steps.flatMap(({ warnings = [] }) => warnings))) process.stderr.write(`Warning: ${warning}\n`)
  process.stdout.write(`${json ? formatPlan(plan) : summarize(plan)}\n`)
  return exitCodes.ok
}

/** Installs the CRDs of Chaos Mesh and ChaosPlan in a running cluster. */
export async function install({ name }: Pick<ChaosOptions, 'name'>): Promise<number> {
  const registration = await registrationOf(name)
  await send(registration.socket, 'POST /chaos/install').json()
  return exitCodes.ok
}

export async function heal({ name, json = false }: Pick<ChaosOptions, 'name' | 'json'>): Promise<number> {
  const { socket } = await registrationOf(name)
  const healed = await send(socket, 'POST /chaos/heal').json<string[]>()
  print({ healed }, json, () => healed.map((one) => `${one} healed`).join('\n') || 'No fault was active')
  return exitCodes.ok
}

export async function listFaults({ json = false }: { readonly json?: boolean }): Promise<number> {
  const rows = faultTypes.map((type) => ({ type, ...faultCatalog[type] }))
  print(rows, json, (all) =>
    table(
      ['FAULT', 'LAYER', 'MODES', 'SAFETY', 'PARAMETERS', 'DESCRIPTION'],
      all.map(({ type, layer, stages, within, about, parameters }) => [
        type,
        layer,
        stages.join(','),
        within,
        parametersOf(parameters),
        about,
      ]),
    ),
  )
  return exitCodes.ok
}

function parametersOf(parameters: FaultKind['parameters']): string {
  return Object.entries(parameters)
    .map(([name, { required }]) => (required ? name : `[${name}]`))
    .join(' ')
}

/** Reads a plan from a YAML or JSON file, or from the `plan` or default export of a JavaScript or TypeScript module. */
async function readPlan(path: string, seed: string | undefined): Promise<Plan> {
  const module = ['.js', '.mjs', '.ts', '.mts'].includes(extname(path))
  const given = module ? await planOfModule(path) : textOf(path)
  const plan = inPlanFile(path, () => (module ? parsePlan(given) : parsePlanText(String(given))))
  return seed === undefined ? plan : { ...plan, seed }
}

async function planOfModule(path: string): Promise<unknown> {
  let loaded: { plan?: unknown; default?: unknown }
  try {
    loaded = await import(pathToFileURL(resolve(path)).href)
  } catch (error) {
    throw new CodedError('InvalidPlan', `Cannot load the plan "${path}": ${messageOf(error)}`)
  }
  const plan = loaded.plan ?? loaded.default
  if (plan === undefined) throw new CodedError('InvalidPlan', `Invalid plan "${path}": the module must export \`plan\` or a default value`)
  return typeof plan === 'function' ? await plan() : plan
}

function textOf(path: string): string {
  try {
    return readTextFile(path, { role: 'the plan' })
  } catch (error) {
    throw new CodedError('InvalidPlan', messageOf(error))
  }
}

async function onFreshCluster({ nodes }: ChaosOptions, plan: Plan): Promise<ChaosResult> {
  const interrupt = interruption()
  const cluster: Cluster = await createCluster({ name: 'chaos', nodes, runtime: 'sim', signal: interrupt })
  try {
    const running = cluster.chaos.run(plan, { signal: interrupt })
    for await (const event of running) printProgress(event)
    return await running.result
  } finally {
    await cluster.stop()
  }
}

async function onRunningCluster({ name }: ChaosOptions, plan: Plan): Promise<ChaosResult> {
  const registration = await registrationOf(name, 'use --ephemeral to start a temporary cluster')
  let result: ChaosResult | undefined
  let run: string | undefined
  const [interrupt, disconnect] = [interruption(), new AbortController()]
  // A cancelled run still sends its result. Until its id is known, only disconnecting can end it.
  interrupt.addEventListener('abort', () => {
    if (run)
      send(registration.socket, `POST /chaos/cancel/${run}`)
        .json()
        .catch(() => disconnect.abort())
    else disconnect.abort()
  })
  for await (const line of send(registration.socket, 'POST /chaos', {
    body: plan,
    timeoutMs: 0,
    signal: disconnect.signal,
  }).lines<ChaosLine>()) {
    if ('run' in line) run = line.run
    if ('event' in line) printProgress(line.event)
    else if ('result' in line) result = line.result
    else throw new CodedError(line.code, line.message)
  }
  return result ?? lost(name)
}

function lost(name: string): never {
  throw new CodedError('NotRunning', `Cluster "${name}" stopped before the plan finished`)
}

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

function exitCodeOfVerdict({ outcome }: Verdict): number {
  if (outcome === 'passed') return exitCodes.ok
  return outcome === 'inconclusive' ? exitCodes.inconclusive : exitCodes.violated
}
