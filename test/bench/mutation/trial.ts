/**
 * Runs simulations from a built copy of the source, in a separate process because a mutant can loop or exhaust the memory. For each message
 * from its parent, the process sends one back for each run, and then 'done'. It stops after a failed run if the message says so.
 */
import { setMaxListeners } from 'node:events'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { isMainThread, Worker, workerData } from 'node:worker_threads'

const cpuSeconds = () => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/** The CPU time, in milliseconds, at which a second thread ends the process, or 0. The first may be in an endless loop. */
const deadline = new Int32Array(workerData ?? new SharedArrayBuffer(4))
const allow = (seconds) => Atomics.store(deadline, 0, Number.isFinite(seconds) ? Math.ceil((cpuSeconds() + seconds) * 1000) : 0)
const send = (message) => new Promise((resolve) => process.send(message, resolve))

function enforceDeadline() {
  const ms = Atomics.load(deadline, 0)
  if (ms > 0 && cpuSeconds() * 1000 > ms) process.kill(process.pid, 'SIGTERM')
}

/** `budget` and each run's `secondsMax` are CPU-seconds. */
async function simulate({ folder, mutants, runs, budget, endsAtFailure }) {
  const load = (path) => import(pathToFileURL(join(folder, 'dist/src', path)).href)
  const [{ executeRun }, { loadComponents }] = await Promise.all([load('cluster/sim/run.js'), load('cluster/sim/mutants/load.js')])
  const { parsePlan } = await load('faults/plan/parse-plan.js')
  globalThis.reachedSites = new Set()
  allow(60)
  await loadComponents(mutants)
  const atLoad = [...globalThis.reachedSites]
  let seconds = 0
  for (const { plan, secondsBefore = 0, secondsMax = Number.POSITIVE_INFINITY, ...spec } of runs) {
    seconds += secondsBefore
    if (seconds >= budget) break
    globalThis.reachedSites = new Set(atLoad)
    allow(endsAtFailure ? Math.min(secondsMax, budget - seconds) : secondsMax)
    const began = cpuSeconds()
    const { outcome, message } = await executeRun({ ...spec, plan: plan && parsePlan(plan), mutants }, { turn: setImmediate })
    const ok = outcome !== 'failed'
    const cost = cpuSeconds() - began
    seconds += cost
    await send({ spec: { ...spec, plan }, ok, message: message.slice(0, 400), cost, seconds, reached: [...globalThis.reachedSites] })
    if (!ok && endsAtFailure) break
  }
  allow(Number.POSITIVE_INFINITY)
  await send('done')
}

if (isMainThread) {
  setMaxListeners(0)
  new Worker(new URL(import.meta.url), { workerData: deadline.buffer }).unref()
  process.on('message', simulate)
  process.on('disconnect', () => process.exit(0))
} else setInterval(enforceDeadline, 250)
