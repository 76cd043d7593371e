/**
 * Finding what a container or a whole cluster left behind: processes by the marker in their environment, control groups by the
 * process that made them. Linux only; where there is no /proc there is nothing to find and the process group has to do.
 */
import { existsSync, readdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'

/** The variable every container's process carries: `<cluster>/<container id>`. */
export const markerVariable = 'TROUPE_CONTAINER'

/** Processes whose marker starts with `prefix`. */
export function findMarked(prefix: string): number[] {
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

/** Kills them, again until none is left (a process may fork while it is being looked for); returns how many there were. */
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

/** Where a runtime server makes the control groups of its containers, below its own. */
export const groupsOf = (pid: number): string => `troupe-${pid}`

/** A child group that holds a process while its server lives. From another PID namespace, that is the only sign of life. */
export const anchorGroup = 'anchor'

/** Removes the control groups of dead runtime servers; false when one still has processes that are about to end. */
export function removeDeadGroups(): boolean {
  let isClean = true
  for (const base of controlGroups())
    for (const name of readdirSync(base)) {
      const pid = Number(/^troupe-(\d+)$/.exec(name)?.[1])
      if (name !== groupsOf(pid) || existsSync(`/proc/${pid}`)) continue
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

/** The groups that this process is in, of every hierarchy, and the hierarchies' roots: in a container one may pass for the other. */
function controlGroups(): Set<string> {
  const [mounts = [], own = []] = ['/proc/self/mounts', '/proc/self/cgroup'].map((path) =>
    existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [],
  )
  const roots = mounts.map((line) => line.split(' ')).flatMap(([, at = '', type]) => (type?.startsWith('cgroup') ? [at] : []))
  const below = ['/', ...own.map((line) => line.split(':').slice(2).join(':'))]
  return new Set(roots.flatMap((root) => below.map((path) => join(root, path))).filter((path) => existsSync(path)))
}
