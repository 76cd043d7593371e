/** Keeps spare threads that have already loaded an entry (an actor's module), so that activating or restarting an actor is fast. */
import type { Worker } from 'node:worker_threads'
import type { StartSpec } from '../host.js'
import type { ToSharedWorker } from './shared-worker.js'
import { startSharedWorker } from './start-worker.js'

interface Spare {
  readonly entry: string
  readonly heapMiB: number
  readonly worker: Worker
  isLoaded: boolean
}

/** Spares are replaced only after no actor has started for this long, so that they do not slow down actors that are starting. */
const refillAfterMs = 1_000

export class SpareThreads {
  /** How many to keep, by entry. */
  wanted: Readonly<Record<string, number>> = {}
  readonly #entryOf: (entry: string) => URL
  readonly #heapMiBDefault: number
  /** The heap limit with which each entry was first started. The entry's spares get the same limit. */
  readonly #heapLimits = new Map<string, number>()
  #spares: Spare[] = []
  #refillTimer: NodeJS.Timeout | undefined
  #isReserved = false
  #isClosed = false

  constructor(entryOf: (entry: string) => URL, heapMiBDefault: number) {
    this.#entryOf = entryOf
    this.#heapMiBDefault = heapMiBDefault
  }

  get loaded(): number {
    return this.#spares.filter(({ isLoaded }) => isLoaded).length
  }

  /** Starts `count` spares immediately. take() hands out no spare until release() is called. */
  reserve(entry: string, count: number): void {
    this.#isReserved = true
    for (let i = 0; i < count; i++) this.#add(entry)
  }

  release(): void {
    this.#isReserved = false
  }

  /**
   * Takes the oldest spare with the same heap limit, preferring one with this entry. Loading a second entry, or waiting for a spare that is
   * still loading, is faster than starting a thread.
   */
  take({ entry, heapMiB = this.#heapMiBDefault }: StartSpec): Worker | undefined {
    if (!this.#heapLimits.has(entry)) this.#heapLimits.set(entry, heapMiB)
    this.#scheduleRefill()
    const fitting = this.#spares.filter((spare) => spare.heapMiB === heapMiB)
    const spare = fitting.find((one) => one.entry === entry) ?? fitting[0]
    if (!spare || this.#isReserved) return undefined
    this.#remove(spare)
    spare.worker.removeAllListeners().ref()
    return spare.worker
  }

  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#refillTimer)
    await Promise.all(this.#spares.splice(0).map(({ worker }) => worker.terminate()))
  }

  #scheduleRefill(): void {
    clearTimeout(this.#refillTimer)
    this.#refillTimer = setTimeout(() => {
      this.#refillTimer = undefined
      this.#refill()
    }, refillAfterMs).unref()
  }

  /** Creates the missing spares one at a time, to keep the load low on machines with few cores. */
  #refill(): void {
    if (this.#isClosed || this.#refillTimer || this.loaded < this.#spares.length) return
    const missing = Object.entries(this.wanted).find(([entry, count]) => this.#spares.filter((one) => one.entry === entry).length < count)
    if (missing) this.#add(missing[0])
  }

  #add(entry: string): void {
    const heapMiB = this.#heapLimits.get(entry) ?? this.#heapMiBDefault
    const worker = startSharedWorker(`spare ${entry}`, heapMiB)
    const spare: Spare = { entry, heapMiB, worker, isLoaded: false }
    this.#spares.push(spare)
    worker.once('exit', () => this.#remove(spare))
    worker.on('error', () => this.#remove(spare))
    worker.once('message', () => {
      spare.isLoaded = true
      this.#refill()
    })
    worker.unref()
    worker.postMessage({ type: 'load', entry: this.#entryOf(entry).href } satisfies ToSharedWorker)
  }

  #remove(spare: Spare): void {
    this.#spares = this.#spares.filter((other) => other !== spare)
  }
}
