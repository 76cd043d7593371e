/** Validates hunt()'s options and fills in defaults. */

import { CodedError } from '../../base/errors.js'
import {
  anyObject,
  boolean,
  callback,
  custom,
  formatPath,
  number,
  object,
  oneOf,
  type Problem,
  parse,
  type Schema,
  string,
  strings,
  where,
} from '../../base/schema.js'
import { describeUnknownOption } from '../../base/unknown-option.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import { isShard, shardFormat } from '../../faults/verdicts/search/shard.js'
import { type HuntOptions, harms, huntFaults } from './types.js'

const defaults = {
  command: [],
  faults: huntFaults,
  ignore: [],
  allowDrift: [],
  failOn: 'unrepaired-edit' as const,
  seed: 1,
  shrink: true,
  settleMs: 500,
  recoveryMs: 5_000,
  timeoutMs: 60_000,
  resetTimeoutMs: 60_000,
  installTimeoutMs: 300_000,
  budgetMs: Number.POSITIVE_INFINITY,
}
export type Settings = HuntOptions & Required<Pick<HuntOptions, keyof typeof defaults>> & { readonly projectDeployment?: Unstructured }

/** The faults that the user asked for by name. */
export const namedFaults = ({ faults }: Settings): Settings['faults'] => (faults === defaults.faults ? [] : faults)

/** Whether the user has neither set nor lowered the time for a repair. */
export const hasDefaultPatience = ({ repairTimeoutMs, recoveryMs }: Settings): boolean =>
  repairTimeoutMs === undefined && recoveryMs >= defaults.recoveryMs

const isText = (value: unknown): value is string => typeof value === 'string' && !value.includes('\0')
const isTextList = (value: unknown): value is string[] => Array.isArray(value) && value.every(isText)
export const isCommand = (value: unknown): value is string[] => isTextList(value) && Boolean(value[0])

const duration = where(number, 'a duration above 0 and up to 24 hours', (ms) => ms > 0 && ms <= 86_400_000)
const source = custom('a path, an object or a list', (value) => isText(value) || (typeof value === 'object' && value !== null))
const command = custom('a list with the program and its arguments', isCommand)
const count = (max: number): Schema<number> =>
  where(number, `a whole number from 1 to ${max}`, (n) => Number.isInteger(n) && n >= 1 && n <= max)
const isFault = (name: string): boolean => huntFaults.some((fault) => fault === name)

const schema = object<Record<keyof HuntOptions, Schema<unknown>>>({
  command,
  chart: string,
  values: strings,
  set: strings,
  namespace: string,
  deployment: where(string, 'NAMESPACE/NAME', (name) => /^[\w-]+\/[\w.-]+$/.test(name)),
  images: strings,
  inCluster: boolean,
  replicas: count(5),
  installTimeoutMs: duration,
  workload: source,
  sample: source,
  project: string,
  onProject: callback,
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
  allowDrift: custom(
    'a list of Kind, Kind/NAME or Kind:field.path',
    (value) => isTextList(value) && value.every((one) => /^[A-Z*][\w*]*(\/[^/:]+)?(:.+)?$/.test(one)),
  ),
  service: command,
  check: command,
  reset: command,
  random: count(10_000),
  seed: where(number, 'a whole number', Number.isSafeInteger),
  shrink: boolean,
  jobs: count(16),
  shard: where(string, shardFormat, isShard),
  resume: source,
  learning: string,
  learnOnly: boolean,
  resetTimeoutMs: duration,
  budgetMs: duration,
  allowPartial: boolean,
  accepted: source,
  failOn: oneOf(...harms),
  settleMs: duration,
  recoveryMs: duration,
  repairTimeoutMs: duration,
  wholeRuns: boolean,
  timeoutMs: duration,
  cluster: where(anyObject, 'cluster options other than manifests, signal, dataDir and store', (cluster) =>
    ['manifests', 'signal', 'dataDir', 'store'].every((name) => cluster[name] === undefined),
  ),
  signal: where(anyObject, 'an AbortSignal', (signal) => 'aborted' in signal),
  setup: callback,
  onCluster: callback,
  onProgress: callback,
  onResult: callback,
})

export const invalidOption = (problem: string): CodedError => new CodedError('InvalidOption', `Cannot start the hunt: ${problem}`)
const errorFor = (problem: Problem): CodedError =>
  invalidOption(
    problem.type === 'unknown-field'
      ? describeUnknownOption(problem.path, problem.known)
      : `${formatPath(problem.path)} ${problem.message}`,
  )

export function resolveSettings(options: HuntOptions): Settings {
  const given = Object.fromEntries(Object.entries({ ...options }).filter(([, value]) => value !== undefined))
  parse(schema, given, errorFor)
  const settings: Settings = { ...defaults, ...given }
  const problem = combinationProblem(options, settings)
  if (problem) throw invalidOption(problem)
  return settings
}

function combinationProblem(given: HuntOptions, { jobs = 1, faults, check, reset, service }: Settings): string | undefined {
  const has = (name: keyof HuntOptions): boolean => given[name] !== undefined && given[name] !== false
  const excluded = (['faults', 'allowDrift', 'random', 'explore', 'fields', 'shard', 'resume', 'learnOnly', 'learning'] as const).find(has)
  if (has('plan') && (excluded || jobs > 1)) return `plan and ${excluded ?? 'jobs'} cannot be used together`
  const ofTesting = (['shard', 'resume'] as const).find(has)
  if (has('learnOnly') && ofTesting) return `learnOnly and ${ofTesting} cannot be used together`
  if (has('explore') && has('workload') && !has('sample') && !has('project')) return 'explore needs sample'
  if (has('allowPartial') && !has('budgetMs')) return 'allowPartial needs a budget'
  if (has('workload') && has('sample') && !has('explore') && !has('plan')) return 'with a workload, sample is used only by explore'
  const needs = [
    ['fields', 'explore'],
    ['seed', 'random'],
    ['learnOnly', 'learning'],
  ] as const
  const [option, needed] = needs.find(([one, other]) => has(one) && !has(other)) ?? []
  if (option) return `${option} needs ${needed}`
  if (has('installTimeoutMs') && !has('chart') && !has('deployment')) return 'installTimeoutMs needs a chart or a deployment'
  if (has('allowDrift') && !faults.includes('drift')) return 'allowDrift needs the drift fault'
  if (has('faults') && faults.includes('stale-read') && !service) return 'the fault stale-read needs service'
  if (jobs > 1 && !service && [check, reset].some((command) => command?.every((word) => !word.includes('{job}'))))
    return "with several jobs, check and reset must contain {job}, so that one job does not see or clear another's state"
  return undefined
}

/** The settings of one job, numbered from 1. */
export function settingsOfJob(settings: Settings, job: number): Settings {
  const numbered = (words: readonly string[]): string[] => words.map((word) => word.replaceAll('{job}', String(job)))
  const { command, service, check, reset, cluster } = settings
  return {
    ...settings,
    command: numbered(command),
    ...(service && { service: numbered(service) }),
    ...(check && { check: numbered(check) }),
    ...(reset && { reset: numbered(reset) }),
    ...(job > 1 && { cluster: { ...cluster, name: `${cluster?.name ?? 'hunt'}-job-${job}` } }),
  }
}

/** Whether the pods that the operator creates are simulated. The operator itself may still run in a real one. */
export const simulatesPods = ({ cluster }: Settings): boolean => String(cluster?.runtime ?? 'sim') === 'sim'
