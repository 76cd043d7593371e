/** `troupe up` for a cluster that is already running succeeds only if that cluster has the requested options. */

import { CodedError } from '../base/errors.js'
import { requestedVersion } from '../cluster/config/kubernetes-version.js'
import { valueAt } from '../cluster/config/option-table.js'
import { describeOptions, lastingOptions, missingOptions, pathOfOption, without } from '../cluster/config/remembered-options.js'
import { parseRuntimes } from '../cluster/config/runtime-preference.js'
import { realPathOf } from './local-clusters/known-clusters.js'
import { type Registration, type StartOptions, startOptionsOf } from './local-clusters/registry.js'

/** These concern only the command, or are compared with what the start made of them. */
const notCompared = ['name', 'kubeconfig', 'startTimeoutMs', 'takeOver', 'runtime', 'port', 'dataDir', 'kubernetesVersion'].map((name) => [
  name,
])

/** Throws 'ClusterMismatch'. */
export function checkRunningOptions(running: Registration, wanted: StartOptions, forget: readonly string[] = []): void {
  const started = startOptionsOf(running.name)
  const missing = [
    ...missingOutcomes(running, wanted, started ?? {}),
    ...(started ? differences(wanted, effective(started, running)) : describeOptions(without(wanted, notCompared))),
    ...forget.filter((name) => wouldDrop(name, started ?? {}, effective(wanted, running))).map((name) => `--forget ${name}`),
  ]
  if (missing.length === 0) return
  throw mismatch(running, `${started ? 'was not' : 'is not known to have been'} started with ${missing.join(' ')}`)
}

/** Throws 'ClusterMismatch' unless the cluster was started with objects of this digest. */
export function checkRunningManifests(running: Registration, digest: string): void {
  if (startOptionsOf(running.name)?.manifestsDigest !== digest)
    throw mismatch(running, 'the files of --manifests have changed since its start')
}

function mismatch({ name }: Registration, difference: string): CodedError {
  const stop = `troupe stop${name === 'troupe' ? '' : ` --name ${name}`}`
  return new CodedError(
    'ClusterMismatch',
    `Cluster "${name}" is already running, and ${difference}. Run "${stop}" first, or use another --name`,
  )
}

function differences(wanted: StartOptions, actual: StartOptions): string[] {
  const missing = missingOptions(without(wanted, notCompared), actual)
  // A switch that a file turns off has no flag.
  const off = Object.entries(missing).flatMap(([name, value]) => (value === false ? [`${name}: false`] : []))
  return [...describeOptions(missing), ...off]
}

function effective(options: StartOptions, { ephemeral }: Registration): StartOptions {
  const { advertiseAddress, federation, isCri } = options
  const implied = { ...((advertiseAddress || federation) && { nodes: isCri ? 1 : 0 }), ...(advertiseAddress && { host: advertiseAddress }) }
  return { fsync: !ephemeral, ...implied, ...options }
}

function missingOutcomes(running: Registration, wanted: StartOptions, started: StartOptions): string[] {
  const { port, dataDir, containerRuntimeEndpoint: endpoint } = wanted
  const runtimes: readonly string[] = wanted.isCri ? ['cri'] : parseRuntimes(wanted.runtime)
  const runtime = started.isCri || String(started.runtime) === 'cri' ? 'cri' : (running.runtime?.name ?? '')
  const version = requestedVersion(wanted)
  return [
    runtimes.length > 0 && !runtimes.includes(runtime) && `--runtime ${runtimes.join(',')}`,
    version && version !== (running.kubernetesVersion ?? requestedVersion(started)) && `--kubernetes-version ${version}`,
    port && !running.server.endsWith(`:${port}`) && `--port ${port}`,
    dataDir && realPathOf(dataDir) !== realPathOf(running.dataDir) && `--data-dir ${dataDir}`,
    wanted.ephemeral && !running.ephemeral && '--ephemeral',
    endpoint && endpoint !== started.containerRuntimeEndpoint && `--container-runtime-endpoint ${endpoint}`,
  ].flatMap((flag) => flag || [])
}

/** Whether a restart with `--forget NAME` would lose something that the command does not give again. */
function wouldDrop(name: string, started: StartOptions, wanted: StartOptions): boolean {
  if (name === 'container-runtime-endpoint') return started.containerRuntimeEndpoint !== wanted.containerRuntimeEndpoint
  if (name === 'all') return differences(lastingOptions(started), wanted).length > 0
  return valueAt(missingOptions(lastingOptions(started), wanted), pathOfOption(name)) !== undefined
}
