/** What the handle needs from the cluster behind it. Threads (../lifecycle.ts) and the simulator both supply it. */
import type { Clock } from '../../../base/clock.js'
import type { Outside } from '../../../faults/active-runs.js'
import type { ClusterOptions, ClusterSettings } from '../../config/options.js'
import type { ClusterRuntime } from '../../config/runtime-preference.js'
import type { ActorSystem } from '../actor-system.js'
import type { AdvancedTime } from '../advanced-time.js'
import type { StateDirectory } from '../drivers/data-dir.js'
import type { ClusterEnvironment } from '../topology/topology.js'
import type { ClusterStore } from './store.js'

type Actors = Pick<ActorSystem, 'supervisor' | 'context' | 'transport' | 'components' | 'nodeControl' | 'actorPods'>
type Reports = Pick<ActorSystem, 'journal' | 'secrets'>

export interface ClusterParts extends Actors, Reports, Pick<ActorSystem, 'chaos' | 'chaosRuns'> {
  readonly settings: ClusterSettings
  readonly options: ClusterOptions
  readonly environment: ClusterEnvironment
  readonly dataDir: StateDirectory
  /** The URL of the API server. The simulator has none. */
  readonly server: string | undefined
  readonly runtime: ClusterRuntime
  readonly store: ClusterStore
  readonly time: AdvancedTime
  /** For the deadlines of calls. Neither clock.advance() nor a test runner's fake timers affect it. */
  readonly clock: Clock
  readonly outside: Outside
  readonly startTimeoutMs: number
  /** Aborted when the cluster begins to stop. */
  readonly signal: AbortSignal
  newUid(): string
  /** Ends the containers of a node on the sim runtime, whose kubelet has stopped. */
  endContainers(node: string): void | Promise<void>
}
