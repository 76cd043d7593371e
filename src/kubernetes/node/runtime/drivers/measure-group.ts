/** A control group's counters, mapped as cAdvisor maps them (container/libcontainer/handler.go). */
import { join } from 'node:path'
import { readMounts } from '../../../../base/machine/mounts.js'
import type { Counters, DiskCounters } from '../measurements.js'
import { membersOf } from './cgroups.js'
import { numberIn, readText, scaled, tickSeconds } from './kernel-files.js'
import { deviceName } from './measure-disks.js'

type Read = (file: string) => Promise<string>

export interface GroupMeasurement {
  readonly counters: Counters
  /** Undefined without the blkio or io controller. */
  readonly disks: readonly DiskCounters[] | undefined
  readonly members: readonly number[]
}

/** The directories of a process's control group. Empty if it has gone. */
export async function groupOf(pid: number): Promise<string[]> {
  const mounts = readMounts().filter(({ type }) => type.startsWith('cgroup'))
  const lines = [...(await readText(`/proc/${pid}/cgroup`)).matchAll(/^\d+:([^:]*):(.*)$/gm)]
  const isUnified = lines.every(([, controllers]) => !controllers)
  return lines.flatMap(([, controllers = '', path = '/']) => {
    const [first = ''] = controllers.split(',')
    const mount = mounts.find(({ type, flags }) => (first ? flags.includes(first) : type === 'cgroup2' && isUnified))
    // The root group would count the whole machine.
    return mount && path !== '/' ? [join(mount.path, path)] : []
  })
}

/** `directories` has the group's directory in each hierarchy. */
export async function measureGroup(directories: readonly string[]): Promise<GroupMeasurement> {
  const read: Read = async (file) => (await Promise.all(directories.map((each) => readText(join(each, file))))).find(Boolean) ?? ''
  const isUnified = (await read('memory.current')) !== ''
  const counters = isUnified ? await readV2(read) : await readV1(read)
  const unlimited = { cfsPeriods: undefined, cfsThrottledPeriods: undefined, cfsThrottledSeconds: undefined }
  const pidsMax = await read('pids.max')
  const disks = isUnified ? await disksV2(read) : await disksV1(read)
  return {
    counters: {
      ...counters,
      ...(counters.cpuQuotaMicroseconds ? {} : unlimited),
      threadsMax: pidsMax ? (numberIn(pidsMax) ?? 0) : undefined,
    },
    disks: disks.length ? disks : undefined,
    members: directories.reduce((found: number[], each) => (found.length ? found : membersOf(each)), []),
  }
}

async function readV1(read: Read): Promise<Counters> {
  const [cpu, times, memory] = await Promise.all([read('cpu.stat'), read('cpuacct.stat'), read('memory.stat')])
  return {
    cpuUserSeconds: scaled(numberIn(times, 'user'), tickSeconds),
    cpuSystemSeconds: scaled(numberIn(times, 'system'), tickSeconds),
    cpuPeriodMicroseconds: numberIn(await read('cpu.cfs_period_us')),
    cpuQuotaMicroseconds: numberIn(await read('cpu.cfs_quota_us')),
    cfsPeriods: numberIn(cpu, 'nr_periods'),
    cfsThrottledPeriods: numberIn(cpu, 'nr_throttled'),
    cfsThrottledSeconds: scaled(numberIn(cpu, 'throttled_time'), 1e-9),
    usageBytes: numberIn(await read('memory.usage_in_bytes')),
    maxUsageBytes: numberIn(await read('memory.max_usage_in_bytes')),
    rssBytes: numberIn(memory, 'total_rss'),
    cacheBytes: numberIn(memory, 'total_cache'),
    mappedFileBytes: numberIn(memory, 'total_mapped_file'),
    swapBytes: numberIn(memory, 'total_swap'),
    limitHits: numberIn(await read('memory.failcnt')),
    pageFaults: numberIn(memory, 'total_pgfault'),
    majorPageFaults: numberIn(memory, 'total_pgmajfault'),
    oomKills: numberIn(await read('memory.oom_control'), 'oom_kill'),
  }
}

async function readV2(read: Read): Promise<Counters> {
  const [cpu, limit, memory, events] = await Promise.all([read('cpu.stat'), read('cpu.max'), read('memory.stat'), read('memory.events')])
  return {
    cpuUserSeconds: scaled(numberIn(cpu, 'user_usec'), 1e-6),
    cpuSystemSeconds: scaled(numberIn(cpu, 'system_usec'), 1e-6),
    cpuPeriodMicroseconds: numberIn(limit, '\\S+'),
    cpuQuotaMicroseconds: numberIn(limit),
    cfsPeriods: numberIn(cpu, 'nr_periods'),
    cfsThrottledPeriods: numberIn(cpu, 'nr_throttled'),
    cfsThrottledSeconds: scaled(numberIn(cpu, 'throttled_usec'), 1e-6),
    usageBytes: numberIn(await read('memory.current')),
    maxUsageBytes: numberIn(await read('memory.peak')),
    rssBytes: numberIn(memory, 'anon'),
    cacheBytes: numberIn(memory, 'file'),
    mappedFileBytes: numberIn(memory, 'file_mapped'),
    swapBytes: numberIn(await read('memory.swap.current')),
    limitHits: numberIn(events, 'max'),
    pageFaults: numberIn(memory, 'pgfault'),
    majorPageFaults: numberIn(memory, 'pgmajfault'),
    oomKills: numberIn(events, 'oom_kill'),
  }
}

/** One entry for each device number that begins a line. */
function perDevice(text: string, counters: (number: string) => Omit<DiskCounters, 'device'>): Promise<DiskCounters[]> {
  const numbers = [...new Set(text.match(/^\d+:\d+/gm))]
  return Promise.all(numbers.map(async (number) => ({ device: (await deviceName(number)) ?? number, ...counters(number) })))
}

async function disksV1(read: Read): Promise<DiskCounters[]> {
  const [bytes, operations] = await Promise.all([read('blkio.throttle.io_service_bytes'), read('blkio.throttle.io_serviced')])
  return perDevice(bytes, (number) => ({
    readBytes: numberIn(bytes, `${number} Read`),
    writtenBytes: numberIn(bytes, `${number} Write`),
    reads: numberIn(operations, `${number} Read`),
    writes: numberIn(operations, `${number} Write`),
  }))
}

async function disksV2(read: Read): Promise<DiskCounters[]> {
  const text = (await read('io.stat')).replaceAll('=', ' ')
  return perDevice(text, (number) => {
    const field = (name: string) => numberIn(text, `${number}.* ${name}`)
    return { readBytes: field('rbytes'), writtenBytes: field('wbytes'), reads: field('rios'), writes: field('wios') }
  })
}
