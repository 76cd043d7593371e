/** Chooses a cluster's container runtime and starts its server. */
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError } from '../../base/errors.js'
import type { PodNetworkConfig } from '../../node/network/protocol.js'
import type { RuntimeServer, ServerProcess } from '../../node/runtime/drivers/keep-server.js'
import type { OciSetup } from '../../node/runtime/drivers/oci/probe.js'
import { startRuntimeServer } from '../../node/runtime/drivers/process/launch.js'
import type { ClusterOptions } from '../options.js'
import { type ClusterRuntime, candidateRuntimes, parseRuntimes, type RuntimeName } from '../runtime-preference.js'

export interface RuntimeChoice extends ClusterRuntime {
  readonly setup?: OciSetup
}

const withoutImages = {
  process: {
    name: 'process',
    detail: 'host programs stand in for images',
    lacks: ['real images and a network per pod (use --runtime oci)'],
  },
  sim: { name: 'sim', detail: 'pods are simulated', lacks: ['running containers'] },
} as const

/** The first runtime of the preference list that suits the data directory and the machine. Throws InvalidOption or RuntimeUnavailable. */
export async function chooseRuntime({ runtime, dataDir }: ClusterOptions): Promise<RuntimeChoice> {
  const wanted = parseRuntimes(runtime)
  const candidates = candidateRuntimes(wanted, dataDir === undefined ? undefined : await storedRuntime(dataDir))
  const [first = 'process'] = candidates
  if (first !== 'oci') {
    const skipped = `${wanted[0]}: an existing data directory keeps its runtime; use another --name for a new cluster`
    return { ...withoutImages[first], ...(wanted.length && wanted[0] !== first ? { skipped } : {}) }
  }
  const { probeOci } = await import('../../node/runtime/drivers/oci/probe.js')
  const { setup, problems, ...remedy } = await probeOci()
  if (setup)
    return { name: 'oci', detail: `${setup.engine}, ${setup.rootless ? 'rootless' : 'as root'}`, lacks: problems, setup, ...remedy }
  const fallback = candidates.find((name) => name !== 'oci')
  if (fallback) return { ...withoutImages[fallback], skipped: `oci: ${problems.join('; ')}`, ...remedy }
  const message = `Cannot use the oci runtime: ${problems.join('; ')}${remedy.fix ? `. To fix this, run: ${remedy.fix}` : ''}`
  throw new CodedError('RuntimeUnavailable', message, { details: { problems, ...remedy } })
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
  readonly onLog: ClusterOptions['onLog']
  readonly onCrash: NonNullable<ServerProcess['onCrash']>
}

export async function startRuntime(
  { setup }: RuntimeChoice,
  { dataDir, cluster, socket, network, onLog, onCrash }: RuntimeStart,
): Promise<RuntimeServer> {
  const onEvent: ServerProcess['onEvent'] = ({ type, detail }) => {
    if (type === 'died' && !detail.startsWith('exit code 0'))
      onLog?.({
        at: Date.now(),
        level: 'warn',
        actor: 'cluster',
        message: 'The runtime server died, and all containers with it',
        fields: { detail },
      })
  }
  const common = { socket, directory: join(dataDir, 'runtime'), onEvent, onCrash }
  // Containers of the process runtime see the machine's files, but must not see the cluster's keys.
  if (!setup) return startRuntimeServer({ ...common, cluster, hidden: [dataDir] })
  const { startOciServer } = await import('../../node/runtime/drivers/oci/launch.js')
  return startOciServer({ ...common, setup, network })
}

export function describeRuntime({ setup: _, ...choice }: RuntimeChoice, server: RuntimeServer | undefined): ClusterRuntime {
  return { ...choice, lacks: [...choice.lacks, ...(server?.warnings ?? [])] }
}
