/**
 * The Stage port: what a plan is carried out on, a live cluster of threads or a simulated one. src/cluster/chaos.ts and
 * src/sim/chaos-stage.ts implement it.
 */

import type { Clock } from '../base/clock.js'
import type { PodEffect } from '../base/pod-effects.js'
import type { Transport } from '../client/transport.js'
import type { FaultHost } from '../kernel/host.js'
import type { RecoveryLimits } from './invariants/workload-health.js'
import type { ClusterMonitor } from './live-checks.js'
import type { Slowdown } from './load.js'
import type { StageActor, StageName } from './vocabulary.js'

/** Something that happened to an actor. */
export interface StageEvent {
  readonly type: 'running' | 'ended' | 'degraded'
  readonly actor: string
  readonly reason?: string
}

export type Undo = () => Promise<unknown>

export interface CommandOptions {
  /** Kills the program. */
  readonly signal: AbortSignal
  /** Called with its stdout and stderr. */
  readonly onOutput: (text: string) => void
}

/** Access to the nodes of a live cluster. A method resolves with false if there was nothing to act on. */
export interface NodeControl {
  readonly runtime: string
  powerOff(node: string): Promise<Undo | false>
  killContainers(node: string, ids: readonly string[]): Promise<boolean>
  /** What this machine lacks for the effect, if anything. Needs the oci runtime. */
  whyUnsupported(effect: PodEffect): Promise<string | undefined>
  /** Needs the oci runtime. */
  affectPod(uid: string, effect: PodEffect): Promise<Undo | false>
}

export interface Stage {
  readonly nodes?: NodeControl
  readonly name: StageName
  readonly clock: Clock
  /** Everybody the cluster has, running or not, in order of the tree. */
  actors(): readonly StageActor[]
  /** The store replica that leads now; undefined when there is none. */
  leader(): Promise<string | undefined>
  /** Ends an actor as a crash would. Returns false if it is known that nothing was running. */
  kill(actor: string, message: string): boolean | undefined
  /** Whether the actor's event loop responds. */
  responds?(actor: string): Promise<boolean>
  /** Starts checking the Kubernetes invariants. Absent in the simulator, where the scenario checks them. */
  monitor?(limits?: RecoveryLimits): Promise<ClusterMonitor>
  /** Absent in the simulator, whose time does not depend on the machine. */
  readonly slowdown?: Slowdown
  /** The recent crashes that no fault caused. Absent in the simulator, which reports its own. */
  crashes?(): readonly { readonly actor: string; readonly message: string }[]
  readonly faults: FaultHost
  onEvent(listener: (event: StageEvent) => void): { cancel(): void }
  /** Aborted when the cluster is being stopped: nobody comes back then. Absent: it is not. */
  readonly signal?: AbortSignal
  /** The API, as its administrator. */
  readonly transport: Transport
  /** The same over HTTPS; absent where there are no sockets. */
  readonly https?: Transport
  /** The HTTP status of a GET; absent where there are no sockets. */
  readonly http?: (url: string, signal: AbortSignal) => Promise<number>
  /** The exit code of a program. Rejects with code 'InvalidPlan' if it cannot be started. Absent in the simulator. */
  readonly command?: (command: readonly string[], options: CommandOptions) => Promise<number>
}
