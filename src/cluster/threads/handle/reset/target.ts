/** What a reset needs from its cluster, which runs on threads (checkpoints.ts) or in the simulator. */
import type { Clock, TaskKind } from '../../../../base/clock.js'
import type { Context } from '../../../../kernel/context.js'
import type { Supervisor } from '../../../../kernel/supervision/supervisor.js'
import type { Unstructured } from '../kinds.js'

export interface ResetNode {
  readonly name: string
  readonly running: boolean
}

/** `Node` has the settings with which a node can be started again. */
export interface ResetTarget<Node extends ResetNode> {
  readonly context: Context
  readonly supervisor: Supervisor
  readonly clock: Clock
  /** Aborted when the cluster stops. */
  readonly stopping: AbortSignal
  readonly nodes: {
    list(): Node[]
    /**
     * Stops the nodes that are not in `wanted`, that differ from their entry in it, or whose entry is not running. Resolves with the names
     * of the wanted nodes that must start again, and so have lost their containers.
     */
    stopOthers(wanted: readonly Node[]): Promise<string[]>
    start(node: Node): Promise<unknown>
  }
  /** Whether the cluster is a federation's hub, whose objects follow its member clusters. */
  readonly isHub: boolean
  /** An actor is at rest when it has no pending task of these kinds. */
  readonly restingKinds: readonly TaskKind[]
  hasFaults(): boolean
  /** How long to wait for actors that may never come to rest. */
  patienceMs(): number
  /** The sum of the clock's advances. */
  clockOffsetMs(): number
  newUid(): string
  /** Called when the store has the checkpoint's objects again. */
  onRestored(): void
  /** Resolves when `check` holds for the pod, which is undefined if it does not exist. */
  untilPod(namespace: string, name: string, check: (pod: Unstructured | undefined) => boolean, signal: AbortSignal): Promise<unknown>
}
