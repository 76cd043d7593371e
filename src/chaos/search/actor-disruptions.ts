/** The faults of Troupe's own components that a search draws from. They depend only on the actors' roles. */
import type { Random } from '../../base/random.js'
import type { TargetActor } from '../vocabulary.js'
import type { Action, Disruption } from './disruptions.js'

/** Some actors, as a title names them and as a fault selects them. */
interface Group {
  readonly title: string
  readonly actors: readonly string[]
  readonly pick?: 'one' | 'leader' | number
  /** The faults of this group that every search must try. */
  readonly strong?: readonly string[]
}

/** The competing clients keep these busy. */
const contestedControllers = ['disruption-controller', 'resourcequota-controller', 'persistentvolume-binder-controller']
/** A fault starts the thread of a dormant controller, so one try takes only a few. */
const controllersMax = 4

/** Longer than an election, and than the 2.5 s after which a client leaves a silent replica. */
const outageMs = (random: Random): number => 100 * random.between(30, 40)

const withRole = (actors: readonly TargetActor[], ...roles: readonly string[]): string[] =>
  actors.filter(({ role }) => roles.includes(role)).map(({ name }) => name)

const controlPlaneRoles = ['store-replica', 'store-proxy', 'apiserver', 'scheduler', 'controller', 'activator', 'elector']
export const isInControlPlane = ({ role }: TargetActor): boolean => controlPlaneRoles.includes(role)

function groupsOf(all: readonly TargetActor[], random: Random): Group[] {
  const [replicas, servers, controllers] = [withRole(all, 'store-replica'), withRole(all, 'apiserver'), withRole(all, 'controller')]
  const ifSeveral = (names: readonly string[]): readonly string[] => (names.length > 1 ? names : [])
  const others = [...new Set(all.map(({ role }) => role))].filter((role) => !/^(store-.*|apiserver|controller)$/.test(role))
  const groups: Group[] = [
    { title: "the store's leader", actors: ifSeveral(replicas), pick: 'leader', strong: ['kill', 'pause'] },
    { title: 'the whole store', actors: withRole(all, 'store-replica', 'store-proxy'), strong: ['kill'] },
    { title: 'an API server', actors: servers, pick: 'one', strong: ['kill'] },
    { title: 'a replica', actors: ifSeveral(replicas), pick: 'one' },
    { title: 'all API servers', actors: ifSeveral(servers) },
    { title: 'the budget, quota and volume controllers', actors: contestedControllers.filter((name) => controllers.includes(name)) },
    { title: 'some controllers', actors: random.shuffle(controllers).slice(0, controllersMax) },
    ...others.map((role): Group => ({ title: `one ${role}`, actors: withRole(all, role), pick: 'one' })),
  ]
  return groups.filter(({ actors }) => actors.length > 0)
}

function* ofGroup({ title, strong = [], ...target }: Group, random: Random): Generator<Disruption> {
  const of = (type: string): Pick<Disruption, 'title' | 'threatens'> => ({
    title: `${type} ${title}`,
    threatens: strong.includes(type) ? 'data' : undefined,
  })
  const kill: Action = { fault: { type: 'kill', ...target } }
  yield { ...of('kill'), actions: [kill, kill], role: 'event' }
  yield { ...of('pause'), actions: [{ fault: { type: 'pause', ...target }, forMs: outageMs(random) }], role: 'background' }
  yield { ...of('hang'), actions: [{ fault: { type: 'hang', ...target } }], role: 'event' }
}

function* ofLinks(all: readonly TargetActor[], random: Random): Generator<Disruption> {
  const [store, servers] = [withRole(all, 'store-replica', 'store-proxy'), withRole(all, 'apiserver')]
  const lasting = (title: string, fault: Action['fault']): Disruption => ({
    title,
    actions: [{ fault, forMs: outageMs(random) }],
    role: 'background',
  })
  const delay = (): Action['fault'] => ({ type: 'delay', delayMs: random.between(20, 200), jitterMs: 50 })
  const replicas = withRole(all, 'store-replica')
  if (replicas.length > 1) {
    for (const name of replicas) {
      const [b, direction] = [replicas.filter((other) => other !== name), random.pick(['both', 'a-to-b', 'b-to-a'])]
      yield lasting(`partition ${name} from the other replicas`, { type: 'partition', a: [name], b, direction })
    }
    const between = { from: replicas, to: replicas }
    for (const type of ['drop', 'duplicate', 'reorder'] as const)
      yield lasting(`${type} messages between the replicas`, { type, ...between, probability: random.pick([0.1, 0.3, 0.5]) })
    yield lasting('delay messages between the replicas', { ...delay(), ...between })
  }
  // Not the controllers as a whole, because a fault of their messages would start the threads of the dormant ones.
  const clients = [
    ...withRole(all, 'scheduler', 'kubelet'),
    ...withRole(all, 'controller').filter((name) => contestedControllers.includes(name)),
  ]
  for (const [title, peers] of [['the store', store] as const, ['its clients', clients] as const]) {
    if (peers.length === 0 || servers.length === 0) continue
    const server = [random.pick(servers)]
    const partition = lasting(`partition an API server from ${title}`, { type: 'partition', a: server, b: peers })
    yield peers === store ? { ...partition, threatens: 'data' } : partition
    yield lasting(`hold an API server's messages to ${title}`, { type: 'clog', from: server, to: peers })
    yield lasting(`hold an API server's messages from ${title}`, { type: 'clog', from: peers, to: server })
    yield lasting(`delay an API server's messages to ${title}`, { ...delay(), from: server, to: peers })
    yield lasting(`delay an API server's messages from ${title}`, { ...delay(), from: peers, to: server })
  }
}

export function actorDisruptions(actors: readonly TargetActor[], random: Random): Disruption[] {
  return [...groupsOf(actors, random).flatMap((group) => [...ofGroup(group, random)]), ...ofLinks(actors, random)]
}
