/** Measures one container: from its control group where it has one, and otherwise from its processes. */
import { readdir, readlink } from 'node:fs/promises'
import type { ContainerMeasurement, Counters, DiskCounters, InterfaceCounters, Traffic } from '../measurements.js'
import { numberIn, readText, scaled, sumOf, tickSeconds } from './kernel-files.js'
import { deviceOf } from './measure-disks.js'
import { measureGroup } from './measure-group.js'
import { descendants } from './processes.js'

export interface Measured {
  readonly id: string
  /** The container's first process. */
  readonly pid: number
  /** Its control group's directory in each hierarchy. */
  readonly group: readonly string[] | undefined
  /** A path on the disk that holds its writable layer. */
  readonly directory: string
}

/** Sockets are counted by reading each descriptor's link, which takes too long above this. */
const linksMax = 4096

const namespaceOf = (pid: number | 'self', type: string): Promise<string> => readlink(`/proc/${pid}/ns/${type}`).catch(() => '')
const readAll = (pids: readonly number[], file: string) => Promise.all(pids.map((pid) => readText(`/proc/${pid}/${file}`)))
const total = (texts: readonly string[], key: string) => sumOf(texts.map((text) => numberIn(text, key)))

export async function measureContainer({ id, pid, group, directory }: Measured): Promise<ContainerMeasurement> {
  const ofGroup = group && (await measureGroup(group))
  const pids = ofGroup ? await withoutEngine(ofGroup.members, pid) : [pid, ...descendants(pid)]
  return {
    id,
    ...(ofGroup?.counters ?? (await sumProcesses(pids))),
    ...(await countTasks(pids)),
    disks: ofGroup?.disks ?? (await diskOfProcesses(pids, directory)),
    interfaces: (await namespaceOf(pid, 'net')) === (await namespaceOf('self', 'net')) ? [] : await interfacesOf(pid),
  }
}

/** A program that starts the container or a command can be in its group, but is not in its mount namespace. */
async function withoutEngine(members: readonly number[], init: number): Promise<number[]> {
  const [own, ...namespaces] = await Promise.all([init, ...members].map((pid) => namespaceOf(pid, 'mnt')))
  return members.filter((_, i) => namespaces[i] === own)
}

/** The kernel charges page cache only to control groups. Processes tell the part that they have mapped, shared out among them. */
async function sumProcesses(pids: readonly number[]): Promise<Counters> {
  const [stats, statuses, maps] = await Promise.all([readAll(pids, 'stat'), readAll(pids, 'status'), readAll(pids, 'smaps_rollup')])
  const rows = stats.filter(Boolean).map((text) => text.slice(text.lastIndexOf(') ') + 2).split(' '))
  // Each counter is followed by that of the children that the process has waited for.
  const withChildren = (own: number, children: number) => sumOf(rows.map((row) => Number(row[own]) + Number(row[children])))
  const rssBytes = scaled(total(statuses, 'RssAnon'), 1024)
  const cacheBytes = scaled(sumOf([total(maps, 'Pss_File'), total(maps, 'Pss_Shmem')]), 1024)
  const majorPageFaults = withChildren(9, 10)
  return {
    cpuUserSeconds: scaled(withChildren(11, 13), tickSeconds),
    cpuSystemSeconds: scaled(withChildren(12, 14), tickSeconds),
    usageBytes: sumOf([rssBytes, cacheBytes]),
    rssBytes,
    cacheBytes,
    mappedFileBytes: cacheBytes,
    swapBytes: scaled(total(statuses, 'VmSwap'), 1024),
    pageFaults: sumOf([withChildren(7, 8), majorPageFaults]),
    majorPageFaults,
  }
}

async function countTasks(pids: readonly number[]): Promise<Counters> {
  const statuses = (await readAll(pids, 'status')).filter(Boolean)
  if (statuses.length === 0) return {}
  const listed = await Promise.all(pids.map((pid) => readdir(`/proc/${pid}/fd`).catch(() => undefined)))
  const descriptors = pids.flatMap((pid, i) => listed[i]?.map((name) => `/proc/${pid}/fd/${name}`) ?? [])
  const fileDescriptors = sumOf(listed.map((names) => names?.length))
  const countsSockets = fileDescriptors !== undefined && fileDescriptors <= linksMax
  const links = countsSockets ? await Promise.all(descriptors.map((path) => readlink(path).catch(() => ''))) : undefined
  const sockets = links?.filter((link) => link.startsWith('socket:')).length
  return { processes: statuses.length, threads: total(statuses, 'Threads'), fileDescriptors, sockets }
}

/** A process counts the bytes that reach any disk, but no operations. */
async function diskOfProcesses(pids: readonly number[], directory: string): Promise<DiskCounters[]> {
  const texts = await readAll(pids, 'io')
  const readBytes = total(texts, 'read_bytes')
  const writtenBytes = total(texts, 'write_bytes')
  const device = readBytes === undefined ? undefined : await deviceOf(directory).catch(() => undefined)
  return device === undefined ? [] : [{ device, readBytes, writtenBytes }]
}

/** Like cAdvisor, this leaves out loopback and the node's ends of veth pairs. */
async function interfacesOf(pid: number): Promise<InterfaceCounters[]> {
  const trafficOf = ([bytes = 0, packets = 0, errors = 0, dropped = 0]: number[]): Traffic => ({ bytes, packets, errors, dropped })
  return [...(await readText(`/proc/${pid}/net/dev`)).matchAll(/^ *(\S+): *(\d.*)$/gm)].flatMap(([, name = '', row = '']) => {
    const columns = row.split(/ +/).map(Number)
    return /^(lo$|veth|pod[0-9a-f]+$)/.test(name) ? [] : [{ name, receive: trafficOf(columns), transmit: trafficOf(columns.slice(8)) }]
  })
}
