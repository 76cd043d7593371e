/**
 * Troupe as a library: a whole Kubernetes cluster in this process, ready when createCluster() resolves.
 *
 * ```ts
 * await using cluster = await createCluster({ nodes: 1 })
 * kubeConfig.loadFromString(cluster.kubeconfig)
 * ```
 */

export type { CloudInstance } from './addons/cloud/protocol.js'
export type { ClusterLogs, CollectedLog, LogQuery, LogSearchResult } from './addons/logs/protocol.js'
export { CodedError } from './base/errors.js'
export type { LogRecord } from './base/log.js'
export type { Fault, FaultType } from './chaos/catalogue.js'
export type { ClusterMonitor } from './chaos/live-checks.js'
export type { RunOptions as ChaosRunOptions } from './chaos/nemesis.js'
export type { Plan } from './chaos/plan.js'
export type { FaultInput, PlanInput, ProbeInput, StepInput } from './chaos/plan-input.js'
export type { PodSelector } from './chaos/pods/selector.js'
export type { ChaosEvent, ChaosResult, Verdict } from './chaos/result.js'
export type { ActorInfo } from './cluster/actor-info.js'
export type { ChaosRun, ClusterChaos } from './cluster/chaos.js'
export { createCluster } from './cluster/cluster.js'
export type { ActorCrash } from './cluster/crashes.js'
export { openImageStore } from './cluster/images.js'
export type { JournalEntry, JournalQuery } from './cluster/journal.js'
export type { ClusterErrorCode, ClusterOptions, ExternalEtcd } from './cluster/options.js'
export type { ClusterRuntime, RuntimeName, RuntimePreference } from './cluster/runtime-preference.js'
export type { Problem, Status } from './cluster/status/types.js'
export { createStore, type Store, type StoreOptions } from './cluster/store-alone.js'
export type { ApplyOptions, DeleteManifestOptions } from './cluster/testing/apply.js'
export type { ClusterClient, DeleteOptions, ListOptions, ObjectOptions, PatchOptions } from './cluster/testing/client.js'
export type { Identity } from './cluster/testing/credentials.js'
export type { ObjectOf, ObjectRef, Unstructured } from './cluster/testing/kinds.js'
export type { ObjectEvent } from './cluster/testing/list-watch.js'
export type { CallOptions, ManifestSource, NamespaceOptions } from './cluster/testing/options.js'
export type { ExecOptions, ExecResult, LogOptions } from './cluster/testing/pod-streams.js'
export type { PortForward } from './cluster/testing/port-forward.js'
export type { Checkpoint, ClusterClock, ClusterCloud, ClusterNodes, NodeOptions } from './cluster/testing/types.js'
export type { WaitCondition } from './cluster/testing/wait.js'
export type { ClusterWebhooks, WebhookServing } from './cluster/testing/webhooks.js'
export type { ClusterTokens, CreatedToken, TokenInfo, TokenOptions } from './cluster/token-types.js'
export type { TraceOptions, TraceRecording } from './cluster/trace-feed.js'
export type { Cluster, ClusterEvent, Progress } from './cluster/types.js'
export type { Federation, FederationMember, FederationOptions, JoinMemberOptions, UnjoinMemberOptions } from './federation/protocol.js'
export type {
  Image,
  ImageConfig,
  ImageLease,
  ImageProgress,
  ImageRemoval,
  ImageStore,
  ImageStoreOptions,
  ImportOptions,
  PullOptions,
  RegistryCredential,
} from './images/types.js'
export type { ExitReason } from './kernel/host.js'
export type { HostEvent } from './kernel/host-insight.js'
export type { ChildState, SupervisionEvent } from './kernel/supervision/supervisor.js'
export type { TraceHeader, TraceRecord } from './trace/event.js'
