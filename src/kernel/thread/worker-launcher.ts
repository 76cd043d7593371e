/**
 * Starts an incarnation in a new thread, a preloaded spare thread, a slot of a shared thread, or a child process. The host gets the same
 * WorkerHandle and events for all four.
 */

import { fileURLToPath } from 'node:url'
import type { Worker } from 'node:worker_threads'
import type { ExitReason, StartSpec } from '../host.js'
import { isBundle } from './bundle.js'
import type { ThreadStart } from './messages.js'
import { openProcess } from './process-worker.js'
import type { FromSharedWorker, ToSharedWorker } from './shared-worker.js'
import type { SpareThreads } from './spare-threads.js'
import { startSharedWorker, startWorker } from './start-worker.js'
import type { WorkerEvents, WorkerHandle } from './worker-handle.js'

export interface WorkerLauncher {
  open(spec: StartSpec, start: ThreadStart, events: WorkerEvents): WorkerHandle
}

export interface WorkerLauncherOptions {
  readonly entryOf: (entry: string) => URL
  readonly heapMiBDefault: number
}

const bundleEntry = new URL('./bundle-entry.cjs', import.meta.url)

export function createWorkerLauncher({ entryOf, heapMiBDefault }: WorkerLauncherOptions, spares: SpareThreads): WorkerLauncher {
  const shared = new Map<string, SharedThread>()
  const forget = (name: string, thread: SharedThread) => {
    if (shared.get(name) === thread) shared.delete(name)
  }

  return {
    open(spec, start, events) {
      const { heapMiB = heapMiBDefault } = spec
      const entry = entryOf(spec.entry)
      if (spec.placement?.type === 'shared') {
        const { thread: name } = spec.placement
        const thread = shared.get(name) ?? new SharedThread(name, startSharedWorker(name, heapMiB), (gone) => forget(name, gone))
        shared.set(name, thread)
        return thread.startActor(entry.href, start, events)
      }
      if (spec.placement?.type === 'process') return openProcess(entry, start, heapMiB, events)
      const transferList = [start.control, start.host]
      const newDedicatedWorker = () =>
        startWorker(isBundle(entry.href) ? bundleEntry : entry, heapMiB, {
          name: start.address.name,
          argv: [fileURLToPath(entry), ...(spec.codeCache ? [spec.codeCache] : [])],
          workerData: start,
          transferList,
        })
      const spare = spares.take(spec)
      const worker = spare ?? newDedicatedWorker()
      spare?.postMessage({ type: 'start', id: 0, entry: entry.href, start, solo: true } satisfies ToSharedWorker, transferList)
      worker.on('error', events.error)
      worker.on('messageerror', events.error)
      worker.on('exit', (code) => events.exit(code))
      return { worker, end: () => void worker.terminate() }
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
