/** CRI leaves a pod's cgroup to the kubelet. The runtime creates the containers' groups below it. */
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { messageOf } from '../../../../../base/errors.js'
import { readMounts } from '../../../../../base/machine/mounts.js'
import { configureParentGroup, findHierarchy, type PodLimits } from '../cgroups.js'
import { removeGroup } from '../stragglers.js'
import type { CriInfo } from './info.js'
import { configureSlice, removeSlice, sliceOf } from './pod-slice.js'

const top = 'kubepods'

export function cgroupParent({ cgroupDriver }: CriInfo, uid: string): string {
  return cgroupDriver === 'systemd' ? `/${top}.slice/${sliceOf(uid)}` : `/${top}/pod${uid}`
}

/** A pod without pod-level limits also runs where its group cannot be configured. */
export async function configurePodCgroup({ cgroupDriver }: CriInfo, uid: string, limits: PodLimits): Promise<void> {
  const refuse = (cause: string): void => {
    const { memoryLimitBytes, cpuLimitMillis } = limits.resources ?? {}
    if (memoryLimitBytes || cpuLimitMillis) throw new Error(`Cannot apply spec.resources.limits: ${cause}`)
  }
  if (cgroupDriver === 'systemd') return configureSlice(uid, limits).catch((error: unknown) => refuse(messageOf(error)))
  const found = findHierarchy()
  if (!found) return refuse('the host has no memory cgroup controller')
  const root = { ...found, places: found.places.map((place) => ({ ...place, directory: place.mountPoint })) }
  const pods = configureParentGroup(root, top, { resources: { cpuRequestMillis: availableParallelism() * 1000 } })
  configureParentGroup(pods, `pod${uid}`, limits)
}

export async function removePodCgroup(uid: string): Promise<void> {
  for (const { path, type } of readMounts()) if (type.startsWith('cgroup')) removeGroup(join(path, top, `pod${uid}`))
  await removeSlice(uid)
}
