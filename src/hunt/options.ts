/** Validates hunt()'s options and fills in defaults. */
import { CodedError } from '../base/errors.js'
import {
  anyObject,
  boolean,
  callback,
  custom,
  formatPath,
  number,
  object,
  type Problem,
  parse,
  type Schema,
  string,
  strings,
  where,
} from '../base/schema.js'
import { type HuntOptions, huntFaults } from './types.js'

const defaults = {
  faults: huntFaults,
  ignore: [],
  settleMs: 500,
  recoveryMs: 5_000,
  timeoutMs: 60_000,
  installTimeoutMs: 300_000,
  budgetMs: Number.POSITIVE_INFINITY,
  command: [],
}
export type Settings = HuntOptions & Required<Pick<HuntOptions, keyof typeof defaults>>

export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const isText = (value: unknown): value is string => typeof value === 'string' && !value.includes('\0')
const isTextList = (value: unknown): value is string[] => Array.isArray(value) && value.every(isText)
export const isCommand = (value: unknown): value is string[] => isTextList(value) && Boolean(value[0])

const duration = where(number, 'a duration above 0 and up to 24 hours', (ms) => ms > 0 && ms <= 86_400_000)
const source = custom('a path, an object or a list', (value) => isText(value) || (typeof value === 'object' && value !== null))
const isFault = (name: string): boolean => huntFaults.some((fault) => fault === name)

const schema = object<Record<keyof HuntOptions, Schema<unknown>>>({
  command: custom('a list with the program and its arguments', isCommand),
  chart: string,
  values: strings,
  set: strings,
  namespace: string,
  deployment: where(string, 'NAMESPACE/NAME', (name) => /^[\w-]+\/[\w.-]+$/.test(name)),
  images: strings,
  inCluster: boolean,
  replicas: where(number, 'a whole number from 1 to 5', (count) => Number.isInteger(count) && count >= 1 && count <= 5),
  installTimeoutMs: duration,
  workload: source,
  sample: source,
  explore: boolean,
  fields: strings,
  env: where(anyObject, 'an object with string values', (env) => isTextList(Object.entries(env).flat())),
  manifests: source,
  plan: source,
  serviceAccount: where(string, 'NAME or NAMESPACE/NAME', (name) => /^([\w-]+\/)?[\w.-]+$/.test(name)),
  faults: where(strings, `a list of ${huntFaults.join(', ')}`, (names) => names.length > 0 && names.every(isFault)),
  ignore: custom(
    'a list of Kind or Kind:field.path',
    (value) => isTextList(value) && value.every((one) => /^[A-Z*][\w*]*(:.+)?$/.test(one)),
  ),
  budgetMs: duration,
  settleMs: duration,
  recoveryMs: duration,
  timeoutMs: duration,
  cluster: where(anyObject, 'cluster options other than manifests, signal, dataDir and store', (cluster) =>
    ['manifests', 'signal', 'dataDir', 'store'].every((name) => cluster[name] === undefined),
  ),
  signal: where(anyObject, 'an AbortSignal', (signal) => 'aborted' in signal),
  setup: callback,
  onProgress: callback,
})

const invalid = (problem: string): CodedError => new CodedError('InvalidOption', `Cannot start the hunt: ${problem}`)
const errorFor = (problem: Problem): CodedError =>
  invalid(problem.type === 'unknown-field' ? `unknown option "${problem.name}"` : `${formatPath(problem.path)} ${problem.message}`)

export function resolveSettings(options: HuntOptions): Settings {
  const given = Object.fromEntries(Object.entries({ ...options }).filter(([, value]) => value !== undefined))
  parse(schema, given, errorFor)
  if (options.plan && options.faults) throw invalid('plan and faults cannot be used together')
  if (process.platform === 'win32') throw invalid('it needs process groups, which Windows lacks; use WSL')
  return { ...defaults, ...given }
}
