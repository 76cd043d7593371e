/**
 * Starts an incarnation in a new thread, a preloaded spare thread, a slot of a shared thread, or a child process. The host gets the same
 * WorkerHandle and events for all four.
 */

import { fileURLToPath } from 'node:url'
import { type ResourceLimits, Worker, type WorkerOptions } from 'node:worker_threads'
import { limits } from '../../base/limits.js'
import { pnpFlags } from '../../base/node-flags.js'
import type { ExitReason, StartSpec } from '../host.js'
import { isBundle } from './bundle.js'
import type { ThreadStart } from './messages.js'
import { openProcess } from './process-worker.js'
import type { FromSharedWorker, ToSharedWorker } from './shared-worker.js'
import { reserveStdioListeners } from './stdio-listeners.js'
import type { WorkerEvents, WorkerHandle } from './worker-handle.js'

export interface WorkerLauncher {
  open(spec: StartSpec, start: ThreadStart, events: WorkerEvents): WorkerHandle
  /** The number of spare threads that have loaded their code. */
  readonly spares: number
  /** Terminates the spare threads. */
  close(): void
}

export interface WorkerLauncherOptions {
  readonly entryOf: (entry: string) => URL
  readonly heapMiBDefault: number
  /** How many spare threads to keep, by entry. */
  readonly spares?: Readonly<Record<string, number>>
}

function startWorker(entry: URL, options: WorkerOptions): Worker {
  // Workers must not inherit a test runner's loader or a debugger's flags.
  const worker = new Worker(entry, { ...options, execArgv: pnpFlags(process), env: { ...process.env, NODE_OPTIONS: '' } })
  worker.stdout.once('end', reserveStdioListeners(1))
  return worker
}

const sharedWorkerEntry = new URL('./shared-worker-entry.cjs', import.meta.url)
const bundleEntry = new URL('./bundle-entry.cjs', import.meta.url)
/** Spares are created only this long after the last start, so that they do not slow down actors that are needed now. */
const spareAfterMs = 1_000

/** Under load V8 grows every thread's young generation to 48 MiB. Only the busiest threads gain from that. */
function limitsOf(heapMiB: number): ResourceLimits {
  return { maxOldGenerationSizeMb: heapMiB, ...(heapMiB >= limits.heapMiBBusy ? {} : { maxYoungGenerationSizeMb: 12 }) }
}

export function createWorkerLauncher({ entryOf, heapMiBDefault, spares: wanted = {} }: WorkerLauncherOptions): WorkerLauncher {
  const shared = new Map<string, SharedThread>()
  let spares: { readonly entry: string; readonly heapMiB: number; readonly worker: Worker }[] = []
  /** The heap limit with which each entry was first started. Its spares get the same. */
  const heapLimits = new Map<string, number>()
  let refillTimer: NodeJS.Timeout | undefined
  /** The spare that is loading its code. */
  let loadingSpare: Worker | undefined
  let isClosed = false

  const newSharedWorker = (name: string, heapMiB: number) =>
    startWorker(sharedWorkerEntry, { name, workerData: name, resourceLimits: limitsOf(heapMiB) })

  const forget = (name: string, thread: SharedThread) => {
    if (shared.get(name) === thread) shared.delete(name)
  }

  /** Creates the missing spares one at a time, to keep the load low on machines with few cores. */
  function refillSpares(): void {
    const entry = Object.keys(wanted).find((one) => spares.filter((spare) => spare.entry === one).length < (wanted[one] ?? 0))
    if (!entry || loadingSpare || isClosed) return
    const heapMiB = heapLimits.get(entry) ?? heapMiBDefault
    const worker = newSharedWorker(`spare ${entry}`, heapMiB)
    loadingSpare = worker
    worker.unref()
    const drop = () => {
      if (loadingSpare === worker) loadingSpare = undefined
      spares = spares.filter((spare) => spare.worker !== worker)
    }
    worker.once('exit', drop)
    worker.on('error', drop)
    worker.once('message', () => {
      loadingSpare = undefined
      spares.push({ entry, heapMiB, worker })
      refillSpares()
    })
    worker.postMessage({ type: 'load', entry: entryOf(entry).href } satisfies ToSharedWorker)
  }

  /**
   * Takes a spare with the same heap limit, preferring one that has loaded this entry. Loading a second entry is faster than starting a
   * thread.
   */
  function takeSpare({ entry, heapMiB = heapMiBDefault }: StartSpec): Worker | undefined {
    if (Object.keys(wanted).length === 0) return undefined
    if (!heapLimits.has(entry)) heapLimits.set(entry, heapMiB)
    clearTimeout(refillTimer)
    refillTimer = setTimeout(refillSpares, spareAfterMs)
    refillTimer.unref()
    const fitting = spares.filter((spare) => spare.heapMiB === heapMiB)
    const spare = fitting.find((one) => one.entry === entry) ?? fitting[0]
    spares = spares.filter((other) => other !== spare)
    return spare?.worker
  }

  return {
    open(spec, start, events) {
      const { heapMiB = heapMiBDefault } = spec
      const entry = entryOf(spec.entry)
      if (spec.placement?.type === 'shared') {
        const { thread: name } = spec.placement
        const thread = shared.get(name) ?? new SharedThread(name, newSharedWorker(name, heapMiB), (gone) => forget(name, gone))
        shared.set(name, thread)
        return thread.startActor(entry.href, start, events)
      }
      if (spec.placement?.type === 'process') return openProcess(entry, start, heapMiB, events)
      const transferList = [start.control, start.host]
      const newDedicatedWorker = () =>
        startWorker(isBundle(entry.href) ? bundleEntry : entry, {
          name: start.address.name,
          argv: [fileURLToPath(entry), ...(spec.codeCache ? [spec.codeCache] : [])],
          workerData: start,
          transferList,
          resourceLimits: limitsOf(heapMiB),
        })
      const spare = takeSpare(spec)
      const worker = spare ?? newDedicatedWorker()
      spare?.removeAllListeners()
      spare?.ref()
      spare?.postMessage({ type: 'start', id: 0, entry: entry.href, start, solo: true } satisfies ToSharedWorker, transferList)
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
      clearTimeout(refillTimer)
      void loadingSpare?.terminate()
      for (const { worker } of spares) void worker.terminate()
    },
  }
}

/** A worker thread that runs several actors. */
class SharedThread {
  readonly #name: string
  readonly #worker: Worker
  readonly #actors = new Map<number, { readonly name: string; readonly events: WorkerEvents }>()
  #next = 0
  /** The actor whose kill required terminating the whole thread. */
  #culprit: string | undefined

  constructor(name: string, worker: Worker, gone: (thread: SharedThread) => void) {
    this.#name = name
    this.#worker = worker
    worker.on('message', (message: FromSharedWorker) => {
      if (message.type === 'over') this.#actorExited(message.id, message.code)
      if (this.#actors.size > 0) return
      gone(this)
      void worker.terminate()
    })
    worker.on('error', (error) => {
      for (const { events } of this.#actors.values()) events.error(error)
    })
    worker.on('exit', (code) => {
      gone(this)
      const why = this.#culprit ? `"${this.#culprit}" did not respond to a kill` : 'the thread exited'
      const reason: ExitReason = { type: 'killed', message: `its shared thread "${this.#name}" ended: ${why}` }
      for (const { events } of [...this.#actors.values()]) events.exit(code || 1, reason)
      this.#actors.clear()
    })
  }

  #actorExited(id: number, code: number): void {
    const actor = this.#actors.get(id)
    this.#actors.delete(id)
    actor?.events.exit(code)
  }

  startActor(entry: string, start: ThreadStart, events: WorkerEvents): WorkerHandle {
    const id = ++this.#next
    const { name } = start.address
    this.#actors.set(id, { name, events })
    this.#worker.postMessage({ type: 'start', id, entry, start, solo: false } satisfies ToSharedWorker, [start.control, start.host])
    return {
      worker: this.#worker,
      cancel: () => this.#worker.postMessage({ type: 'end', id } satisfies ToSharedWorker),
      end: () => {
        if (!this.#actors.has(id) || this.#culprit !== undefined) return
        this.#culprit = name
        void this.#worker.terminate()
      },
    }
  }
}
