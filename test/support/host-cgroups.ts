/** The cgroup subtrees of test hosts. A host sees its subtree as the root, so a kubelet or containerd on it cannot touch the machine's groups. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const lines = (path: string) => readFileSync(path, 'utf8').trim().split('\n')

/** The v1 hierarchies, or else the v2 one. A hybrid machine's v2 mount is left out, because crun refuses hybrid machines. */
function hierarchies() {
  const mounts = lines('/proc/self/mounts').map((line) => line.split(' '))
  const v1 = lines('/proc/self/cgroup').flatMap((line) => {
    const [, controllers, path] = line.split(':')
    const mountPoint = mounts.find(([, , type, flags]) => type === 'cgroup' && flags.split(',').includes(controllers.split(',')[0]))?.[1]
    if (!mountPoint) return []
    return [{ controllers, mountPoint, base: existsSync(join(mountPoint, path)) ? join(mountPoint, path) : mountPoint }]
  })
  return v1.length > 0 ? v1 : [{ controllers: '', mountPoint: '/sys/fs/cgroup', base: '/sys/fs/cgroup' }]
}

/** Returns shell commands: `own` before unshare --cgroup, `mount` after it, and `join` for processes that enter the host later. */
export function createHostCgroup(name: string) {
  const all = hierarchies()
  for (const { base, controllers } of all) {
    mkdirSync(join(base, name))
    if (controllers === 'cpuset')
      for (const file of ['cpuset.cpus', 'cpuset.mems']) writeFileSync(join(base, name, file), readFileSync(join(base, file)))
  }
  const joining = (file: string) => all.map(({ base }) => `echo 0 >'${join(base, name, file)}'`).join('\n')
  if (all[0].controllers === '') {
    // A v2 group that has child groups cannot hold processes itself.
    const mount = 'mount -t cgroup2 none /sys/fs/cgroup; mkdir /sys/fs/cgroup/init; echo 0 >/sys/fs/cgroup/init/cgroup.procs'
    return { own: joining('cgroup.procs'), mount, join: joining('init/cgroup.procs') }
  }
  const mounts = all.map(({ controllers, mountPoint }) => `mount --mkdir -t cgroup -o ${controllers} none ${mountPoint}`)
  return { own: joining('tasks'), mount: ['mount -t tmpfs none /sys/fs/cgroup', ...mounts].join('\n'), join: joining('tasks') }
}

/** Removes the groups whose name starts with `prefix`, once their processes have exited. */
export function removeHostCgroups(prefix: string) {
  const removeBelow = (directory: string, start: string) => {
    for (const entry of readdirSync(directory, { withFileTypes: true })) {
      if (!entry.isDirectory() || !entry.name.startsWith(start)) continue
      removeBelow(join(directory, entry.name), '')
      rmdirSync(join(directory, entry.name))
    }
  }
  for (const { base } of hierarchies()) removeBelow(base, prefix)
}
