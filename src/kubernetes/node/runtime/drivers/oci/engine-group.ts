/**
 * An engine starts in the container's control group, so that the process that it forks is limited from the start. It must then leave. It
 * would count against the container's limits, and on cgroup v2 it would keep Docker or systemd in the container from enabling controllers.
 */
import { writeFile } from 'node:fs/promises'
import type { ContainerConfig } from '../../runtime.js'
import type { Host } from './host.js'

/** Can take tens of milliseconds, in which the engine may exit. */
export async function moveEngine({ engineGroup }: Host, pid: number): Promise<void> {
  for (const file of engineGroup) await writeFile(file, String(pid)).catch(() => {})
}

/** A privileged container can write to its group, so its engine leaves before the container's program starts. */
export function engineGroupHooks({ engineGroup }: Host, { security }: ContainerConfig): object {
  if (!security.privileged || engineGroup.length === 0) return {}
  // crun fails if a hook exits before it has read the container's state.
  const script = 'while read -r line; do :; done; for file; do echo $PPID > "$file"; done'
  return { createRuntime: [{ path: '/bin/sh', args: ['sh', '-ec', script, 'sh', ...engineGroup] }] }
}
