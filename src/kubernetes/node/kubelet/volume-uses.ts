/** How a pod's containers use each of its volumes. The pod is indexed once, because it can have thousands of volumes and mounts. */

import { addToGroup, grouped } from '../../../base/lists.js'
import { memoized } from '../../../base/memo.js'
import type { Container, Pod, PodSpec } from '../../api/types/core-v1.js'

interface VolumeUses {
  /** The names of the containers that mount the volume. */
  readonly mountedBy: readonly string[]
  /** A container has it as a block device. */
  readonly isMapped: boolean
  /** A variable's value comes from a file in it. */
  readonly isRead: boolean
}

const indexUses = memoized(({ initContainers = [], containers = [], ephemeralContainers = [] }: PodSpec) => {
  const all = [...initContainers, ...containers, ...ephemeralContainers]
  const mounters = new Map<string, string[]>()
  for (const container of all)
    for (const volume of new Set(container.volumeMounts?.map(({ name }) => name))) addToGroup(mounters, volume, container.name)
  const mapped = new Set(all.flatMap(({ volumeDevices = [] }) => volumeDevices.map(({ name }) => name)))
  const read = new Set(all.flatMap(({ env = [] }) => env.flatMap(({ valueFrom }) => valueFrom?.fileKeyRef?.volumeName ?? [])))
  return { mounters, mapped, read }
})

export function usesOf({ spec }: Pod, volume: string): VolumeUses {
  if (!spec) return { mountedBy: [], isMapped: false, isRead: false }
  const { mounters, mapped, read } = indexUses(spec)
  return { mountedBy: mounters.get(volume) ?? [], isMapped: mapped.has(volume), isRead: read.has(volume) }
}

const indexNestedMounts = memoized(({ initContainers = [], containers = [] }: PodSpec) =>
  grouped([...initContainers, ...containers].flatMap(nestedMountsOf), ({ volume }) => volume),
)

/** The paths, relative to this volume, at which containers mount other volumes. */
export function nestedMountPoints({ spec }: Pod, volume: string): string[] {
  const nested = spec && indexNestedMounts(spec).get(volume)
  return (nested ?? []).map(({ path }) => path)
}

function nestedMountsOf({ volumeMounts = [] }: Container): { readonly volume: string; readonly path: string }[] {
  const whole = volumeMounts.filter(({ subPath, subPathExpr }) => !subPath && !subPathExpr)
  const byRoot = grouped(whole, ({ mountPath }) => mountPath.replace(/\/?$/, '/'))
  const nested = volumeMounts.flatMap(({ mountPath }) =>
    [...mountPath.matchAll(/\//g)].flatMap(({ index }) =>
      (byRoot.get(mountPath.slice(0, index + 1)) ?? []).map(({ name }) => ({ volume: name, path: mountPath.slice(index + 1) })),
    ),
  )
  return nested.filter(({ path }) => path && !path.split('/').some((part) => part.startsWith('..')))
}
