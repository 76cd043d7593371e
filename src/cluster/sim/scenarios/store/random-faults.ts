/**
 * Seeded faults for the store's replicas, mostly aimed at the leader: partitions, pauses, kills, leadership transfers, power cuts, slow
 * disks, late messages and membership changes. The store must tolerate all of them. Each seed enables only a subset (swarm testing),
 * because runs with every fault miss bugs that runs with few faults find.
 */
import { sleep } from '../../../../base/clock.js'
import type { Random } from '../../../../base/random.js'
import type { Fault } from '../../../../faults/catalog.js'
import { inject } from '../../../../faults/injection.js'
import type { StoreProtocol } from '../../../../store/protocol.js'
import type { MemberChange } from '../../raft-probe.js'
import type { ScenarioContext } from '../../scenario-context.js'
import type { Members } from './members.js'

interface FaultContext {
  readonly sim: ScenarioContext
  readonly members: Members
  readonly random: Random
  /** Kills replicas, optionally by a power cut. Does nothing once `killsMax` is exceeded. */
  kill(names: readonly string[], power?: 'power'): void
  /** Injects a fault for `forMs`. */
  lasting(fault: Fault, forMs: number): void
}

const call = (delayMs: number, calls: readonly ('read' | 'write' | 'sync')[]) => ({ delayMs, jitterMs: delayMs, calls })

/** Picks the leader most of the time, and otherwise a random member. */
function victim({ members, random }: FaultContext): string {
  const leader = members.leader()
  return leader !== undefined && random.chance(0.7) ? leader : random.pick(members.names)
}

/** Splits the members at random into a majority and a minority. */
function halves({ members, random }: FaultContext): { a: string[]; b: string[] } {
  const mixed = random.shuffle(members.names)
  const size = Math.floor(mixed.length / 2) + 1
  return { a: mixed.slice(0, size), b: mixed.slice(size) }
}

function alone(faults: FaultContext): { a: string[]; b: string[] } {
  const one = victim(faults)
  return { a: [one], b: faults.members.names.filter((name) => name !== one) }
}

function isolate({ members, lasting }: FaultContext, one: string, forMs: number): void {
  lasting({ type: 'partition', a: [one], b: members.names.filter((name) => name !== one), direction: 'both' }, forMs)
}

function after({ sim: { context } }: FaultContext, ms: number, act: () => void): void {
  context.clock.after(ms, act)
}

/** Fills a member's log with no-op entries: transactions whose comparison fails. */
export function burst({ sim: { context } }: Pick<FaultContext, 'sim'>, name: string, count: number): void {
  const compare = [{ key: 'never', target: 'version', is: '>', value: 0 }] as const
  for (let i = 0; i < count; i++)
    context.clock.after(i, () => {
      const pending = context.actor<StoreProtocol>(name).call('txn', { compare, success: [], failure: [] }, { timeoutMs: 1_000 })
      pending.catch(() => {})
    })
}

const all = ['store-replica']

const injectors: Readonly<Record<string, (faults: FaultContext) => void>> = {
  cut: (faults) =>
    faults.lasting(
      { type: 'partition', ...alone(faults), direction: faults.random.pick(['both', 'both', 'a-to-b', 'b-to-a']) },
      faults.random.between(60, 700),
    ),
  split: (faults) => faults.lasting({ type: 'partition', ...halves(faults), direction: 'both' }, faults.random.between(100, 600)),
  kill: (faults) => faults.kill([victim(faults)]),
  'kill some': ({ kill, members, random }) => kill(members.names.filter(() => random.chance(0.5))),
  'power cut': (faults) => faults.kill([victim(faults)], 'power'),
  'power cut of all': ({ kill, members }) => kill(members.names, 'power'),
  'power cut of some': ({ kill, members, random }) =>
    kill(
      members.names.filter(() => random.chance(0.6)),
      'power',
    ),
  pause: (faults) => faults.lasting({ type: 'pause', actors: [victim(faults)], pick: 'all' }, faults.random.between(30, 500)),
  slow: (faults) => faults.lasting({ type: 'slow', actors: [victim(faults)], pick: 'all', perMessageMs: faults.random.between(1, 8) }, 300),
  relay: (faults) => {
    // Isolate the leader. When it comes back, isolate its successor.
    const forMs = faults.random.between(120, 350)
    const first = faults.members.leader() ?? faults.random.pick(faults.members.names)
    isolate(faults, first, forMs)
    after(faults, forMs, () => isolate(faults, faults.members.leader() ?? first, faults.random.between(100, 400)))
  },
  'burst at a cut leader': (faults) => {
    const leader = faults.members.leader()
    if (leader === undefined) return
    burst(faults, leader, faults.random.between(55, 75))
    isolate(faults, leader, faults.random.between(200, 500))
  },
  'slow clock': (faults) =>
    faults.lasting({ type: 'clock-drift', actors: [victim(faults)], pick: 'all', rate: faults.random.pick([0.25, 0.5]) }, 1_500),
  'slow disk': (faults) =>
    faults.lasting(
      { type: 'disk-slow', actors: [victim(faults)], pick: 'all', ...call(faults.random.between(5, 120), ['sync']) },
      faults.random.between(200, 1_500),
    ),
  'slow disks': (faults) =>
    faults.lasting(
      { type: 'disk-slow', actors: all, pick: 'all', ...call(faults.random.between(2, 40), ['write', 'sync']) },
      faults.random.between(200, 1_500),
    ),
  'torn write': (faults) => faults.lasting({ type: 'disk-torn-write', actors: [victim(faults)], pick: 'all', probability: 0.1 }, 400),
  late: ({ lasting, random }) =>
    lasting({ type: 'delay', from: all, to: all, delayMs: random.between(3, 60), jitterMs: random.between(0, 60), probability: 1 }, 800),
  'one is late': (faults) =>
    faults.lasting(
      { type: 'delay', from: [victim(faults)], to: all, delayMs: faults.random.between(60, 400), jitterMs: 50, probability: 0.7 },
      faults.random.between(200, 800),
    ),
  lossy: ({ lasting, random }) => lasting({ type: 'drop', from: all, to: all, probability: random.pick([0.1, 0.3, 0.6]) }, 600),
  mixed: ({ lasting, random }) => {
    lasting({ type: 'reorder', from: all, to: all, windowMs: random.between(5, 150), probability: 0.5 }, 800)
    lasting({ type: 'duplicate', from: all, to: all, probability: 0.4 }, 800)
  },
  transfer: ({ sim, members, random }) => {
    const leader = members.leader()
    if (leader === undefined) return
    const pending = sim.context
      .actor<StoreProtocol>(leader)
      .call('transferLeadership', { to: 1 + random.below(members.names.length) }, { timeoutMs: 300 })
    pending.catch(() => {})
  },
  members: (faults) => {
    const { sim, members, random } = faults
    // Propose up to two changes at once, on every member that believes it leads. Raft must accept at most one.
    for (let i = random.between(1, 2); i > 0; i--) {
      const change = someChange(members, random)
      for (const name of members.names) sim.raft.change(members.names.indexOf(name) + 1, change)
    }
    if (random.chance(0.4))
      after(faults, random.between(0, 30), () => injectors[random.pick(['cut', 'split', 'kill', 'power cut'])]?.(faults))
  },
}

/**
 * Picks a membership change that adds, demotes or removes voters, usually with an automatic transition. It aims to keep at least two
 * voters.
 */
export function someChange({ names, views, leader }: Members, random: Random): MemberChange {
  const voters = views.get(leader() ?? '')?.voters[0] ?? names.map((_, i) => i + 1)
  const others = names.map((_, i) => i + 1).filter((id) => !voters.includes(id))
  const changes: { type: 'addVoter' | 'addLearner' | 'remove'; id: number }[] = []
  if (voters.length > 2) changes.push({ type: random.pick(['addLearner', 'remove']), id: random.pick(voters) })
  if (others.length > 0 && (changes.length === 0 || random.chance(0.6))) changes.push({ type: 'addVoter', id: random.pick(others) })
  if (names.length > 3 && voters.length > 3 && random.chance(0.5)) changes.push({ type: 'remove', id: random.pick(voters) })
  return { transition: random.pick(['auto', 'auto', 'jointImplicit']), changes: random.chance(0.7) ? changes : changes.slice(0, 1) }
}

/** The faults to inject in the middle of an election. */
const electionFaults = ['cut', 'kill', 'kill some', 'power cut of some', 'pause']

/** The most replica kills in a run. With more, the supervisor would give up on the store. */
const killsMax = 18
/** The longest pause between two faults. */
const pauseMsMax = 350

/** Injects faults until `untilMs`, and resolves when all are healed. Membership changes may leave fewer voters. */
export async function injectRandomFaults(sim: ScenarioContext, members: Members, seed: string, untilMs: number): Promise<void> {
  const { clock } = sim.context
  const random = sim.context.random.fork(`trouble/${seed}`)
  const names = Object.keys(injectors)
  const on = names.filter(() => random.chance(0.35))
  const kinds = on.length > 0 ? on : [random.pick(names)]
  const healed: Promise<unknown>[] = []
  let id = 0
  const lasting = (fault: Fault, forMs: number): void => {
    const end = Math.min(forMs, Math.max(0, untilMs - clock.monotonic()))
    const own = random.fork(`${++id}`)
    const over = inject(sim.faultTarget, fault, { id: `trouble-${id}`, random: own }).then(async (injection) => {
      await sleep(clock, end)
      await injection.heal()
    })
    healed.push(over)
  }
  let kills = 0
  const kill = (names: readonly string[], power?: 'power'): void => {
    kills += names.length
    if (kills > killsMax) return
    if (power) sim.powerCut(names)
    else for (const name of names) sim.kill(name)
  }
  const faults: FaultContext = { sim, members, random, kill, lasting }
  // For some seeds, also inject a fault just after a member starts to campaign or lead.
  const alert = random.pick([0, 0, 0.3, 0.8])
  members.onRise(() => {
    if (clock.monotonic() < untilMs && random.chance(alert))
      after(faults, random.between(0, 25), () => injectors[random.pick(electionFaults)]?.(faults))
  })
  while (clock.monotonic() < untilMs) {
    await sleep(clock, random.between(10, pauseMsMax))
    injectors[random.pick(kinds)]?.(faults)
  }
  await Promise.allSettled(healed)
}
