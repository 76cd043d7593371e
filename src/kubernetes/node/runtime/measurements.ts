/** What a runtime can measure beyond CPU time and working set. A value that the machine does not provide is absent. */

type Optional<Name extends string> = { readonly [Key in Name]?: number | undefined }

export type Counters = Optional<
  | 'cpuUserSeconds'
  | 'cpuSystemSeconds'
  | 'cpuPeriodMicroseconds'
  // These four are present only with a CPU limit.
  | 'cpuQuotaMicroseconds'
  | 'cfsPeriods'
  | 'cfsThrottledPeriods'
  | 'cfsThrottledSeconds'
  | 'usageBytes'
  | 'maxUsageBytes'
  | 'rssBytes'
  | 'cacheBytes'
  | 'mappedFileBytes'
  | 'swapBytes'
  | 'limitHits'
  | 'pageFaults'
  | 'majorPageFaults'
  | 'oomKills'
  | 'processes'
  | 'threads'
  | 'threadsMax'
  | 'fileDescriptors'
  | 'sockets'
>

export interface DiskCounters extends Optional<'readBytes' | 'writtenBytes' | 'reads' | 'writes'> {
  readonly device: string
}

export type Traffic = Readonly<Record<'bytes' | 'packets' | 'errors' | 'dropped', number>>

export interface InterfaceCounters {
  readonly name: string
  readonly receive: Traffic
  readonly transmit: Traffic
}

export interface ContainerMeasurement extends Counters {
  readonly id: string
  readonly disks: readonly DiskCounters[]
  /** Of the pod's network namespace. Empty if that is the machine's. */
  readonly interfaces: readonly InterfaceCounters[]
}

export interface FileSystemUsage {
  readonly device: string
  readonly capacityBytes: number
  readonly availableBytes: number
  readonly usedBytes: number
  readonly inodes: number
  readonly inodesFree: number
  readonly inodesUsed: number
}
