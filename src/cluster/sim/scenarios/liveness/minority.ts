/** The ways to break a minority of the store's replicas. These faults are never healed. */
import { sleep } from '../../../../base/clock.js'
import { createRandom, type Random } from '../../../../base/random.js'
import type { Fault } from '../../../../faults/catalog.js'
import { inject } from '../../../../faults/injection.js'
import type { StoreProtocol } from '../../../../store/protocol.js'
import { scenarioActorName } from '../../behaviours.js'
import type { ScenarioContext } from '../../scenario-context.js'

type Names = readonly string[]

interface Victim {
  readonly self: Names
  readonly peers: Names
  readonly random: Random
}

const clients = ['apiserver', scenarioActorName]
const cut = (a: Names, b: Names, direction: 'a-to-b' | 'both' = 'a-to-b'): Fault => ({ type: 'partition', a, b, direction })
const drop = (from: Names, to: Names, random: Random): Fault => ({ type: 'drop', from, to, probability: random.pick([0.5, 0.8, 0.95]) })

function delay(from: Names, to: Names, random: Random): Fault {
  return { type: 'delay', from, to, delayMs: random.pick([1_200, 2_000, 5_000, 30_000]), jitterMs: 0, probability: 1 }
}

function slowDisk(actors: Names, delayMs: number): Fault {
  return { type: 'disk-slow', actors, pick: 'all', delayMs, jitterMs: 0, calls: ['sync'] }
}

export const breakages = {
  'cannot send to its peers': ({ self, peers }) => cut(self, peers),
  'cannot hear its peers': ({ self, peers }) => cut(peers, self),
  'is cut off from its peers': ({ self, peers }) => cut(self, peers, 'both'),
  'cannot send to one peer': ({ self, peers, random }) => cut(self, [random.pick(peers)]),
  'cannot hear one peer': ({ self, peers, random }) => cut([random.pick(peers)], self),
  'is cut off from one peer': ({ self, peers, random }) => cut(self, [random.pick(peers)], 'both'),
  'cannot send to its clients': ({ self }) => cut(self, clients),
  'cannot hear its clients': ({ self }) => cut(clients, self),
  'is cut off from its clients': ({ self }) => cut(self, clients, 'both'),
  'is cut off from everything': ({ self, peers }) => cut(self, [...peers, ...clients], 'both'),
  'sends late to its peers': ({ self, peers, random }) => delay(self, peers, random),
  'hears its peers late': ({ self, peers, random }) => delay(peers, self, random),
  'sends late to its clients': ({ self, random }) => delay(self, clients, random),
  'loses outgoing messages': ({ self, peers, random }) => drop(self, peers, random),
  'loses incoming messages': ({ self, peers, random }) => drop(peers, self, random),
  'is slow': ({ self, random }) => ({ type: 'slow', actors: self, pick: 'all', perMessageMs: random.pick([40, 200, 2_000]) }),
  'is paused': ({ self }) => ({ type: 'pause', actors: self, pick: 'all' }),
  'is down': () => 'stop',
  'has a slow disk': ({ self, random }) => slowDisk(self, random.pick([1_000, 3_000])),
  'has a stalled disk': ({ self }) => slowDisk(self, 3_600_000),
  'has a failing disk': ({ self }) => ({ type: 'disk-torn-write', actors: self, pick: 'all', probability: 1 }),
  'has a full disk': ({ self }) => ({ type: 'disk-full', actors: self, pick: 'all' }),
} satisfies Record<string, (victim: Victim) => Fault | 'stop'>

type Breakage = keyof typeof breakages

export interface Minority {
  readonly broken: readonly { readonly name: string; readonly breakage: Breakage }[]
  /** A time without requests, before and after the faults start, in which Raft can quiesce. */
  readonly idleMs: number
  /** Whether to make the first one the leader beforehand. A leader that also serves the watches is the worst to lose. */
  readonly leads?: boolean
}

/** Picks as many replicas as a group of `voters` tolerates. It favours the leader, and the replicas that serve watches. */
export async function pickMinority(sim: ScenarioContext, seed: string, voters = sim.replicas.length): Promise<Minority> {
  const random = createRandom(`minority/${seed}`)
  const names = new Set([...random.pick([[await sim.leader()], await watchedReplicas(sim), []]), ...random.shuffle(sim.replicas)])
  return {
    broken: [...names].slice(0, (voters - 1) >> 1).map((name) => ({ name, breakage: random.pick(Object.keys(breakages) as Breakage[]) })),
    idleMs: random.chance(0.3) ? random.between(500, 2_000) : 0,
    leads: random.chance(0.3),
  }
}

async function watchedReplicas({ replicas, supervisor }: ScenarioContext): Promise<Names> {
  const states = await Promise.all(replicas.map((name) => supervisor.incarnation(name)?.inspect()))
  return replicas.filter((_, i) => (states[i] as { readonly watchers?: number } | undefined)?.watchers)
}

async function makeLeader({ context }: ScenarioContext, name: string): Promise<void> {
  const replica = context.actor<StoreProtocol>(name)
  await replica.call('transferLeadership', { to: (await replica.call('status', {})).id })
}

export async function breakMinority(sim: ScenarioContext, { broken, idleMs, leads }: Minority): Promise<void> {
  const { context, replicas, supervisor, faultTarget } = sim
  const random = context.random.fork('minority')
  // The scenario's actor is a client too, but is outside the supervision tree.
  const target = { ...faultTarget, actors: () => [...faultTarget.actors(), { name: scenarioActorName, role: 'cluster', running: true }] }
  // A transfer that fails only leaves an easier case.
  if (leads && broken[0]) await makeLeader(sim, broken[0].name).catch(() => {})
  await sleep(context.clock, idleMs)
  for (const { name, breakage } of broken) {
    const fault = breakages[breakage]({ self: [name], peers: replicas.filter((other) => other !== name), random })
    sim.recordFault(name, `${breakage} from now on`)
    await (fault === 'stop' ? supervisor.stopChild(name) : inject(target, fault, { id: `minority/${name}`, random }))
  }
  await sleep(context.clock, idleMs)
}
