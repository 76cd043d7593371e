/**
 * Finds what a container or a cluster left behind: processes by a marker in their environment, and control groups by the id of the process
 * that created them. Without /proc, ps finds the processes.
 */
import { existsSync, readdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { findByEnvironment, needsPs } from '../../../../base/machine/process-table.js'

/** The environment variable that every container process has, with the value `<cluster>/<container id>`. */
export const markerVariable = 'TROUPE_CONTAINER'

/** Processes whose marker starts with `prefix`. */
export function findMarked(prefix: string): number[] {
  if (needsPs()) return findByEnvironment(`${markerVariable}=${prefix}`).filter((pid) => pid !== process.pid)
  const wanted = Buffer.from(`${markerVariable}=${prefix}`)
  let pids: string[] = []
  try {
    pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  } catch {}
  return pids
    .filter((pid) => {
      try {
        const environment = readFileSync(`/proc/${pid}/environ`)
        const at = environment.indexOf(wanted)
        return at === 0 || (at > 0 && environment[at - 1] === 0)
      } catch {
        return false
      }
    })
    .map(Number)
    .filter((pid) => pid !== process.pid)
}

/** Kills the marked processes and returns their number. Repeats up to five times, because a process may fork during the search. */
export function killMarked(prefix: string): number {
  let killed = 0
  for (let round = 0; round < 5; round++) {
    const found = findMarked(prefix)
    if (!found.length) break
    for (const pid of found) {
      try {
        process.kill(pid, 'SIGKILL')
        killed++
      } catch {}
    }
  }
  return killed
}

/** Returns the name of the group, below a runtime server's own, that holds its containers' control groups. */
export const serverGroupName = (pid: number): string => `troupe-${pid}`

/**
 * A child group that holds a process while its server lives. From another PID namespace, that is the only way to see that the server is
 * alive.
 */
export const anchorGroup = 'anchor'

/** Removes the control groups of dead runtime servers. Returns false if one still has exiting processes. */
export function removeDeadGroups(): boolean {
  let isClean = true
  for (const base of controlGroups())
    for (const name of readdirSync(base)) {
      const pid = Number(/^troupe-(\d+)$/.exec(name)?.[1])
      if (name !== serverGroupName(pid) || existsSync(`/proc/${pid}`)) continue
      removeGroup(join(base, name, anchorGroup))
      if (existsSync(join(base, name, anchorGroup))) continue
      removeGroup(join(base, name))
      isClean &&= !existsSync(join(base, name))
    }
  return isClean
}

/** Removes a group and those below it. A group that still has processes stays until its server is dead. */
export function removeGroup(path: string): void {
  try {
    for (const entry of readdirSync(path, { withFileTypes: true })) if (entry.isDirectory()) removeGroup(join(path, entry.name))
    rmdirSync(path)
  } catch {}
}

/**
 * Returns this process's group in every hierarchy, and the hierarchies' roots, because in a container its own group can appear as the root.
 */
function controlGroups(): Set<string> {
  const [mounts = [], own = []] = ['/proc/self/mounts', '/proc/self/cgroup'].map((path) =>
    existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [],
  )
  const roots = mounts.map((line) => line.split(' ')).flatMap(([, at = '', type]) => (type?.startsWith('cgroup') ? [at] : []))
  const below = ['/', ...own.map((line) => line.split(':').slice(2).join(':'))]
  return new Set(roots.flatMap((root) => below.map((path) => join(root, path))).filter((path) => existsSync(path)))
}
