/** Chooses a cluster's container runtime and starts its server. */

import { join } from 'node:path'
import { assert } from '../../../base/assert.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import type { PodNetworkConfig } from '../../../kubernetes/node/network/protocol.js'
import type { RuntimeServer, ServerProcess } from '../../../kubernetes/node/runtime/drivers/keep-server.js'
import type { Registries } from '../../../kubernetes/node/runtime/drivers/oci/launch.js'
import type { OciSetup } from '../../../kubernetes/node/runtime/drivers/oci/probe.js'
import { startRuntimeServer } from '../../../kubernetes/node/runtime/drivers/process/launch.js'
import type { ClusterOptions } from '../../config/options.js'
import {
  type ClusterRuntime,
  candidateRuntimes,
  parseRuntimes,
  type RuntimeName,
  type StoredRuntime,
} from '../../config/runtime-preference.js'
import { peekState } from './data-dir.js'

export interface RuntimeChoice extends ClusterRuntime {
  readonly setup?: OciSetup
  /** Whether another runtime can be tried if this one fails to start. */
  readonly hasFallback?: boolean
}

const withoutImages = {
  process: {
    name: 'process',
    detail: 'host programs stand in for images',
    lacks: ['real images and a network per pod (use --runtime oci)'],
  },
  sim: { name: 'sim', detail: 'pods are simulated', lacks: ['running containers'] },
} as const

/** A runtime whose server did not start, and why. */
export interface StartFailure {
  readonly name: RuntimeName
  readonly problem: string
}

/**
 * The first runtime of the preference list that suits the data directory and the machine, and is not among `failures`. Throws
 * InvalidOption or RuntimeUnavailable.
 */
export async function chooseRuntime(options: ClusterOptions, failures: readonly StartFailure[] = []): Promise<RuntimeChoice> {
  const wanted = parseRuntimes(options.runtime)
  const stored = options.dataDir === undefined ? {} : storedRuntime(options.dataDir)
  // A control plane for other hosts runs no pods. Of the runtimes' address plans, only that of process gives way to its own.
  const isForOtherHosts = options.advertiseAddress !== undefined && wanted.length === 0 && !stored.used && !stored.ofSnapshot
  const candidates = candidateRuntimes(isForOtherHosts ? ['process'] : wanted, stored)
  const [first] = candidates
  assert(first !== undefined, 'there is a candidate')
  if (first !== 'sim' && !runsKubelets(options)) return { name: first, detail: 'not used, because no node runs here', lacks: [] }
  const skipped = wanted.length && wanted[0] !== first ? [`${wanted[0]}: an existing data directory keeps its runtime`] : []
  let remedy: { fix?: string } = {}
  let problems: readonly string[] = []
  let hint: string | undefined
  for (const name of candidates) {
    const hasFallback = name !== candidates.at(-1)
    const chosen = () => ({ ...(skipped.length ? { skipped: skipped.join('; ') } : {}), ...remedy, hasFallback })
    problems = failures.filter((failure) => failure.name === name).map(({ problem }) => problem)
    // Without a fallback, the start itself refuses it.
    if (name === 'process' && process.platform === 'win32' && hasFallback) problems = ['it does not work on Windows']
    if (!problems.length && name !== 'oci') return { ...withoutImages[name], ...chosen() }
    if (!problems.length) {
      const { probeOci } = await import('../../../kubernetes/node/runtime/drivers/oci/probe.js')
      const { setup, fix, findings, ...probe } = await probeOci()
      remedy = fix ? { fix } : {}
      // The server reports missing egress, whatever its cause.
      const lacks = findings.filter(({ check }) => check !== 'tun' && check !== 'egress').map(({ problem }) => problem)
      if (setup) return { name, detail: `${setup.engine}, ${setup.rootless ? 'rootless' : 'as root'}`, lacks, setup, ...chosen() }
      problems = probe.problems
      hint = findings.find(({ isFatal, command }) => isFatal && !command)?.advice
    }
    skipped.push(`${name}: ${problems.join('; ')}`)
  }
  const advice = remedy.fix ? `To fix this, run: ${remedy.fix}` : (hint ?? 'Run "troupe doctor" to see how to fix this')
  const lines = [`Cannot use the ${candidates.at(-1)} runtime: ${problems.join('; ')}. ${advice}`, ...alternatives(stored)]
  throw new CodedError('RuntimeUnavailable', lines.join('\n'), { details: { problems, ...remedy } })
}

function runsKubelets({ advertiseAddress, nodes, disable = [] }: ClusterOptions): boolean {
  const hasNodes = nodes === undefined ? advertiseAddress === undefined : nodes !== 0
  return hasNodes && !disable.includes('kubelet')
}

/** The ways to get a cluster without the runtime that failed. */
function alternatives({ used }: StoredRuntime): string[] {
  // This is the container of --in already.
  if (process.env['TROUPE_CONTAINER'] === '1') return []
  const otherName = used ? ', and another --name or --data-dir, because this cluster keeps its runtime' : ''
  return [
    `To run real images in a container instead, use "troupe start --in docker" or "troupe up --in docker -- COMMAND"${otherName}.`,
    "For pods that run nothing, use --runtime sim (in the library, runtime: 'sim'). For host programs that you trust, use --runtime process.",
  ]
}

function storedRuntime(dataDir: string): StoredRuntime {
  const state = peekState(dataDir)
  if (state['runtime']) return { used: state['runtime'] as RuntimeName }
  // The oldest version recorded no runtime. Only process claims a loopback range, and only sim runs without address ranges.
  if (state['loopback'] !== undefined) return { used: 'process' }
  if (state['port'] !== undefined && state['ranges'] === undefined && state['replicas'] === undefined) return { used: 'sim' }
  if (state['restoredLoopback'] !== undefined) return { ofSnapshot: 'process' }
  return state['restoredSimulated'] ? { ofSnapshot: 'sim' } : {}
}

export interface RuntimeStart {
  readonly dataDir: string
  /** Unique to this run of this cluster. */
  readonly cluster: string
  readonly socket: string
  readonly network: PodNetworkConfig
  readonly registries?: Registries
  readonly onLog: ClusterOptions['onLog']
  readonly onCrash: NonNullable<ServerProcess['onCrash']>
}

export async function startRuntime(
  { name, setup }: Pick<RuntimeChoice, 'name' | 'setup'>,
  { dataDir, cluster, socket, network, registries = {}, onLog, onCrash }: RuntimeStart,
): Promise<RuntimeServer> {
  const onEvent: ServerProcess['onEvent'] = ({ type, detail, exitCode }) => {
    if (type === 'died' && exitCode !== 0)
      onLog?.({
        at: Date.now(),
        level: 'warn',
        actor: 'cluster',
        message: 'The runtime server died, and all containers with it',
        fields: { detail },
      })
  }
  const common = { socket, directory: join(dataDir, 'runtime'), onEvent, onCrash }
  try {
    // Containers of the process runtime see the machine's files, but must not see the cluster's keys.
    if (!setup) return await startRuntimeServer({ ...common, cluster, hidden: [dataDir] })
    const { startOciServer } = await import('../../../kubernetes/node/runtime/drivers/oci/launch.js')
    return await startOciServer({ ...common, setup, network, registries })
  } catch (cause) {
    throw new RuntimeStartError(name, cause)
  }
}

export class RuntimeStartError extends CodedError {
  readonly failure: StartFailure

  constructor(name: RuntimeName, cause: unknown) {
    const output = messageOf(cause).trim()
    super('StartFailed', `Cannot start the cluster: ${output}\nRun "troupe doctor" to check this machine.`, { cause })
    // The output ends with a stack trace, or with the message of the program that failed.
    const reason = /^\w*Error\b[^:\n]*: (.*)/m.exec(output)?.[1] ?? output.split('\n').at(-1)
    this.failure = { name, problem: `it failed to start (${reason})` }
  }
}

export function describeRuntime(
  { setup: _, hasFallback: __, ...choice }: RuntimeChoice,
  server: RuntimeServer | undefined,
): ClusterRuntime {
  return { ...choice, lacks: [...choice.lacks, ...(server?.warnings ?? []).map(({ message }) => message)] }
}
