/**
 * Runs random operations on a cluster. The first phase injects faults and checks safety after every operation. In the second phase the
 * faults stop, and the cluster must recover.
 *
 *   RAFT_SEED=7 node dist/test/store/raft/fuzz.test.js                          Replay one seed
 *   RAFT_SEEDS=10000 node dist/test/store/raft/fuzz.test.js                     Run more seeds
 *   RAFT_MUTANT=votes-twice RAFT_SEED=3 node dist/test/store/raft/fuzz.test.js  Enable a planted bug (src/cluster/sim/mutants/raft.ts)
 */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { loadComponents } from '../../../src/cluster/sim/mutants/load.js'
import type { ConfigChange } from '../../../src/store/raft/membership.js'
import { isVoter, memberIds } from '../../../src/store/raft/membership.js'
import { createRaftNode } from '../../../src/store/raft/node.js'
import { confState, type NodeId } from '../../../src/store/raft/types.js'
import { Cluster, type Member, must, rethrowCrash } from './cluster.js'

interface Totals {
  commits: number
  reads: number
  snapshots: number
  terms: number
}

/** Runs one seed. Throws on the first violation. */
function run(seed: number, createNode = createRaftNode): Totals {
  const draw = createRandom(`plan ${seed}`)
  const size = draw.pick([3, 3, 5])
  const ids = Array.from({ length: size }, (_, at) => at + 1)
  const reconfigures = draw.chance(0.35)
  const extra = createRandom(`extra ${seed}`)
  const cluster = new Cluster(
    seed,
    ids,
    {
      preVote: draw.chance(0.7),
      checkQuorum: draw.chance(0.7),
      asyncStorageWrites: draw.chance(0.4),
      messageBytesMax: draw.pick([0, 40, 1024]),
      inflightMessagesMax: draw.pick([1, 3, 256]),
      stepDownOnRemoval: draw.chance(0.5),
      promoteLearners: extra.chance(0.3),
      leaderLossHint: extra.chance(0.3),
      createNode,
    },
    confState(reconfigures ? ids.slice(0, size - 1) : ids),
  )
  const faults = {
    drop: draw.pick([0, 0.05, 0.3]),
    duplicate: draw.pick([0, 0.05, 0.2]),
    reorder: draw.pick([0, 0.2, 1]),
    crash: draw.pick([0, 0.004, 0.02]),
    cut: draw.pick([0, 0.004, 0.02]),
    compact: draw.pick([0, 0.01, 0.03]),
    slowDisk: draw.pick([0.2, 0.5, 1]),
    reconfigure: reconfigures ? 0.02 : 0,
  }
  const operations = 1500
  for (let at = 0; at < operations; at++) randomOperation(cluster, ids, faults, at)
  recover(cluster, ids)
  return { commits: cluster.commitMax, reads: cluster.readsAnswered, snapshots: cluster.snapshotsInstalled, terms: cluster.leaders.size }
}

type Faults = {
  drop: number
  duplicate: number
  reorder: number
  crash: number
  cut: number
  compact: number
  slowDisk: number
  reconfigure: number
}

function randomOperation(cluster: Cluster, ids: readonly NodeId[], faults: Faults, at: number): void {
  const { random } = cluster
  const id = random.pick(ids)
  const member = cluster.member(id)
  if (!member.node) {
    if (random.chance(0.05)) cluster.start(id)
    return
  }
  if (random.chance(faults.crash)) {
    cluster.crash(id)
    for (const other of ids) cluster.act(other, (node) => node.leaderLost(id))
    return
  }
  if (random.chance(faults.cut)) return cutSomething(cluster, ids)
  if (random.chance(faults.compact)) return cluster.compact(id, random.below(5))
  if (random.chance(faults.reconfigure)) return cluster.act(id, (node) => void node.proposeConfigChange(someChange(cluster, ids, member)))
  const roll = random.float()
  if (roll < 0.1) cluster.act(id, (node) => node.tick())
  else if (roll < 0.16) cluster.propose(id, `p${at}`)
  else if (roll < 0.19) cluster.read(id, `r${at}`)
  else if (roll < 0.195) cluster.act(id, (node) => node.campaign())
  else if (roll < 0.2) cluster.act(id, (node) => node.transferLeadership(random.pick(ids)))
  else if (roll < 0.55) work(cluster, id, faults)
  else deliverSomething(cluster, faults)
}

function work(cluster: Cluster, id: NodeId, faults: Faults): void {
  cluster.take(id)
  if (cluster.random.chance(faults.slowDisk)) cluster.persist(id)
  if (cluster.random.chance(faults.slowDisk)) cluster.apply(id)
}

function deliverSomething(cluster: Cluster, faults: Faults): void {
  const { random, network } = cluster
  if (network.length === 0) return
  const at = random.chance(faults.reorder) ? random.below(network.length) : 0
  if (random.chance(faults.drop) || network.length > 500) {
    const [lost] = network.splice(at, 1)
    if (lost?.type === 'snapshot') cluster.act(lost.from, (node) => node.reportSnapshot(lost.to, false))
    return
  }
  cluster.deliver(at, { keep: random.chance(faults.duplicate) })
}

function cutSomething(cluster: Cluster, ids: readonly NodeId[]): void {
  const { random, cut } = cluster
  cut.clear()
  const kind = random.below(4)
  if (kind === 0) return
  const island = random.shuffle(ids).slice(0, 1 + random.below(ids.length - 1))
  for (const from of ids)
    for (const to of ids) {
      const crossing = island.includes(from) !== island.includes(to)
      if (kind === 1 ? crossing : kind === 2 ? crossing && island.includes(from) : from !== to && random.chance(0.3))
        cut.add(`${from}>${to}`)
    }
}

function someChange(cluster: Cluster, ids: readonly NodeId[], member: Member): ConfigChange {
  const { random } = cluster
  if (member.machine.members.votersOutgoing.length > 0 && random.chance(0.7)) return { transition: 'auto', changes: [] }
  const changes = random
    .shuffle(ids)
    .slice(0, random.pick([1, 1, 2, 3]))
    .map((id) => ({ type: random.pick(['addVoter', 'addVoter', 'addVoter', 'addLearner', 'remove'] as const), id }))
  return { transition: random.pick(['auto', 'auto', 'jointImplicit', 'jointExplicit'] as const), changes }
}

/** Ends all faults. Within 400 ticks, the cluster must elect a leader, apply a new write on every member and serve a read. */
function recover(cluster: Cluster, ids: readonly NodeId[]): void {
  cluster.cut.clear()
  for (const id of ids) if (!cluster.member(id).node) cluster.start(id)
  const mark = 'after the faults'
  const answeredBefore = cluster.readsAnswered
  let proposed = 0
  for (let tick = 0; tick < 400; tick++) {
    for (const id of ids) cluster.act(id, (node) => node.tick())
    cluster.stabilize()
    const leader = cluster.leaderNow
    if (!leader) continue
    const { members } = leader.machine
    if (members.votersOutgoing.length > 0 && !members.autoLeave) {
      cluster.act(leader.id, (node) => void node.proposeConfigChange({ transition: 'auto', changes: [] }))
      continue
    }
    if (!isVoter(members, leader.id)) {
      // A removed leader keeps leading until another is elected, so stop it as an operator would.
      cluster.crash(leader.id)
      cluster.stabilize()
      continue
    }
    if (proposed++ % 20 === 0) cluster.propose(leader.id, mark)
    cluster.read(leader.id, `after ${tick}`)
    cluster.stabilize()
    const group = memberIds(members)
      .map((id) => cluster.member(id))
      .filter((member) => member.node !== undefined)
    const converged = group.every((member) => member.machine.data.includes(mark) && member.machine.applied === leader.machine.applied)
    if (!converged || cluster.readsAnswered === answeredBefore) continue
    for (const member of group)
      must(member.machine.data.join() === leader.machine.data.join(), `members ${member.id} and ${leader.id} have different states`)
    return
  }
  const all = [...cluster.members.values()].map((member) => {
    const status = member.node?.status()
    return JSON.stringify({ ...status, progress: [...(status?.progress ?? [])], applied: member.machine.applied })
  })
  must(false, `the cluster did not recover after the faults stopped:\n${all.join('\n')}`)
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
  const totals: Totals = { commits: 0, reads: 0, snapshots: 0, terms: 0 }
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
