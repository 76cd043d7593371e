/** VolumeRestrictions: one pod in the cluster may use a ReadWriteOncePod claim, and one pod on a node may write to a block device. */

import { tally } from '../../../base/lists.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { Volume } from '../../api/types/core-v1.js'
import type { StateKey } from '../framework/cycle-state.js'
import type { PluginFactory } from '../framework/plugin.js'
import { skip, success, unschedulable } from '../framework/status.js'

const diskConflict = unschedulable('node(s) had no available disk')
const claimConflict = unschedulable(
  'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod',
)

interface Disk {
  readonly id: string
  readonly readOnly?: boolean | undefined
}

interface Restrictions {
  /** Whether the pod only reads each of its disks, by id. */
  readonly disks: ReadonlyMap<string, boolean>
  readonly exclusiveClaims: readonly string[]
  /** Uses of `exclusiveClaims` by other pods. */
  users: number
}

const restrictionsKey: StateKey<Restrictions> = { name: 'VolumeRestrictions', clone: (value) => ({ ...value }) }

export const volumeRestrictions: PluginFactory = (handle) => ({
  name: 'VolumeRestrictions',
  events: [
    { type: 'AssignedPod', actions: ['Delete'] },
    { type: 'Node', actions: ['Add'] },
    { type: 'PersistentVolumeClaim', actions: ['Add'] },
  ],
  preFilter(state, pod, { nodes }) {
    const disks = new Map<string, boolean>()
    for (const { id, readOnly = false } of disksOf(pod)) disks.set(id, readOnly && disks.get(id) !== false)
    const exclusiveClaims = pod.claims.filter((key) => handle.persistentVolumeClaim(key)?.spec?.accessModes?.includes('ReadWriteOncePod'))
    if (disks.size + exclusiveClaims.length === 0) return { status: skip }
    let users = 0
    for (const key of exclusiveClaims) for (const { claimUsers } of nodes) users += claimUsers.get(key) ?? 0
    state.write(restrictionsKey, { disks, exclusiveClaims, users })
    return { status: success }
  },
  addPod: (state, _pod, other) => countUser(state.read(restrictionsKey), other, 1),
  removePod: (state, _pod, other) => countUser(state.read(restrictionsKey), other, -1),
  filter(state, _pod, { pods }) {
    const { disks, users = 0 } = state.read(restrictionsKey) ?? {}
    const conflicts = (used: Disk) => disks?.has(used.id) && !(disks.get(used.id) && used.readOnly)
    if (disks?.size && [...pods.values()].flatMap(disksOf).some(conflicts)) return diskConflict
    return users > 0 ? claimConflict : success
  },
})

function countUser(restrictions: Restrictions | undefined, { claims }: PodInfo, change: 1 | -1): void {
  if (!restrictions) return
  const uses = tally(claims)
  for (const key of restrictions.exclusiveClaims) restrictions.users += change * (uses.get(key) ?? 0)
}

function disksOf({ pod }: PodInfo): Disk[] {
  return (pod.spec?.volumes ?? []).flatMap(({ gcePersistentDisk: gce, awsElasticBlockStore: ebs, iscsi, rbd }: Volume): Disk[] => {
    if (gce) return [{ id: `gce ${gce.pdName}`, readOnly: gce.readOnly }]
    // EBS volumes cannot be shared even for reading.
    if (ebs) return [{ id: `ebs ${ebs.volumeID}` }]
    if (iscsi) return [{ id: `iscsi ${iscsi.iqn}`, readOnly: iscsi.readOnly }]
    return rbd ? rbd.monitors.map((monitor) => ({ id: `rbd ${monitor} ${rbd.pool} ${rbd.image}`, readOnly: rbd.readOnly })) : []
  })
}
