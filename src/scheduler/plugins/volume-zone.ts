/** VolumeZone: a pod runs only in the zones and regions that the labels of its PersistentVolumes name. */

import type { StateKey } from '../framework/cycle-state.js'
import type { Handle, PluginFactory } from '../framework/plugin.js'
import { skip, success, unresolvable } from '../framework/status.js'

const refusal = unresolvable('node(s) had no available volume zone')
const betaPrefix = 'failure-domain.beta.kubernetes.io/'
const stablePrefix = 'topology.kubernetes.io/'
const topologyKeys = [betaPrefix, stablePrefix].flatMap((prefix) => [`${prefix}zone`, `${prefix}region`])

interface Topology {
  readonly key: string
  readonly values: readonly string[]
}

const topologiesKey: StateKey<readonly Topology[]> = { name: 'VolumeZone' }

export const volumeZone: PluginFactory = (handle) => ({
  name: 'VolumeZone',
  events: [
    { type: 'Node', actions: ['Add', 'UpdateLabel'] },
    { type: 'PersistentVolume', actions: ['Add', 'Update'] },
    { type: 'PersistentVolumeClaim', actions: ['Add', 'Update'] },
  ],
  preFilter(state, { claims }) {
    const topologies = claims.flatMap((claim) => topologiesOf(handle, claim))
    if (topologies.length === 0) return { status: skip }
    state.write(topologiesKey, topologies)
    return { status: success }
  },
  filter(state, _pod, { labels }) {
    // A node without topology labels belongs to a single-zone cluster.
    if (!topologyKeys.some((key) => key in labels)) return success
    const admits = ({ key, values }: Topology) => values.includes(labels[key] ?? labels[key.replace(betaPrefix, stablePrefix)] ?? '')
    return (state.read(topologiesKey) ?? []).every(admits) ? success : refusal
  },
})

/** Missing and unbound claims have no topology; VolumeBinding reports them. */
function topologiesOf(handle: Handle, claim: string): Topology[] {
  const labels = handle.persistentVolume(handle.persistentVolumeClaim(claim)?.spec?.volumeName ?? '')?.metadata.labels
  // A volume in several zones separates them with two underscores.
  return topologyKeys.map((key) => ({ key, values: (labels?.[key] ?? '').split('__') })).filter(({ values }) => !values.includes(''))
}
