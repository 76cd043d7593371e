/** The grader of docs/study/labs/exactly-once.md. */

import { supervisor } from '../user-actors/definition.js'
import type { FaultBudget, System } from '../user-actors/types.js'
import { retryAfterBurst } from './burst.js'
import { withDeadline } from './deadline.js'
import { runWithEchoes } from './echoes.js'
import { appendOnlyText, castOnly, chosenRequests, defineLab, type Lab, type LabTest, outage, requests } from './lab.js'
import { longMs, outwait } from './long-wait.js'
import { runWithRareCrashes } from './rare-crashes.js'
import { withShortTimeouts } from './short-timeouts.js'
import { runWithStragglers } from './stragglers.js'

type Scenario = (system: System) => Promise<void>

/** `work` has each client's letters. A letter repeats, so that equal operations cannot be taken for one. */
const scripted =
  (work: Readonly<Record<string, string>>, outageChance = 0): Scenario =>
  async (system) => {
    // A long run shows a server that remembers only a few requests, or that compares their numbers as text.
    const repeats = system.random.chance(0.1) ? 4 : 1
    if (outageChance > 0 && system.random.chance(outageChance)) void outage(system, 'c1', 'server')
    await Promise.all(Object.entries(work).map(([one, letters]) => requests(system, one, letters.repeat(repeats))))
  }

const chosen =
  (first: string, second: string): Scenario =>
  async (system) => {
    await Promise.all([chosenRequests(system, 'c1', first), chosenRequests(system, 'c2', second)])
  }

const oldestCopyMs = 15_000

/** Old copies meet a server that has had much time, or many requests, to forget their originals. */
async function withLongGap(system: System): Promise<void> {
  const { random } = system
  await chosen('aa', 'x')(system)
  await requests(system, random.pick(['c1', 'c2']), 'n'.repeat(random.pick([0, 0, 12, 40])))
  await outwait(system, oldestCopyMs)
  await chosen('b', 'y')(system)
}

/** One direction between c1 and the server is cut, while c2 works before and after any timeout. */
async function withLongOutage(system: System): Promise<void> {
  const { random } = system
  await chosen(random.pick(['', 'a']), '')(system)
  const heal = await (random.chance(0.75) ? system.drop('server', 'c1') : system.drop('c1', 'server'))
  const lateWork = async (): Promise<void> => {
    await Promise.all([chosenRequests(system, 'c2', 'x'), system.sleep(longMs - 500)])
    await chosenRequests(system, 'c2', 'y')
  }
  await Promise.all([chosenRequests(system, 'c1', 'ab'), lateWork(), system.sleep(longMs).then(heal)])
}

/** Enough appends for a server to compact what it stores. */
async function withManyAppends(system: System): Promise<void> {
  await Promise.all([requests(system, 'c1', 'a'.repeat(55)), requests(system, 'c2', 'x'.repeat(55))])
}

const test = (
  name: string,
  search: Omit<LabTest, 'name' | 'system'>,
  faults: FaultBudget,
  scenario: Scenario,
  deadlineMs?: number,
): LabTest => ({
  name,
  ...search,
  system: ({ client, server }) => ({
    root: supervisor({
      server: castOnly(server),
      c1: castOnly(withDeadline(client, 'request', deadlineMs)),
      c2: castOnly(withDeadline(client, 'request', deadlineMs)),
    }),
    faults: { ...faults, crashable: ['server'] },
    linearizable: appendOnlyText,
    async scenario(system) {
      await scenario(system)
      await requests(system, 'c1', '?')
    },
  }),
})

export const exactlyOnce: Lab = defineLab({
  name: 'exactly-once',
  title: 'Exactly-once RPC',
  goal: 'Make each request take effect once, despite lost messages and crashes.',
  exports: ['client', 'server'],
  tests: [
    test('two clients on a reliable network', { points: 20, seeds: 20 }, {}, scripted({ c1: 'aa', c2: 'xy' })),
    test('lost messages', { points: 15, seeds: 100 }, { drops: 4 }, (system) =>
      system.random.chance(0.9) ? scripted({ c1: 'aab' }, 0.1)(system) : retryAfterBurst(system, 'server'),
    ),
    test(
      'late and repeated messages',
      { points: 15, seeds: 200, runner: runWithEchoes },
      { duplicates: 12, reorders: 2, delays: 2 },
      scripted({ c1: 'aab', c2: 'x' }),
    ),
    test('server crashes', { points: 10, seeds: 200 }, { drops: 2, crashes: 2 }, scripted({ c1: 'aab', c2: 'xy' }, 0.1)),
    test(
      'all faults',
      { points: 5, seeds: 200 },
      { drops: 2, duplicates: 2, reorders: 2, delays: 1, partitions: 1, crashes: 1 },
      scripted({ c1: 'aab', c2: 'x?y' }, 0.1),
    ),
    test(
      'any operation at any time',
      { points: 10, seeds: 600, runner: runWithStragglers },
      { drops: 2, duplicates: 20, reorders: 20, delays: 20, crashes: 2 },
      chosen('aabc', 'axy'),
    ),
    test('a crash in a long run', { points: 5, seeds: 2, runner: runWithRareCrashes }, { crashes: 1 }, withManyAppends),
    withShortTimeouts(test('a long outage', { points: 5, seeds: 20 }, { crashes: 1 }, withLongOutage, 30_000)),
    withShortTimeouts(
      test(
        'very old copies',
        { points: 5, seeds: 8, systematic: { deviations: 1, steps: 60_000 } },
        { duplicates: 1, longestMs: oldestCopyMs },
        withLongGap,
      ),
    ),
    test(
      'systematic search of a short run',
      { points: 5, seeds: 1, systematic: { deviations: 3, steps: 150_000 } },
      { drops: 2, duplicates: 1, reorders: 4, delays: 2, crashes: 2 },
      chosen('aa', 'x'),
    ),
    test(
      'systematic search of longer runs',
      { points: 5, seeds: 20, systematic: { deviations: 1, steps: 15_000 } },
      { drops: 1, reorders: 10, delays: 2, crashes: 1 },
      chosen('aabc', 'axy'),
    ),
  ],
})
