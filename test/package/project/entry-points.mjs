// Prints what the named calls return, or the codes of their errors. Without names, it makes every call.
import { resolve } from 'node:path'

const lesson = resolve('node_modules/troupe/docs/study/lost-update.mjs')
const scenario = new URL('./simulation.mjs', import.meta.url)
const calls = {
  createCluster: ['', (api) => api.createCluster({ nodes: 0, runtime: 'sim' })],
  createStore: ['', (api) => api.createStore()],
  connectCluster: ['', (api) => api.connectCluster({ kubeconfig: resolve('missing') })],
  openImageStore: ['', (api) => api.openImageStore({ dir: resolve('images') })],
  joinCluster: ['/join', (api) => api.joinCluster()],
  hunt: ['/hunt', (api) => api.hunt({})],
  pool: ['/pool', () => {}],
  runOnThreads: ['/actors', (api) => api.runOnThreads(lesson)],
  check: ['/actors', (api) => api.check(lesson)],
  simulate: ['/sim', (api) => api.simulate(scenario)],
  sweep: ['/sim', (api) => api.sweep(scenario, { seeds: 2 })],
}

const outcomes = {}
const names = process.argv.slice(2)
for (const [name, [path, call]] of Object.entries(calls).filter(([name]) => names.length === 0 || names.includes(name)))
  outcomes[name] = await import(`troupe${path}`)
    .then(call)
    .then(({ outcome, hash, summary }) => ({ outcome, hash, summary }))
    .catch((error) => error.code ?? error.message)
console.log(JSON.stringify(outcomes))
