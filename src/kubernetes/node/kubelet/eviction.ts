/**
 * The eviction manager (pkg/kubelet/eviction). It evicts pods that exceed their local storage limits and, where thresholds are
 * configured, one pod at a time while the node or its machine is short of memory or disk space.
 */

import { tolerationOf } from '../../api/meta/tolerations.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import type { RuntimeInfo } from '../runtime/runtime.js'
import type { Rejection } from './admission.js'
import { capacityOf, evictionSignals, reservedOf, thresholdOf } from './allocatable.js'
import type { KubeletConfig } from './config.js'
import type { KubeletParts } from './parts.js'
import { logDirectory } from './pod-actions.js'
import { bytesOf, podLimits, podRequests } from './pod-resources.js'
import { containerSpec, isStaticPod, type PodState, podReference } from './pod-state.js'
import type { PodWorker } from './pod-worker.js'
import { qosClassOf } from './status.js'
import { type NodeUsage, UsageMeter } from './usage-meter.js'
import { ownVolumeDirectory } from './volume-layout.js'

export interface EvictionManager {
  /** Measures usage once and evicts what has to go. */
  synchronize(workers: readonly PodWorker[]): Promise<void>
  /** The node conditions that are true: MemoryPressure, DiskPressure. */
  pressure(): readonly string[]
  admit(pod: Pod): Rejection | undefined
  /** Replaces the pressure that was seen before a reset with that of the restored Node. */
  restore(node: Node): void
}

interface Shortage {
  readonly resource: 'memory' | 'ephemeral-storage'
  readonly condition: string
  readonly message: string
}

/** A pressure condition outlasts its cause by this long, so that it does not flap. */
const transitionMs = 300_000
const criticalPriority = 2_000_000_000

export function createEvictionManager(parts: KubeletParts): EvictionManager {
  const { clock, resets } = parts.context
  const meter = new UsageMeter(parts, parts.pods)
  const lastSeen = new Map<string, number>()
  const pressure = () => [...lastSeen].filter(([, at]) => clock.monotonic() - at < transitionMs).map(([condition]) => condition)
  function evict(worker: PodWorker, message: string, disruption: boolean): void {
    if (!isEvictable(worker)) return
    parts.recorder.event(podReference(worker.state.pod), 'Warning', 'Evicted', message)
    worker.dispatch({ type: 'fail', reason: 'Evicted', message, graceMs: 1000, disruption })
  }
  return {
    pressure,
    restore({ status }) {
      lastSeen.clear()
      for (const { type, status: value } of parts.config.evictionHard ? (status?.conditions ?? []) : [])
        if (value === 'True' && (type === 'MemoryPressure' || type === 'DiskPressure')) lastSeen.set(type, clock.monotonic())
    },
    async synchronize(workers) {
      // A measurement that overlaps a reset may count pods that the reset removes.
      const began = resets.state
      const overlapsReset = (): boolean => began.phase !== 'running' || resets.state.resets !== began.resets
      for (const worker of parts.runtime.diskUsage ? workers.filter(isEvictable) : []) {
        const message = await exceededLimit(parts, worker.state)
        if (overlapsReset()) return
        if (message) evict(worker, message, false)
      }
      if (!parts.config.evictionHard) return
      const usage = parts.config.evictionHard['memory.available'] ? await meter.measure() : undefined
      const found = shortages(parts.config, await parts.runtime.info(), usage?.memoryBytes ?? 0)
      if (overlapsReset()) return
      for (const { condition } of found) lastSeen.set(condition, clock.monotonic())
      if (!found[0]) return
      const victim = await chooseVictim(parts, workers.filter(isEvictable), found[0].resource, usage)
      if (!victim || overlapsReset()) return
      evict(victim, found[0].message, true)
      const labels = { eviction_signal: evictionSignals[found[0].resource] }
      parts.context.metrics.counter('kubelet_evictions', 'Pods evicted under node pressure').add(1, labels)
    },
    admit(pod) {
      const conditions = pressure()
      // The pods that a reset brings back have been admitted before.
      if (!conditions.length || isCritical(pod) || resets.state.phase === 'restored') return undefined
      const copes =
        (pod.status?.qosClass ?? qosClassOf(pod)) !== 'BestEffort' ||
        tolerationOf(pod.spec?.tolerations, { key: 'node.kubernetes.io/memory-pressure', effect: 'NoSchedule' }) !== undefined
      if (copes && !conditions.includes('DiskPressure')) return undefined
      return { reason: 'Evicted', message: `Pod was rejected: The node had condition: [${conditions.join(' ')}]. ` }
    },
  }
}

const isCritical = (pod: Pod): boolean => isStaticPod(pod) || (pod.spec?.priority ?? 0) >= criticalPriority
const isEvictable = ({ state }: PodWorker): boolean => !state.ending && !state.terminal && !isCritical(state.pod)

async function exceededLimit(parts: KubeletParts, state: PodState): Promise<string | undefined> {
  const podLimit = podLimits(state.pod)['ephemeral-storage']?.toString()
  if (!podLimit && !state.pod.spec?.volumes?.some(({ emptyDir }) => emptyDir?.sizeLimit)) return undefined
  const { volumes, containers, total } = await storageUsage(parts, state)
  const exceeds = ({ bytes, limit }: { bytes: number; limit: string | undefined }) => bytesOf(limit) > 0 && bytes > bytesOf(limit)
  const volume = volumes.find(exceeds)
  if (volume) return `Usage of EmptyDir volume "${volume.name}" exceeds the limit "${volume.limit}". `
  if (exceeds({ bytes: total, limit: podLimit }))
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${podLimit}. `
  const container = containers.find(exceeds)
  return container && `Container ${container.name} exceeded its local ephemeral storage limit "${container.limit}". `
}

/** A container uses its writable layer and its logs. The pod also uses its emptyDir volumes that are on disk. */
export async function storageUsage(parts: KubeletParts, state: PodState) {
  const emptyDirs = (state.pod.spec?.volumes ?? []).filter(({ emptyDir }) => emptyDir)
  const running = state.containers.filter(({ phase }) => phase === 'running')
  const usage = await parts.runtime.diskUsage?.(
    running.map(({ id = '' }) => id),
    [
      ...running.map(({ name }) => `${logDirectory(parts, state)}/${name}`),
      ...emptyDirs.map((volume) => ownVolumeDirectory(parts.config, state.pod, volume)),
    ],
  )
  const containers = running.map(({ name }, i) => ({
    name,
    bytes: (usage?.containers[i] ?? 0) + (usage?.directories[i] ?? 0),
    logBytes: usage?.directories[i] ?? 0,
    limit: containerSpec(state.pod, name)?.resources?.limits?.['ephemeral-storage'],
  }))
  const volumes = emptyDirs.map(({ name, emptyDir }, i) => ({
    name,
    bytes: usage?.directories[running.length + i] ?? 0,
    limit: emptyDir?.sizeLimit,
    onDisk: !emptyDir?.medium,
  }))
  return {
    containers,
    volumes,
    total: [...containers, ...volumes.filter(({ onDisk }) => onDisk)].reduce((sum, { bytes }) => sum + bytes, 0),
  }
}

/** A threshold applies to the machine, and to the part of the node that is not reserved (upstream's allocatableMemory.available). */
function shortages(config: KubeletConfig, info: RuntimeInfo, podsMemoryBytes: number): Shortage[] {
  const size = capacityOf(config, info)
  const memory = bytesOf(size['memory'])
  const disk = bytesOf(size['ephemeral-storage'])
  const observations = [
    ['memory', 'MemoryPressure', info.memoryBytes, info.availableMemoryBytes],
    ['memory', 'MemoryPressure', memory, Math.max(0, memory - reservedOf(config, 'memory').toNumber() - podsMemoryBytes)],
    ['ephemeral-storage', 'DiskPressure', info.ephemeralBytes, info.availableEphemeralBytes],
    ['ephemeral-storage', 'DiskPressure', disk, disk],
  ] as const
  return observations.flatMap(([resource, condition, capacity, available]) => {
    const threshold = thresholdOf(config, resource, capacity)
    if (available === undefined || available >= threshold.toNumber()) return []
    const message = `The node was low on resource: ${resource}. Threshold quantity: ${threshold}, available: ${Math.floor(available / 1024)}Ki. `
    return [{ resource, condition, message }]
  })
}

/** Pods that use more than they request go first, then those of lower priority, then those with the larger excess. */
async function chooseVictim(
  parts: KubeletParts,
  workers: readonly PodWorker[],
  resource: Shortage['resource'],
  usage: NodeUsage | undefined,
): Promise<PodWorker | undefined> {
  const ranked = []
  for (const worker of workers) {
    const { pod } = worker.state
    const used =
      resource === 'memory'
        ? (usage?.pods.find(({ state }) => state === worker.state)?.memoryBytes ?? 0)
        : (await storageUsage(parts, worker.state)).total
    ranked.push({ worker, priority: pod.spec?.priority ?? 0, excess: used - Number(podRequests(pod)[resource]?.value() ?? 0) })
  }
  return ranked.sort((a, b) => Number(b.excess > 0) - Number(a.excess > 0) || a.priority - b.priority || b.excess - a.excess)[0]?.worker
}
