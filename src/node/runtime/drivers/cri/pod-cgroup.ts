/** CRI leaves a pod's cgroup to the kubelet. The runtime creates the containers' groups below it. */
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { readMounts } from '../../../../kernel/drivers/mounts.js'
import type { ContainerResources } from '../../runtime.js'
import { configureParentGroup, findHierarchy } from '../cgroups.js'
import { removeGroup } from '../stragglers.js'
import type { CriInfo } from './info.js'

const top = 'kubepods'

/** systemd overwrites settings that were not made through it, so under its driver pods have no group of their own. */
export function cgroupParent({ cgroupDriver }: CriInfo, uid: string): string {
  return cgroupDriver === 'systemd' ? `/${top}.slice` : `/${top}/pod${uid}`
}

export function configurePodCgroup({ cgroupDriver }: CriInfo, uid: string, resources: ContainerResources = {}): void {
  const found = cgroupDriver === 'cgroupfs' && findHierarchy()
  if (found) {
    const root = { ...found, places: found.places.map((place) => ({ ...place, directory: place.mountPoint })) }
    configureParentGroup(configureParentGroup(root, top, { cpuRequestMillis: availableParallelism() * 1000 }), `pod${uid}`, resources)
  } else if (resources.memoryLimitBytes || resources.cpuLimitMillis)
    throw new Error('Cannot apply spec.resources.limits: pod-level limits need the cgroupfs cgroup driver and a memory controller')
}

export function removePodCgroup(uid: string): void {
  for (const { path, type } of readMounts()) if (type.startsWith('cgroup')) removeGroup(join(path, top, `pod${uid}`))
}
