/** The Injection of a pod fault: its hits, where it ended early, and its healing. */

import { sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import type { EarlyEnd, EffectReport } from '../../base/pod-effects.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { keyOf } from '../../kubernetes/client/resources.js'
import type { AppliedEffect, FaultTarget, InjectOptions, Lapse } from '../fault-target.js'
import type { PodFault } from '../types/pods.js'
import { type Departure, watchDepartures } from './departures.js'

export interface AffectedPod {
  readonly pod: Pod
  /** The other ends of a packet fault, if all of them are pods. The fault ends with the last one. */
  readonly peerPods?: readonly Pod[] | undefined
  /** For a one-shot fault, its hits. */
  readonly effect: AppliedEffect | number
}

interface Part extends AffectedPod {
  hits: number
  /** When the runtime server last confirmed the fault. */
  confirmedAtMs: number
  lapse?: Lapse
}

const pollMsMin = 200

export class PodInjection {
  readonly id: string
  readonly fault: PodFault
  readonly actors: readonly string[]
  /** What was chosen at injection, in words, such as the sides of a split. */
  readonly detail?: string
  readonly #cluster: FaultTarget
  readonly #parts: readonly Part[]
  readonly #onHit: InjectOptions['onHit']
  readonly #departed = new Set<string | undefined>()
  readonly #healing = new AbortController()
  #healed: Promise<number> | undefined

  constructor(cluster: FaultTarget, fault: PodFault, affected: readonly AffectedPod[], { id, onHit }: InjectOptions, detail?: string) {
    this.id = id
    this.fault = fault
    this.actors = affected.map(({ pod }) => keyOf(pod))
    if (detail) this.detail = detail
    this.#cluster = cluster
    this.#onHit = onHit
    const confirmedAtMs = cluster.clock.monotonic()
    this.#parts = affected.map((one) => ({ ...one, hits: typeof one.effect === 'number' ? one.effect : 0, confirmedAtMs }))
  }

  /** Reports the hits of a one-shot fault, or follows a lasting one until it is healed. */
  start(): void {
    if (this.hits() > 0) this.#onHit?.(this.hits())
    if (this.#parts.every(({ effect }) => typeof effect === 'number')) return
    const signal = AbortSignal.any([this.#healing.signal, ...(this.#cluster.signal ? [this.#cluster.signal] : [])])
    const watched = new Set(this.#parts.flatMap(({ pod, peerPods = [] }) => [pod, ...peerPods]))
    watchDepartures(this.#cluster, this.fault, [...watched], signal, (pod, departure) => this.#onDeparture(pod, departure))
    this.#poll(signal).catch(() => {})
  }

  hits(): number {
    return this.#parts.reduce((sum, { hits }) => sum + hits, 0)
  }

  lapses(): readonly Lapse[] {
    return this.#parts.flatMap(({ lapse }) => lapse ?? [])
  }

  /** One pod at a time, because reading packet counters starts a process for each node. */
  async measure(): Promise<number> {
    for (const part of this.#parts) {
      if (this.#healed || typeof part.effect === 'number') break
      const report = await part.effect.measure()
      if (!this.#healed) this.#record(part, report)
    }
    return this.hits()
  }

  /** Rejects with code 'InjectionFailed' if the fault is healed, but Troupe could not keep it in force all the time. */
  heal(): Promise<number> {
    this.#healed ??= this.#healAll()
    return this.#healed
  }

  async #healAll(): Promise<number> {
    this.#healing.abort()
    const healing = this.#parts.map(async (part) => {
      if (typeof part.effect === 'number') return []
      const report = await part.effect.heal()
      this.#record(part, report)
      return report !== false && report.interruption ? [`${keyOf(part.pod)}: ${report.interruption}`] : []
    })
    await Promise.allSettled(healing)
    const [interruption] = (await Promise.all(healing)).flat()
    if (interruption) throw new CodedError('InjectionFailed', `${this.fault.type} was not always in force in ${interruption}`)
    return this.hits()
  }

  /** Measures for at most a tenth of the time, and less often as the fault gets older. Rejects when the signal aborts. */
  async #poll(signal: AbortSignal): Promise<never> {
    const { clock } = this.#cluster
    const sinceMs = clock.monotonic()
    for (let spentMs = 0; ;) {
      await sleep(clock, Math.max(pollMsMin, 10 * spentMs, (clock.monotonic() - sinceMs) / 10), signal)
      const began = clock.monotonic()
      // heal() reports a lasting failure.
      await this.measure().catch(() => {})
      spentMs = clock.monotonic() - began
    }
  }

  #record(part: Part, report: EffectReport | false): void {
    if (!report) {
      this.#end(part, { reason: 'the runtime server ended' }, part.confirmedAtMs)
      return
    }
    part.confirmedAtMs = this.#cluster.clock.monotonic()
    if (report.ended) {
      const { agoMs, ...end } = report.ended
      this.#end(part, end, part.confirmedAtMs - agoMs)
    }
    if (report.hits <= part.hits) return
    part.hits = report.hits
    this.#onHit?.(this.hits())
  }

  #onDeparture(pod: Pod, departure: Departure): void {
    const isFailure = this.fault.type === 'pod-failure'
    // The kubelet keeps a pod-failure for a new sandbox. A pod that is never restarted has had all of it.
    if (isFailure && departure === 'changed its address') return
    const end = { reason: `the pod ${departure}`, ...(isFailure && departure === 'terminated' && { isComplete: true }) }
    this.#departed.add(pod.metadata.uid)
    for (const part of this.#parts)
      if (part.pod.metadata.uid === pod.metadata.uid) this.#end(part, end)
      else if (part.peerPods?.every(({ metadata }) => this.#departed.has(metadata.uid)))
        this.#end(part, { reason: `its last peer, ${keyOf(pod)}, ${departure}` })
  }

  /** The earliest end counts. */
  #end(part: Part, end: EarlyEnd, atMs = this.#cluster.clock.monotonic()): void {
    if (!part.lapse || atMs < part.lapse.atMs) part.lapse = { target: keyOf(part.pod), atMs, ...end }
  }
}
