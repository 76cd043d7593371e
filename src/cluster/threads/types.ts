/** The public interface of a running cluster. */

import type { KubernetesVersion } from '../../base/kubernetes-version.js'
import type { PublishedPort } from '../../base/node-mappings.js'
import type { HostEvent } from '../../kernel/host-diagnostics.js'
import type { SupervisionEvent } from '../../kernel/supervision/supervisor.js'
import type { Federation } from '../../kubernetes/federation/protocol.js'
import type { ClusterRuntime } from '../config/runtime-preference.js'
import type { ActorInfo } from './handle/actor-info.js'
import type { ClusterChaos } from './handle/chaos.js'
import type { ActorCrash } from './handle/crashes.js'
import type { JournalEntry, JournalQuery } from './handle/journal.js'
import type { ClusterStore } from './handle/store.js'
import type { TraceOptions, TraceRecording } from './handle/trace-feed.js'
import type { TestApi } from './handle/types.js'
import type { EtcdAccess } from './pki/pki.js'
import type { Status } from './status/types.js'

/** Progress of one step of a cluster's start. */
export interface Progress {
  /** The part of the cluster that is being prepared. */
  readonly step: 'directory' | 'certificates' | 'actors' | 'api' | 'nodes'
  /** The number of the step's items that are finished. */
  readonly done: number
  /** The number of the step's items in all. */
  readonly of: number
}

/** An actor's start, exit or restart, a parked message, or a cycle of calls. */
export type ClusterEvent = SupervisionEvent | HostEvent

/** A running cluster. */
export interface Cluster extends TestApi, AsyncDisposable {
  /** The cluster's name. */
  readonly name: string
  /** URL of the API server: https://127.0.0.1:PORT. */
  readonly server: string
  /** URLs of all API servers. `server` is the first. */
  readonly servers: readonly string[]
  /** The administrator's kubeconfig, as text. */
  readonly kubeconfig: string
  /** Path of the administrator's kubeconfig file. */
  readonly kubeconfigPath: string
  /** Path of the data directory. */
  readonly dataDir: string
  /** The container runtime that was chosen, and what it lacks on this machine. */
  readonly runtime: ClusterRuntime
  /** The Kubernetes version that it serves, such as '1.36'. */
  readonly kubernetesVersion: KubernetesVersion
  /** 'degraded' while an actor has failed too often and is retried only occasionally. The other actors keep running. */
  readonly state: 'running' | 'degraded' | 'stopping' | 'stopped'
  /** Endpoints and credentials of the etcd API. Present only with the `etcdPort` option. */
  readonly etcd?: EtcdAccess
  /** The ports of the option `publish`, in its order, with the host ports that were picked. Present only with that option. */
  readonly publishedPorts?: readonly PublishedPort[]
  /** Checks the actors, store, API, disk and certificates, and names what keeps the cluster from working. Takes up to 35 s if a part is silent. */
  status(): Promise<Status>
  /** Lists the actors with their state, restarts and resource use. */
  actors(): Promise<ActorInfo[]>
  /** The last 100 crashes that no kill or injected fault caused, oldest first. A healthy cluster has none. Also works after stop(). */
  crashes(): ActorCrash[]
  /** Kills an actor and resolves when it is dead, or with false if it was not running. Its supervisor restarts it. Throws 'NoSuchActor'. */
  kill(name: string): Promise<boolean>
  /** Restarts an actor now, even a stopped or degraded one, and resolves when it is ready. Throws 'NoSuchActor'. */
  restart(name: string): Promise<void>
  /** Injects faults and runs chaos plans; see docs/guides/chaos.md. */
  readonly chaos: ClusterChaos
  /** Status, membership and snapshots of the store; see docs/guides/storage.md. */
  readonly store: ClusterStore
  /** The members of a hub; see docs/guides/machines.md. */
  readonly federation: Federation
  /** Supervision events, from the moment the iteration begins. */
  readonly events: AsyncIterable<ClusterEvent>
  /** The actors' last 5,000 log records and 5,000 supervision events, and with `follow` the new ones. */
  journal(query?: JournalQuery): AsyncIterable<JournalEntry>
  /** Records the messages between actors until the signal is aborted or the iteration ends. Throws 'NotRunning'. */
  trace(options?: TraceOptions): TraceRecording
  /** Stops the cluster and removes its directory if it is temporary. Idempotent. `graceMs` overrides the option `stopGraceMs`. */
  stop(options?: { readonly graceMs?: number | undefined }): Promise<void>
}
