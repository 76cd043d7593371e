/**
 * Runs simulations from a built copy of the source, in a separate process because a mutant can loop or exhaust the memory. The process gets
 * one message from its parent, and sends one back for each run. It stops after a failed run, unless the mutant is `reachProbe`, which only
 * records the sites that are reached.
 */
import { setMaxListeners } from 'node:events'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { reachProbe } from './copy.js'

const cpuSeconds = () => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

process.once('message', async ({ folder, mutant, runs, budget }) => {
  setMaxListeners(0)
  const load = (path) => import(pathToFileURL(join(folder, 'dist/src', path)).href)
  const [{ executeRun }, { loadComponents }] = await Promise.all([load('cluster/sim/run.js'), load('cluster/sim/mutants/load.js')])
  const { parsePlan } = await load('faults/plan/parse-plan.js')
  globalThis.reachedSites = new Set()
  await loadComponents([mutant])
  const atLoad = [...globalThis.reachedSites]
  let seconds = 0
  for (const { plan, secondsBefore = 0, ...spec } of runs) {
    seconds += secondsBefore
    if (seconds >= budget) break
    globalThis.reachedSites = new Set(atLoad)
    const began = cpuSeconds()
    const { outcome, message } = await executeRun({ ...spec, plan: plan && parsePlan(plan), mutants: [mutant] }, { turn: setImmediate })
    const ok = outcome !== 'failed'
    const cost = cpuSeconds() - began
    seconds += cost
    const result = { spec: { ...spec, plan }, ok, message: message.slice(0, 400), cost, seconds, reached: [...globalThis.reachedSites] }
    await new Promise((resolve) => process.send(result, resolve))
    if (!ok && mutant !== reachProbe) break
  }
  process.exit(0)
})
