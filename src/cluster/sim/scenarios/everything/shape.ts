/**
 * The shape of a run is everything that its seed chooses before it starts: the cluster, its settings and the types of fault. Each run
 * leaves most options off, because faults and features can mask each other.
 */
import { createRandom, type Random } from '../../../../base/random.js'
import type { FaultType } from '../../../../faults/catalog.js'
import { drawableKinds } from '../../../../faults/plan/random-faults.js'
import { controllerComponents } from '../controllers/components.js'
import type { Scenario } from '../scenario.js'

export interface Shape {
  readonly settings: ReturnType<NonNullable<Scenario['settings']>>
  readonly electionMs: number
  /** How long the faults last. */
  readonly faultsMs: number
  /** The types of fault that are switched on. */
  readonly types: readonly FaultType[]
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
  /** Whether the run ends by breaking a minority of the replicas for good, and checks that the others serve (MajorityServes). */
  readonly breaksMinority: boolean
}

/** The share of seeds that run only the store. Those runs are cheap, so together they take only about a quarter of the CPU time. */
const storeOnlyShare = 0.75
const electionTicks = 10
export const usualCompactionMs = 300_000
const tinyHistory = { revisionsAtStart: 10, keptMs: 400, trimEveryMs: 200, eventsMin: 3, eventsMax: 12 }

export function shapeOf(seed: string): Shape {
  const random = createRandom(`everything/${seed}`)
  const isStoreOnly = random.chance(storeOnlyShare)
  const replicas = random.pick(isStoreOnly ? [3, 3, 3, 5] : [3, 3, 3, 3, 3, 1])
  const apiServers = random.pick([2, 2, 2, 2, 2, 1, 3])
  const tickMs = isStoreOnly ? 10 : 50
  const types = drawTypes(random, replicas)
  const mayChangeMembers = replicas > 1 && !types.includes('disk-lost-fsync')
  const common = { replicas, store: storeSettings(random, tickMs, isStoreOnly), failsOnLoggedBugs: true }
  const cluster = {
    nodes: random.between(1, 2),
    apiServers,
    spreadsApiServers: true,
    prefills: random.chance(0.8),
    components: controllerComponents(),
    apiServer: {
      compactionMs: random.pick([500, 2_000, usualCompactionMs]),
      ...(random.chance(0.5) && { cacheHistory: tinyHistory }),
      ...(random.chance(0.5) && { secondaryServiceCidr: 'fd00:10:96::/112' }),
    },
  }
  return {
    settings: {
      ...common,
      wire: random.pick([{}, {}, { slowShare: 0.2 }, { slowShare: 0.05, slowMs: 20 }]),
      ...(isStoreOnly ? { topology: 'store' } : cluster),
    },
    electionMs: tickMs * electionTicks,
    faultsMs: isStoreOnly ? 3_000 : 6_000,
    types,
    lagMs: !isStoreOnly && apiServers > 1 && random.chance(0.7) ? random.pick([20, 100, 300]) : 0,
    staleMs: !isStoreOnly && random.chance(0.6) ? random.pick([30, 150, 500]) : 0,
    lostShare: isStoreOnly ? 0 : random.pick([0, 0.1, 0.3]),
    restartsControllers: !isStoreOnly && random.chance(0.6),
    membership: mayChangeMembers ? random.pick(['fixed', 'fixed', isStoreOnly ? 'raft' : 'fixed', 'operator', 'lost-disk']) : 'fixed',
    rewind: isStoreOnly ? 'none' : random.pick(['none', 'reset', 'restore']),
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
function storeSettings(random: Random, tickMs: number, isStoreOnly: boolean): Readonly<Record<string, unknown>> {
  return {
    tickMs,
    electionTicks,
    // A snapshot of a whole cluster is costly.
    snapshotEntries: random.pick(isStoreOnly ? [7, 25, 100, 10_000] : [100, 300, 10_000]),
    catchUpEntries: random.pick([0, 3, 20]),
    segmentBytesMax: random.pick([isStoreOnly ? 4_096 : 65_536, 1_048_576]),
    windows: random.pick([{}, {}, { inflightMessagesMax: 2 }, { messageBytesMax: isStoreOnly ? 100 : 4_000, inflightMessagesMax: 8 }]),
    leaderLossHint: random.chance(0.2),
    ...(isStoreOnly && { progressMs: 300, stallMs: 600, leaseCheckpointMs: 500 }),
  }
}
