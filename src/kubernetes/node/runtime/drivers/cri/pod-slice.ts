/** A pod's cgroup under the systemd driver. systemd overwrites settings that were not made through it, so the group is a slice unit. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { type PodLimits, podWeightOf, quotaOf, sharesOf } from '../cgroups.js'
import { runTool } from '../mount-points.js'

/** The kubelet's name for a Guaranteed pod's slice. A dash means a parent slice, so the uid has underscores. */
export const sliceOf = (uid: string): string => `kubepods-pod${uid.replaceAll('-', '_')}.slice`

/** Every property is set, so that a resize can also lift a limit. */
function propertiesOf({ resources = {}, pidsLimit }: PodLimits): string[] {
  const quota = quotaOf(resources)
  return [
    `CPUWeight=${podWeightOf(sharesOf(resources))}`,
    `CPUQuota=${quota === undefined ? '' : `${quota / 1000}%`}`,
    `MemoryMax=${resources.memoryLimitBytes ?? 'infinity'}`,
    `TasksMax=${pidsLimit ?? 'infinity'}`,
  ]
}

/** The runtime starts the slice with the pod's first container. */
export function configureSlice(uid: string, limits: PodLimits): Promise<void> {
  return runTool('systemctl', 'set-property', '--runtime', sliceOf(uid), ...propertiesOf(limits))
}

/** `systemctl revert` would also remove the settings, but it reloads every unit of the machine. */
export async function removeSlice(uid: string): Promise<void> {
  const settings = `/run/systemd/system.control/${sliceOf(uid)}.d`
  if (!existsSync(settings)) return
  await runTool('systemctl', 'stop', sliceOf(uid))
  await rm(settings, { recursive: true, force: true })
}
