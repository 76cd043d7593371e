/** The grader of docs/study/labs/paxos.md. */

import { supervisor } from '../user-actors/definition.js'
import type { FaultBudget, Heal, System } from '../user-actors/types.js'
import { withDeadline } from './deadline.js'
import { ask, castOnly, defineLab, type Lab, type LabTest } from './lab.js'
import { longMs, outwait } from './long-wait.js'
import { runWithOldCopies } from './old-copies.js'
import { acceptors, hostileMs, proposers, runAgainstPaxos } from './paxos-adversary.js'
import { withShortTimeouts } from './short-timeouts.js'
import { runWithStragglers } from './stragglers.js'
import { violation } from './violation.js'

const fruits = ['apple', 'cherry', 'fig', 'lime', 'pear', 'plum']

/** Has the proposers propose at the same time. Throws as soon as a result is wrong. */
type Propose = (...names: string[]) => Promise<unknown>

function proposing(system: System, timeoutMs?: number): Propose {
  // Each run has other values, so neither a constant nor their order can stand in for agreement.
  const values = system.random.shuffle(fruits)
  const proposed: unknown[] = []
  let first: { readonly name: string; readonly value: unknown } | undefined
  const propose = async (name: string): Promise<void> => {
    const own = values[proposers.indexOf(name)]
    proposed.push(own)
    const value = await ask(system, name, 'propose', own, timeoutMs)
    if (!proposed.includes(value)) throw violation(`Validity: ${name} returned ${JSON.stringify(value)}, which nobody proposed`, [name])
    first ??= { name, value }
    if (first.value !== value)
      throw violation(`Agreement: ${first.name} returned "${first.value}", but ${name} returned "${value}"`, [first.name, name])
  }
  return (...names) => Promise.all(names.map(propose))
}

/** Cuts a group off from all other actors. */
const isolate = (system: System, group: readonly string[]): Promise<Heal> =>
  system.partition(
    group,
    [...proposers, ...acceptors].filter((name) => !group.includes(name)),
  )

async function inTurn(system: System): Promise<void> {
  const propose = proposing(system)
  for (const name of system.random.shuffle(proposers)) await propose(name)
}

/** Each proposer reaches two acceptors, and nobody else. At times the last reaches nobody at first. */
async function withMajorities(system: System): Promise<void> {
  const propose = proposing(system)
  for (const [i, name] of system.random.shuffle(proposers).entries()) {
    const heal = await isolate(system, [name, ...acceptors.toSpliced(i, 1)])
    const reconnect = i === 2 && system.random.chance(0.3) ? await isolate(system, [name]) : undefined
    await Promise.all([propose(name), reconnect && system.sleep(1_000).then(reconnect)])
    await heal()
  }
}

const together =
  (count: number, timeoutMs?: number) =>
  (system: System): Promise<unknown> =>
    proposing(system, timeoutMs)(...system.random.shuffle(proposers).slice(0, count))

/** The search chooses when each of the first proposers starts. After a pause, any other one asks a majority that the search chooses. */
async function whenChosen(system: System, first: readonly string[], pauseMs = 0): Promise<void> {
  const propose = proposing(system)
  await Promise.all(first.map((name) => system.choose([`${name} proposes`], { withinMs: 1_000 }).then(() => propose(name))))
  const last = proposers.find((name) => !first.includes(name))
  if (!last) return
  if (pauseMs > 0) await outwait(system, pauseMs)
  const options = acceptors.map((name) => `${last} proposes without ${name}`)
  const absent = options.indexOf(await system.choose(options, { withinMs: 1_000 }))
  await isolate(system, [last, ...acceptors.toSpliced(absent, 1)])
  await propose(last)
}

const test = (
  name: string,
  search: Omit<LabTest, 'name' | 'system'>,
  faults: FaultBudget,
  scenario: (system: System) => unknown,
): LabTest => ({
  name,
  ...search,
  system: ({ proposer, acceptor }) => ({
    root: supervisor(
      {
        ...Object.fromEntries(
          proposers.map((one, i) => [
            one,
            castOnly(withDeadline(proposer, 'propose', 10_000 + (faults.longestMs ?? 0)), {
              config: { id: i + 1, proposers: 3, acceptors },
            }),
          ]),
        ),
        ...Object.fromEntries(acceptors.map((one) => [one, castOnly(acceptor)])),
      },
      { maxRestarts: 10 + (faults.crashes ?? 0) },
    ),
    faults: { ...faults, crashable: acceptors },
    scenario,
  }),
})

export const paxos: Lab = defineLab({
  name: 'paxos',
  title: 'Single-decree Paxos',
  goal: 'Have three proposers agree on one value, whatever the network does.',
  exports: ['proposer', 'acceptor'],
  tests: [
    test('one proposer after another', { points: 10, seeds: 20 }, {}, inTurn),
    test('a different acceptor is unreachable each time', { points: 10, seeds: 40 }, { drops: 2 }, withMajorities),
    test('competing proposers', { points: 10, seeds: 100 }, {}, together(3)),
    test('lost and late messages', { points: 10, seeds: 100 }, { drops: 2, reorders: 1, delays: 3 }, together(2)),
    test('repeated messages', { points: 5, seeds: 100 }, { duplicates: 4 }, together(2)),
    test('acceptors crash', { points: 10, seeds: 100 }, { crashes: 2 }, together(2)),
    test(
      'interrupted ballots',
      { points: 20, seeds: 30, runner: runAgainstPaxos },
      { drops: 5_000, duplicates: 100, reorders: 1_000, delays: 1_000, crashes: 30, longestMs: hostileMs, optional: ['drops'] },
      together(3, 600_000),
    ),
    test(
      'proposals at any time',
      { points: 10, seeds: 600, runner: runWithStragglers },
      { drops: 3, duplicates: 20, reorders: 20, delays: 20, crashes: 2 },
      (system) => whenChosen(system, system.random.shuffle(proposers).slice(system.random.pick([0, 1, 1]))),
    ),
    withShortTimeouts(
      test('very old copies', { points: 5, seeds: 400, runner: runWithOldCopies }, { duplicates: 20, longestMs: longMs }, (system) =>
        whenChosen(system, system.random.shuffle(proposers).slice(1), longMs),
      ),
    ),
    test(
      'systematic search of a short run',
      { points: 10, seeds: 1, systematic: { deviations: 2, steps: 200_000 } },
      { drops: 2, duplicates: 1, reorders: 4, delays: 2, crashes: 2 },
      (system) => whenChosen(system, ['p1', 'p2']),
    ),
  ],
})
