/** Prepares the runtime server's mount namespace, and records what this machine allows. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findTool } from '../../../../../base/machine/host-tools.js'
import { type HostMount, readMounts } from '../../../../../base/machine/mounts.js'
import { type ControlGroups, createControlGroups, findHierarchy } from '../cgroups.js'
import { anchorGroup } from '../stragglers.js'
import { hostRanges, type PodIds, subordinateRanges } from './id-ranges.js'
import { emptyInitRoot } from './init-process.js'
import type { EngineName } from './probe.js'
import { installProgram } from './programs.js'

export interface Host {
  /** On disk, for writable layers. */
  readonly directory: string
  /** A private tmpfs, for bundles and mount points. */
  readonly runDirectory: string
  /** The installed engines, the default first. */
  readonly engines: readonly [EngineName, ...EngineName[]]
  /** Whether the server is in a user namespace. */
  readonly rootless: boolean
  /** Ids from 0 up to these, exclusive, exist. */
  readonly uidCount: number
  readonly gidCount: number
  /** The id ranges for pods with hostUsers: false. */
  readonly podRanges: readonly PodIds[]
  readonly groups: ControlGroups | undefined
  /** The cgroup.procs files of the group for running engines. Empty without `groups`. */
  readonly engineGroup: readonly string[]
  /** The resources that `groups` can limit. */
  readonly controllers: readonly string[]
  /** Mount options, other than lowerdir, with which overlayfs works here. Undefined: each container gets a copy of its image. */
  readonly overlayOptions: string | undefined
  /** The server's capability bounding set, as a bit mask. */
  readonly capabilities: bigint
  readonly oomScoreAdj: number
  /** The mounts inherited from the host, outermost first. */
  readonly mounts: readonly HostMount[]
}

const mount = (...args: string[]): void => void execFileSync('mount', ['-n', ...args], { stdio: 'pipe' })
const readSelf = (name: string): string => readFileSync(`/proc/self/${name}`, 'utf8').trim()

export function prepareHost(given: string, engine: EngineName): Host {
  const directory = realpathSync(given)
  const runDirectory = join(directory, 'run')
  rmSync(join(directory, 'containers'), { recursive: true, force: true })
  mkdirSync(runDirectory, { recursive: true })
  emptyInitRoot(runDirectory)
  mount('-t', 'tmpfs', '-o', 'mode=711', 'tmpfs', runDirectory)
  const mounts = readMounts()
  const cgroups = openGroups(runDirectory)
  protectCgroups(mounts)
  // Mounts propagate between the server and containers that ask for it, and from the host. They never propagate to the host.
  mount('--make-rshared', '/')
  mount('--make-rprivate', runDirectory)
  for (const name of ['proc', 'dev']) mkdirSync(join(runDirectory, 'pause', name), { recursive: true })
  installProgram(join(runDirectory, 'pause'), 'pause')
  installProgram(runDirectory, 'idmap')
  installProgram(runDirectory, 'shutdown')
  const uidCount = mappedIds('uid_map')
  const rootless = uidCount < 2 ** 32 - 1
  return {
    directory,
    runDirectory,
    engines: [engine, ...(['crun', 'runc'] as const).filter((name) => name !== engine && findTool(name))],
    rootless,
    uidCount,
    gidCount: mappedIds('gid_map'),
    podRanges: rootless ? subordinateRanges(readSelf('uid_map'), readSelf('gid_map')) : hostRanges(),
    ...cgroups,
    overlayOptions: findOverlayOptions(join(directory, 'containers', 'trial'), rootless),
    capabilities: BigInt(`0x${/^CapBnd:\s*(\w+)/m.exec(readSelf('status'))?.[1]}`),
    oomScoreAdj: lowerOomScore(),
    mounts,
  }
}

/** Takes containerd's score, so that Guaranteed pods can have their -997. Returns the score in force. */
function lowerOomScore(): number {
  try {
    writeFileSync('/proc/self/oom_score_adj', '-999')
  } catch {
    // It needs CAP_SYS_RESOURCE on the host.
  }
  return Number(readSelf('oom_score_adj'))
}

function mappedIds(file: string): number {
  return readSelf(file)
    .split('\n')
    .reduce((sum, line) => sum + Number(line.trim().split(/\s+/)[2]), 0)
}

/** Opens the control groups through private bind mounts, which stay writable after protectCgroups(). */
function openGroups(runDirectory: string): Pick<Host, 'groups' | 'engineGroup' | 'controllers'> {
  const none = { groups: undefined, engineGroup: [], controllers: [] }
  const hierarchy = findHierarchy(process.env['TROUPE_CGROUP'])
  if (!hierarchy) return none
  try {
    const places = hierarchy.places.map((place) => {
      const directory = join(runDirectory, 'cgroups', place.mountPoint)
      if (mkdirSync(directory, { recursive: true })) mount('--bind', place.directory, directory)
      return { ...place, directory }
    })
    const groups = createControlGroups({ ...hierarchy, places }, Number(process.env['TROUPE_HOST_PID']))
    for (const file of groups.make(anchorGroup, { cpuRequestMillis: 1000 }).joining) writeFileSync(file, '1')
    const engineGroup = groups.make('engines', { cpuRequestMillis: 1000 }).mounts.map(({ hostPath }) => join(hostPath, 'cgroup.procs'))
    return { groups, engineGroup, controllers: places.map(({ controller }) => controller) }
  } catch {
    // The hierarchy is read-only, or belongs to another user.
    return none
  }
}

/**
 * The server manages control groups itself, because an engine deletes a container's group, and with it the record of an OOM kill, as soon
 * as the container exits. runc has no switch for that, but leaves a read-only cgroupfs alone. crun refuses hybrid hierarchies.
 */
function protectCgroups(mounts: readonly HostMount[]): void {
  for (const { path, type, flags } of mounts)
    if (type.startsWith('cgroup') && path.startsWith('/sys/') && flags.includes('rw') && existsSync(path))
      mount('-o', 'remount,bind,ro', path)
  if (existsSync('/sys/fs/cgroup/unified/cgroup.controllers')) mount('-t', 'tmpfs', '-o', 'ro', 'tmpfs', '/sys/fs/cgroup/unified')
}

/** `volatile` (Linux 5.10) avoids a sync of the whole file system whenever a container exits. */
function findOverlayOptions(trial: string, rootless: boolean): string | undefined {
  const base = `upperdir=upper,workdir=work,nodev${rootless ? ',userxattr' : ''}`
  // Replacing a directory needs whiteouts and extended attributes, which some file systems lack although the mount succeeds.
  const script = 'mount -n -t overlay -o "lowerdir=lower,$0" overlay root; rmdir root/a; mkdir root/a'
  return [`${base},volatile`, base].find((options) => {
    for (const name of ['lower/a', 'upper', 'work', 'root']) mkdirSync(join(trial, name), { recursive: true })
    const { status } = spawnSync('unshare', ['-m', 'sh', '-ec', script, options], { cwd: trial })
    rmSync(trial, { recursive: true, force: true })
    return status === 0
  })
}
