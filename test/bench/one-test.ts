/**
 * A process that imports the package, starts one simulated node, waits for a Deployment, resets and stops. With `--baseline DIR`, it
 * alternates with the build in that checkout. On Linux it also reports each thread's CPU time.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { deployment } from '../support/manifests.js'
import { alternate } from './child.js'
import { report, reportBesideBaseline } from './report.js'
import { ownUsage } from './usage.js'

const bench = 'one-test'
/** The first runs fill the code cache. */
const [warmUps, samples] = [5, 9]
const units = { import: 'ms', start: 'ms', Deployment: 'ms', time: 'ms', CPU: 'ms', 'peak memory': 'MiB' }

function threadTimes() {
  const times = {}
  for (const id of existsSync('/proc/self/schedstat') ? readdirSync('/proc/self/task') : []) {
    const read = (file) => readFileSync(`/proc/self/task/${id}/${file}`, 'utf8').trim()
    const name = Number(id) === process.pid ? 'main' : read('comm')
    times[name] = (times[name] ?? 0) + Number.parseInt(read('schedstat'), 10) / 1e6
  }
  return times
}

async function measure(entry) {
  const began = performance.now()
  const { createCluster } = await import(entry)
  const imported = performance.now() - began
  const cluster = await createCluster({ nodes: 1, runtime: 'sim' })
  const started = performance.now() - began
  await cluster.apply(deployment('web'))
  await cluster.waitFor('deployment/web', 'Available')
  const parts = { import: imported, start: started - imported, Deployment: performance.now() - began - started }
  await cluster.reset()
  const threads = threadTimes()
  await cluster.stop()
  const { cpuMs, peakMiB } = ownUsage()
  return { ...parts, time: performance.now() - began, CPU: cpuMs, 'peak memory': peakMiB, threads }
}

async function compare() {
  const runs = await alternate(bench, [], { warmUps, samples })
  for (const [what, unit] of Object.entries(units))
    reportBesideBaseline(
      { bench, what, unit },
      runs.map((side) => side.map((run) => run[what])),
    )
  for (const name of Object.keys(runs[0][0].threads))
    report(
      { bench, what: `CPU of the threads named ${name}`, unit: 'ms' },
      runs[0].map(({ threads }) => threads[name] ?? 0),
    )
}

if (process.argv[2]) process.stdout.write(`${JSON.stringify(await measure(process.argv[2]))}\n`)
else await compare()
