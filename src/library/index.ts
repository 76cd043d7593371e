/**
 * Troupe as a library: a whole Kubernetes cluster in this process, ready when createCluster() resolves.
 *
 * ```ts
 * await using cluster = await createCluster({ nodes: 1 })
 * kubeConfig.loadFromString(cluster.kubeconfig)
 * ```
 */

import '../base/platform/guard-load.js'

export type { ContainerdRegistry } from '../base/containerd-registry.js'
export { CodedError } from '../base/errors.js'
export type { LogRecord } from '../base/log.js'
export type { PublishedPort } from '../base/node-mappings.js'
export type { Assessment, Statement } from '../base/obligations.js'
export type { ClusterOptions, ExternalEtcd, FederationOptions } from '../cluster/config/cluster-options.js'
export type { ManifestSource } from '../cluster/config/manifest-source.js'
export type { ClusterErrorCode } from '../cluster/config/options.js'
export type { ClusterRuntime, RuntimeName, RuntimePreference } from '../cluster/config/runtime-preference.js'
export { createCluster } from '../cluster/threads/cluster.js'
export type { ActorInfo, ActorState } from '../cluster/threads/handle/actor-info.js'
export type { ApplyOptions, DeleteManifestOptions } from '../cluster/threads/handle/apply.js'
export type { ChaosRun, ClusterChaos, InjectedFault } from '../cluster/threads/handle/chaos.js'
export type {
  ClusterClient,
  DeleteOptions,
  ListOptions,
  ObjectOptions,
  PatchOptions,
  VersionInfo,
} from '../cluster/threads/handle/client.js'
export type { ActorCrash } from '../cluster/threads/handle/crashes.js'
export type { Identity } from '../cluster/threads/handle/credentials.js'
export type { JournalEntry, JournalQuery } from '../cluster/threads/handle/journal.js'
export type {
  AnyRef,
  Applied,
  ObjectModel,
  ObjectOf,
  ObjectRef,
  ResponseOf,
  Stored,
  Unstructured,
} from '../cluster/threads/handle/kinds.js'
export type { ObjectEvent } from '../cluster/threads/handle/list-watch.js'
export type { CallOptions, NamespaceOptions, WriteOptions } from '../cluster/threads/handle/options.js'
export type { ExecOptions, ExecResult, LogOptions } from '../cluster/threads/handle/pod-streams.js'
export type { ClusterPods, CrashOptions, FinishOptions } from '../cluster/threads/handle/pods.js'
export type { PortForward } from '../cluster/threads/handle/port-forward.js'
export type { RawOptions } from '../cluster/threads/handle/raw-request.js'
export type { ApiResource } from '../cluster/threads/handle/resource-mapper.js'
export type { ClusterStore } from '../cluster/threads/handle/store.js'
export type { ClusterTokens, CreatedToken, TokenInfo, TokenOptions } from '../cluster/threads/handle/token-types.js'
export type { TraceOptions, TraceRecording } from '../cluster/threads/handle/trace-feed.js'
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
} from '../cluster/threads/handle/types.js'
export type { WaitCondition } from '../cluster/threads/handle/wait.js'
export type { SelectorWaitOptions } from '../cluster/threads/handle/wait-selected.js'
export type { ClusterWebhooks, WebhookServing } from '../cluster/threads/handle/webhooks.js'
export {
  type Blocker,
  type CauseStep,
  type ChainCut,
  type Explanation,
  formatExplanation,
  type WhyOptions,
} from '../cluster/threads/handle/why.js'
export { openImageStore } from '../cluster/threads/images.js'
export { connectCluster } from '../cluster/threads/remote/connect.js'
export type { ConnectedCluster, ConnectOptions } from '../cluster/threads/remote/types.js'
export type { StandIn, StandInResponse } from '../cluster/threads/stand-ins/types.js'
export type { Problem, Status } from '../cluster/threads/status/types.js'
export { createStore, type Store, type StoreOptions } from '../cluster/threads/store/store-alone.js'
export type { Cluster, ClusterEvent, Progress } from '../cluster/threads/types.js'
export type { ApplicationFigures } from '../faults/application-result.js'
export type { Fault, FaultType } from '../faults/catalog.js'
export type { ClusterMonitor } from '../faults/live-checks.js'
export type { RunOptions as ChaosRunOptions } from '../faults/nemesis.js'
export type { Check as ProbeCheck, Plan, Step as PlanStep, Trigger as StepTrigger } from '../faults/plan/plan.js'
export type { ClientInput, Duration, FaultInput, PlanInput, ProbeInput, StepInput } from '../faults/plan/plan-input.js'
export type { PodSelector } from '../faults/pods/selector.js'
export type { ChaosEvent, ChaosResult, Verdict } from '../faults/result.js'
export type { Diagnostics } from '../faults/verdicts/diagnostics/types.js'
export type { Violation } from '../faults/verdicts/invariants/violation.js'
export { mergeChaosSearches, searchChaos } from '../finders/chaos/library.js'
export type { ChaosSearchOptions, ChaosSearchProgress, ChaosSearchReport, ChaosSearchResult } from '../finders/chaos/types.js'
export type { ExitReason } from '../kernel/host.js'
export type { HostEvent } from '../kernel/host-diagnostics.js'
export type { ChildState, SupervisionEvent } from '../kernel/supervision/supervisor.js'
export type { TraceHeader, TraceRecord } from '../kernel/trace/event.js'
export type { CloudInstance } from '../kubernetes/addons/cloud/protocol.js'
export type { ClusterLogs, CollectedLog, LogQuery, LogSearchResult } from '../kubernetes/addons/logs/protocol.js'
export type { Federation, FederationMember, JoinMemberOptions, UnjoinMemberOptions } from '../kubernetes/federation/protocol.js'
export type { KubeApiServerArguments } from '../kubernetes/flags/kube-apiserver.js'
export type { KubeControllerManagerArguments } from '../kubernetes/flags/kube-controller-manager.js'
export type { KubeProxyArguments } from '../kubernetes/flags/kube-proxy.js'
export type { KubeSchedulerArguments } from '../kubernetes/flags/kube-scheduler.js'
export type { KubeletArguments } from '../kubernetes/flags/kubelet.js'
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
} from '../kubernetes/images/types.js'
export type { ObjectVersion } from '../kubernetes/why/explanation.js'
