/**
 * The shape of a run is everything that its seed chooses before it starts: the cluster, its settings and the types of fault. Each run
 * leaves most options off, because faults and features can mask each other.
 */
import { defined } from '../../../../base/assert.js'
import { createRandom, type Random } from '../../../../base/random.js'
import type { FaultType } from '../../../../faults/catalog.js'
import { drawableKinds } from '../../../../faults/plan/random-faults.js'
import type { RarePath } from '../../rare-paths/switches.js'
import { controllerComponents } from '../controllers/components.js'
import type { Scenario } from '../scenario.js'
import { drawRarePaths } from './rare-paths.js'
import { componentsOf, hasNodes, type Slice, slices } from './slices.js'

export interface Shape {
  /** What runs: only the store, a slice, or a whole cluster. */
  readonly kind: 'store' | 'slice' | 'cluster'
  readonly slice: Slice | undefined
  readonly settings: ReturnType<NonNullable<Scenario['settings']>>
  readonly electionMs: number
  /** How long the faults last. */
  readonly faultsMs: number
  /** The types of fault that are switched on. */
  readonly types: readonly FaultType[]
  readonly rarePaths: readonly RarePath[]
  /** The delay of the store's messages to one API server, or 0. */
  readonly lagMs: number
  /** How late the controllers learn of the changes to some resources, or 0. */
  readonly staleMs: number
  /** The probability that a controller gets no response to a write. */
  readonly lostShare: number
  /** Whether the controllers are killed together, and fill their caches at different speeds. */
  readonly restartsControllers: boolean
  /**
   * How the store's membership changes. 'raft' proposes arbitrary changes of the voters directly to Raft. 'operator' removes a replica and
   * adds it again. 'lost-disk' wipes the disk of one replica.
   */
  readonly membership: 'fixed' | 'raft' | 'operator' | 'lost-disk'
  readonly rewind: 'none' | 'reset' | 'restore'
  /** Whether the run begins with the lives of claims (volumes/). They vary little, so every third slice of volumes has them. */
  readonly hasVolumeLives: boolean
  /** Whether the run ends by breaking a minority of the replicas for good, and checks that the others serve (MajorityServes). */
  readonly breaksMinority: boolean
}

/**
 * Consecutive seeds go through this cycle, so that even a short search has every kind of run. The cheap runs come first. Whole clusters take
 * about a third of its CPU time, and the store alone a seventh. Its length is a prime, so that every shard of a search gets every kind.
 */
const cycle: readonly Shape['kind'][] = [
  ...(['store', 'slice', 'slice', 'slice', 'store', 'slice', 'slice', 'slice', 'store', 'slice'] as const),
  ...(['slice', 'slice', 'slice', 'store', 'cluster', 'store', 'slice', 'slice', 'store', 'slice'] as const),
  ...(['slice', 'store', 'cluster', 'store', 'slice', 'store', 'slice', 'store', 'cluster'] as const),
]
const rewinds = ['reset', 'restore', 'none'] as const
const electionTicks = 10
export const usualCompactionMs = 300_000
/** When a replica of the store alone counts as stalled. */
export const stallMs = 600
const tinyHistory = { revisionsAtStart: 10, keptMs: 400, trimEveryMs: 200, eventsMin: 3, eventsMax: 12 }
/** With `etcd`, a replica hands its service to the simulator. One request can exceed the quota. */
const storeAlone = { progressMs: 300, stallMs, quotaBytes: 3_000_000, etcd: { host: '', port: 0, clientUrls: {} } }
/** An API server without the work that seldom matters to a controller: authorization, and priority and fairness. */
const plainApiServer = {
  skipsPolicies: true,
  authorizers: [{ type: 'AlwaysAllow' }],
  flowControl: { fairness: false, readsMax: 0, writesMax: 0 },
} as const

/** Without nodes, the binder can have the settings that it gets for real containers. */
const binderOfRealPods = { simulatesPods: false, createsVolumeFolders: true, powerLossObstacle: undefined }

/** Returns the seed's kind of run, and how many runs of that kind come before it. A seed that is no number gets a random place. */
function turnOf(seed: string): { readonly kind: Shape['kind']; readonly turn: number } {
  const index = /^[1-9]\d{0,14}$/.test(seed) ? Number(seed) - 1 : createRandom(`everything/turn/${seed}`).below(1_000_000)
  const place = index % cycle.length
  const kind = defined(cycle[place], 'the place is in the cycle')
  const countIn = (kinds: readonly Shape['kind'][]): number => kinds.filter((one) => one === kind).length
  return { kind, turn: Math.floor(index / cycle.length) * countIn(cycle) + countIn(cycle.slice(0, place)) }
}

export function shapeOf(seed: string): Shape {
  const random = createRandom(`everything/${seed}`)
  const { kind, turn } = turnOf(seed)
  const isStoreOnly = kind === 'store'
  const slice = kind === 'slice' ? slices[turn % slices.length] : undefined
  const hasControllers = slice ? slice.controllers.length > 0 : !isStoreOnly
  const isOfControllers = slice !== undefined && hasControllers
  const hasKubelets = slice ? hasNodes(slice) : !isStoreOnly
  const replicas = random.pick({ store: [3, 3, 3, 3, 3, 3, 3, 5, 5, 1], slice: [1], cluster: [3, 3, 3, 3, 3, 1] }[kind])
  const apiServers = random.pick(isOfControllers ? [1, 2] : [2, 2, 2, 2, 2, 1, 3])
  const tickMs = isStoreOnly ? 10 : 50
  // A generated workload waits for the end of a fault of a clock, and then meets no other fault either.
  const movesClocks = !isOfControllers || random.chance(0.25)
  const types = drawTypes(random, replicas).filter((type) => movesClocks || !type.startsWith('clock-'))
  const mayChangeMembers = replicas > 1 && !types.includes('disk-lost-fsync')
  const roles = [...(isStoreOnly ? [] : ['apiserver']), ...(hasControllers ? ['controller'] : []), ...(hasKubelets ? ['kubelet'] : [])]
  const rarePaths = drawRarePaths(random.fork('rare paths'), roles)
  const common = { replicas, store: storeSettings(random, tickMs, kind), failsOnLoggedBugs: true, hasRarePaths: rarePaths.length > 0 }
  const cluster = {
    nodes: hasKubelets ? random.pick([1, 2, 2, 2]) : 0,
    apiServers,
    spreadsApiServers: true,
    prefills: slice !== undefined || random.chance(0.8),
    components: slice ? componentsOf(slice) : controllerComponents(),
    controllers: hasKubelets ? undefined : { 'persistentvolume-binder-controller': binderOfRealPods },
    apiServer: {
      compactionMs: random.pick([500, 2_000, usualCompactionMs]),
      ...(isOfControllers && random.chance(0.8) && plainApiServer),
      ...(random.chance(0.5) && { cacheHistory: tinyHistory }),
      ...(random.chance(0.5) && { secondaryServiceCidr: 'fd00:10:96::/123' }),
    },
  }
  return {
    kind,
    slice,
    settings: {
      ...common,
      wire: { ...random.pick([{}, {}, { slowShare: 0.2 }, { slowShare: 0.05, slowMs: 20 }]), maySkipEncoding: random.chance(0.8) },
      ...(isStoreOnly ? { topology: 'store' } : cluster),
    },
    electionMs: tickMs * electionTicks,
    faultsMs: isStoreOnly ? 3_000 : 6_000,
    types,
    rarePaths,
    lagMs: !isStoreOnly && apiServers > 1 && random.chance(0.7) ? random.pick([20, 100, 300]) : 0,
    staleMs: hasControllers && random.chance(0.6) ? random.pick([30, 150, 500, 2_500]) : 0,
    lostShare: hasControllers ? random.pick([0, 0.1, 0.3]) : 0,
    restartsControllers: hasControllers && random.chance(0.6),
    membership: mayChangeMembers ? random.pick(['fixed', 'fixed', isStoreOnly ? 'raft' : 'fixed', 'operator', 'lost-disk']) : 'fixed',
    rewind: (kind === 'cluster' && rewinds[turn % rewinds.length]) || 'none',
    hasVolumeLives: slice?.themes.includes('volumes') === true && Math.floor(turn / slices.length) % 3 === 0,
    breaksMinority: replicas > 1 && random.chance(isStoreOnly ? 0.6 : 0.3),
  }
}

function drawTypes(random: Random, replicas: number): FaultType[] {
  const share = random.pick([0.15, 0.3, 0.6])
  const types = drawableKinds.filter((type) => type !== 'disk-lost-fsync' && random.chance(share))
  // disk-lost-fsync is chosen less often, because it restricts the faults that the other replicas may get. It always comes with 'kill',
  // because it loses data only when its replica is killed.
  if (replicas > 1 && random.chance(0.15)) return [...new Set<FaultType>([...types, 'disk-lost-fsync', 'kill'])]
  return [...new Set([...types, random.pick<FaultType>(['kill', 'partition', 'pause'])])]
}

/** Draws the store's settings. The small limits make snapshots, truncation of the log and progress notifications frequent. */
function storeSettings(random: Random, tickMs: number, kind: Shape['kind']): Readonly<Record<string, unknown>> {
  const isStoreOnly = kind === 'store'
  return {
    tickMs,
    electionTicks,
    // A snapshot of a whole cluster is costly.
    snapshotEntries: random.pick({ store: [7, 25, 100, 10_000], slice: [10_000], cluster: [100, 300, 10_000] }[kind]),
    catchUpEntries: random.pick([0, 3, 20]),
    segmentBytesMax: random.pick([isStoreOnly ? 4_096 : 65_536, 1_048_576]),
    windows: random.pick([{}, {}, { inflightMessagesMax: 2 }, { messageBytesMax: isStoreOnly ? 100 : 4_000, inflightMessagesMax: 8 }]),
    leaderLossHint: random.chance(0.2),
    // A checkpoint sets a lease's expiry again, so frequent ones would hide a mistake in a renewal.
    ...(isStoreOnly && { ...storeAlone, leaseCheckpointMs: random.pick([500, 300_000]) }),
  }
}
