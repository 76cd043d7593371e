/**
 * Troupe as a library: a whole Kubernetes cluster in this process, ready when createCluster() resolves.
 *
 * ```ts
 * await using cluster = await createCluster({ nodes: 1 })
 * kubeConfig.loadFromString(cluster.kubeconfig)
 * ```
 */

import './nodejs/guard-load.js'

export type { CloudInstance } from './addons/cloud/protocol.js'
export type { ClusterLogs, CollectedLog, LogQuery, LogSearchResult } from './addons/logs/protocol.js'
export type { ContainerdRegistry } from './base/containerd-registry.js'
export { CodedError } from './base/errors.js'
export type { LogRecord } from './base/log.js'
export type { PublishedPort } from './base/node-mappings.js'
export type { Fault, FaultType } from './chaos/catalog.js'
export type { ClusterMonitor } from './chaos/live-checks.js'
export type { RunOptions as ChaosRunOptions } from './chaos/nemesis.js'
export type { Plan } from './chaos/plan/plan.js'
export type { ClientInput, FaultInput, PlanInput, ProbeInput, StepInput } from './chaos/plan/plan-input.js'
export type { PodSelector } from './chaos/pods/selector.js'
export type { ChaosEvent, ChaosResult, Verdict } from './chaos/result.js'
export { mergeChaosSearches, searchChaos } from './chaos-search/library.js'
export type { ChaosSearchOptions, ChaosSearchProgress, ChaosSearchReport, ChaosSearchResult } from './chaos-search/types.js'
export { createCluster } from './cluster/cluster.js'
export type { ActorInfo } from './cluster/handle/actor-info.js'
export type { ApplyOptions, DeleteManifestOptions } from './cluster/handle/apply.js'
export type { ChaosRun, ClusterChaos, InjectedFault } from './cluster/handle/chaos.js'
export type { ClusterClient, DeleteOptions, ListOptions, ObjectOptions, PatchOptions, VersionInfo } from './cluster/handle/client.js'
export type { ActorCrash } from './cluster/handle/crashes.js'
export type { Identity } from './cluster/handle/credentials.js'
export type { JournalEntry, JournalQuery } from './cluster/handle/journal.js'
export type { ObjectModel, ObjectOf, ObjectRef, Stored, Unstructured } from './cluster/handle/kinds.js'
export type { ObjectEvent } from './cluster/handle/list-watch.js'
export type { CallOptions, NamespaceOptions } from './cluster/handle/options.js'
export type { ExecOptions, ExecResult, LogOptions } from './cluster/handle/pod-streams.js'
export type { ClusterPods, CrashOptions, FinishOptions } from './cluster/handle/pods.js'
export type { PortForward } from './cluster/handle/port-forward.js'
export type { RawOptions } from './cluster/handle/raw-request.js'
export type { ApiResource } from './cluster/handle/resource-mapper.js'
export type { ClusterTokens, CreatedToken, TokenInfo, TokenOptions } from './cluster/handle/token-types.js'
export type { TraceOptions, TraceRecording } from './cluster/handle/trace-feed.js'
export type {
  BusyActor,
  Checkpoint,
  ClusterClock,
  ClusterCloud,
  ClusterNodes,
  NodeOptions,
  PendingTimer,
  ResetDifference,
  Settled,
} from './cluster/handle/types.js'
export type { WaitCondition } from './cluster/handle/wait.js'
export type { SelectorWaitOptions } from './cluster/handle/wait-selected.js'
export type { ClusterWebhooks, WebhookServing } from './cluster/handle/webhooks.js'
export { type Blocker, type CauseStep, type ChainCut, type Explanation, formatExplanation, type WhyOptions } from './cluster/handle/why.js'
export { openImageStore } from './cluster/images.js'
export { connectCluster } from './cluster/remote/connect.js'
export type { ConnectedCluster, ConnectOptions } from './cluster/remote/types.js'
export type { StandIn, StandInResponse } from './cluster/stand-ins/types.js'
export type { Problem, Status } from './cluster/status/types.js'
export { createStore, type Store, type StoreOptions } from './cluster/store/store-alone.js'
export type { Cluster, ClusterEvent, Progress } from './cluster/types.js'
export type { ClusterOptions, ExternalEtcd, FederationOptions } from './config/cluster-options.js'
export type { ManifestSource } from './config/manifest-source.js'
export type { ClusterErrorCode } from './config/options.js'
export type { ClusterRuntime, RuntimeName, RuntimePreference } from './config/runtime-preference.js'
export type { Federation, FederationMember, JoinMemberOptions, UnjoinMemberOptions } from './federation/protocol.js'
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
export type { HostEvent } from './kernel/host-diagnostics.js'
export type { ChildState, SupervisionEvent } from './kernel/supervision/supervisor.js'
export type { TraceHeader, TraceRecord } from './trace/event.js'
