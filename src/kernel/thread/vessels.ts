/**
 * Opens what an incarnation runs in (vessel.ts): a thread of its own, a spare one that has its code loaded already, a seat in a shared
 * thread, or a process. The host sees no difference: a vessel is opened, it can be ended at once, and it tells of its end.
 */
import { fileURLToPath } from 'node:url'
import { type ResourceLimits, Worker } from 'node:worker_threads'
import type { ExitReason, StartSpec } from '../host.js'
import { isBundle } from './bundle.js'
import type { FromCarrier, ToCarrier } from './carrier.js'
import { withHeapFloor } from './heap-floor.js'
import type { ThreadStart } from './messages.js'
import { openProcess } from './process-vessel.js'
import type { Vessel, VesselEvents } from './vessel.js'

export interface Vessels {
  open(spec: StartSpec, start: ThreadStart, events: VesselEvents): Vessel
  /** Spare threads that have loaded their code and wait. */
  readonly spares: number
  /** Ends the spare threads. */
  close(): void
}

export interface VesselsOptions {
  readonly entryOf: (entry: string) => URL
  readonly heapMiBDefault: number
  /** How many spare threads to keep, by entry. */
  readonly spares?: Readonly<Record<string, number>>
}

/** Neither a test runner's loader nor a debugger's flags are the actors' business. */
const clean = () => ({ execArgv: [], env: { ...process.env, NODE_OPTIONS: '' } })
const carrierEntry = new URL('./carrier-entry.js', import.meta.url)
const bundleEntry = new URL('./bundle-entry.cjs', import.meta.url)
/** How long after the last start spares are made: they must not slow down who is needed now. */
const spareAfterMs = 1_000

/** Under load V8 grows every thread's young generation to 48 MiB. Only the busiest threads gain from that. */
function limitsOf(heapMiB: number, isBusy: boolean): ResourceLimits {
  return { maxOldGenerationSizeMb: heapMiB, ...(isBusy ? {} : { maxYoungGenerationSizeMb: 12 }) }
}

export function createVessels({ entryOf, heapMiBDefault, spares: wanted = {} }: VesselsOptions): Vessels {
  const shared = new Map<string, SharedThread>()
  let spares: { readonly entry: string; readonly heapFloorMiB: number; readonly worker: Worker }[] = []
  /** What each entry was started with last: its spares are for its next start. */
  const heapFloors = new Map<string, number>()
  let filling: NodeJS.Timeout | undefined
  /** The spare that is loading its code. */
  let making: Worker | undefined
  let isClosed = false

  const carrier = (name: string, limits: ResourceLimits) =>
    new Worker(carrierEntry, { name, workerData: name, ...clean(), resourceLimits: limits })

  const forget = (name: string, thread: SharedThread) => {
    if (shared.get(name) === thread) shared.delete(name)
  }

  /** One spare at a time, so that a machine with few cores hardly notices. */
  function fill(): void {
    const entry = Object.keys(wanted).find((one) => spares.filter((spare) => spare.entry === one).length < (wanted[one] ?? 0))
    if (!entry || making || isClosed) return
    const heapFloorMiB = heapFloors.get(entry) ?? 0
    const worker = withHeapFloor(heapFloorMiB, () => carrier(`spare ${entry}`, limitsOf(heapMiBDefault, heapFloorMiB > 0)))
    making = worker
    worker.unref()
    const drop = () => {
      if (making === worker) making = undefined
      spares = spares.filter((spare) => spare.worker !== worker)
    }
    worker.once('exit', drop)
    worker.on('error', drop)
    worker.once('message', () => {
      making = undefined
      spares.push({ entry, heapFloorMiB, worker })
      fill()
    })
    worker.postMessage({ type: 'load', entry: entryOf(entry).href } satisfies ToCarrier)
  }

  /** One with such a heap that has loaded this entry, or else any entry: to open a thread takes longer than to load one more into it. */
  function takeSpare({ entry, heapMiB = heapMiBDefault, heapFloorMiB = 0 }: StartSpec): Worker | undefined {
    if (Object.keys(wanted).length === 0) return undefined
    heapFloors.set(entry, heapFloorMiB)
    clearTimeout(filling)
    filling = setTimeout(fill, spareAfterMs)
    filling.unref()
    if (heapMiB !== heapMiBDefault) return undefined
    const fitting = spares.filter((spare) => spare.heapFloorMiB === heapFloorMiB)
    const spare = fitting.find((one) => one.entry === entry) ?? fitting[0]
    spares = spares.filter((other) => other !== spare)
    return spare?.worker
  }

  return {
    open(spec, start, events) {
      const { heapMiB = heapMiBDefault, heapFloorMiB = 0 } = spec
      const entry = entryOf(spec.entry)
      if (spec.placement?.type === 'shared') {
        const { thread: name } = spec.placement
        const thread = shared.get(name) ?? new SharedThread(name, carrier(name, limitsOf(heapMiB, true)), (gone) => forget(name, gone))
        shared.set(name, thread)
        return thread.seat(entry.href, start, events)
      }
      if (spec.placement?.type === 'process') return openProcess(entry, start, { heapMiB, heapFloorMiB }, events)
      const transferList = [start.control, start.host]
      const own = () =>
        new Worker(isBundle(entry.href) ? bundleEntry : entry, {
          name: start.address.name,
          argv: [fileURLToPath(entry)],
          workerData: start,
          transferList,
          ...clean(),
          resourceLimits: limitsOf(heapMiB, heapFloorMiB > 0),
        })
      const spare = takeSpare(spec)
      const worker = spare ?? withHeapFloor(heapFloorMiB, own)
      spare?.removeAllListeners()
      spare?.ref()
      spare?.postMessage({ type: 'start', seat: 0, entry: entry.href, start, solo: true } satisfies ToCarrier, transferList)
      worker.on('error', events.error)
      worker.on('messageerror', events.error)
      worker.on('exit', (code) => events.exit(code))
      return { worker, end: () => void worker.terminate() }
    },
    get spares() {
      return spares.length
    },
    close() {
      isClosed = true
      clearTimeout(filling)
      void making?.terminate()
      for (const { worker } of spares) void worker.terminate()
    },
  }
}

/** A thread that several actors sit in. */
class SharedThread {
  readonly #name: string
  readonly #worker: Worker
  readonly #seats = new Map<number, { readonly name: string; readonly events: VesselEvents }>()
  #next = 0
  /** Who had to be ended by ending all. */
  #culprit: string | undefined

  constructor(name: string, worker: Worker, gone: (thread: SharedThread) => void) {
    this.#name = name
    this.#worker = worker
    worker.on('message', (message: FromCarrier) => {
      if (message.type === 'over') this.#over(message.seat, message.code)
      if (this.#seats.size > 0) return
      gone(this)
      void worker.terminate()
    })
    worker.on('error', (error) => {
      for (const { events } of this.#seats.values()) events.error(error)
    })
    worker.on('exit', (code) => {
      gone(this)
      const why = this.#culprit ? `"${this.#culprit}" did not respond to a kill` : 'the thread exited'
      const reason: ExitReason = { type: 'killed', message: `its shared thread "${this.#name}" ended: ${why}` }
      for (const { events } of [...this.#seats.values()]) events.exit(code || 1, reason)
      this.#seats.clear()
    })
  }

  #over(number: number, code: number): void {
    const seat = this.#seats.get(number)
    this.#seats.delete(number)
    seat?.events.exit(code)
  }

  seat(entry: string, start: ThreadStart, events: VesselEvents): Vessel {
    const number = ++this.#next
    const { name } = start.address
    this.#seats.set(number, { name, events })
    this.#worker.postMessage({ type: 'start', seat: number, entry, start, solo: false } satisfies ToCarrier, [start.control, start.host])
    return {
      worker: this.#worker,
      cancel: () => this.#worker.postMessage({ type: 'end', seat: number } satisfies ToCarrier),
      end: () => {
        if (!this.#seats.has(number) || this.#culprit !== undefined) return
        this.#culprit = name
        void this.#worker.terminate()
      },
    }
  }
}
