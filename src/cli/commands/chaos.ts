/** `troupe chaos`: validates fault plans, checks saved histories, heals faults and lists the fault types. `run` is in chaos-run.ts. */

import { dirname, extname, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { CodedError, messageOf } from '../../base/errors.js'
import { faultCatalog, faultTypes } from '../../faults/catalog.js'
import { parsePlanText, parseWrittenPlan } from '../../faults/plan/parse-plan.js'
import { formatPlan, type Plan, parseWarnings, summarize } from '../../faults/plan/plan.js'
import { inPlanFile } from '../../faults/plan/plan-reader.js'
import { historyReport } from '../../faults/report/history-report.js'
import { checkHistory } from '../../faults/verdicts/histories/check-history.js'
import { formatForElle } from '../../faults/verdicts/histories/elle.js'
import { HistoryReader } from '../../faults/verdicts/histories/history-reader.js'
import { checkLimits, historyMiBMax } from '../../faults/verdicts/histories/limits.js'
import { isTransactional, type ModelName } from '../../faults/verdicts/histories/signatures.js'
import { htmlOf } from '../../faults/verdicts/report/html.js'
import type { FaultKind } from '../../faults/vocabulary.js'
import { writeText } from '../../kernel/trace/drivers/save.js'
import { readTextFile } from '../../kubernetes/client/drivers/user-file.js'
import { exitCodeByOutcome, exitCodes } from '../exit-codes.js'
import { registrationOf } from '../local-clusters/registry.js'
import { call } from '../local-clusters/socket/call.js'
import { print, table } from '../output.js'
import { printReport, reportFileBlock } from '../report-output.js'
import { withManifests } from './plan-manifests.js'

interface ChaosOptions {
  readonly name: string
  readonly json?: boolean
  readonly seed?: string
}

interface CheckOptions {
  readonly model: ModelName
  readonly maxSteps?: number
  readonly elle?: string
  readonly report?: string
  readonly verbose?: boolean
  readonly json?: boolean
}

function readHistory(path: string, model: ModelName): HistoryReader {
  const invalid = (problem: string): Error => new CodedError('InvalidHistory', `Invalid history "${path}": ${problem}`)
  // The limit applies to the client's own lines, and a run adds others.
  const text = readTextFile(path, { role: 'the history', maxMiB: 2 * historyMiBMax })
  const exceeded = checkLimits(text)
  if (exceeded) throw invalid(exceeded)
  const history = new HistoryReader(model)
  history.write(text)
  history.end()
  if (history.problem) throw invalid(history.problem)
  return history
}

/** Checks a saved history. The exit code reflects the outcome. */
export async function check({ model, maxSteps, elle, report, json, verbose }: CheckOptions, path: string): Promise<number> {
  if (elle && !isTransactional(model)) throw new CodedError('InvalidOption', '--elle needs the model list-append or rw-register')
  const history = readHistory(path, model)
  const result = await checkHistory(history, { stepsMax: maxSteps })
  if (elle) await writeText(elle, formatForElle(history))
  const shown = historyReport(path, result, history)
  if (report) await writeText(report, htmlOf(shown))
  printReport(shown, result, { json, verbose }, [reportFileBlock(report)])
  return exitCodeByOutcome[result.outcome]
}

/** Parses a plan and prints its warnings. Checks that need a cluster, such as whether an actor exists, happen when it runs. */
export async function validate({ json = false, seed }: Pick<ChaosOptions, 'json' | 'seed'>, path: string): Promise<number> {
  const plan = await readPlan(path, seed)
  for (const warning of parseWarnings(plan)) process.stderr.write(`Warning: ${warning}\n`)
  process.stdout.write(`${json ? formatPlan(plan) : summarize(plan)}\n`)
  return exitCodes.ok
}

/** Installs the CRDs of Chaos Mesh and ChaosPlan in a running cluster. */
export async function install({ name }: Pick<ChaosOptions, 'name'>): Promise<number> {
  const registration = await registrationOf(name)
  await call(registration.socket, 'chaos.install')
  return exitCodes.ok
}

export async function heal({ name, json = false }: Pick<ChaosOptions, 'name' | 'json'>): Promise<number> {
  const { socket } = await registrationOf(name)
  const healed = await call(socket, 'chaos.healAll')
  print({ healed }, json, () => healed.map((one) => `${one} healed`).join('\n') || 'No fault was active')
  return exitCodes.ok
}

export async function listFaults({ json = false }: { readonly json?: boolean }): Promise<number> {
  const rows = faultTypes.map((type) => {
    const { group, kills, rights, verb, needs, ...documented } = faultCatalog[type]
    return { type, experimental: false, ...documented }
  })
  print(rows, json, (all) =>
    table(
      ['FAULT', 'LAYER', 'MODES', 'SAFETY', 'PARAMETERS', 'DESCRIPTION'],
      all.map(({ type, layer, stages, within, about, parameters, experimental }) => [
        type,
        layer,
        stages.join(','),
        within,
        parametersOf(parameters),
        experimental ? `Experimental. ${about}` : about,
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
export async function readPlan(path: string, seed: string | undefined): Promise<Plan> {
  const module = ['.js', '.mjs', '.ts', '.mts'].includes(extname(path))
  const given = module ? await planOfModule(path) : textOf(path)
  const plan = inPlanFile(path, () => (module ? parseWrittenPlan(given) : parsePlanText(String(given))))
  return withManifests(seed === undefined ? plan : { ...plan, seed }, dirname(path))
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
