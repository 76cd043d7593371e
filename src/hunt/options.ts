/** Validates hunt()'s options and fills in defaults. */
import { CodedError } from '../base/errors.js'
import { type HuntOptions, huntFaults } from './types.js'

const defaults = { faults: huntFaults, ignore: [], settleMs: 500, recoveryMs: 5_000, timeoutMs: 60_000, budgetMs: Number.POSITIVE_INFINITY }
export type Settings = HuntOptions & Required<Pick<HuntOptions, keyof typeof defaults>>

export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const isText = (value: unknown): value is string => typeof value === 'string' && !value.includes('\0')
const isTextList = (value: unknown): value is string[] => Array.isArray(value) && value.every(isText)
export const isCommand = (value: unknown): value is string[] => isTextList(value) && Boolean(value[0])

type Rule = readonly [expected: string, holds: (value: unknown) => boolean]
const duration: Rule = ['a duration above 0 and up to 24 hours', (value) => typeof value === 'number' && value > 0 && value <= 86_400_000]
const callback: Rule = ['a function', (value) => typeof value === 'function']
const source: Rule = ['a path, an object or a list', (value) => isText(value) || (typeof value === 'object' && value !== null)]

const rules: Readonly<Record<keyof HuntOptions, Rule>> = {
  command: ['a list with the program and its arguments', isCommand],
  env: ['an object with string values', (value) => isRecord(value) && isTextList(Object.entries(value).flat())],
  manifests: source,
  workload: source,
  plan: source,
  serviceAccount: ['NAME or NAMESPACE/NAME', (value) => isText(value) && /^([\w-]+\/)?[\w.-]+$/.test(value)],
  faults: [
    `a list of ${huntFaults.join(', ')}`,
    (value) => isCommand(value) && value.every((one) => huntFaults.some((fault) => fault === one)),
  ],
  ignore: ['a list of Kind or Kind:field.path', (value) => isTextList(value) && value.every((one) => /^[A-Z*][\w*]*(:.+)?$/.test(one))],
  budgetMs: duration,
  settleMs: duration,
  recoveryMs: duration,
  timeoutMs: duration,
  cluster: [
    'cluster options other than manifests, signal, dataDir and store',
    (value) => isRecord(value) && ['manifests', 'signal', 'dataDir', 'store'].every((name) => value[name] === undefined),
  ],
  signal: ['an AbortSignal', (value) => isRecord(value) && 'aborted' in value],
  setup: callback,
  onProgress: callback,
}

const invalid = (problem: string): CodedError => new CodedError('InvalidOption', `Cannot start the hunt: ${problem}`)

export function resolveSettings(options: HuntOptions): Settings {
  const given = Object.fromEntries(Object.entries({ ...options }).filter(([, value]) => value !== undefined))
  for (const name of new Set(['command', 'workload', ...Object.keys(given)])) {
    if (!Object.hasOwn(rules, name)) throw invalid(`unknown option "${name}"`)
    const [expected, holds] = rules[name as keyof HuntOptions]
    if (!holds(given[name])) throw invalid(`${name} must be ${expected}`)
  }
  if (options.plan && options.faults) throw invalid('plan and faults cannot be used together')
  if (process.platform === 'win32') throw invalid('it needs process groups, which Windows lacks; use WSL')
  return { ...defaults, ...given, command: options.command, workload: options.workload }
}
