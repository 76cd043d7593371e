/**
 * Generates small actor systems from a seed. Each has a hub, and two or three nodes that share their code. A random table decides how an
 * actor reacts to a message.
 */
import { createRandom, type Random } from '../../../src/base/random.js'
import { defineSystem, supervisor, worker } from '../../../src/library/actors.js'
import { faultKinds } from '../../../src/study/user-actors/model/protocol.js'
import type { ActorContext, System, SystemDefinition } from '../../../src/study/user-actors/types.js'

const plain = ['reply', 'reply', 'twice', 'broadcast', 'store', 'none']
/** Each system uses a few of these reactions. Some of them make the nodes behave differently, or make the order of steps matter. */
const special = ['timer', 'timer', 'call', 'call', 'clock', 'byName', 'toFirst', 'draw', 'monitor', 'stop', 'scheduleSelf']

function actorOf(random: Random, actions: readonly string[], nodes: readonly string[]) {
  const table = Array.from({ length: 9 }, () => ({ next: random.below(3), actions: [random.pick(actions), random.pick(actions)] }))
  return ({ name, incarnation, actor, storage, expose, after, now, monitor, stop, random }: ActorContext, isHub: boolean) => {
    const state = { phase: 0, from: '', note: '' }
    const note = (value: unknown): void => void (state.note = String(value))
    const send = (names: readonly string[], hops: number): void => {
      for (const to of hops > 0 ? names : []) actor(to).cast('poke', { hops: hops - 1, sender: name })
    }
    const reactions = {
      none() {},
      reply: (from, hops) => send([from], hops),
      twice: (from, hops) => [send([from], hops), actor(from).cast('note', hops)],
      broadcast: (_, hops) =>
        send(
          nodes.filter((node) => node !== name),
          Math.min(hops, 1),
        ),
      store: (from) => storage.set('saved', from),
      timer: (_, hops) => after([0, 10, 25][hops], () => actor('hub').cast('note', state.phase)),
      call: (from) =>
        actor(from)
          .call('read', undefined, { timeoutMs: 15 })
          .then(note, ({ code }) => note(code)),
      clock: () => note(now()),
      byName: (from, hops) => (from === nodes[1] || name === nodes[1]) && send([from], hops),
      toFirst: (_, hops) => send([nodes[0]], hops),
      draw: () => (state.phase = random.below(3)),
      monitor: () => monitor(isHub ? nodes[0] : 'hub', note),
      stop,
      scheduleSelf: () => actor(name).cast('note', 'self'),
    }
    expose(() => state)
    if (isHub && incarnation === 1) send(nodes, 3)
    return {
      note,
      read: () => state.phase,
      poke({ hops, sender }) {
        const row = table[state.phase * 3 + hops]
        Object.assign(state, { phase: row.next, from: sender })
        for (const action of row.actions.slice(0, hops === 2 ? 2 : 1)) reactions[action](sender, hops)
      },
    }
  }
}

const scenarios: ((system: System) => unknown)[] = [
  ({ sleep }) => sleep(12),
  ({ sleep, pause }) => sleep(0).then(() => pause('hub')),
  ({ sleep, kill }) => sleep(0).then(() => kill('x')),
  ({ actor, delay }) =>
    actor('hub')
      .call('read')
      .then(
        () => delay('x', 'hub', 5),
        () => {},
      ),
]

/** Returns a system without properties to check. Its actors keep all their state in storage or expose it, so equal states may be merged. */
export function generatedSystem(seed: number): SystemDefinition {
  const random = createRandom(`generated/${seed}`)
  const nodes = ['x', 'y', 'z'].slice(0, random.pick([2, 2, 3]))
  const extra = random.shuffle(special).slice(0, random.below(4))
  const actions = [...plain, ...extra, ...extra, ...Array(random.pick([0, 4, 12])).fill('none')]
  const [hub, node] = [actorOf(random, actions, nodes), actorOf(random, actions, nodes)]
  const kinds = [...faultKinds, 'drops', 'duplicates', 'crashes']
  const budget = random
    .shuffle(kinds)
    .slice(0, random.between(1, 3))
    .map((kind) => [kind, random.pick([1, 1, 2])])
  const children = {
    ...Object.fromEntries(nodes.map((name) => [name, worker(node, { config: false })])),
    hub: worker(hub, { config: true }),
  }
  return defineSystem({
    root: supervisor(children, {
      strategy: random.chance(0.1) ? 'rest-for-one' : 'one-for-one',
      restartDelayMs: random.pick([0, 0, 10]),
      maxRestarts: 100,
    }),
    faults: {
      ...Object.fromEntries(budget),
      crashable: random.pick([nodes, ['hub'], [...nodes, 'hub'], ['x']]),
      longestMs: random.pick([10, 20]),
    },
    scenario: random.chance(0.3) ? random.pick(scenarios) : () => {},
  })
}
