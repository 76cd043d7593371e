/**
 * The mounts in a container's OCI configuration. There is no device cgroup. Instead, everything an unprivileged container can write to is
 * mounted nodev, and the devices that it may use are bound in one by one. That also works rootless.
 */
import { existsSync, lstatSync, readdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { findTool } from '../../../../../base/machine/host-tools.js'
import { type HostMount, readMounts } from '../../../../../base/machine/mounts.js'
import type { ContainerConfig, Mount } from '../../runtime.js'
import type { ContainerGroup } from '../cgroups.js'
import { isWithin } from '../mount-points.js'
import type { Host } from './host.js'

export interface OciMount {
  readonly destination: string
  readonly type: string
  readonly source: string
  readonly options: readonly string[]
}

const standardDevices = ['null', 'zero', 'full', 'random', 'urandom', 'tty'].map((name) => `/dev/${name}`)
const inert = ['nosuid', 'noexec', 'nodev']
const propagations = { None: 'rprivate', HostToContainer: 'rslave', Bidirectional: 'rshared' }

export const fileSystem = (type: string, destination: string, ...options: string[]): OciMount => ({
  destination,
  type,
  source: type,
  options,
})
const device = (source: string, destination = source): OciMount => ({ destination, type: 'bind', source, options: ['bind'] })
/**
 * A bind mount stays read-only if its source is. It keeps nosuid, noexec and nodev if they are a volume's mount options, and in a user
 * namespace, where the kernel refuses to lift them.
 */
function bind(host: Host, current: readonly HostMount[], mount: Mount, privileged: boolean): OciMount {
  const source = existsSync(mount.hostPath) ? realpathSync(mount.hostPath) : mount.hostPath
  const found = current.findLast(({ path }) => isWithin(source, path))
  const inherited = host.mounts.findLast(({ path }) => path === found?.path)
  const flags = (inherited ?? found)?.flags ?? []
  const options = new Set(['rbind', propagations[mount.propagation ?? 'None']])
  for (const flag of flags) if (flag === 'ro' || ((host.rootless || !inherited) && inert.includes(flag))) options.add(flag)
  if (mount.readOnly) options.add('ro')
  if (mount.recursiveReadOnly) options.add('rro')
  if (!privileged && !standardDevices.includes(source)) options.add('nodev')
  return { destination: resolve('/', mount.containerPath), type: 'bind', source, options: [...options] }
}

/** The host's device nodes, without its consoles: an init system in a container would take those over. */
export function hostDevices(directory: string): string[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap(({ name }) => {
      const path = join(directory, name)
      if (/^\/dev\/(pts|shm|mqueue|ptmx|console|tty\d+)$/.test(path)) return []
      const stats = lstatSync(path, { throwIfNoEntry: false })
      return stats?.isDirectory() ? hostDevices(path) : stats?.isBlockDevice() || stats?.isCharacterDevice() ? [path] : []
    })
  } catch {
    // A directory that this user may not read.
    return []
  }
}

/** The container's own groups. On v1, a joint hierarchy such as cpu,cpuacct also appears under each controller's name. */
function cgroupMounts(group: ContainerGroup | undefined, access: string): OciMount[] {
  const binds = (group?.mounts ?? []).flatMap(({ hostPath, containerPath }) => {
    const aliases = basename(containerPath)
      .split(',')
      .map((name) => join(dirname(containerPath), name))
    return [...new Set([containerPath, ...aliases])].map((destination) => ({
      destination,
      type: 'bind',
      source: hostPath,
      options: ['bind', access, ...inert],
    }))
  })
  const needsParent = binds.some(({ destination }) => destination !== '/sys/fs/cgroup')
  return needsParent ? [fileSystem('tmpfs', '/sys/fs/cgroup', ...inert, 'mode=755', 'size=4k'), ...binds] : binds
}

/** crun clears the mount flags of the root file system, so a hook sets nodev again. In a user namespace, devices cannot be created at all. */
export function mountHooks(host: Host, { security }: ContainerConfig, rootfs: string): object {
  if (host.rootless || security.privileged || security.readOnlyRootFilesystem) return {}
  // crun fails if a hook exits before it has read the container's state.
  const script = 'while read -r line; do :; done; exec "$0" -n -o remount,bind,nodev none "$1"'
  return { createContainer: [{ path: '/bin/sh', args: ['sh', '-c', script, findTool('mount'), rootfs] }] }
}

/** All mounts, parents first. Of several `binds` at one path, the last one counts. */
export function mountsOf(host: Host, config: ContainerConfig, group: ContainerGroup | undefined, binds: readonly Mount[]): OciMount[] {
  const { privileged } = config.security
  const access = privileged ? 'rw' : 'ro'
  const current = readMounts()
  const given = binds.map((mount) => bind(host, current, mount, privileged))
  const system = [
    fileSystem('proc', '/proc', ...inert),
    fileSystem('tmpfs', '/dev', 'nosuid', ...(privileged ? [] : ['nodev']), 'mode=755', 'size=65536k'),
    fileSystem(
      'devpts',
      '/dev/pts',
      'nosuid',
      'noexec',
      'newinstance',
      'ptmxmode=0666',
      'mode=0620',
      ...(host.gidCount > 5 ? ['gid=5'] : []),
    ),
    fileSystem('mqueue', '/dev/mqueue', ...inert),
    // In a user namespace the engine binds the standard devices itself.
    ...(privileged ? hostDevices('/dev') : standardDevices)
      .filter((path) => !host.rootless || !standardDevices.includes(path))
      .map((path) => device(path)),
    fileSystem('sysfs', '/sys', access, ...inert),
    ...cgroupMounts(group, access),
  ].filter(({ destination }) => !given.some((mount) => isWithin(destination, mount.destination)))
  const unique = new Map(
    [...system, ...(config.devices ?? []).map(({ hostPath, containerPath }) => device(hostPath, containerPath)), ...given].map((mount) => [
      mount.destination,
      mount,
    ]),
  )
  const depth = ({ destination }: OciMount) => destination.split('/').length
  return [...unique.values()].sort((a, b) => depth(a) - depth(b))
}
