/**
 * Control groups (v1 and v2) for the CPU, memory and process limits of pods and containers. They need root, or a cgroup v2 subtree that
 * systemd has delegated. The groups of one runtime server are below a directory named after its process, so that leftovers can be found.
 */
import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import type { ContainerResources, ContainerStats, Mount, SandboxConfig } from '../runtime.js'
import { attempt } from './processes.js'
import { anchorGroup, removeDeadGroups, removeGroup, serverGroupName } from './stragglers.js'

type Controller = 'cpu' | 'cpuacct' | 'memory' | 'pids' | 'io'
type Setting = readonly [controller: Controller, file: string, value: string | number]
type Usage = Omit<ContainerStats, 'id' | 'podUid' | 'name'>
/** Reads the number in a file, or the one that follows `key` in it. */
type Counter = (controller: Controller, file: string, key?: string) => number

/** The files that differ between cgroup versions. */
interface Version {
  /** A process joins a group by writing to this file. */
  readonly membersFile: string
  settings(resources: ContainerResources, weightOf: (shares: number) => number): readonly Setting[]
  /** Written where the kernel has them: no swap, and an OOM kill takes the whole container, as under upstream's kubelet. */
  readonly defaults: readonly Setting[]
  /** It has the counter oom_kill. */
  readonly oomFile: string
  usage(read: Counter): Usage
}

/** One group's directory for each available controller, and where containers expect to see it. */
export interface Hierarchy {
  readonly version: 1 | 2
  readonly places: readonly { readonly controller: Controller; readonly directory: string; readonly mountPoint: string }[]
}

export type PodLimits = Pick<SandboxConfig, 'resources' | 'pidsLimit'>

export interface ControlGroups {
  /** Creates a container's group. */
  make(id: string, resources: ContainerResources): ContainerGroup
  /** Creates a pod's group, which is the parent of its containers' groups. */
  makePod(id: string, limits: PodLimits): ContainerGroup
}

/** A container's group, or a pod's with those of its containers below it. */
export interface ContainerGroup extends ControlGroups {
  /** A single-threaded process joins the group by writing its pid, or 0, to these files. */
  readonly joining: readonly string[]
  /**
   * The files for joining the group that the process `pid` is in now. A container may have moved its processes to nested groups, and v2
   * then refuses a process in the container's own group.
   */
  joiningBeside(pid: number | undefined): readonly string[]
  /** Mounts that show a container its own group in place of the machine's. */
  readonly mounts: readonly Mount[]
  /** Throws when the kernel refuses the values, such as a memory limit below the current usage. */
  update(resources: ContainerResources): void
  /** Whether the OOM killer has killed a process of the group. */
  hasKilled(): boolean
  oomKills(): number
  /** CPU time and memory working set. */
  usage(): Usage
  /** Call after its processes have exited. */
  remove(): void
}

export const periodMicroseconds = 100_000
const sharesOfCpu = 1024
const sharesMin = 2
const sharesMax = 262_144

/** pkg/kubelet/cm MilliCPUToShares and MilliCPUToQuota. */
export const sharesOf = ({ cpuRequestMillis = 0 }: ContainerResources): number =>
  Math.min(Math.max(Math.floor((cpuRequestMillis * sharesOfCpu) / 1000), sharesMin), sharesMax)
export const quotaOf = ({ cpuLimitMillis }: ContainerResources): number | undefined =>
  cpuLimitMillis === undefined ? undefined : Math.max((cpuLimitMillis * periodMicroseconds) / 1000, 1000)

/** Shares as a cgroup v2 weight from 1 to 10000. The kubelet converts those of a pod linearly. */
export const podWeightOf = (shares: number): number => 1 + Math.floor(((shares - sharesMin) * 9999) / (sharesMax - sharesMin))

/** runc and crun use a curve that also maps the default of 1024 shares to the default weight of 100. */
export function containerWeightOf(shares: number): number {
  if (shares <= sharesMin || shares >= sharesMax) return podWeightOf(shares)
  const bits = Math.log2(shares)
  return Math.ceil(10 ** ((bits * (bits + 125)) / 612 - 7 / 34))
}

const versions: Readonly<Record<1 | 2, Version>> = {
  1: {
    // Unlike cgroup.procs, this takes no machine-wide lock when a thread moves itself.
    membersFile: 'tasks',
    settings: (resources) => [
      ['cpu', 'cpu.shares', sharesOf(resources)],
      ['cpu', 'cpu.cfs_period_us', periodMicroseconds],
      ['cpu', 'cpu.cfs_quota_us', quotaOf(resources) ?? -1],
      ['memory', 'memory.limit_in_bytes', resources.memoryLimitBytes ?? -1],
    ],
    defaults: [['memory', 'memory.swappiness', 0]],
    oomFile: 'memory.oom_control',
    usage: (read) => ({
      cpuNanoseconds: read('cpuacct', 'cpuacct.usage'),
      memoryBytes: Math.max(0, read('memory', 'memory.usage_in_bytes') - read('memory', 'memory.stat', 'total_inactive_file')),
      usageBytes: read('memory', 'memory.usage_in_bytes'),
      rssBytes: read('memory', 'memory.stat', 'total_rss'),
    }),
  },
  2: {
    membersFile: 'cgroup.procs',
    settings: (resources, weightOf) => [
      ['cpu', 'cpu.weight', weightOf(sharesOf(resources))],
      ['cpu', 'cpu.max', `${quotaOf(resources) ?? 'max'} ${periodMicroseconds}`],
      ['memory', 'memory.max', resources.memoryLimitBytes ?? 'max'],
    ],
    defaults: [
      ['memory', 'memory.swap.max', 0],
      ['memory', 'memory.oom.group', 1],
    ],
    oomFile: 'memory.events',
    // Every v2 group has cpu.stat, even without the cpu controller.
    usage: (read) => ({
      cpuNanoseconds: read('memory', 'cpu.stat', 'usage_usec') * 1000,
      memoryBytes: Math.max(0, read('memory', 'memory.current') - read('memory', 'memory.stat', 'inactive_file')),
      usageBytes: read('memory', 'memory.current'),
      rssBytes: read('memory', 'memory.stat', 'anon'),
    }),
  },
}

const readText = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

/** Where this process can try to create groups: its own groups on v1, and `subtree` on v2. Undefined without a memory controller. */
export function findHierarchy(subtree = '/'): Hierarchy | undefined {
  const mounts = readText('/proc/self/mounts').split('\n').map(parseMount)
  return findV1(mounts) ?? findV2(mounts, subtree)
}

interface HostMount {
  readonly mountPoint: string
  readonly type: string
  readonly options: readonly string[]
}

function parseMount(line: string): HostMount {
  const [, mountPoint = '', type = '', options = ''] = line.split(' ')
  return { mountPoint, type, options: options.split(',') }
}

/** On v1, each controller has a mount, which it may share with others. */
function findV1(mounts: readonly HostMount[]): Hierarchy | undefined {
  // Its lines look like "4:cpu,cpuacct:/user.slice".
  const memberships = readText('/proc/self/cgroup')
  const places = (['memory', 'cpu', 'cpuacct', 'pids'] as const).flatMap((controller) => {
    const mountPoint = mounts.find(({ type, options }) => type === 'cgroup' && options.includes(controller))?.mountPoint
    if (mountPoint === undefined) return []
    const ownPath = new RegExp(`^\\d+:(?:[^:]*,)?${controller}(?:,[^:]*)?:(.*)$`, 'm').exec(memberships)?.[1] ?? ''
    const ownGroup = join(mountPoint, ownPath)
    // In a container, the mount may start at the container's own group.
    return [{ controller, mountPoint, directory: existsSync(ownGroup) ? ownGroup : mountPoint }]
  })
  return places.some(({ controller }) => controller === 'memory') ? { version: 1, places } : undefined
}

/** On v2, all controllers share one directory. */
function findV2(mounts: readonly HostMount[], subtree: string): Hierarchy | undefined {
  const mountPoint = mounts.find(({ type }) => type === 'cgroup2')?.mountPoint
  if (mountPoint === undefined) return undefined
  const directory = join(mountPoint, subtree)
  const offered = readText(join(directory, 'cgroup.controllers')).split(/\s/)
  // io sets no limit here. It only counts disk operations.
  const controllers = (['memory', 'cpu', 'pids', 'io'] as const).filter((controller) => offered.includes(controller))
  if (!controllers.includes('memory')) return undefined
  return { version: 2, places: controllers.map((controller) => ({ controller, directory, mountPoint })) }
}

function createChild({ version, places }: Hierarchy, name: string): Hierarchy {
  for (const { controller, directory } of places) {
    if (version === 2) writeFileSync(join(directory, 'cgroup.subtree_control'), `+${controller}`)
    mkdirSync(join(directory, name), { recursive: true })
  }
  return { version, places: places.map((place) => ({ ...place, directory: join(place.directory, name) })) }
}

/** Empty if the controller is unavailable. */
function pathIn({ places }: Hierarchy, controller: Controller, file: string): string {
  const place = places.find((each) => each.controller === controller)
  return place ? join(place.directory, file) : ''
}

/** Skips the files that this kernel does not have. */
function writeSettings(group: Hierarchy, settings: readonly Setting[]): void {
  for (const [controller, file, value] of settings)
    if (existsSync(pathIn(group, controller, file))) writeFileSync(pathIn(group, controller, file), String(value))
}

const pidsSetting = (limit: number | undefined): Setting => ['pids', 'pids.max', limit ?? 'max']

/** The path of a process's v2 group, relative to the group `id`. Empty if it is not below that, or has gone. */
function pathBelow(id: string, pid: number | undefined): string {
  const names = /^0::(.*)$/m.exec(attempt(() => readFileSync(`/proc/${pid}/cgroup`, 'utf8')) ?? '')?.[1]?.split('/') ?? []
  return names.includes(id) ? names.slice(names.indexOf(id) + 1).join('/') : ''
}

/** The processes of a group and of the groups below it. */
export function membersOf(directory: string): number[] {
  const own = attempt(() => readFileSync(join(directory, 'cgroup.procs'), 'utf8').match(/^[1-9]\d*$/gm)) ?? []
  const below = attempt(() => readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isDirectory())) ?? []
  return [...own.map(Number), ...below.flatMap(({ name }) => membersOf(join(directory, name)))]
}

/** Creates the group `id` and writes its limits. With `isParent`, it holds other groups, and no processes. */
function createGroup(parent: Hierarchy, id: string, { resources = {}, pidsLimit }: PodLimits, isParent: boolean): ContainerGroup {
  const weightOf = isParent ? podWeightOf : containerWeightOf
  const own = createChild(parent, id)
  const version = versions[own.version]
  // Controllers can share a directory.
  const distinct = [...new Map(own.places.map((place) => [place.directory, place])).values()]
  const read: Counter = (controller, file, key) =>
    Number(new RegExp(`^${key ? `${key} ` : ''}(\\d+)`, 'm').exec(readText(pathIn(own, controller, file)))?.[1] ?? 0)
  const write = (settings: readonly Setting[]) => writeSettings(own, settings)
  // On a pod's group, memory.oom.group would make one OOM kill take all its containers.
  const defaults = version.defaults.filter(([, file]) => !isParent || file !== 'memory.oom.group')
  write([...defaults, ...version.settings(resources, weightOf), pidsSetting(pidsLimit)])
  const joiningAt = (below = '') => distinct.map(({ directory }) => join(directory, below, version.membersFile))
  return {
    joining: joiningAt(),
    joiningBeside: (pid) => joiningAt(own.version === 2 ? pathBelow(id, pid) : ''),
    mounts: distinct.map(({ directory, mountPoint }) => ({ hostPath: directory, containerPath: mountPoint, readOnly: true })),
    // A container sees only its own group, so the pod's pids limit is repeated there.
    make: (name, limits) => createGroup(own, name, { resources: limits, pidsLimit }, false),
    makePod: (name, limits) => createGroup(own, name, limits, true),
    update: (wanted) => write(version.settings(wanted, weightOf)),
    hasKilled: () => read('memory', version.oomFile, 'oom_kill') > 0,
    oomKills: () => read('memory', version.oomFile, 'oom_kill'),
    usage: () => version.usage(read),
    remove() {
      for (const { directory } of distinct) removeGroup(directory)
    },
  }
}

/** Creates or updates a group whose children another program manages. */
export function configureParentGroup(parent: Hierarchy, name: string, { resources = {}, pidsLimit }: PodLimits): Hierarchy {
  const own = createChild(parent, name)
  writeSettings(own, [...versions[own.version].settings(resources, podWeightOf), pidsSetting(pidsLimit)])
  return own
}

/** Creates the top group of the server whose pid on the host is `owner`. Throws if the hierarchy is not writable. */
export function createControlGroups(hierarchy: Hierarchy, owner: number): ControlGroups {
  // With the default weight, all pods together would compete like one thread on a busy machine.
  return createGroup(hierarchy, serverGroupName(owner), { resources: { cpuRequestMillis: availableParallelism() * 1000 } }, true)
}

/** Control groups for a server in the host's PID namespace; undefined where it cannot create any. */
export function openControlGroups(): ControlGroups | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return undefined
  try {
    const hierarchy = findHierarchy()
    if (!hierarchy?.places.some(({ controller }) => controller === 'cpu')) return undefined
    removeDeadGroups()
    const groups = createControlGroups(hierarchy, process.pid)
    holdAnchor(groups)
    return groups
  } catch {
    // In most containers cgroupfs is read-only, or its v2 root has processes and so cannot enable controllers.
    return undefined
  }
}

/** Keeps a process in the anchor group until this one exits and so closes its input. */
function holdAnchor(groups: ControlGroups): void {
  const holder = spawn('/bin/sh', ['-c', 'read line'], { stdio: ['pipe', 'ignore', 'ignore'] }).on('error', () => {})
  holder.unref()
  for (const file of groups.make(anchorGroup, { cpuRequestMillis: 1000 }).joining) writeFileSync(file, String(holder.pid))
}
