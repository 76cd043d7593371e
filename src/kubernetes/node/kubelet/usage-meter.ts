/**
 * Measures the CPU and memory of a node's containers. Nodes share a machine, so a node's usage is that of its containers. The CPU
 * counters of pods and of the node keep the time of containers that have ended: a counter that falls would read as a reset.
 */
import type { ContainerStats } from '../runtime/runtime.js'
import type { KubeletParts } from './parts.js'
import type { PodState } from './pod-state.js'
import { scriptedUsage } from './scripted-usage.js'

export interface Usage {
  readonly cpuNanoseconds: number
  /** The average since the previous measurement, or since the container started. */
  readonly nanoCores: number
  readonly memoryBytes: number
  readonly usageBytes: number
  readonly rssBytes: number
}

export interface ContainerUsage extends Usage {
  readonly id: string
  readonly name: string
  readonly startedAt: number
}

export interface PodUsage extends Usage {
  readonly state: PodState
  readonly containers: readonly ContainerUsage[]
}

export interface NodeUsage extends Usage {
  readonly at: number
  readonly startedAt: number
  readonly pods: readonly PodUsage[]
}

export class UsageMeter {
  readonly #parts: KubeletParts
  readonly #pods: () => readonly PodState[]
  readonly #podCpu = new WeakMap<PodState, number>()
  readonly #startedAt: number
  #nodeCpu = 0
  #previous = new Map<string, ContainerUsage>()
  #previousAt = 0

  constructor(parts: KubeletParts, pods: () => readonly PodState[]) {
    this.#parts = parts
    this.#pods = pods
    this.#startedAt = parts.context.clock.now()
  }

  async measure(): Promise<NodeUsage> {
    const stats = new Map((await this.#parts.runtime.stats()).map((one) => [one.id, one]))
    const at = this.#parts.context.clock.now()
    const pods = this.#pods().flatMap((state): PodUsage[] => {
      const containers = state.containers.flatMap(({ id = '', startedAt }) => {
        const own = stats.get(id)
        return own && startedAt !== undefined ? [this.#containerUsage(state, own, startedAt, at)] : []
      })
      const added = containers.reduce((sum, one) => sum + one.cpuNanoseconds - (this.#previous.get(one.id)?.cpuNanoseconds ?? 0), 0)
      const cpuNanoseconds = (this.#podCpu.get(state) ?? 0) + added
      this.#podCpu.set(state, cpuNanoseconds)
      this.#nodeCpu += added
      return containers.length > 0 ? [{ state, containers, cpuNanoseconds, ...sumOf(containers) }] : []
    })
    this.#previous = new Map(pods.flatMap(({ containers }) => containers).map((one) => [one.id, one]))
    this.#previousAt = at
    return { at, startedAt: this.#startedAt, pods, cpuNanoseconds: this.#nodeCpu, ...sumOf(pods) }
  }

  #containerUsage({ pod }: PodState, stats: ContainerStats, startedAt: number, at: number): ContainerUsage {
    const { id, name } = stats
    const previous = this.#previous.get(id)
    const before = previous?.cpuNanoseconds ?? 0
    const seconds = Math.max(0, at - (previous ? this.#previousAt : startedAt)) / 1000
    if (this.#parts.config.runtime === 'sim') {
      const scripted = (resource: 'cpu' | 'memory'): number =>
        scriptedUsage(this.#parts.recorder, pod, name, resource, Math.max(0, at - startedAt))
      const nanoCores = Math.round(scripted('cpu') * 1e9)
      return {
        id,
        name,
        startedAt,
        nanoCores,
        cpuNanoseconds: before + Math.round(nanoCores * seconds),
        ...memoryOf({ memoryBytes: Math.round(scripted('memory')) }),
      }
    }
    const cpuNanoseconds = Math.max(before, stats.cpuNanoseconds)
    const nanoCores = seconds > 0 ? Math.round((cpuNanoseconds - before) / seconds) : (previous?.nanoCores ?? 0)
    return { id, name, startedAt, nanoCores, cpuNanoseconds, ...memoryOf(stats) }
  }
}

type Memory = 'memoryBytes' | 'usageBytes' | 'rssBytes'

function memoryOf({ memoryBytes, usageBytes = memoryBytes, rssBytes = memoryBytes }: Pick<ContainerStats, Memory>): Pick<Usage, Memory> {
  return { memoryBytes, usageBytes, rssBytes }
}

function sumOf(all: readonly Usage[]): Omit<Usage, 'cpuNanoseconds'> {
  const sum = (field: keyof Usage): number => all.reduce((total, one) => total + one[field], 0)
  return { nanoCores: sum('nanoCores'), memoryBytes: sum('memoryBytes'), usageBytes: sum('usageBytes'), rssBytes: sum('rssBytes') }
}
