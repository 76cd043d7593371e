/** `troupe chaos run`, `validate` and `list-faults`: plans of faults on a live cluster. */

import { access, constants } from 'node:fs/promises'
import { dirname, extname, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { CodedError, messageOf } from '../../base/errors.js'
import { catalogue, faultTypes } from '../../chaos/catalogue.js'
import { reportJunit } from '../../chaos/junit.js'
import { parsePlan, parsePlanText } from '../../chaos/parse-plan.js'
import { formatPlan, type Plan, summarize } from '../../chaos/plan.js'
import { inPlanFile } from '../../chaos/plan-reader.js'
import { describeFault } from '../../chaos/random-plan.js'
import { reportHtml } from '../../chaos/report.js'
import { reportText } from '../../chaos/report-text.js'
import type { ChaosEvent, ChaosResult, Verdict } from '../../chaos/result.js'
import type { FaultKind } from '../../chaos/vocabulary.js'
import { readTextFile } from '../../client/drivers/user-file.js'
import { type Cluster, createCluster } from '../../index.js'
import { writeText } from '../../trace/drivers/save.js'
import type { ChaosLine } from '../chaos-socket.js'
import { sendCommand, streamCommand } from '../command-socket.js'
import { exitCodes } from '../exit-codes.js'
import { print, table } from '../output.js'
import { registrationOf } from '../registry.js'

export interface ChaosOptions {
  readonly name: string
  readonly ephemeral?: boolean
  readonly nodes: number
  readonly report?: string
  readonly junit?: string
  readonly json?: boolean
  readonly seed?: string
}

/** Carries a plan out on a cluster that runs, or on a fresh one. The exit code is the verdict's. */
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

/** Reads a plan and says what is wrong with it; what only a cluster can tell (who is there) is told when it runs. */
export async function validate({ json = false, seed }: Pick<ChaosOptions, 'json' | 'seed'>, path: string): Promise<number> {
  const plan = await readPlan(path, seed)
  for (const warning of new Set(plan.steps.flatMap(({ warnings = [] }) => warnings))) process.stderr.write(`Warning: ${warning}\n`)
  process.stdout.write(`${json ? formatPlan(plan) : summarize(plan)}\n`)
  return exitCodes.ok
}

/** Makes Chaos Mesh's kinds and ChaosPlan known to a running cluster. */
export async function install({ name }: Pick<ChaosOptions, 'name'>): Promise<number> {
  const registration = await registrationOf(name)
  await sendCommand(registration.socket, 'POST', '/chaos/install')
  return exitCodes.ok
}

export async function heal({ name, json = false }: Pick<ChaosOptions, 'name' | 'json'>): Promise<number> {
  const { socket } = await registrationOf(name)
  const healed = await sendCommand<string[]>(socket, 'POST', '/chaos/heal')
  print({ healed }, json, () => healed.map((one) => `${one} healed`).join('\n') || 'No fault was active')
  return exitCodes.ok
}

export async function listFaults({ json = false }: { readonly json?: boolean }): Promise<number> {
  const rows = faultTypes.map((type) => ({ type, ...catalogue[type] }))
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

/** A plan of a YAML or JSON file, or what a JavaScript or TypeScript module exports as `plan`. */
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
    const going = cluster.chaos.run(plan, { signal: interrupt })
    for await (const event of going) tell(event)
    return await going.result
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
    if (run) sendCommand(registration.socket, 'POST', `/chaos/cancel/${run}`).catch(() => disconnect.abort())
    else disconnect.abort()
  })
  for await (const line of streamCommand<ChaosLine>(registration.socket, '/chaos', plan, disconnect.signal)) {
    if ('run' in line) run = line.run
    if ('event' in line) tell(line.event)
    else if ('result' in line) result = line.result
    else throw new CodedError(line.code, line.message)
  }
  return result ?? lost(name)
}

function lost(name: string): never {
  throw new CodedError('NotRunning', `Cluster "${name}" stopped before the plan finished`)
}

/** Aborted at the first Ctrl-C: faults are healed before the command ends. The second one does not wait. */
function interruption(): AbortSignal {
  const controller = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      if (controller.signal.aborted) process.exit(exitCodes.failed)
      controller.abort()
    })
  return controller.signal
}

/** Progress, on stderr. */
function tell(event: ChaosEvent): void {
  const words = wordsOf(event)
  if (words) process.stderr.write(`${(event.atMs / 1_000).toFixed(3).padStart(9)}  ${words}\n`)
}

function wordsOf(event: ChaosEvent): string | undefined {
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
