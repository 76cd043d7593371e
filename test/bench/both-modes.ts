/** Compares the simulator with threads: the cost of a seed, restart times, the delays that kills cause, and how often a race shows. */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { createCluster } from '../../src/library/index.js'
import { simulateCluster } from '../../src/library/sim.js'
import { childrenAfterRestart } from '../support/hasty-controller.js'
import { deployment } from '../support/manifests.js'
import { report, reportRatio } from './report.js'

const bench = 'both-modes'
const kills = 9
const raceRuns = 100

async function costOfSeeds(): Promise<void> {
  const before = process.cpuUsage()
  await simulateCluster({ nodes: 1, seeds: 100 }, async (cluster) => {
    await cluster.apply(deployment('web', 2))
    await cluster.waitFor('deployment/web', 'Available')
  })
  const { user, system } = process.cpuUsage(before)
  report({ bench, what: "CPU time of 100 seeds of the guide's first test", unit: 'ms' }, [(user + system) / 1000])
}

async function restartTimes(): Promise<void> {
  await using cluster = await createCluster({ nodes: 1, runtime: 'sim', manifests: deployment('web', 2) })
  for (const actor of ['store-3', 'apiserver', 'scheduler', 'deployment-controller', 'kubelet-node-1']) {
    const times: number[] = []
    while (times.length < kills) {
      await cluster.reset()
      const began = performance.now()
      await cluster.kill(actor)
      for await (const { name, type } of cluster.events) if (name === actor && type === 'running') break
      times.push(performance.now() - began)
    }
    report({ bench, what: `restart of ${actor} on threads`, unit: 'ms' }, times)
  }
}

function delays(mode: string): void {
  const example = fileURLToPath(new URL('../../../docs/examples/simulate/delays.mjs', import.meta.url))
  const plot = execFileSync(process.execPath, [example, mode], { encoding: 'utf8' })
  for (const [, victim, ms] of plot.matchAll(/^([a-z][\w -]*?) +(\d+) ms/gm))
    report({ bench, what: `rollout after a kill of ${victim}, ${mode}`, unit: 'ms' }, [Number(ms)])
}

async function race(): Promise<void> {
  const options = { nodes: 0, replicas: 1, runtime: 'sim' } as const
  const { runs } = await simulateCluster({ ...options, seeds: raceRuns }, childrenAfterRestart)
  reportRatio(bench, 'share of the seeds that show the race', runs.filter(({ value }) => value > 1).length / raceRuns)
  await using cluster = await createCluster(options)
  let lost = 0
  for (let run = 0; run < raceRuns; run++) {
    await cluster.reset()
    if ((await childrenAfterRestart(cluster)) > 1) lost++
  }
  reportRatio(bench, 'share of the runs on threads that show the race', lost / raceRuns)
}

await costOfSeeds()
await restartTimes()
for (const mode of ['simulated', 'threads']) delays(mode)
await race()
