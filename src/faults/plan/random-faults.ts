/** Draws the targets and parameters of each type of fault that the catalog calls safe. All random plans for Troupe's actors use this table. */
import { defined } from '../../base/assert.js'
import type { Random } from '../../base/random.js'
import type { FaultType } from '../catalog.js'
import type { ExecutionMode, TargetActor } from '../vocabulary.js'

export interface DrawOptions {
  readonly random: Random
  readonly actors: readonly TargetActor[]
  readonly stage: ExecutionMode
  /** The actor to hit, for which canAim() must hold. Default: a random one. */
  readonly target?: TargetActor
}

/** A fault in the form that a plan file uses. */
export interface DrawnFault {
  readonly type: FaultType
  readonly [parameter: string]: unknown
}

interface Draw extends DrawOptions {
  readonly replicas: readonly string[]
  readonly others: readonly string[]
  readonly roles: ReadonlySet<string>
}

interface Link {
  readonly from: readonly string[]
  readonly to: readonly string[]
}

/** These fault types act only on casts (one-way messages), which the store's replicas send to each other. */
export const castKinds: readonly FaultType[] = ['drop', 'duplicate', 'reorder']

export const namesWithRole = (actors: readonly TargetActor[], ...roles: readonly string[]): string[] =>
  actors.filter(({ role }) => roles.includes(role)).map(({ name }) => name)

const randomActor = ({ random, replicas, others, target }: Draw): string =>
  target?.name ?? random.pick(others.length === 0 || (random.chance(0.4) && replicas.length > 0) ? replicas : others)

const randomReplica = ({ random, replicas, target }: Draw): string => target?.name ?? random.pick(replicas)

/** Returns the actors with which the target exchanges messages. For a replica, it picks either all other replicas or one of them. */
function peersOf({ random, replicas, actors }: Draw, { name, role }: TargetActor): readonly string[] {
  if (role === 'apiserver') return namesWithRole(actors, 'store-replica', 'store-proxy')
  const otherReplicas = role === 'store-replica' ? replicas.filter((other) => other !== name) : []
  if (otherReplicas.length === 0) return namesWithRole(actors, 'apiserver')
  return random.chance(0.75) ? otherReplicas : [random.pick(otherReplicas)]
}

function randomPartition(draw: Draw): { a: readonly string[]; b: readonly string[] } {
  const { random, replicas, target } = draw
  if (target) return { a: [target.name], b: peersOf(draw, target) }
  const [alone = '', ...rest] = random.shuffle(replicas)
  return { a: [alone], b: rest.length > 0 ? rest.sort() : ['apiserver'] }
}

/**
 * Draws a link between the target and its peers. Without a target, it draws a link between replicas or, if the store has only one replica,
 * a link of the API server.
 */
function randomLink(draw: Draw): Link {
  const { random, replicas, roles, target } = draw
  const eitherWay = (one: readonly string[], other: readonly string[]): Link =>
    random.chance(0.5) ? { from: one, to: other } : { from: other, to: one }
  if (target) return eitherWay([target.name], peersOf(draw, target))
  if (replicas.length > 1 || !roles.has('apiserver')) return { from: [random.pick(replicas)], to: ['store-replica'] }
  return eitherWay(['apiserver'], [random.pick(['store-replica', 'controller', 'scheduler', 'kubelet'].filter((role) => roles.has(role)))])
}

function randomRequests({ random, roles, target }: Draw): object {
  if (target && target.role !== 'apiserver') return { actor: [target.name] }
  if (target) return random.pick([{}, { verb: ['write'] }, { verb: ['read'] }])
  const clients = ['controller', 'kubelet'].filter((role) => roles.has(role)).map((role) => ({ actor: [role] }))
  return random.pick([{}, { verb: ['write'] }, { verb: ['read'] }, ...clients, { resource: ['pods'] }])
}

/** Draws the requests for a fault that affects watches. Such a fault never matches a write, so any filter by verb becomes 'read'. */
function randomWatches(draw: Draw): object {
  const requests = randomRequests(draw)
  return 'verb' in requests ? { verb: ['read'] } : requests
}

const randomProbability = (random: Random): number => random.pick([0.05, 0.2, 0.5])

/** The maximum clock skew. It is small on threads, where a large skew would trigger a user's CronJobs and expiry times. */
const clockErrorMsMax: Readonly<Record<ExecutionMode, number>> = { sim: 3_600_000, threads: 5_000 }

const nodeOf = ({ target }: Draw): object => (target ? { nodes: [target.name.replace(/^kubelet-/, '')] } : { nodes: ['*'], mode: 'one' })

const apiClients = ['apiserver', 'controller', 'scheduler', 'kubelet']

interface Generator {
  /** The roles of the actors that the fault can target. Default: all roles. */
  readonly roles?: readonly string[]
  draw(draw: Draw): object
}

const ofRequests = (draw: Generator['draw']): Generator => ({ roles: apiClients, draw })
const ofReplica = (draw: Generator['draw']): Generator => ({ roles: ['store-replica'], draw })
const ofNode = (draw: Generator['draw']): Generator => ({ roles: ['kubelet'], draw })
const onActor = (draw: Draw): object => ({ actors: randomActor(draw) })
const onDisk = (draw: Draw): object => ({ actors: randomReplica(draw) })
const onSomeCasts = (draw: Draw): object => ({ ...randomLink(draw), probability: randomProbability(draw.random) })

const generators: Readonly<Partial<Record<FaultType, Generator>>> = {
  kill: { draw: onActor },
  hang: { draw: onActor },
  pause: { draw: onActor },
  'out-of-memory': { draw: onActor },
  slow: { draw: (draw) => ({ ...onActor(draw), perMessageMs: draw.random.between(1, 20) }) },
  'restart-storm': { draw: (draw) => ({ ...onActor(draw), kills: draw.random.between(2, 4), everyMs: 300 }) },
  delay: {
    draw: (draw) => ({ ...randomLink(draw), delayMs: draw.random.between(1, 200), jitterMs: draw.random.between(0, 50), probability: 1 }),
  },
  reorder: ofReplica((draw) => ({
    ...randomLink(draw),
    windowMs: draw.random.between(5, 100),
    probability: randomProbability(draw.random),
  })),
  drop: ofReplica(onSomeCasts),
  duplicate: ofReplica(onSomeCasts),
  clog: { draw: randomLink },
  partition: { draw: (draw) => ({ ...randomPartition(draw), direction: draw.random.pick(['both', 'a-to-b', 'b-to-a']) }) },
  'api-error': ofRequests((draw) => ({
    requests: randomRequests(draw),
    code: draw.random.pick([409, 410, 429, 500, 503, 504]),
    probability: randomProbability(draw.random),
  })),
  'api-latency': ofRequests((draw) => ({
    requests: randomRequests(draw),
    delayMs: draw.random.between(1, 500),
    jitterMs: draw.random.between(0, 500),
  })),
  'api-response-lost': ofRequests((draw) => ({ requests: randomRequests(draw), probability: randomProbability(draw.random) })),
  'api-watch-cut': ofRequests((draw) => ({ requests: randomWatches(draw), afterMs: draw.random.between(50, 2_000) })),
  // Aim at the API server, so that the test clients' short watches are hit too. Other watches are rarely due a bookmark while the fault lasts.
  'api-bookmark-withheld': { roles: ['apiserver'], draw: (draw) => ({ requests: randomWatches(draw) }) },
  'view-lagging': ofRequests((draw) => ({ requests: randomWatches(draw), lagMs: draw.random.between(50, 2_000) })),
  'view-frozen': ofRequests((draw) => ({ requests: randomWatches(draw) })),
  'disk-torn-write': ofReplica((draw) => ({ ...onDisk(draw), probability: 0.05 })),
  'disk-slow': ofReplica((draw) => ({ ...onDisk(draw), delayMs: draw.random.between(1, 100) })),
  'disk-full': ofReplica(onDisk),
  'disk-lost-fsync': ofReplica(onDisk),
  'clock-skew': {
    draw: (draw) => ({ ...onActor(draw), offsetMs: draw.random.between(-clockErrorMsMax[draw.stage], clockErrorMsMax[draw.stage]) }),
  },
  // A jump is never undone, so it stays below the time after which a node counts as lost.
  'clock-jump': { draw: (draw) => ({ ...onActor(draw), byMs: draw.random.between(100, clockErrorMsMax.threads) }) },
  'clock-drift': { draw: (draw) => ({ ...onActor(draw), rate: draw.random.pick([0.9, 0.99, 1.01, 1.1]) }) },
  'node-stop': ofNode(nodeOf),
  'node-partition': ofNode(nodeOf),
  'pod-kill': ofNode(() => ({ selector: { namespaces: ['default'] }, mode: 'one', gracePeriod: 1 })),
}

/** The types that randomFault() draws. `disk-lost-fsync` is safe only while the other replicas have no fault. */
export const drawableKinds = Object.keys(generators) as readonly FaultType[]

/** Whether a fault of this type can hit the target in a cluster of these actors. */
export function canAim(type: FaultType, target: TargetActor, actors: readonly TargetActor[]): boolean {
  const replicas = namesWithRole(actors, 'store-replica').length
  if ((castKinds.includes(type) && replicas < 2) || (type === 'disk-lost-fsync' && replicas < 3)) return false
  const isOfLink = type === 'delay' || type === 'clog' || type === 'partition'
  if (isOfLink && replicas < 2 && namesWithRole(actors, 'apiserver').length === 0) return false
  return generators[type]?.roles?.includes(target.role) ?? type in generators
}

export function randomFault(type: FaultType, options: DrawOptions): DrawnFault {
  const { actors } = options
  const draw: Draw = {
    ...options,
    replicas: namesWithRole(actors, 'store-replica'),
    others: actors.filter(({ role }) => role !== 'store-replica').map(({ name }) => name),
    roles: new Set(actors.map(({ role }) => role)),
  }
  return { type, ...defined(generators[type], `faults of type ${type} can be drawn`).draw(draw) }
}
