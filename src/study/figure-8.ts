/**
 * Figure 8 of the Raft paper (Ongaro and Ousterhout, 2014, section 5.4.2): an entry of an earlier term lies on a majority, and is lost
 * all the same. Five members with the real core of Raft, and a director who decides what arrives.
 */
import { createRaftMonitor } from '../chaos/invariants/raft.js'
import type { Message } from '../raft/types.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import type { Stagehand } from '../sim/stagehand.js'
import { enter } from './actors.js'
import { createJudge, type Judge, type Lesson } from './lesson.js'
import { type MemberProtocol, memberOf, nameOf } from './raft-member.js'

const ids = [1, 2, 3, 4, 5]

export const figure8: Lesson = {
  name: 'figure-8',
  title: 'Figure 8 of the Raft paper',
  bug: { name: 'commit-old-term-by-counting', about: 'a leader commits an entry from an earlier term as soon as a majority has it' },
  question: 'In (c), three of five members have stored the term 2 entry. Which member can still be elected without it, and why?',
  hints: ['run-to call deliver message append to 3', 'state s1', 'state s3', 'run-to violation', 'state s5'],
  repair:
    'A leader counts replicas only for entries from its own term. Earlier entries are committed along with those, because a candidate that lacks them can no longer win (section 5.4.2).',
  cast: 'none',
  seed: '1',
  diagram: { actors: ids.map(nameOf), types: ['call'], methods: ['raft'], without: /Response/ },
  async play(hand, { buggy }) {
    await enter(hand, Object.fromEntries(ids.map((id) => [nameOf(id), memberOf(id, buggy ? ['commit-old-term-by-counting'] : [])])))
    const judge = createJudge(hand)
    const director = directorOf(hand, judge)
    await tell(director)
    mustHold(judge.violations)
  },
}

/** The story, (a) to (d) as the paper has them. */
async function tell({ elect, member, deliver, crash, start }: Director): Promise<void> {
  // (a) s1 leads term 2; its entry reaches s2 alone.
  await elect(1, [2, 3, 4, 5])
  await deliver('append', 1, 2)
  await deliver('appendResponse', 2, 1)
  await crash(1)
  // (b) s5 leads term 3 by the votes of s3 and s4. Its own entry reaches nobody.
  await elect(5, [3, 4])
  await crash(5)
  // (c) s1 is back and leads term 4. It goes on giving its entry of term 2 away: s3 has it, too.
  await start(1)
  await elect(1, [2, 3, 4])
  // What it proposes in term 4 itself gets to s2 at most.
  await deliver('append', 1, 2)
  await deliver('appendResponse', 2, 1)
  await deliver('append', 1, 3)
  await deliver('appendResponse', 3, 1)
  await deliver('append', 1, 3)
  await deliver('appendResponse', 3, 1)
  await member(1).call('drop', {})
  await crash(1)
  await crash(2)
  // (d) s5 is back. Its last entry is of term 3, newer than that of s3 and s4: it is elected, and its entry replaces theirs.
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
  /** Lets what is at the gate of `from` for `to` pass. */
  deliver(message: Message['type'], from: number, to: number): Promise<void>
  /** Has it campaign, again after each refusal, until it leads; it asks these alone. */
  elect(id: number, voters: readonly number[]): Promise<void>
}

const memberRef = (hand: Stagehand, id: number) => hand.context.actor<MemberProtocol>(nameOf(id))

/** Campaigns before it is given up: each raises the term by one, and two terms went by at most. */
const campaignsMax = 3

function directorOf(hand: Stagehand, judge: Judge): Director {
  const monitor = createRaftMonitor()
  const member = (id: number) => memberRef(hand, id)
  const look = async (...members: readonly number[]): Promise<void> => {
    for (const id of members)
      for (const { timeMs: _, ...found } of monitor.observe(await member(id).call('look', {}))) judge.broken(found, nameOf(id))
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
      hand.recordFault(nameOf(id), 'power failure')
    },
    async start(id) {
      await member(id).call('start', {})
      hand.recordFault(nameOf(id), 'over: power failure')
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
