/**
 * Figure 8 of the Raft paper (Ongaro and Ousterhout, 2014, section 5.4.2): an entry from an earlier term is stored on a majority and is
 * still lost. Five members run the real Raft core, and a script decides which messages are delivered.
 */
import { createRaftMonitor } from '../chaos/invariants/raft.js'
import type { Message } from '../raft/types.js'
import { loadComponents } from '../sim/mutants/load.js'
import type { ScenarioContext } from '../sim/scenario-context.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { startActors } from './actors.js'
import { type Checker, createChecker, type Lesson } from './lesson.js'
import { type MemberProtocol, memberOf, nameOf } from './raft-member.js'

const ids = [1, 2, 3, 4, 5]
const mutants = ['commit-old-term-by-counting']

export const figure8: Lesson = {
  name: 'figure-8',
  title: 'Figure 8 of the Raft paper',
  bug: { name: 'commit-old-term-by-counting', about: 'a leader commits an entry from an earlier term as soon as a majority has it' },
  question: 'In (c), three of five members have stored the term 2 entry. Which member can still be elected without it, and why?',
  hints: ['run-to call deliver message append to 3', 'state s1', 'state s3', 'run-to violation', 'state s5'],
  repair:
    'A leader counts replicas only for entries from its own term. Earlier entries are committed along with those, because a candidate that lacks them can no longer win (section 5.4.2).',
  topology: 'none',
  mutants,
  seed: '1',
  diagram: { actors: ids.map(nameOf), types: ['call'], methods: ['raft'], without: /Response/ },
  async run(sim, { buggy }) {
    const components = await loadComponents(buggy ? mutants : [])
    await startActors(sim, Object.fromEntries(ids.map((id) => [nameOf(id), memberOf(id, components)])))
    const checker = createChecker(sim)
    const director = directorOf(sim, checker)
    await runFigure(director)
    mustHold(checker.violations)
  },
}

/** Steps (a) to (d) of the figure. */
async function runFigure({ elect, member, deliver, crash, start }: Director): Promise<void> {
  // (a) s1 leads term 2, and replicates its entry only to s2.
  await elect(1, [2, 3, 4, 5])
  await deliver('append', 1, 2)
  await deliver('appendResponse', 2, 1)
  await crash(1)
  // (b) s5 leads term 3 with the votes of s3 and s4. Its own entry is not replicated.
  await elect(5, [3, 4])
  await crash(5)
  // (c) s1 restarts and leads term 4. It continues to replicate its term 2 entry, which reaches s3.
  await start(1)
  await elect(1, [2, 3, 4])
  // Its own term 4 entry reaches at most s2.
  await deliver('append', 1, 2)
  await deliver('appendResponse', 2, 1)
  await deliver('append', 1, 3)
  await deliver('appendResponse', 3, 1)
  await deliver('append', 1, 3)
  await deliver('appendResponse', 3, 1)
  await member(1).call('drop', {})
  await crash(1)
  await crash(2)
  // (d) s5 restarts. Its last entry, from term 3, is newer than those of s3 and s4, so it is elected and overwrites theirs.
  await start(5)
  await elect(5, [3, 4])
  for (let round = 0; round < 4; round++)
    for (const id of [3, 4]) {
      await deliver('append', 5, id)
      await deliver('appendResponse', id, 5)
    }
}

interface Director {
  member(id: number): ReturnType<typeof memberRef>
  crash(id: number): Promise<void>
  start(id: number): Promise<void>
  /** Delivers the messages of this type that `from` has queued for `to`. */
  deliver(message: Message['type'], from: number, to: number): Promise<void>
  /** Makes a member campaign until it leads. Only `voters` receive its vote requests. */
  elect(id: number, voters: readonly number[]): Promise<void>
}

const memberRef = (sim: ScenarioContext, id: number) => sim.context.actor<MemberProtocol>(nameOf(id))

/** Each campaign raises the term by one, and a member is at most two terms behind. */
const campaignsMax = 3

function directorOf(sim: ScenarioContext, checker: Checker): Director {
  const monitor = createRaftMonitor()
  const member = (id: number) => memberRef(sim, id)
  const look = async (...members: readonly number[]): Promise<void> => {
    for (const id of members)
      for (const { timeMs: _, ...found } of monitor.observe(await member(id).call('look', {}))) checker.report(found, nameOf(id))
  }
  const deliver: Director['deliver'] = async (message, from, to) => {
    await member(from).call('deliver', { message, to })
    await look(from, to)
  }
  return {
    member,
    deliver,
    async crash(id) {
      await member(id).call('crash', {})
      sim.recordFault(nameOf(id), 'power failure')
    },
    async start(id) {
      await member(id).call('start', {})
      sim.recordFault(nameOf(id), 'over: power failure')
    },
    async elect(id, voters) {
      for (let campaigns = 0; campaigns < campaignsMax; campaigns++) {
        await member(id).call('campaign', {})
        for (const voter of voters) await deliver('vote', id, voter)
        for (const voter of voters) await deliver('voteResponse', voter, id)
        await member(id).call('drop', { message: 'vote' })
        if ((await member(id).call('look', {})).role === 'leader') return
      }
    },
  }
}
