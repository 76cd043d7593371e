/** Creates worker threads with the options that all actors need. */
import { type ResourceLimits, Worker, type WorkerOptions } from 'node:worker_threads'
import { limits } from '../../base/limits.js'
import { pnpFlags } from '../../base/node-flags.js'
import { reserveStdioListeners } from '../../base/platform/stdio-listeners.js'

const sharedWorkerEntry = new URL('./shared-worker-entry.cjs', import.meta.url)

/**
 * Limits the young generation too. Without a limit, V8 grows it to 48 MiB on Node 20 and to 192 MiB on Node 24 under load. More than 12 MiB
 * speeds up only busy threads, and more than 48 MiB speeds up none.
 */
function limitsOf(heapMiB: number): ResourceLimits {
  return { maxOldGenerationSizeMb: heapMiB, maxYoungGenerationSizeMb: heapMiB >= limits.heapMiBBusy ? 48 : 12 }
}

export function startWorker(entry: URL, heapMiB: number, options: WorkerOptions): Worker {
  // Workers must not inherit a test runner's loader or a debugger's flags.
  const flags = { execArgv: pnpFlags(process), env: { ...process.env, NODE_OPTIONS: '' } }
  const worker = new Worker(entry, { ...options, ...flags, resourceLimits: limitsOf(heapMiB) })
  worker.stdout.once('end', reserveStdioListeners(1))
  return worker
}

export const startSharedWorker = (name: string, heapMiB: number): Worker =>
  startWorker(sharedWorkerEntry, heapMiB, { name, workerData: name })
