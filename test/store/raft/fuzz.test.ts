/**
 * Runs many seeds of the Raft fuzzer (src/cluster/sim/scenarios/raft/fuzz.ts).
 *
 *   RAFT_SEED=7 node dist/test/store/raft/fuzz.test.js                          Replay one seed
 *   RAFT_SEEDS=10000 node dist/test/store/raft/fuzz.test.js                     Run more seeds
 *   RAFT_MUTANT=votes-twice RAFT_SEED=3 node dist/test/store/raft/fuzz.test.js  Enable a planted bug (src/cluster/sim/mutants/raft.ts)
 */
import t from 'tap'
import { loadComponents } from '../../../src/cluster/sim/mutants/load.js'
import { fuzzRaft } from '../../../src/cluster/sim/scenarios/raft/fuzz.js'
import { createRaftNode } from '../../../src/store/raft/node.js'
import { rethrowCrash } from './crashes.js'

function run(seed: number, createNode = createRaftNode) {
  const group = fuzzRaft(seed, createNode, regressionSeeds.includes(seed) ? 0 : undefined)
  return { commits: group.commitMax, reads: group.readsAnswered, snapshots: group.snapshotsInstalled, terms: group.leaders.size }
}

/**
 * Regression seeds. 165: a snapshot that does not list its receiver. 709 to 1918: votes rejected forever. 3896: a membership change applied
 * on top of a snapshot.
 */
const regressionSeeds = [165, 240, 709, 919, 1918, 3896]

// A run with a custom number of seeds has no timeout.
if (process.env['RAFT_SEEDS'] !== undefined) t.setTimeout(0)

t.test('a seed determines the whole run', async (t) => {
  t.strictSame(run(5), run(5))
})

t.test('random faults violate no safety property, and the cluster recovers', async (t) => {
  const only = process.env['RAFT_SEED']
  const mutants = process.env['RAFT_MUTANT']?.split(',') ?? []
  const createNode = (await loadComponents(mutants)).createRaftNode
  const count = Number(process.env['RAFT_SEEDS'] ?? 250)
  const seeds = only === undefined ? [...regressionSeeds, ...Array.from({ length: count }, (_, at) => at + 1)] : [Number(only)]
  const totals = { commits: 0, reads: 0, snapshots: 0, terms: 0 }
  const failed: string[] = []
  for (const seed of seeds) {
    try {
      const result = run(seed, createNode)
      for (const key of ['commits', 'reads', 'snapshots', 'terms'] as const) totals[key] += result[key]
    } catch (error) {
      failed.push(
        `seed ${seed}: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\nreplay: ${mutants.length > 0 ? `RAFT_MUTANT=${mutants} ` : ''}RAFT_SEED=${seed} node dist/test/store/raft/fuzz.test.js`,
      )
      if (failed.length >= 3) break
    }
  }
  t.comment(JSON.stringify(totals))
  t.strictSame(failed, [], 'no seed fails')
  if (only !== undefined) return
  t.ok(totals.commits > seeds.length * 5, 'seeds commit entries')
  t.ok(totals.reads > seeds.length, 'seeds serve reads')
  t.ok(totals.snapshots > seeds.length / 20, 'seeds install snapshots')
  t.ok(totals.terms > seeds.length, 'seeds elect leaders')
})

t.test('a group recovers from a joint configuration that no longer has its leader', async (t) => {
  const seed = '13000067/group 5'
  t.doesNotThrow(() => fuzzRaft(seed, createRaftNode))
  const neverLeaves: typeof createRaftNode = (...args) => {
    const node = createRaftNode(...args)
    return { ...node, proposeConfigChange: (change) => (change.changes.length > 0 ? node.proposeConfigChange(change) : 'dropped') }
  }
  t.throws(() => fuzzRaft(seed, neverLeaves), /did not recover/, 'a member that cannot leave a joint configuration is still caught')
})

t.test('random runs detect the common planted bugs', async (t) => {
  if (process.env['RAFT_SEED'] !== undefined) return
  // The other mutants need rarer situations. scripts.test.ts has a script for each.
  const common = [
    'vote-not-persisted',
    'vote-ignores-log',
    'votes-twice',
    'commit-quorum-one-short',
    'append-truncates-matching',
    'counts-itself-before-durable',
    'promises-before-durable',
    'restart-skips-unapplied',
    'read-unconfirmed',
    'read-before-own-commit',
    'two-changes-at-once',
  ]
  for (const mutant of common) t.ok(await firstFailure(mutant, 150), mutant)
})

/** Returns the first of seeds 1 to `count` that fails with this mutant. */
async function firstFailure(mutant: string, count: number): Promise<number | undefined> {
  const createNode = (await loadComponents([mutant])).createRaftNode
  for (let seed = 1; seed <= count; seed++) {
    try {
      run(seed, createNode)
    } catch (error) {
      rethrowCrash(error)
      return seed
    }
  }
  return undefined
}
