/** What a start needs to know about a store that was restored from a snapshot. A restore records it in the data directory's state. */

import { CodedError } from '../../../base/errors.js'
import type { ClusterOptions, ClusterSettings } from '../../config/options.js'
import type { DataDir } from '../drivers/data-dir.js'
import { clockKey, offsetInStore } from './clock-record.js'
import { versionKey } from './stored-version.js'

/** The value of the first key with this prefix. */
type Lookup = (prefix: string) => Uint8Array | undefined

export function stateOfSnapshot(first: Lookup, replicas: number): Record<string, unknown> {
  const service = new TextDecoder().decode(first('/registry/services/specs/default/kubernetes'))
  const [, range] = /"clusterIP":"127\.(\d+)\.0\.1"/.exec(service) ?? []
  const hasHubApi = first('/registry/apiextensions.k8s.io/customresourcedefinitions/clusters.cluster.karmada.io') !== undefined
  const node = new TextDecoder().decode(first('/registry/minions/'))
  const version = first(versionKey)
  return {
    replicas,
    // Undefined removes what an earlier attempt recorded.
    kubernetesVersion: version && new TextDecoder().decode(version),
    clockOffsetMs: offsetInStore(first(clockKey)) || undefined,
    ...(range !== undefined && { restoredLoopback: Number(range) + 127 }),
    ...(node.includes('"containerRuntimeVersion":"troupe-sim:') && { restoredSimulated: true }),
    ...(hasHubApi && first('/registry/minions/') === undefined && { federation: true }),
  }
}

/** The restored number of replicas is the default. Throws 'InvalidOption' if a first start asks for too few to form a majority. */
export async function withRestoredReplicas(settings: ClusterSettings, options: ClusterOptions, dataDir: DataDir): Promise<ClusterSettings> {
  const state = await dataDir.readState()
  const { replicas: stored, runtime: hasRun } = state
  if (typeof stored !== 'number' || settings.externalEtcd || options.replicas === stored) return settings
  if (options.replicas === undefined) return { ...settings, replicas: stored }
  if (!hasRun && options.replicas * 2 < stored) {
    const message = `Cannot start a cluster: replicas is ${options.replicas}, but "${dataDir.path}" was restored with ${stored}`
    throw new CodedError('InvalidOption', message, { details: { option: 'replicas' } })
  }
  await dataDir.writeState({ ...state, replicas: options.replicas })
  return settings
}
