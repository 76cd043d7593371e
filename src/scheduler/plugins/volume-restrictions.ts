/** VolumeRestrictions: one pod in the cluster may use a ReadWriteOncePod claim, and one pod on a node may write to a block device. */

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
  readonly disks: readonly Disk[]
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
    const disks = disksOf(pod)
    const exclusiveClaims = pod.claims.filter((key) => handle.persistentVolumeClaim(key)?.spec?.accessModes?.includes('ReadWriteOncePod'))
    if (disks.length + exclusiveClaims.length === 0) return { status: skip }
    let users = 0
    for (const key of exclusiveClaims) for (const { claimUsers } of nodes) users += claimUsers.get(key) ?? 0
    state.write(restrictionsKey, { disks, exclusiveClaims, users })
    return { status: success }
  },
  addPod: (state, _pod, other) => countUser(state.read(restrictionsKey), other, 1),
  removePod: (state, _pod, other) => countUser(state.read(restrictionsKey), other, -1),
  filter(state, _pod, { pods }) {
    const { disks = [], users = 0 } = state.read(restrictionsKey) ?? {}
    const conflicts = (used: Disk) => disks.some(({ id, readOnly }) => id === used.id && !(readOnly && used.readOnly))
    if (disks.length > 0 && [...pods.values()].flatMap(disksOf).some(conflicts)) return diskConflict
    return users > 0 ? claimConflict : success
  },
})

function countUser(restrictions: Restrictions | undefined, { claims }: PodInfo, change: 1 | -1): void {
  if (restrictions)
    for (const key of restrictions.exclusiveClaims) restrictions.users += change * claims.filter((one) => one === key).length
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
