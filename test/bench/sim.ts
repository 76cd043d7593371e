/**
 * Measures the simulator's speed: seeds of each standard scenario in sequence on one thread, and idle clusters on one thread and on all
 * cores.
 */
import { setMaxListeners } from 'node:events'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { loadComponents } from '../../src/cluster/sim/mutants/load.js'
import { executeRun } from '../../src/cluster/sim/run.js'
import { scenarios } from '../../src/cluster/sim/scenarios/catalog.js'
import { simulate, sweep } from '../../src/library/sim.js'
import { report } from './report.js'
import { scenario as atRest } from './rest-scenario.js'

const bench = 'sim'
const seeds = 8

interface Played {
  readonly wallMs: number
  readonly events: number
  readonly virtualMs: number
}

setMaxListeners(0)
await loadComponents()
for (const { name } of scenarios) {
  const played: Played[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    const startedAt = performance.now()
    const result = await executeRun({ seed: `bench/${seed}`, scenario: name, strategy: 'portfolio' }, { turn: nextTurn })
    played.push({ ...result, wallMs: performance.now() - startedAt })
    if (result.outcome === 'failed') process.stderr.write(`seed bench/${seed} of ${name} did not end well: ${result.message}\n`)
  }
  tell(name, played)
  report(
    { bench, what: `one seed of ${name}`, unit: 'ms' },
    played.map(({ wallMs }) => wallMs),
  )
}
tell('a cluster at rest', [await rest()])
tell('clusters at rest on all cores', [await restOnAllCores()])

async function rest(): Promise<Played> {
  const startedAt = performance.now()
  const { events, virtualMs } = await simulate(atRest)
  return { wallMs: performance.now() - startedAt, events, virtualMs }
}

/** Runs the seeds in parallel, as `troupe sim --seeds` does. */
async function restOnAllCores(): Promise<Played> {
  const startedAt = performance.now()
  let events = 0
  let virtualMs = 0
  await sweep(new URL('./rest-scenario.js', import.meta.url), {
    seeds,
    onRun(run) {
      events += run.events
      virtualMs += run.virtualMs
    },
  })
  return { wallMs: performance.now() - startedAt, events, virtualMs }
}

function tell(what: string, played: readonly Played[]): void {
  const rates = (count: (one: Played) => number): number[] => played.map((one) => (count(one) * 1000) / one.wallMs)
  report(
    { bench, what: `events a second, ${what}`, unit: '1/s' },
    rates(({ events }) => events),
  )
  report(
    { bench, what: `simulated seconds a second, ${what}`, unit: '1/s' },
    rates(({ virtualMs }) => virtualMs / 1000),
  )
}
