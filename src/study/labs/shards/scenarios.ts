/** The scenarios of the shards lab. Most requests and moves concern the shard x, so that they overlap with each other and with faults. */
import type { Heal, Names, System } from '../../user-actors/types.js'
import { longMs, outwait } from '../long-wait.js'
import { clients, groups, ShardedStore } from './store.js'

type Scenario = (system: System) => Promise<void>

/** Starts a fault. */
type Trouble = (system: System) => Promise<Heal>

export const losing =
  (from: Names, to: Names): Trouble =>
  (system) =>
    system.drop(from, to)

interface Plan {
  readonly rounds: number
  /** Faults of which each round may start one. The fault lasts for a second. */
  readonly troubles?: readonly Trouble[]
  /** Whether some actors may learn of a configuration late, and a new configuration may come before the last move is complete. */
  readonly overlaps?: boolean
  /** The chance that a group crashes after a round, besides the crashes that the search chooses. */
  readonly killChance?: number
}

const moves = {
  'x moves': ['x'],
  'x and y move': ['x', 'y'],
  'x and z move': ['x', 'z'],
  'all shards move': ['x', 'y', 'z'],
  'y moves': ['y'],
  'no shard moves': [],
}

const latecomers = [[], [], ['g1'], ['g2'], ['c1'], ['g1', 'c1'], ['g2', 'c1']]

async function chosenMove(system: System, store: ShardedStore, late: readonly string[]): Promise<void> {
  store.move(moves[await system.choose(Object.keys(moves) as (keyof typeof moves)[], { withinMs: 300 })], late)
}

/**
 * Moves x to the other group. When this is repeated, x moves in the same direction again while messages of its earlier moves are still in
 * flight.
 */
async function bounce(system: System, store: ShardedStore, { troubles }: Pick<Plan, 'troubles'>): Promise<void> {
  // Lose the first attempt of the move, so that a late reply to an earlier move can be mistaken for the reply to this move.
  if (!troubles && system.random.chance(0.3)) void system.sleep(50).then(await system.partition('g1', 'g2'))
  store.move(['x'], troubles ? system.random.pick([['c1'], ['c1'], ...latecomers]) : [])
  await store.request('c2', 'appends c to x')
  if (troubles || system.random.chance(0.3)) await store.chosenRequest('c1', ['reads x', 'appends a to x'])
}

async function mixedRound(system: System, store: ShardedStore, { overlaps }: Plan): Promise<void> {
  const { random } = system
  const shard = random.pick(['x', 'x', 'x', 'y', 'z'])
  if (random.chance(0.7)) void store.chosenRequest('c1', [`appends a to ${shard}`, 'appends b to x', `reads ${shard}`])
  if (random.chance(0.5)) await system.sleep(10)
  await chosenMove(system, store, overlaps ? random.pick(latecomers) : [])
  if (!overlaps || random.chance(0.6)) {
    // If the old owner wrongly still serves the shard, the next request of c1 will not see this append.
    await store.chosenRequest('c2', [`appends c to ${shard}`, 'appends d to x'])
    const next = store.chosenRequest('c1', [`reads ${shard}`, `appends a to ${shard}`])
    if (random.chance(0.5)) await next
  }
  if (!overlaps) await readAll(store)
}

async function readAll(store: ShardedStore): Promise<void> {
  await store.idle()
  for (const shard of ['x', 'y', 'z']) await store.request('c1', `reads ${shard}`)
}

export const inRounds =
  (plan: Plan): Scenario =>
  async (system) => {
    const store = new ShardedStore(system)
    const { random } = system
    const round = plan.overlaps && random.chance(plan.troubles ? 0.3 : 0.6) ? bounce : mixedRound
    // A few runs have 11 rounds, to catch a group that keeps only a few configurations, or that compares their numbers as text.
    const rounds = plan.overlaps && random.chance(0.05) ? 11 : plan.rounds
    for (let i = 0; i < rounds; i++) {
      if (plan.troubles && random.chance(0.6)) void system.sleep(1_000).then(await random.pick(plan.troubles)(system))
      await round(system, store, plan)
      if (random.chance(plan.killChance ?? 0)) await system.kill(random.pick(groups))
    }
    await readAll(store)
    await store.checkOwner(random.pick(['x', 'x', 'y', 'z']))
  }

/** Both clients' replies are lost. Their retries then arrive while a move is only partly complete. */
export const unanswered: Scenario = async (system) => {
  const store = new ShardedStore(system)
  for (let round = 0; round < 2; round++) {
    const answer = await system.drop(groups, clients)
    const heals = [await system.drop('g1', 'g2', 0.4), await system.drop('g2', 'g1', 0.4)]
    for (const client of clients) void store.chosenRequest(client, ['appends a to x', 'appends b to y', 'appends c to z'])
    await system.sleep(310)
    for (let left = system.random.pick([1, 1, 2]); left > 0; left--) await chosenMove(system, store, [])
    await system.sleep(10).then(answer)
    await Promise.race([store.idle(), system.sleep(2_000)])
    for (const heal of heals) await heal()
    await readAll(store)
  }
  await store.checkOwner('x')
}

/** A partition between the groups blocks a move of x. Meanwhile, both groups must serve the shards that are not moving. */
export const stalledMove: Scenario = async (system) => {
  const store = new ShardedStore(system)
  await store.request('c1', 'appends a to x')
  const heal = await system.partition('g1', 'g2')
  for (let left = system.random.between(1, 3); left > 0; left--) store.move(['x'])
  // Add empty configurations, so that the old owner can get many configurations ahead of the new owner.
  for (let left = system.random.pick([0, 10]); left > 0; left--) store.move([])
  await store.idle()
  void store.chosenRequest('c1', ['appends b to x', 'reads x'])
  await system.sleep(system.random.pick([0, 1_000, 10_000]))
  for (const shard of ['y', 'z']) await store.chosenRequest('c2', [`appends c to ${shard}`, `reads ${shard}`])
  await heal()
  await readAll(store)
  await store.checkOwner('x')
}

const longTroubles = [losing('g1', 'g2'), losing('g2', 'g1'), losing(groups, groups), losing(groups, 'c1')]

/** After a few moves, x moves again while a link is cut, or a configuration is delayed, for `longMs`. */
export const longOutage: Scenario = async (system) => {
  const store = new ShardedStore(system)
  const { random } = system
  for (let left = random.below(3); left > 0; left--) await bounce(system, store, {})
  const isCut = random.chance(0.7)
  if (isCut) void system.sleep(longMs).then(await random.pick(longTroubles)(system))
  if (random.chance(0.5)) void store.chosenRequest('c1', ['appends a to x', 'reads x'])
  await system.sleep(10)
  for (let left = random.pick([1, 1, 2]); left > 0; left--) store.move(['x'], isCut ? [] : random.pick(latecomers), longMs)
  await system.sleep(10)
  const work = store.chosenRequest('c2', ['appends d to x', 'reads x']).then(() => store.chosenRequest('c1', ['appends b to x', 'reads x']))
  await Promise.all([work, outwait(system, longMs)])
  await readAll(store)
  await store.checkOwner('x')
}

/** Enough appends for a group to compact what it stores. */
export const manyAppends: Scenario = async (system) => {
  const store = new ShardedStore(system)
  for (let i = 0; i < 18; i++) await Promise.all([store.request('c1', 'appends a to x'), store.request('c2', 'appends c to x')])
  store.move(['x'])
  await readAll(store)
}

/** Moves x to g2 and back, with one request during each move. The scenario is short enough for a systematic search. */
export const thereAndBack: Scenario = async (system) => {
  const store = new ShardedStore(system)
  for (const client of clients) {
    const request = store.chosenRequest(client, ['appends a to x', 'reads x'])
    await system.choose(['x moves'], { withinMs: 300 })
    store.move(['x'])
    await request
    if (client === 'c1') await store.idle().then(() => store.checkOwner('x'))
  }
  await store.request('c1', 'reads x')
}
