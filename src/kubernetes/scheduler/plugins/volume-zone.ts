/** VolumeZone: a pod runs only in the zones and regions that the labels of its PersistentVolumes name. */

import { isInZones, type Topology, zonesOf } from '../../api/scheduling/volume-topology.js'
import type { StateKey } from '../framework/cycle-state.js'
import type { Handle, PluginFactory } from '../framework/plugin.js'
import { skip, success, unresolvable } from '../framework/status.js'

const refusal = unresolvable('node(s) had no available volume zone')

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
    return isInZones(labels, state.read(topologiesKey) ?? []) ? success : refusal
  },
})

/** Missing and unbound claims have no topology; VolumeBinding reports them. */
function topologiesOf(handle: Handle, claim: string): Topology[] {
  return zonesOf(handle.persistentVolume(handle.persistentVolumeClaim(claim)?.spec?.volumeName ?? '')?.metadata.labels)
}
