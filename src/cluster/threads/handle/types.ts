/** The part of the Cluster interface that is made for tests; see docs/guides/embed.md. */

import type { CloudInstance } from '../../../kubernetes/addons/cloud/protocol.js'
import type { ClusterLogs } from '../../../kubernetes/addons/logs/protocol.js'
import type { Node, Taint } from '../../../kubernetes/api/types/core-v1.js'
import type { Settled } from '../../../kubernetes/client/barrier.js'
import type { ManifestSource } from '../../config/manifest-source.js'
import type { ApplyOptions, DeleteManifestOptions } from './apply.js'
import type { ClusterClient } from './client.js'
import type { Identity } from './credentials.js'
import type { AnyRef, Applied, ObjectModel, ObjectOf, ObjectRef, Stored } from './kinds.js'
import type { CallOptions, NamespaceOptions } from './options.js'
import type { ClusterPods } from './pods.js'
import type { ClusterTokens } from './token-types.js'
import type { WaitCondition } from './wait.js'
import type { SelectorWaitOptions } from './wait-selected.js'
import type { ClusterWebhooks } from './webhooks.js'
import type { Explanation, WhyOptions } from './why.js'

export interface TestApi {
  /**
   * Server-side apply, with Namespaces and CRDs first and webhook configurations last. Waits until CRDs are established. If an object is
   * refused, the earlier ones stay. A `null` that a custom resource's schema forbids counts as absent. The results have the type argument's
   * type, or else the types of the given objects.
   */
  apply<T = never, Source extends ManifestSource | [] = ManifestSource>(source: Source, options?: ApplyOptions): Promise<Applied<Source, T>>
  /** Deletes the objects and waits until they are gone. Objects that do not exist are skipped. */
  delete(source: ManifestSource, options?: DeleteManifestOptions): Promise<void>
  /** Returns the chain of causes behind an object, its deletion or one field, and what it waits for. See docs/reference/why.md. */
  why(ref: ObjectRef, options?: WhyOptions): Promise<Explanation>
  /** Waits until no object of a type, such as 'pods', has the labels. */
  waitFor(type: string, condition: 'deleted' | 'delete' | '--for=delete', options: SelectorWaitOptions): Promise<undefined>
  /**
   * Waits until at least one object has the labels, and all that have them meet the condition, except those that are being deleted. A
   * predicate instead gets the list of all matches, which may be empty.
   */
  waitFor<T = never, Type extends string = string>(
    type: Type,
    condition: WaitCondition<ObjectOf<Type, T>[]>,
    options: SelectorWaitOptions,
  ): Promise<ObjectOf<Type, T>[]>
  /** Waits until the object does not exist. */
  waitFor(ref: AnyRef, condition: 'deleted' | 'delete' | '--for=delete', options?: NamespaceOptions): Promise<undefined>
  /** Watches an object until the condition holds, and keeps its type. */
  waitFor<T = never, Given extends ObjectModel = ObjectModel>(
    object: Given,
    condition: WaitCondition<Stored<Given, T>>,
    options?: NamespaceOptions,
  ): Promise<Stored<Given, T>>
  /** Watches an object until the condition holds; see docs/guides/embed.md#wait-for-a-result. Rejects with 'WaitTimeout'. */
  waitFor<T = never, Ref extends ObjectRef = ObjectRef>(
    ref: Ref,
    condition: WaitCondition<ObjectOf<Ref, T>>,
    options?: NamespaceOptions,
  ): Promise<ObjectOf<Ref, T>>
  /** Reads and writes API objects as an administrator. */
  readonly client: ClusterClient
  /**
   * Resolves when Troupe's actors have seen every earlier write and have no work left, with their pending timers. It does not wait for
   * your own operator. Rejects with 'DeadlineExceeded', whose details.busy names who is busy with what.
   */
  settled(options?: CallOptions): Promise<Settled>
  /** Saves all API objects and the set of nodes, in memory. It first waits up to 6 s for the cluster to settle. */
  checkpoint(options?: CallOptions): Promise<Checkpoint>
  /**
   * Returns to a checkpoint, by default the state after the latest start. Other clients' writes are refused meanwhile. Real containers get
   * SIGTERM and 1 s. Rejects with 'ResetIncomplete' if the result differs; see docs/guides/embed.md#what-may-differ.
   */
  reset(checkpoint?: Checkpoint, options?: CallOptions): Promise<void>
  /** Reads and advances the cluster's time. */
  readonly clock: ClusterClock
  /** Adds, stops, starts and removes nodes. */
  readonly nodes: ClusterNodes
  /** Changes running pods on the sim runtime. */
  readonly pods: ClusterPods
  /** Lists and destroys the machines of the cloud add-on. */
  readonly cloud: ClusterCloud
  /** Manages the bootstrap tokens with which nodes join. */
  readonly tokens: ClusterTokens
  /** The pod and actor logs that the logs add-on has collected. */
  readonly logs: ClusterLogs
  /** A kubeconfig, as text, that authenticates as a user or ServiceAccount. It grants no permissions. */
  kubeconfigFor(identity: Identity, options?: CallOptions): Promise<string>
  /** Connects the cluster to a webhook server that runs on this host. */
  readonly webhooks: ClusterWebhooks
  /** A report of crashes, unhealthy actors, nodes and pods, refused requests and failed webhook calls, with log tails and recent events. */
  diagnostics(): Promise<string>
}

/** A handle for reset(). It is valid only for the cluster that returned it. */
export interface Checkpoint {
  /** The store's revision when the checkpoint was taken. */
  readonly resourceVersion: string
}

export interface ClusterClock {
  /** The cluster's time: the machine's or the simulator's, plus all advances. */
  now(): Date
  /** Waits for milliseconds, or for a duration such as '5s', up to a day. In the simulator it takes virtual time, and replaces setTimeout(). */
  sleep(duration: string | number, options?: Pick<CallOptions, 'signal'>): Promise<void>
  /** Jumps ahead by milliseconds, or by a duration such as '1h30m' or '7d', up to 1,000 days in total. Due timers fire once. */
  advance(duration: string | number, options?: CallOptions): Promise<void>
}

export interface NodeOptions extends CallOptions {
  /** Default: the next free node-N. */
  readonly name?: string
  /** Labels to add to the Node. */
  readonly labels?: Readonly<Record<string, string>>
  /** Objects, or text such as 'gpu=true:NoSchedule'. */
  readonly taints?: readonly (Taint | string)[]
  /** Such as `{ cpu: 8, memory: '32Gi', 'example.com/gpu': 2 }`. Other resources keep their defaults. */
  readonly capacity?: Readonly<Record<string, string | number>>
}

/** The machines of the cloud add-on. Both methods throw 'AddonDisabled' without it. */
export interface ClusterCloud {
  /** Lists the machines, running or stopped. */
  instances(): CloudInstance[]
  /** Destroys a machine and its containers. The add-on then deletes its Node. Throws 'NoSuchNode'. */
  deleteInstance(name: string, options?: CallOptions): Promise<void>
}

/** stop(), start() and remove() throw 'NoSuchNode'. */
export interface ClusterNodes {
  /** Lists the nodes that this cluster runs itself. */
  list(): { readonly name: string; readonly state: 'running' | 'stopped' }[]
  /** Resolves when the node is Ready. A `dataDir` remembers it. On `process` and `oci`, the cluster must have started with a node. */
  add(options?: NodeOptions): Promise<Node>
  /**
   * Kills the node's containers, empties its memory volumes and marks it unreachable. Its pods are evicted when their tolerations expire,
   * unless all nodes are down.
   */
  stop(name: string, options?: CallOptions): Promise<void>
  /** Starts a stopped node, and resolves when it is Ready. */
  start(name: string, options?: CallOptions): Promise<void>
  /** Stops a node, and deletes it and its pods. */
  remove(name: string, options?: CallOptions): Promise<void>
}

export type { BusyActor, PendingTimer, Settled } from '../../../kubernetes/client/barrier.js'
export type { ResetDifference } from './reset/compare.js'
