/**
 * Measures how many seeds a scenario needs to detect each mutant, by running seeds 1, 2, 3, ... until one fails. Prints one JSON line per
 * mutant. The results are kept in test/cluster/sim/mutants.json and shown in src/cluster/sim/mutants/README.md.
 *
 * - Given mutants, at most 40 seeds: `node dist/test/support/seeds-to-find.js store 40 votes-twice vote-ignores-log`
 * - All mutants of the scenario's actors: `node dist/test/support/seeds-to-find.js store 40`
 * - Set `PLAN='{"steps": ...}'` to use these faults instead of those generated from the seed.
 */
import { setMaxListeners } from 'node:events'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { mutants } from '../../src/cluster/sim/mutants/catalog.js'
import { executeRun } from '../../src/cluster/sim/run.js'
import { parsePlanText } from '../../src/faults/plan/parse-plan.js'

const [scenario = 'store', bound = '40', ...wanted] = process.argv.slice(2)
const layers = scenario === 'store' ? ['raft', 'store'] : ['apiserver', 'controllers', 'scheduler', 'kubelet', 'scenario']
const names = wanted.length > 0 ? wanted : mutants.filter(({ layer }) => layers.includes(layer)).map(({ name }) => name)
const planned = process.env['PLAN']
const plan = planned === undefined ? undefined : parsePlanText(planned)
setMaxListeners(0)

for (const mutant of names) {
  const before = process.cpuUsage()
  let found: { seed: number; invariants: string[]; message: string } | undefined
  let seed = Number(process.env['SEED'] ?? 1)
  const last = seed + Number(bound) - 1
  for (; seed <= last && !found; seed++) {
    const { outcome, message } = await executeRun(
      { seed: String(seed), scenario, plan, mutants: mutant === 'none' ? [] : [mutant] },
      { turn: nextTurn },
    )
    if (outcome === 'failed')
      found = { seed, invariants: [...message.matchAll(/^(\w+):/gm)].map(([, name]) => name ?? ''), message: message.split('\n')[0] ?? '' }
  }
  const { user, system } = process.cpuUsage(before)
  const seconds = Math.round((user + system) / 1e5) / 10
  process.stdout.write(`${JSON.stringify({ mutant, scenario, ...(found ?? { seeds: Number(bound) }), seconds })}\n`)
}
