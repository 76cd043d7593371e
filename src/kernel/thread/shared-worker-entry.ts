/**
 * The script of a shared or spare worker thread (see shared-worker.ts). Its actors share an event loop and a heap, so an uncaught error, a
 * hang or a full heap ends them all. An actor that crashes or is killed is only halted: its code has no further effect, but anything that
 * its drivers opened stays open. Therefore only actors without drivers may share a thread.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { defined } from '../../base/assert.js'
import { runEntry } from './bundle.js'
import { type FromSharedWorker, type RunActor, setRegistrar, type ToSharedWorker, type WorkerSlot } from './shared-worker.js'
import { nameThread } from './thread-name.js'

const port = defined(parentPort, 'this script runs in a worker')
nameThread(workerData)
const post = (message: FromSharedWorker) => port.postMessage(message)
const entries = new Map<string, Promise<RunActor>>()
const workerSlots = new Map<number, WorkerSlot>()

/** Entries load one at a time, so that each runActor() call can be attributed to its entry. */
let loading: Promise<unknown> = Promise.resolve()

function load(entry: string, { isSpare = false } = {}): Promise<RunActor> {
  const known = entries.get(entry)
  if (known) return known
  const run = loading.then(async () => {
    let found: RunActor | undefined
    setRegistrar((registered) => {
      found = registered
    })
    await runEntry(entry, { isSpare })
    return defined(found, `${entry} calls runActor()`)
  })
  entries.set(entry, run)
  loading = run
  return run
}

async function receive(message: ToSharedWorker): Promise<void> {
  switch (message.type) {
    case 'load':
      await load(message.entry, { isSpare: true })
      return post({ type: 'loaded', entry: message.entry })
    case 'start': {
      const { id, solo } = message
      const workerSlot: WorkerSlot = {
        solo,
        exit(code) {
          if (solo) process.exit(code)
          if (workerSlots.delete(id)) post({ type: 'over', id, code })
        },
      }
      workerSlots.set(id, workerSlot)
      const run = await load(message.entry)
      // The actor was killed while its code was loading.
      if (!workerSlots.has(id)) return
      return run(message.start, workerSlot)
    }
    case 'end': {
      const workerSlot = workerSlots.get(message.id)
      workerSlot?.onEnd?.()
      return workerSlot?.exit(1)
    }
  }
}

port.on('message', (message: ToSharedWorker) => void receive(message))
