/** Chooses a cluster's container runtime and starts its server. */

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import type { ClusterOptions } from '../../config/options.js'
import { type ClusterRuntime, candidateRuntimes, parseRuntimes, type RuntimeName } from '../../config/runtime-preference.js'
import type { PodNetworkConfig } from '../../node/network/protocol.js'
import type { RuntimeServer, ServerProcess } from '../../node/runtime/drivers/keep-server.js'
import type { Registries } from '../../node/runtime/drivers/oci/launch.js'
import type { OciSetup } from '../../node/runtime/drivers/oci/probe.js'
import { startRuntimeServer } from '../../node/runtime/drivers/process/launch.js'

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
export async function chooseRuntime({ runtime, dataDir }: ClusterOptions, failures: readonly StartFailure[] = []): Promise<RuntimeChoice> {
  const given = parseRuntimes(runtime)
  const wanted = given.length === 0 && process.platform === 'win32' ? (['sim'] as const) : given
  const stored = dataDir === undefined ? undefined : await storedRuntime(dataDir)
  const candidates = candidateRuntimes(wanted, stored)
  const skipped = wanted.length && wanted[0] !== candidates[0] ? [`${wanted[0]}: an existing data directory keeps its runtime`] : []
  // A new data directory could use it.
  const alternative = wanted.find((name) => !candidates.includes(name))
  let remedy: { fix?: string } = {}
  let problems: readonly string[] = []
  let hint: string | undefined
  for (const name of candidates) {
    const isLast = name === candidates.at(-1)
    const hasFallback = !isLast || alternative !== undefined
    const chosen = () => ({ ...(skipped.length ? { skipped: skipped.join('; ') } : {}), ...remedy, hasFallback })
    problems = failures.filter((failure) => failure.name === name).map(({ problem }) => problem)
    // Without a fallback, a cluster that has no nodes can still start.
    if (name === 'process' && process.platform === 'win32' && !isLast) problems = ['it does not work on Windows']
    if (!problems.length && name !== 'oci') return { ...withoutImages[name], ...chosen() }
    if (!problems.length) {
      const { probeOci } = await import('../../node/runtime/drivers/oci/probe.js')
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
  const otherwise =
    process.platform === 'linux'
      ? (hint ?? 'Run "troupe doctor" to see how to fix this')
      : 'For real images, run "troupe up --in docker" or "troupe up --in podman"'
  const advice = remedy.fix ? `To fix this, run: ${remedy.fix}` : otherwise
  const message = `Cannot use the ${candidates.at(-1)} runtime: ${problems.join('; ')}. ${advice}`
  throw new CodedError('RuntimeUnavailable', message, { details: { problems, ...remedy, ...(alternative && { stored, alternative }) } })
}

async function storedRuntime(dataDir: string): Promise<RuntimeName | 'unknown' | undefined> {
  const state: { runtime?: RuntimeName; loopback?: number } | undefined = await readFile(join(dataDir, 'state.json'), 'utf8')
    .then(JSON.parse)
    .catch(() => undefined)
  if (state?.runtime) return state.runtime
  // Older versions did not record the runtime, but only the process runtime claimed a loopback range.
  if (state?.loopback !== undefined) return 'process'
  return ['store-0', 'store-1'].some((name) => existsSync(join(dataDir, name))) ? 'unknown' : undefined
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
    const { startOciServer } = await import('../../node/runtime/drivers/oci/launch.js')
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
