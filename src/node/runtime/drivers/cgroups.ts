/**
 * Control groups, by which the kernel holds containers to their memory and CPUs: of version 1 or 2, as root on a machine that lets us
 * make some. Elsewhere there are none; memory is looked at once a second then, and CPUs are shared.
 *
 * The groups of one runtime server lie below a directory named after its process, so that what a killed one leaves is found.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ContainerResources, Mount } from '../runtime.js'
import { groupsOf, removeDeadGroups, removeGroup } from './stragglers.js'

const controllers = ['cpu', 'memory'] as const
type Controller = (typeof controllers)[number]

/** What a version calls its settings, and what they are for these resources. */
interface Version {
  readonly settings: (resources: ContainerResources) => readonly (readonly [Controller, string, string | number])[]
  /** Where it counts the processes killed for the memory they used. */
  readonly kills: string
}

/** Where groups can be made: the directory of each controller, and where containers look for it. */
interface Hierarchy {
  readonly version: Version
  readonly at: Readonly<Record<Controller, string>>
  readonly seenAt: Readonly<Record<Controller, string>>
}

export interface ContainerGroup {
  /** Whoever writes its process id to these is in the group. */
  readonly joining: readonly string[]
  /** Show a container its own group in place of the machine's. */
  readonly mounts: readonly Mount[]
  /** Throws when the kernel does not take them: less memory than is used. */
  update(resources: ContainerResources): void
  hasKilled(): boolean
  /** Once its processes are gone. */
  remove(): void
}

export interface ControlGroups {
  make(id: string, resources: ContainerResources): ContainerGroup
}

const periodMicroseconds = 100_000
const sharesOfCpu = 1024
const sharesMin = 2
const sharesMax = 262_144

/** pkg/kubelet/cm MilliCPUToShares and MilliCPUToQuota. */
const sharesOf = ({ cpuRequestMillis = 0 }: ContainerResources): number =>
  Math.min(Math.max(Math.floor((cpuRequestMillis * sharesOfCpu) / 1000), sharesMin), sharesMax)
const quotaOf = ({ cpuLimitMillis }: ContainerResources): number | undefined =>
  cpuLimitMillis === undefined ? undefined : Math.max((cpuLimitMillis * periodMicroseconds) / 1000, 1000)

const versions: Readonly<Record<1 | 2, Version>> = {
  1: {
    settings: (resources) => [
      ['cpu', 'cpu.shares', sharesOf(resources)],
      ['cpu', 'cpu.cfs_period_us', periodMicroseconds],
      ['cpu', 'cpu.cfs_quota_us', quotaOf(resources) ?? -1],
      ['memory', 'memory.limit_in_bytes', resources.memoryLimitBytes ?? -1],
    ],
    kills: 'memory.oom_control',
  },
  2: {
    settings: (resources) => [
      // Shares of 2 to 262144 as weights of 1 to 10000.
      ['cpu', 'cpu.weight', 1 + Math.floor(((sharesOf(resources) - sharesMin) * 9999) / (sharesMax - sharesMin))],
      ['cpu', 'cpu.max', `${quotaOf(resources) ?? 'max'} ${periodMicroseconds}`],
      ['memory', 'memory.max', resources.memoryLimitBytes ?? 'max'],
    ],
    kills: 'memory.events',
  },
}

/** The machine's hierarchies as this process sees them; undefined where one of the controllers is missing. */
function findHierarchy(): Hierarchy | undefined {
  const [mounts, own] = ['/proc/self/mounts', '/proc/self/cgroup'].map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : ''))
  const lines = (mounts ?? '').split('\n').map((line) => line.split(' '))
  const first = (controller: Controller) => {
    const at = lines.find(([, , type, flags]) => type === 'cgroup' && flags?.split(',').includes(controller))?.[1]
    if (at === undefined) return undefined
    const below = new RegExp(`^\\d+:(?:[^:]*,)?${controller}(?:,[^:]*)?:(.*)$`, 'm').exec(own ?? '')?.[1] ?? ''
    // In a container the hierarchy may begin with its own group.
    return { seenAt: at, at: existsSync(join(at, below)) ? join(at, below) : at }
  }
  const [cpu, memory] = [first('cpu'), first('memory')]
  if (cpu && memory)
    return { version: versions[1], at: { cpu: cpu.at, memory: memory.at }, seenAt: { cpu: cpu.seenAt, memory: memory.seenAt } }
  const at = lines.find(([, , type]) => type === 'cgroup2')?.[1]
  const offered = at === undefined ? '' : readFileSync(join(at, 'cgroup.controllers'), 'utf8')
  if (at === undefined || !controllers.every((one) => offered.split(/\s/).includes(one))) return undefined
  return { version: versions[2], at: { cpu: at, memory: at }, seenAt: { cpu: at, memory: at } }
}

/** Control groups for this process's containers; undefined where none can be made. */
export function openControlGroups(): ControlGroups | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return undefined
  try {
    const hierarchy = findHierarchy()
    if (!hierarchy) return undefined
    removeDeadGroups()
    const { version, at, seenAt } = hierarchy
    const below = (controller: Controller, ...names: string[]) => join(at[controller], groupsOf(process.pid), ...names)
    for (const controller of controllers) {
      mkdirSync(below(controller), { recursive: true })
      if (version === versions[2])
        for (const path of [at[controller], below(controller)]) writeFileSync(join(path, 'cgroup.subtree_control'), `+${controller}`)
    }
    return {
      make(id, resources) {
        const directories = new Map(controllers.map((one) => [one, below(one, id)]))
        const places = [...new Set(directories.values())]
        for (const path of places) mkdirSync(path, { recursive: true })
        const update = (wanted: ContainerResources) => {
          for (const [controller, name, value] of version.settings(wanted))
            writeFileSync(join(directories.get(controller) ?? '', name), String(value))
        }
        update(resources)
        return {
          joining: places.map((path) => join(path, 'cgroup.procs')),
          mounts: [...new Map(controllers.map((one) => [seenAt[one], directories.get(one) ?? '']))].map(([containerPath, hostPath]) => ({
            hostPath,
            containerPath,
            readOnly: true,
          })),
          update,
          hasKilled: () => /^oom_kill [1-9]/m.test(readFileSync(join(directories.get('memory') ?? '', version.kills), 'utf8')),
          remove: () => places.forEach(removeGroup),
        }
      },
    }
  } catch {
    // Read-only in most containers, and processes beside groups where version 2 wants none.
    return undefined
  }
}
