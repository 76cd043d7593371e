/** The types of the simulated ports. They are apart from behaviours.ts, so that the package's declarations do not reach every component. */
import type { Clock } from '../../base/clock.js'
import type { StartSpec } from '../../kernel/host.js'
import type { OffsetClock } from '../../kernel/offset-clock.js'
import type { SimulatedMachine } from '../../kubernetes/node/runtime/simulated.js'
import type { CauseHistory } from '../../kubernetes/why/history.js'
import type { StorePorts } from '../../store/actor.js'
import type { SimDisk } from './disk.js'
import type { ActorBinding } from './host.js'
import type { RaftInspector, StoreInspector } from './raft-probe.js'
import type { RarePaths } from './rare-paths/switches.js'
import type { Surroundings } from './surroundings.js'
import type { TreeOptions } from './tree.js'

export type StoreService = Parameters<NonNullable<StorePorts['serveEtcd']>>[1]

/** The folders of provisioned volumes, by path. A scenario makes a folder busy to fail its removal. */
export type SimFolders = Map<string, { readonly mode: number; isBusy?: boolean }>

export interface SimulatedPorts {
  bind(spec: StartSpec): ActorBinding
  /** Returns a store replica's disk, for fault injection. */
  disk(name: string): SimDisk
  /** Returns a node's sandboxes, containers and logs, if its kubelet has ever run. */
  machineOf(node: string): SimulatedMachine | undefined
  readonly volumeFolders: SimFolders
  /** What each replica with the setting `etcd` would serve etcd's API from, by name. */
  readonly services: ReadonlyMap<string, StoreService>
  /** Ends a stopped node's containers. */
  endContainers(node: string): void
  /** The containers' clock, which follows the kubelets' when the cluster's clock is advanced. */
  readonly machineClock: OffsetClock
  /** Exposes the Raft state of the store replicas. */
  readonly raft: RaftInspector & StoreInspector
  /** The API servers' history of causes. Unlike on threads, it survives their restarts. */
  readonly causes: CauseHistory
  readonly rarePaths: RarePaths
  /** Returns an actor's clock. */
  clockOf(actor: string): Clock
}

export interface PortOptions extends Pick<TreeOptions, 'isLean' | 'takesShortcuts'> {
  /** Default: the scheduler chooses freely, and every volume and network probe works. */
  readonly surroundings?: Surroundings
  /** Whether the ports take the rare paths that the scenario switches on (rare-paths/). */
  readonly hasRarePaths?: boolean
  /** Whether restarts and containers take as long as on threads. */
  readonly isTimedLikeThreads?: boolean
}
