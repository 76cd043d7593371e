/** The grader of docs/study/labs/paxos.md. */
import { supervisor } from '../../user-actors/definition.js'
import type { FaultBudget, System } from '../../user-actors/types.js'
import { ask, castOnly, type Lab, type LabTest } from './lab.js'

const acceptors = ['a1', 'a2', 'a3']
const values: Readonly<Record<string, string>> = { p1: 'apple', p2: 'pear', p3: 'plum' }

/** Has the proposers propose at the same time. Throws as soon as a result is wrong. */
type Propose = (...proposers: string[]) => Promise<unknown>

function proposing(system: System): Propose {
  const proposed: unknown[] = []
  let first: { readonly name: string; readonly value: unknown } | undefined
  const propose = async (name: string): Promise<void> => {
    proposed.push(values[name])
    const value = await ask(system, name, 'propose', values[name])
    if (!proposed.includes(value)) throw new Error(`Validity: ${name} returned ${JSON.stringify(value)}, which nobody proposed`)
    first ??= { name, value }
    if (first.value !== value) throw new Error(`Agreement: ${first.name} returned "${first.value}", but ${name} returned "${value}"`)
  }
  return (...proposers) => Promise.all(proposers.map(propose))
}

const test = (
  name: string,
  { points, seeds }: Pick<LabTest, 'points' | 'seeds'>,
  faults: FaultBudget,
  scenario: (propose: Propose, system: System) => Promise<unknown>,
): LabTest => ({
  name,
  points,
  seeds,
  system: ({ proposer, acceptor }) => ({
    root: supervisor({
      ...Object.fromEntries(
        Object.keys(values).map((one, i) => [one, castOnly(proposer, { config: { id: i + 1, proposers: 3, acceptors } })]),
      ),
      ...Object.fromEntries(acceptors.map((one) => [one, castOnly(acceptor)])),
    }),
    faults: { ...faults, crashable: acceptors },
    scenario: (system) => scenario(proposing(system), system),
  }),
})

export const paxos: Lab = {
  name: 'paxos',
  title: 'Single-decree Paxos',
  exports: ['proposer', 'acceptor'],
  tests: [
    test('one proposer after another', { points: 10, seeds: 20 }, {}, async (propose) => {
      for (const name of ['p2', 'p1', 'p3']) await propose(name)
    }),
    test('a different acceptor is unreachable each time', { points: 10, seeds: 60 }, { drops: 3 }, async (propose, system) => {
      for (const [i, name] of Object.keys(values).entries()) {
        const heal = await system.partition(acceptors[i] as string, Object.keys(values))
        await propose(name)
        await heal()
      }
    }),
    test('competing proposers', { points: 20, seeds: 500 }, {}, (propose) => propose('p1', 'p2', 'p3')),
    test('lost and late messages', { points: 20, seeds: 500 }, { drops: 2, reorders: 1, delays: 3 }, (propose) => propose('p1', 'p2')),
    test('repeated messages', { points: 20, seeds: 1_000 }, { duplicates: 4 }, (propose) => propose('p1', 'p2')),
    test('acceptors crash', { points: 20, seeds: 800 }, { crashes: 2 }, (propose) => propose('p1', 'p2')),
  ],
}
