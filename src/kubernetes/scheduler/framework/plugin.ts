/**
 * The extension points of the scheduling framework, and the Handle through which plugins use the scheduler (kube-scheduler
 * framework/interface.go). A plugin implements only the points that it needs. runtime.ts calls them.
 *
 * - Queue: PreEnqueue and QueueSort.
 * - Scheduling cycle: PreFilter, Filter, PostFilter, PreScore, Score, NormalizeScore, Reserve and Permit. All are synchronous.
 * - PodGroup cycle: PlacementGenerate and PlacementScore run synchronously around the cycles of the group's pods. PodGroupPostFilter is
 *   asynchronous, and no other cycle runs meanwhile.
 * - Binding cycle: PreBind, Bind and PostBind run concurrently with other pods' cycles.
 */

import type { Clock } from '../../../base/clock.js'
import type { Metrics } from '../../../base/metrics.js'
import type { Random } from '../../../base/random.js'
import type { Gates } from '../../api/gates/history.js'
import type { Labels } from '../../api/meta/labels.js'
import type { NodeInfo, NodeView } from '../../api/scheduling/node-info.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { ReplicaSet, StatefulSet } from '../../api/types/apps-v1.js'
import type { PersistentVolume, PersistentVolumeClaim, ReplicationController, Service } from '../../api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../api/types/policy-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import type { CSIDriver, CSINode, CSIStorageCapacity, StorageClass, VolumeAttachment } from '../../api/types/storage-v1.js'
import type { Client } from '../../client/client.js'
import type { SeriesRecorder } from '../../client/event-series.js'
import type { DeviceLedger } from '../devices/ledger.js'
import type { Nomination } from '../nominator.js'
import type { CycleState } from './cycle-state.js'
import type { ClusterEvent } from './events.js'
import type { PluginArgs } from './plugin-args.js'
import type { Status } from './status.js'

/** The highest score. The lowest is 0. */
export const scoreMax = 100

export interface Plugin {
  readonly name: string
  /** The events that can undo this plugin's rejections. Without any, a rejected pod is retried only after a timeout. */
  readonly events?: readonly EventRegistration[]
  /** Decides whether the pod may enter the active queue. A pod that may not is gated. */
  preEnqueue?(pod: PodInfo): Status
  /** QueueSort: reports whether `a` is scheduled before `b`. Exactly one plugin in a profile implements it. */
  before?(a: Queued, b: Queued): boolean
  /** Runs once per cycle. Returning Skip disables this plugin's Filter for the pod. */
  preFilter?(state: CycleState, pod: PodInfo, snapshot: Snapshot): PreFilterResult
  /** Updates the PreFilter state as if `other` were added to `node`. */
  addPod?(state: CycleState, pod: PodInfo, other: PodInfo, node: NodeView): void
  removePod?(state: CycleState, pod: PodInfo, other: PodInfo, node: NodeView): void
  filter?(state: CycleState, pod: PodInfo, node: NodeView): Status
  /** Runs when no node fits, for example to preempt. Success means that a node was nominated. */
  postFilter?(state: CycleState, pod: PodInfo, statuses: NodeStatuses): PostFilterResult
  /** Runs once with the feasible nodes. Returning Skip disables this plugin's Score for the pod. */
  preScore?(state: CycleState, pod: PodInfo, nodes: readonly NodeView[]): Status
  /** Returns 0 to scoreMax, or any integer if the plugin normalizes its scores. */
  score?(state: CycleState, pod: PodInfo, node: NodeView): number
  /** Scales the scores to the range 0 to scoreMax, in place. */
  normalizeScores?(state: CycleState, pod: PodInfo, scores: NodeScore[]): void
  /** Returns the sets of nodes in which to try the whole group. At most one plugin in a profile implements it. */
  generatePlacements?(group: GroupView, nodes: readonly NodeInfo[]): GeneratedPlacements
  /** Scores a placement of the group: 0 to scoreMax, or any integer if the plugin normalizes its scores. */
  scorePlacement?(group: GroupView, assignments: GroupAssignments): number
  /** Scales placement scores to the range 0 to scoreMax. */
  normalizePlacementScores?(scores: readonly number[]): number[]
  /**
   * Runs when a group does not fit, to preempt for all its pods. `fits` tries the group on the snapshot's current state. Success means that
   * the group should wait for the preemption.
   */
  podGroupPostFilter?(group: GroupView, pods: readonly PodInfo[], fits: () => Status): Promise<Status>
  reserve?(state: CycleState, pod: PodInfo, node: string): Status
  /** Undoes reserve. It is called on every plugin, even one whose reserve did not run. */
  unreserve?(state: CycleState, pod: PodInfo, node: string): void
  /** Returning Wait holds the pod until it is allowed or rejected through Handle.waitingPod, or until `timeoutMs` passes. */
  permit?(state: CycleState, pod: PodInfo, node: string): { readonly status: Status; readonly timeoutMs?: number }
  preBind?(state: CycleState, pod: PodInfo, node: string): Promise<Status>
  /** The first plugin that does not return Skip binds the pod. */
  bind?(state: CycleState, pod: PodInfo, node: string): Promise<Status>
  postBind?(state: CycleState, pod: PodInfo, node: string): void
}

export interface EventRegistration {
  readonly type: Exclude<ClusterEvent['type'], 'Wildcard'>
  readonly actions: readonly string[]
  /** The queueing hint: reports whether the event can make `pod` pass this plugin. Defaults to true. */
  readonly hint?: (pod: PodInfo, event: ClusterEvent) => boolean
}

/** A queued pod, as QueueSort sees it. */
export interface Queued {
  readonly pod: PodInfo
  /** The monotonic time, in milliseconds, at which it was queued. */
  readonly queuedAt: number
  /** Increases with each queued pod, to break ties. */
  readonly ordinal: number
}

export interface PreFilterResult {
  readonly status: Status
  /** The only nodes that can fit. Defaults to all. */
  readonly nodes?: ReadonlySet<string>
}

export interface PostFilterResult {
  readonly status: Status
  /** '' clears the nomination, and undefined keeps it. */
  readonly nominatedNode?: string
  /** The plugins that rejected the pod even without the victims. Their events requeue it too. */
  readonly rejectors?: ReadonlySet<string>
}

export interface NodeScore {
  readonly name: string
  score: number
}

/** Each placement is a set of nodes on which the group's pods can be scheduled. */
export interface GeneratedPlacements {
  readonly status: Status
  readonly placements: readonly (readonly NodeInfo[])[]
}

/** A placement, and the group's pods that fit in it. */
export interface GroupAssignments {
  readonly nodes: readonly NodeInfo[]
  readonly pods: readonly PodInfo[]
}

/** The reason why each node rejected the pod. */
export interface NodeStatuses {
  get(node: string): Status
  /** Returns the nodes whose status has exactly this code. */
  withCode(code: Status['code']): NodeView[]
}

/** The cluster state during one cycle. A cycle is synchronous, so the state does not change. */
export interface Snapshot {
  /** The existing nodes, interleaved by zone so that any run of them spreads across zones. */
  readonly nodes: readonly NodeInfo[]
  get(name: string): NodeInfo | undefined
  /** Returns the number of nodes that have the image. */
  imageNodes(name: string): number
  /** Returns the nodes that have pods with any pod affinity or anti-affinity. */
  nodesWithAffinity(): readonly NodeInfo[]
  nodesWithRequiredAntiAffinity(): readonly NodeInfo[]
}

/** A pod that is waiting at Permit. */
export interface WaitingPod {
  readonly pod: PodInfo
  readonly node: string
  readonly pending: readonly string[]
  allow(plugin: string): void
  reject(plugin: string, message: string): void
}

/** A PodGroup and its non-terminal pods. */
export interface GroupView {
  readonly group: PodGroup
  readonly members: readonly PodInfo[]
  /** The members that are bound or assumed. */
  readonly placed: readonly PodInfo[]
}

/** The scheduler's services and listers that plugins can use. */
export interface Handle {
  readonly schedulerName: string
  readonly args?: PluginArgs
  readonly clock: Clock
  readonly random: Random
  readonly client: Client
  readonly events: SeriesRecorder
  readonly metrics: Metrics
  readonly signal: AbortSignal
  /** Enabled feature gates that are disabled by default. */
  readonly gatesOn: readonly string[]
  readonly gates: Gates
  readonly log: { warn(message: string, fields?: Record<string, unknown>): void }
  snapshot(): Snapshot
  /** Returns the latest version of a pod, or undefined if it was deleted. */
  pod(key: string): PodInfo | undefined
  namespaceLabels(namespace: string): Labels | undefined
  services(namespace: string): readonly Service[]
  replicationController(namespace: string, name: string): ReplicationController | undefined
  replicaSet(namespace: string, name: string): ReplicaSet | undefined
  statefulSet(namespace: string, name: string): StatefulSet | undefined
  disruptionBudgets(): readonly PodDisruptionBudget[]
  /** By `namespace/name`. */
  persistentVolumeClaim(key: string): PersistentVolumeClaim | undefined
  persistentVolume(name: string): PersistentVolume | undefined
  persistentVolumes(): readonly PersistentVolume[]
  storageClass(name: string): StorageClass | undefined
  csiNode(name: string): CSINode | undefined
  csiDriver(name: string): CSIDriver | undefined
  storageCapacities(storageClass: string): readonly CSIStorageCapacity[]
  volumeAttachments(node: string): readonly VolumeAttachment[]
  /** By `namespace/name`. Returns undefined if the group does not exist. */
  podGroup(key: string): GroupView | undefined
  /** Returns the state of devices and ResourceClaims, which all profiles share. */
  devices(): DeviceLedger
  /** Runs the profile's Filter plugins on `node`, counting the pods nominated to it. Does not change `state` or `node`. */
  filterWithNominated(state: CycleState, pod: PodInfo, node: NodeInfo): Status
  addPod(state: CycleState, pod: PodInfo, other: PodInfo, node: NodeInfo): void
  removePod(state: CycleState, pod: PodInfo, other: PodInfo, node: NodeInfo): void
  nominated(node: string): readonly PodInfo[]
  nominatedWithAntiAffinity(): Iterable<Nomination>
  /** Clears a pod's nomination, in memory and in its status. */
  clearNomination(pod: PodInfo): void
  waitingPod(uid: string): WaitingPod | undefined
  /** Moves a waiting pod to the active queue immediately. */
  activate(key: string): void
  /** Runs a task concurrently with the cycles. An error is logged. */
  background(label: string, run: () => Promise<void>): void
}

/** Creates a plugin for one profile. */
export type PluginFactory = (handle: Handle) => Plugin
