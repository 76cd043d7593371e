/** Turns the flags of `troupe hunt` into the options of hunt(), which validates them. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { HuntOptions } from '../library/hunt.js'
import type { RuntimePreference } from '../library/index.js'

type SameName =
  | 'manifests'
  | 'serviceAccount'
  | 'faults'
  | 'ignore'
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
  | 'learnOnly'
  | 'project'
  | 'accepted'
  | 'failOn'
  | 'allowPartial'
type Duration = 'budget' | 'settle' | 'recovery' | 'repairTimeout' | 'timeout' | 'startTimeout' | 'resetTimeout' | 'installTimeout'

export interface HuntFlags extends Pick<HuntOptions, SameName>, Readonly<Partial<Record<Duration, number>>> {
  readonly plan?: string
  readonly workload?: string
  readonly workloadCommand?: string
  readonly standIns?: string
  readonly service?: string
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
  readonly nodes?: number
  readonly runtime?: RuntimePreference
  readonly json?: boolean
  readonly quiet?: boolean
  readonly verbose?: boolean
}

const inShell = (command: string | undefined): string[] | undefined => (command === undefined ? undefined : ['/bin/sh', '-c', command])

/** A chart or a workload command may install them itself. */
const needsCrds = ({ manifests = [], chart, workloadCommand }: HuntFlags): boolean =>
  [manifests].flat().length === 0 && !chart && !workloadCommand

export function optionsOf(flags: HuntFlags, command: readonly string[], name: string, resultFile: string): HuntOptions {
  const { workloadCommand, check, reset, image, field, resume, nodes, runtime, out, report, junit, name: _, ...ofHunt } = flags
  const { json, quiet, verbose, ...rest } = ofHunt
  const { budget, settle, recovery, repairTimeout, timeout, startTimeout, resetTimeout, installTimeout, standIns, service, ...same } = rest
  const workload = workloadCommand ? { command: inShell(workloadCommand) } : flags.workload
  return {
    ...(needsCrds(flags) && existsSync('config/crd/bases') && { project: '.' }),
    ...same,
    command: command.length > 0 ? command : undefined,
    workload,
    service: inShell(service),
    check: inShell(check),
    reset: inShell(reset),
    images: image,
    fields: field,
    resume: resume ? resultFile : undefined,
    learning: flags.plan ? undefined : join(out, 'hunt-learning.bin'),
    budgetMs: budget,
    settleMs: settle,
    recoveryMs: recovery,
    repairTimeoutMs: repairTimeout,
    timeoutMs: timeout,
    resetTimeoutMs: resetTimeout,
    installTimeoutMs: installTimeout,
    cluster: {
      name,
      ...(standIns !== undefined && { standIns }),
      ...(nodes !== undefined && { nodes }),
      ...(runtime && { runtime }),
      ...(startTimeout !== undefined && { startTimeoutMs: startTimeout }),
    },
  } as HuntOptions
}
