/** Turns the flags of `troupe hunt` into the options of hunt(), which validates them. */
import { CodedError } from '../base/errors.js'
import type { HuntOptions } from '../entry/hunt.js'
import type { RuntimePreference } from '../index.js'

type SameName =
  | 'manifests'
  | 'serviceAccount'
  | 'faults'
  | 'ignore'
  | 'plan'
  | 'chart'
  | 'values'
  | 'set'
  | 'namespace'
  | 'deployment'
  | 'inCluster'
  | 'replicas'
  | 'sample'
  | 'explore'
  | 'allowDrift'
  | 'seed'
  | 'shrink'
  | 'wholeRuns'
  | 'jobs'
  | 'shard'
type Duration = 'budget' | 'settle' | 'recovery' | 'repairTimeout' | 'timeout' | 'startTimeout' | 'resetTimeout' | 'installTimeout'

export interface HuntFlags extends Pick<HuntOptions, SameName>, Readonly<Partial<Record<Duration, number>>> {
  readonly workload?: string
  readonly workloadCommand?: string
  readonly check?: string
  readonly reset?: string
  readonly image?: readonly string[]
  readonly field?: readonly string[]
  readonly random?: number
  readonly resume?: boolean
  readonly out: string
  readonly report?: string
  readonly junit?: string
  readonly name?: string
  readonly nodes: number
  readonly runtime?: RuntimePreference
  readonly json?: boolean
  readonly quiet?: boolean
}

const inShell = (command: string | undefined): string[] | undefined => (command === undefined ? undefined : ['/bin/sh', '-c', command])

export function optionsOf(flags: HuntFlags, command: readonly string[], name: string, resultFile: string): HuntOptions {
  const { workloadCommand, check, reset, image, field, resume, nodes, runtime, out, report, junit, json, quiet, name: _, ...rest } = flags
  const { budget, settle, recovery, repairTimeout, timeout, startTimeout, resetTimeout, installTimeout, ...same } = rest
  const workload = workloadCommand ? { command: inShell(workloadCommand) } : flags.workload
  if (!workload && !flags.sample)
    throw new CodedError('InvalidOption', 'Cannot start the hunt: --sample, --workload or --workload-command is required')
  return {
    ...same,
    command: command.length > 0 ? command : undefined,
    workload,
    check: inShell(check),
    reset: inShell(reset),
    images: image,
    fields: field,
    resume: resume ? resultFile : undefined,
    budgetMs: budget,
    settleMs: settle,
    recoveryMs: recovery,
    repairTimeoutMs: repairTimeout,
    timeoutMs: timeout,
    resetTimeoutMs: resetTimeout,
    installTimeoutMs: installTimeout,
    cluster: { name, nodes, ...(runtime && { runtime }), ...(startTimeout !== undefined && { startTimeoutMs: startTimeout }) },
  } as HuntOptions
}
