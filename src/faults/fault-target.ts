/**
 * The FaultTarget port: the live or simulated cluster that a plan runs against. cluster/threads/handle/thread-target.ts and
 * sim/fault-target.ts implement it.
 */

import type { Clock } from '../base/clock.js'
import { chaosUserAgent } from '../base/cluster-names.js'
import type { EarlyEnd, EffectReport, PodEffect } from '../base/pod-effects.js'
import type { Random } from '../base/random.js'
import type { FaultHost } from '../kernel/host.js'
import type { KubeObject } from '../kubernetes/api/meta/object.js'
import type { Pod } from '../kubernetes/api/types/core-v1.js'
import type { BusyActor } from '../kubernetes/client/barrier.js'
import { type Client, createClient } from '../kubernetes/client/client.js'
import type { Transport } from '../kubernetes/client/transport.js'
import type { Components } from './components.js'
import type { ClusterMonitor } from './live-checks.js'
import type { Slowdown } from './load.js'
import type { RecoveryLimits } from './verdicts/invariants/workload-health.js'
import type { ExecutionMode, TargetActor } from './vocabulary.js'

/** The User-Agent of probes and the workload. A fault's request selector can use it to include or exclude them. */
export const userAgent = chaosUserAgent

export const clientOf = ({ transport, clock }: Pick<FaultTarget, 'transport' | 'clock'>): Client =>
  createClient({ transport, clock, userAgent })

/** A lifecycle event of an actor. */
export interface ActorEvent {
  /** What happened to the actor. */
  readonly type: 'running' | 'ended' | 'degraded'
  /** The actor's name. */
  readonly actor: string
  /** Why it exited. */
  readonly reason?: string
}

type Undo = () => Promise<unknown>

export interface ProgramOptions {
  /** Kills the program. */
  readonly signal: AbortSignal
  /** Called with its stdout and stderr. */
  readonly onOutput: (text: string, stream: 'stdout' | 'stderr') => void
  /** Its stdin stays open until this is aborted. Default: it has no input. */
  readonly closeStdin?: AbortSignal
  /** In the cluster: called when Troupe has done its part, so that any further delay is the application's. */
  readonly onStart?: () => void
}

export interface ServiceRequest {
  /** The cluster IP. */
  readonly host: string
  readonly port: number
  readonly hostName: string
  /** The uid of the pod to connect from. Default: a node. */
  readonly fromPod: string | undefined
  /** The path of a GET. Default: only connect. */
  readonly path: string | undefined
}

/** Access to real pods. A method rejects with code 'Unavailable' if the cause is not the application. */
export interface PodAccess {
  exec(pod: Pod, container: string, command: readonly string[], options: ProgramOptions): Promise<number>
  /** Resolves with the HTTP status, or with 0 if the request has no path. */
  request(request: ServiceRequest, signal: AbortSignal): Promise<number>
}

export interface InjectOptions {
  readonly id: string
  readonly random: Random
  /** Ends a restart storm early. */
  readonly signal?: AbortSignal
  readonly onHit?: (count: number) => void
}

/** The fault ended on one target before it was healed, as when its pod was deleted. */
export interface Lapse extends EarlyEnd {
  /** One of the injection's `actors`. */
  readonly target: string
  /** When it stopped being in force, by the cluster's monotonic clock. */
  readonly atMs: number
}

/** A fault in one pod. Each method resolves with false if the runtime server has ended, and the fault with it. */
export interface AppliedEffect {
  measure(): Promise<EffectReport | false>
  heal(): Promise<EffectReport | false>
}

/** Access to the nodes of a live cluster. A method resolves with false if there was nothing to act on. */
export interface NodeControl {
  readonly runtime: string
  /** Why power-loss cannot work here, as a phrase that starts with "needs". */
  readonly powerLossObstacle?: string | undefined
  /** With `losesUnsynced`, it also cuts the power of the node's power-loss volumes. */
  powerOff(node: string, losesUnsynced: boolean): Promise<{ readonly volumesCut: number; readonly undo: Undo } | false>
  /** Saves the unsynced data of all power-loss volumes, and resolves with their number. */
  syncVolumes?(): Promise<number>
  /** Resolves with the number killed. Users may be able to write the ids in a pod's status, so those outside `podUid` are ignored. */
  killContainers(node: string, ids: readonly string[], podUid?: string): Promise<number>
  /** Returns the reason that this machine cannot apply the effect, if any. Needs the oci runtime. */
  whyUnsupported(effect: PodEffect): Promise<string | undefined>
  /** Needs the oci runtime. */
  affectPod(uid: string, effect: PodEffect): Promise<AppliedEffect | false>
}

export interface FaultTarget {
  /** Acts on nodes and their containers. Absent in the simulator. */
  readonly nodes?: NodeControl
  /** The part of `nodes` that the simulator has. */
  readonly machines?: Pick<NodeControl, 'powerOff'>
  /** Runs commands in real pods and connects to their Services. Absent in the simulator. */
  readonly pods?: PodAccess
  /** Whether the cluster runs on threads or in the simulator. */
  readonly name: ExecutionMode
  /** The clock that times the faults. */
  readonly clock: Clock
  /** Returns all actors, running or not, in supervision tree order. */
  actors(): readonly TargetActor[]
  /** Returns the store leader, or undefined if there is none. */
  leader(): Promise<string | undefined>
  /** Ends an actor as a crash would. Returns false if it is known that nothing was running. */
  kill(actor: string, message: string): boolean | undefined
  /** Whether the actor's event loop responds. */
  responds?(actor: string): Promise<boolean>
  /** Asks the actors whether their caches have caught up with the store, and returns those that have not after `patienceMs`. */
  laggingActors?(patienceMs: number): Promise<readonly BusyActor[]>
  /** Starts checking the Kubernetes invariants. Absent in the simulator, where the scenario checks them. */
  monitor?(limits?: RecoveryLimits, onObject?: (object: KubeObject) => void): Promise<ClusterMonitor>
  /** Absent in the simulator, whose time does not depend on the machine. */
  readonly slowdown?: Slowdown
  /** The recent crashes that no fault caused. Absent in the simulator, which reports its own. */
  crashes?(): readonly { readonly actor: string; readonly message: string }[]
  /** What `why` knows of the actors and the faults in force. */
  readonly components?: Components
  /** Injects faults into actors. */
  readonly faults: FaultHost
  /** Calls the listener when an actor starts, exits or becomes degraded. */
  onEvent(listener: (event: ActorEvent) => void): { cancel(): void }
  /** Aborted when the cluster starts to shut down, after which no actor restarts. */
  readonly signal?: AbortSignal
  /** An API transport with administrator rights. */
  readonly transport: Transport
  /** Returns an administrator's transport that tries the API server of this name first. */
  transportTo?(apiServer: string): Transport
  /** An administrator's transport over HTTPS. Absent where there are no sockets. */
  readonly https?: Transport
  /** Sends a GET and returns its status code. Absent where there are no sockets. */
  readonly http?: (url: string, signal: AbortSignal) => Promise<number>
  /** Runs a program and returns its exit code. Rejects with code 'InvalidPlan' if it cannot be started. Absent in the simulator. */
  readonly command?: (command: readonly string[], options: ProgramOptions) => Promise<number>
  /** Rejects with code 'InvalidPlan' for a command that could reach another cluster. */
  readonly checkCommands?: (commands: readonly (readonly string[])[]) => Promise<void>
}
