/**
 * The Raft monitor reports nothing for clusters of the real core under random faults, and each invariant detects its planted violation.
 *
 *   CHECK_SEED=7 node dist/test/faults/verdicts/invariants/raft.test.js    replay one seed
 */
import t from 'tap'
import { createRandom } from '../../../../src/base/random.js'
import { type Member, RaftGroup } from '../../../../src/cluster/sim/scenarios/raft/group.js'
import { createRaftMonitor, type RaftEntry, type RaftObservation, raftInvariants } from '../../../../src/faults/verdicts/invariants/raft.js'

const only = process.env['CHECK_SEED']
const seeds = only === undefined ? Array.from({ length: 25 }, (_, at) => at + 1) : [Number(only)]
const decoder = new TextDecoder()

/** Builds an observation of a member of the test cluster. */
function observe(member: Member, incarnation: number, timeMs: number): RaftObservation | undefined {
  const state = member.node?.inspect()
  if (!state) return undefined
  const { log, members } = state
  const disk = member.disk.initialState().hardState
  const entries = log.slice(log.firstIndex, log.lastIndex + 1, Number.POSITIVE_INFINITY) ?? []
  const snapshot = member.disk.snapshot()
  return {
    timeMs,
    id: member.id,
    incarnation,
    role: state.role,
    term: state.term,
    vote: state.vote,
    commit: log.committed,
    applied: member.machine.applied,
    firstIndex: log.firstIndex,
    lastIndex: log.lastIndex,
    entries: entries.map(({ index, term, type, data }) => ({ index, term, hash: `${type} ${decoder.decode(data)}` })),
    ...(log.term(log.firstIndex - 1) === undefined ? {} : { previousTerm: log.term(log.firstIndex - 1) as number }),
    stateHash: member.machine.data.join(),
    ...(snapshot ? { snapshot: { index: Math.min(snapshot.index, member.machine.applied), term: snapshot.term } } : {}),
    durable: { lastIndex: member.disk.lastIndex(), term: disk.term, vote: disk.vote },
    voters: [members.voters, members.votersOutgoing],
    match: Object.fromEntries([...state.progress].map(([id, { match }]) => [id, match])),
  }
}

/** Makes random steps in a cluster and observes it after each. `tamper` alters the observations. */
function run(seed: number, tamper: (seen: RaftObservation) => RaftObservation = (seen) => seen) {
  const random = createRandom(`raft ${seed}`)
  const ids = [1, 2, 3]
  const cluster = new RaftGroup(seed, ids)
  const monitor = createRaftMonitor()
  const starts = new Map(ids.map((id) => [id, 1]))
  let commits = 0
  for (let at = 0; at < 600; at++) {
    const id = random.pick(ids)
    const { node } = cluster.member(id)
    if (!node) {
      if (random.chance(0.2)) {
        cluster.start(id)
        starts.set(id, (starts.get(id) ?? 0) + 1)
      }
    } else {
      const dice = random.float()
      if (dice < 0.01) cluster.crash(id)
      else if (dice < 0.11) cluster.act(id, (node) => node.tick())
      else if (dice < 0.2) cluster.propose(id, `p${at}`)
      else if (dice < 0.22) cluster.compact(id, 2)
      else if (dice < 0.24) cluster.act(id, (node) => node.campaign())
      else if (dice < 0.55) cluster.settle(id)
      else if (cluster.network.length > 0) cluster.deliver(random.below(Math.min(3, cluster.network.length)), { keep: random.chance(0.05) })
    }
    for (const member of cluster.members.values()) {
      const seen = observe(member, starts.get(member.id) ?? 1, at)
      if (seen) monitor.observe(tamper(seen))
    }
    commits = cluster.commitMax
  }
  return { violations: monitor.violations, commits }
}

t.test('clusters of the real core violate no invariant', async (t) => {
  let commits = 0
  for (const seed of seeds) {
    const result = run(seed)
    commits += result.commits
    if (result.violations.length > 0) t.fail(`seed ${seed}: ${JSON.stringify(result.violations[0])}`)
  }
  t.ok(commits > seeds.length * 5, `${commits} entries committed`)
})

t.test('a member with a corrupted entry is detected in every run', async (t) => {
  let caught = 0
  for (const seed of seeds) {
    const random = createRandom(`tamper ${seed}`)
    const victim = random.between(1, 3)
    // Corrupt one entry of this member. That is a violation only if another member also shows the entry.
    const shown = { spoiled: new Set<number>(), others: new Set<number>() }
    const { violations } = run(seed, (seen) => {
      const third = seen.entries?.find(({ index }) => index === 3)
      if (third) shown[seen.id === victim ? 'spoiled' : 'others'].add(third.term)
      if (seen.id !== victim) return seen
      return { ...seen, entries: (seen.entries ?? []).map((entry) => (entry.index === 3 ? { ...entry, hash: 'spoiled' } : entry)) }
    })
    if (![...shown.spoiled].some((term) => shown.others.has(term))) continue
    if (violations.some(({ invariant }) => invariant === 'LogMatching')) caught++
    else t.fail(`seed ${seed}: not detected`)
  }
  if (only === undefined) t.ok(caught > seeds.length / 2, `${caught} caught`)
})

const entry = (index: number, term: number, hash = `e${index}/${term}`): RaftEntry => ({ index, term, hash })
const member = (id: number, fields: Partial<RaftObservation> = {}): RaftObservation => ({
  timeMs: 0,
  id,
  role: 'follower',
  term: 1,
  commit: 0,
  applied: 0,
  firstIndex: 1,
  lastIndex: fields.entries?.at(-1)?.index ?? 0,
  ...fields,
})
const log = [entry(1, 1), entry(2, 1)]
const synced = { lastIndex: 2, term: 1, vote: 0 }

/** For each invariant, a valid sequence of observations and a violating one. */
const planted: Readonly<
  Record<string, { readonly right: readonly RaftObservation[]; readonly wrong: readonly RaftObservation[]; readonly says: RegExp }>
> = {
  ElectionSafety: {
    right: [member(1, { role: 'leader' }), member(2, { role: 'leader', term: 2 })],
    wrong: [member(1, { role: 'leader' }), member(2, { role: 'leader' })],
    says: /is leader of term 1, but so is replica 1/,
  },
  LeaderAppendOnly: {
    right: [member(1, { role: 'leader', entries: log }), member(1, { term: 2, entries: [entry(1, 1)] })],
    wrong: [member(1, { role: 'leader', entries: log }), member(1, { role: 'leader', entries: [entry(1, 1)] })],
    says: /last log index decreased from 2 to 1/,
  },
  LogMatching: {
    right: [member(1, { entries: log }), member(2, { entries: [entry(1, 1), entry(2, 2)], term: 2 })],
    wrong: [member(1, { entries: log, previousTerm: 0 }), member(2, { entries: [entry(2, 1)], previousTerm: 2 })],
    says: /entry 2 of term 1 follows term 2, but on replica 1 it follows term 1/,
  },
  LeaderCompleteness: {
    right: [member(1, { entries: log, commit: 2 }), member(2, { role: 'leader', term: 2, entries: [...log, entry(3, 2)] })],
    wrong: [member(1, { entries: log, commit: 2 }), member(2, { role: 'leader', term: 2, entries: [entry(1, 1), entry(2, 2)] })],
    says: /is leader of term 2 without entry 2, which replica 1 committed in term 1/,
  },
  StateMachineSafety: {
    right: [member(1, { entries: log, commit: 2 }), member(2, { entries: log, commit: 2, applied: 2, stateHash: 'x' })],
    wrong: [
      member(1, { entries: log, commit: 2, applied: 2, stateHash: 'x' }),
      member(2, { entries: log, commit: 2, applied: 2, stateHash: 'y' }),
    ],
    says: /state at index 2 differs from replica 1/,
  },
  CommittedIsDurable: {
    right: [
      member(2, { entries: log, durable: synced }),
      member(3, { durable: { ...synced, lastIndex: 0 } }),
      member(1, { role: 'leader', entries: log, commit: 2, durable: synced, voters: [[1, 2, 3]] }),
    ],
    wrong: [
      member(2, { durable: { ...synced, lastIndex: 1 } }),
      member(3, { durable: { ...synced, lastIndex: 0 } }),
      member(1, { role: 'leader', entries: log, commit: 2, durable: synced, voters: [[1, 2, 3]] }),
    ],
    says: /committed entry 2, which only 1 of 3 voters have on disk/,
  },
  VoteOnce: {
    right: [member(1, { vote: 2 }), member(1, { incarnation: 2, vote: 3 }), member(1, { incarnation: 2, term: 2, vote: 2 })],
    wrong: [member(1, { durable: { ...synced, vote: 2 } }), member(1, { incarnation: 2, durable: { ...synced, vote: 3 } })],
    says: /voted for both replica 2 and replica 3 in term 1/,
  },
  MonotoneTerm: {
    right: [member(1, { term: 3, durable: { ...synced, term: 2 } }), member(1, { term: 2, incarnation: 2 })],
    wrong: [member(1, { term: 3, durable: { ...synced, term: 3 } }), member(1, { term: 2, incarnation: 2 })],
    says: /term decreased from 3 to 2/,
  },
  MonotoneCommit: {
    right: [member(1, { entries: log, commit: 2 }), member(1, { entries: log, commit: 0, incarnation: 2 })],
    wrong: [member(1, { entries: log, commit: 2 }), member(1, { entries: log, commit: 1 })],
    says: /commit index decreased from 2 to 1/,
  },
  AppliedWithinCommit: {
    right: [member(1, { entries: log, commit: 2, applied: 2, snapshot: { index: 1, term: 1 } })],
    wrong: [member(1, { entries: log, commit: 1, applied: 2 })],
    says: /applied index 2 exceeds commit index 1/,
  },
  MatchWithinLog: {
    right: [member(1, { role: 'leader', entries: log, match: { 2: 2 } })],
    wrong: [member(1, { role: 'leader', entries: log, match: { 2: 3 } })],
    says: /match index 3 for replica 2 exceeds last log index 2/,
  },
}

t.test('each invariant detects its planted violation and accepts the valid sequence', async (t) => {
  t.same(Object.keys(planted).sort(), raftInvariants.map(({ name }) => name).sort())
  for (const [name, { right, wrong, says }] of Object.entries(planted)) {
    const check = (all: readonly RaftObservation[]) => {
      const monitor = createRaftMonitor()
      for (const seen of all) monitor.observe(seen)
      return monitor.violations
    }
    t.same(check(right), [], `${name}: the valid sequence`)
    const found = check(wrong).find(({ invariant }) => invariant === name)
    t.match(found?.message ?? 'nothing', says, name)
  }
  const monitor = createRaftMonitor()
  monitor.observe(member(1, { entries: log, commit: 2 }))
  const [first] = monitor.observe(member(2, { entries: [entry(1, 1), entry(2, 1, 'other')], commit: 2, timeMs: 9 }))
  t.match(first, { invariant: 'LogMatching', objects: ['replica 2'], timeMs: 9 })
  t.match(monitor.violations[1], { invariant: 'StateMachineSafety', message: /committed entry 2 of term 1, .* with different content/ })
})
