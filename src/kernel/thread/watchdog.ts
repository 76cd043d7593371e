/**
 * Detects hangs from outside. A thread is stalled while its event loop is busy and its heartbeat does not advance: a busy loop that makes
 * progress keeps beating, and an idle loop is not busy. A stall is measured in the thread's own time (thread-time.ts), so a thread that
 * waits for a core, or whose machine was suspended, is not hung. A starting thread is covered by its start timeout instead, unless its hang
 * was injected.
 *
 * The watchdog also limits memory outside the heap (ArrayBuffers), which V8's heap limit does not cover.
 */
import type { Worker } from 'node:worker_threads'
import { type Incarnation, injectedHangMs, type Usage } from '../host.js'
import { chargedMs, currentLoad, readThreadTime, type ThreadTime } from './thread-time.js'
import { readVitalSigns, type VitalSigns } from './vital-signs.js'

export interface WatchdogOptions {
  /**
   * A stalled thread is killed after between four fifths of this time and all of it. 0 disables hang detection. Default: 5,000, or 500
   * during an injected hang.
   */
  readonly hangMs?: number | undefined
  /** MiB outside the heap above which a thread is killed after five watchdog periods. Default: 4,096. 0 is unlimited. */
  readonly externalMiBMax?: number
}

export interface Watchdog {
  /** The heartbeat period that watched threads must use. */
  readonly periodMs: number
  /** `worker` is undefined for a child process, where only the heartbeat is visible. */
  watch(incarnation: Incarnation, worker: Worker | undefined, signs: SharedArrayBuffer): void
  /** Announces an injected hang. The stall that follows cannot be work or starvation, so it is detected sooner. */
  expectHang(incarnation: Incarnation, forMs: number): void
  forget(incarnation: Incarnation): void
  usage(incarnation: Incarnation): Usage | undefined
  close(): void
}

/** Well above the longest legitimate turn of an event loop, such as a full garbage collection of a large heap on a slow core. */
export const hangMsDefault = 5_000
/** The event loop utilization from which a loop without heartbeats counts as stalled. */
const busyShare = 0.98
const heavyPeriodsMax = 5

/** One event loop, with the incarnations that run on it. */
class WatchedLoop {
  readonly actors = new Map<Incarnation, SharedArrayBuffer>()
  utilization = 0
  /** The length of the current stall, in wall time and in the thread's own time. */
  stall: { wallMs: number; ownMs: number; time: ThreadTime | undefined } | undefined
  injectedUntil = 0
  heavyPeriods = 0
  readonly worker: Worker | undefined
  #beats = 0
  #sample: ReturnType<Worker['performance']['eventLoopUtilization']> | undefined

  constructor(worker: Worker | undefined) {
    this.worker = worker
  }

  /** Updates the stall for the last `ms`. `starved` means that the watchdog itself was late. */
  measure({ beats, threadId }: VitalSigns, ms: number, starved: boolean): void {
    const hasBeaten = beats !== this.#beats
    this.#beats = beats
    const sample = this.worker?.performance.eventLoopUtilization()
    const utilization = this.worker?.performance.eventLoopUtilization(sample, this.#sample).utilization ?? Number(!hasBeaten)
    // Node reads a thread's idle time and its age at different moments, so the ratio can be out of range, or NaN for a new thread.
    this.utilization = Math.min(1, Math.max(0, utilization || 0))
    this.#sample = sample
    if (hasBeaten || this.utilization < busyShare) {
      this.stall = undefined
      return
    }
    const { wallMs = 0, ownMs = 0, time: before } = this.stall ?? {}
    const after = readThreadTime(threadId)
    this.stall = { wallMs: wallMs + ms, ownMs: ownMs + chargedMs({ ms, before, after, load: currentLoad(), starved }), time: after }
  }

  /** Kills the loop's actors. The list is copied because a kill may remove them. */
  kill(type: 'hung' | 'out-of-memory', message: string): void {
    for (const incarnation of [...this.actors.keys()]) incarnation.kill(type, message)
  }
}

export function createWatchdog({ hangMs, externalMiBMax = 4_096 }: WatchdogOptions): Watchdog {
  const loops = new Map<Worker | Incarnation, WatchedLoop>()
  const loopOf = new Map<Incarnation, WatchedLoop>()
  const limitMs = hangMs ?? hangMsDefault
  const injectedLimitMs = hangMs ?? injectedHangMs
  const periodMs = Math.min(500, Math.max(20, (limitMs || hangMsDefault) / 10))
  /** The period during a stall, so that the limit is not missed by a whole period. */
  const stallPeriodMs = Math.min(20, periodMs / 5)
  let lastCheckAt = performance.now()
  let timer = setTimeout(check, periodMs).unref()

  function check(): void {
    const now = performance.now()
    const ms = now - lastCheckAt
    lastCheckAt = now
    let nextMs = periodMs
    for (const loop of loops.values()) {
      const [incarnation, buffer] = loop.actors.entries().next().value ?? []
      if (!buffer) continue
      const signs = readVitalSigns(buffer)
      loop.measure(signs, ms, ms > periodMs * 2)
      checkMemory(loop, signs, ms)
      const isInjected = now < loop.injectedUntil
      if (limitMs === 0 || !(incarnation?.isReady || isInjected)) loop.stall = undefined
      else nextMs = Math.min(nextMs, checkStall(loop, isInjected))
    }
    timer = setTimeout(check, nextMs).unref()
  }

  /** Kills a hung loop, and returns the delay until the next check. A stall may have begun one period before it was first seen. */
  function checkStall(loop: WatchedLoop, isInjected: boolean): number {
    const { wallMs = 0, ownMs = 0 } = loop.stall ?? {}
    const leftMs = (isInjected ? injectedLimitMs - wallMs - stallPeriodMs : limitMs - ownMs - periodMs) - stallPeriodMs
    if (loop.stall && leftMs <= 0) loop.kill('hung', `the event loop was blocked for ${Math.round(wallMs)} ms`)
    return isInjected ? stallPeriodMs : Math.max(stallPeriodMs, leftMs)
  }

  function checkMemory(loop: WatchedLoop, { externalBytes }: VitalSigns, ms: number): void {
    const heldMiB = Math.round(externalBytes / 2 ** 20)
    loop.heavyPeriods = externalMiBMax > 0 && heldMiB > externalMiBMax ? loop.heavyPeriods + Math.min(1, ms / periodMs) : 0
    if (loop.heavyPeriods >= heavyPeriodsMax) loop.kill('out-of-memory', `${heldMiB} MiB outside the heap are more than ${externalMiBMax}`)
  }

  return {
    periodMs,
    watch(incarnation, worker, signs) {
      const loop = loops.get(worker ?? incarnation) ?? new WatchedLoop(worker)
      loops.set(worker ?? incarnation, loop)
      loopOf.set(incarnation, loop)
      loop.actors.set(incarnation, signs)
    },
    expectHang(incarnation, forMs) {
      const loop = loopOf.get(incarnation)
      if (!loop || forMs < injectedLimitMs) return
      clearTimeout(timer)
      check()
      loop.stall = undefined
      loop.injectedUntil = performance.now() + forMs
      clearTimeout(timer)
      timer = setTimeout(check, stallPeriodMs).unref()
    },
    forget(incarnation) {
      const loop = loopOf.get(incarnation)
      loopOf.delete(incarnation)
      loop?.actors.delete(incarnation)
      if (loop?.actors.size === 0) loops.delete(loop.worker ?? incarnation)
    },
    usage(incarnation) {
      const loop = loopOf.get(incarnation)
      const signs = loop?.actors.get(incarnation)
      if (!loop || !signs) return undefined
      const { heapBytes, externalBytes } = readVitalSigns(signs)
      return { eventLoopUtilization: loop.utilization, heapBytes, externalBytes }
    },
    close: () => clearTimeout(timer),
  }
}
