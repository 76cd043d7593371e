/**
 * Classifies every feature gate that some release lets a user change. The fields and resources of a gate are data in src/api/gates/, and
 * this file has the rest. test/cluster/feature-gates.test.ts checks it against the table and the source, and writes the reference page.
 */
import { gatedResources } from '../../api/gates/apis.js'
import { podSpecFields, resourceFields } from '../../api/gates/fields.js'
import type { GateName } from '../../api/gates/history.js'

export const gateComponents = {
  apiServer: 'kube-apiserver',
  controllers: 'kube-controller-manager',
  scheduler: 'kube-scheduler',
  kubelet: 'kubelet',
  proxy: 'kube-proxy',
} as const

export type GateComponent = keyof typeof gateComponents
type Effects = Readonly<Partial<Record<GateComponent, string>>>

/** What each component does while the gate is off, apart from dropping fields and resources. */
export const whileOff: Readonly<Partial<Record<GateName, Effects>>> = {
  APIResponseCompression: { apiServer: 'never compresses a response' },
  APIServerIdentity: { apiServer: 'has no Lease labelled `apiserver.kubernetes.io/identity` (its Lease gets another label)' },
  AggregatedDiscoveryRemoveBetaType: { apiServer: 'also serves aggregated discovery as v2beta1' },
  AllowServiceExternalIPs: { proxy: 'ignores `spec.externalIPs`' },
  AuthorizePodWebsocketUpgradeCreatePermission: { apiServer: 'needs only `get` for exec, attach and port-forward over WebSocket' },
  CSIServiceAccountTokenSecrets: { apiServer: 'does not warn about `tokenRequests`' },
  ClearingNominatedNodeNameAfterBinding: { apiServer: 'keeps and accepts `status.nominatedNodeName` on a bound pod' },
  ClusterTrustBundle: { controllers: 'publishes no bundle' },
  ComponentFlagz: { apiServer: 'has no `/flagz`' },
  ComponentStatusz: { apiServer: 'has no `/statusz`' },
  ConstrainedImpersonation: { apiServer: 'authorizes impersonation only by the verb `impersonate`' },
  ContainerRestartRules: { kubelet: "follows only the pod's restart policy" },
  DRAAdminAccess: { controllers: 'creates no claim with admin access', scheduler: 'allocates none' },
  DRAConsumableCapacity: { scheduler: 'shares no device, and allocates no capacity request' },
  DRADeviceBindingConditions: { scheduler: 'skips devices with binding conditions' },
  DRADeviceTaintRules: {
    apiServer: 'grants no access to DeviceTaintRules',
    controllers: 'ignores them',
    scheduler: 'ignores them',
  },
  DRADeviceTaints: { apiServer: 'has no role for the eviction controller', controllers: 'does not run it', scheduler: 'ignores taints' },
  DRAExtendedResource: {
    apiServer: 'does not let the scheduler create claims',
    scheduler: 'allocates no device for an extended resource',
    kubelet: 'prepares none',
  },
  DRAPartitionableDevices: { scheduler: 'skips devices with counters or their own node selection' },
  DRAPrioritizedList: { controllers: 'creates no claim with `firstAvailable`', scheduler: 'allocates none' },
  DRAResourceClaimDeviceStatus: { scheduler: 'skips devices with binding conditions' },
  DRAResourceClaimGranularStatusAuthorization: { apiServer: 'does not check `resourceclaims/binding` and `resourceclaims/driver`' },
  DRASchedulerFilterTimeout: { scheduler: 'searches for devices without a time limit, and refuses `filterTimeout`' },
  DRAWorkloadResourceClaims: {
    apiServer: "drops a PodGroup's claims",
    controllers: 'creates none',
    scheduler: 'reserves claims only for pods',
    kubelet: 'accepts only those',
  },
  DeploymentReplicaSetTerminatingReplicas: { controllers: 'does not report `status.terminatingReplicas`' },
  DisableNodeKubeProxyVersion: { kubelet: 'reports `nodeInfo.kubeProxyVersion`' },
  DynamicResourceAllocation: {
    apiServer: 'leaves `resource.k8s.io` out of the default roles',
    controllers: 'runs no ResourceClaim controller',
    scheduler: 'ignores claims',
    kubelet: 'ignores claims',
  },
  EnvFiles: { apiServer: 'leaves `fileKeyRef` out of its message', kubelet: 'sets such a variable to the empty string' },
  ExecProbeTimeout: { kubelet: 'discards the result of an exec probe that timed out' },
  GangScheduling: { scheduler: "schedules a PodGroup's pods one by one" },
  GenericWorkload: { controllers: 'runs no PodGroup protection controller' },
  HPAConfigurableTolerance: { controllers: "ignores an autoscaler's own tolerance" },
  HostnameOverride: { kubelet: 'ignores the field' },
  ImageVolume: { kubelet: 'fails to mount an image volume' },
  InPlacePodLevelResourcesVerticalScaling: {
    apiServer: 'refuses to resize a pod with pod-level resources',
    scheduler: 'ignores the status fields',
    kubelet: 'neither declares, reports nor applies such a resize',
  },
  InPlacePodVerticalScaling: { scheduler: 'counts only the spec', kubelet: 'neither reports resources nor resizes' },
  InPlacePodVerticalScalingInitContainers: {
    apiServer: 'refuses to resize an init container other than a sidecar',
    kubelet: 'neither declares nor applies such a resize',
  },
  JobManagedBy: { apiServer: "skips most checks of a Job's status", controllers: 'runs every Job' },
  KubeletCrashLoopBackOffMax: { kubelet: 'refuses `crashLoopBackOff.maxContainerRestartPeriod`' },
  KubeletFineGrainedAuthz: {
    apiServer: "requires `nodes/proxy` for a local kubelet's `/pods`, `/healthz` and `/configz`",
    kubelet: 'requires the same, and also turns the gate off in its own API server',
  },
  KubeletServiceAccountTokenForCredentialProviders: { apiServer: 'does not let nodes read ServiceAccounts' },
  MatchLabelKeysInPodTopologySpread: { scheduler: 'ignores the field' },
  MatchLabelKeysInPodTopologySpreadSelectorMerge: { apiServer: 'does not merge `matchLabelKeys` into the selector' },
  MaxUnavailableStatefulSet: { apiServer: "drops a StatefulSet's `rollingUpdate.maxUnavailable`" },
  MutableCSINodeAllocatableCount: { apiServer: "refuses to change a CSINode's `allocatable`" },
  MutablePodResourcesForSuspendedJobs: { apiServer: "refuses to change a suspended Job's resources" },
  MutableSchedulingDirectivesForSuspendedJobs: {
    apiServer: "refuses to change a suspended Job's scheduling fields once it has started",
    controllers: 'keeps `status.startTime` on suspension',
  },
  MutatingAdmissionPolicy: { apiServer: 'applies no MutatingAdmissionPolicy' },
  NodeDeclaredFeatures: { scheduler: 'ignores declared features', kubelet: 'declares none' },
  NominatedNodeNameForExpectation: { scheduler: 'does not nominate a node while volumes are provisioned' },
  OpenAPIEnums: { apiServer: 'publishes no `enum` for built-in kinds' },
  PodCertificateRequest: { controllers: 'runs no cleaner of the requests' },
  PodDeletionCost: { apiServer: 'does not validate the annotation', controllers: 'ignores it' },
  PodLevelResources: { scheduler: 'ignores the field', kubelet: 'rejects a pod that has it' },
  PodObservedGenerationTracking: { kubelet: 'does not report the fields' },
  PodReadyToStartContainersCondition: { kubelet: 'does not report the condition' },
  PodTopologyLabelsAdmission: { apiServer: "copies neither the node's topology labels nor a Binding's labels to a pod" },
  PortForwardWebsockets: { apiServer: 'refuses SPDY over WebSocket, so kubectl uses SPDY' },
  PreferSameTrafficDistribution: {
    apiServer: 'refuses `PreferSameZone` and `PreferSameNode`',
    controllers: 'writes no hints for them',
    proxy: 'ignores node hints',
  },
  RelaxedServiceNameValidation: { apiServer: "refuses a Service name that starts with a digit, also in an Ingress's backend" },
  RemoteRequestHeaderUID: { apiServer: "passes no user's uid to extension servers, and refuses `--requestheader-uid-headers`" },
  RestartAllContainersOnContainerExits: {
    apiServer: 'refuses the action, and restart rules of sidecars',
    kubelet: 'rejects a pod with the action, or ignores the rule if NodeDeclaredFeatures is off',
  },
  SELinuxChangePolicy: { apiServer: 'has no role for the SELinux warning controller' },
  SELinuxMountReadWriteOncePod: { apiServer: 'does not default the field' },
  SchedulerPopFromBackoffQ: { scheduler: 'lets a pod wait out its backoff even when idle' },
  ServiceAccountNodeAudienceRestriction: { apiServer: 'lets a node request a token for any audience' },
  ServiceCIDRStatusFieldWiping: { apiServer: 'lets a write of a ServiceCIDR include its status' },
  StorageVersionHash: { apiServer: 'leaves `storageVersionHash` out of discovery' },
  StorageVersionMigrator: { controllers: 'runs no migrator' },
  StrictIPCIDRValidation: { apiServer: 'accepts leading zeros, IPv4-mapped addresses and host bits in older fields' },
  SupplementalGroupsPolicy: { kubelet: 'reports neither the feature nor users, and rejects `Strict`' },
  TopologyAwareWorkloadScheduling: { apiServer: "drops a PodGroup's constraints", scheduler: 'ignores them' },
  TranslateStreamCloseWebsocketRequests: { apiServer: 'refuses `v5.channel.k8s.io`, so kubectl uses SPDY' },
  UnauthenticatedHTTP2DOSMitigation: { apiServer: "keeps an unauthenticated client's HTTP/2 connection open" },
  UserNamespacesSupport: { kubelet: 'starts no pod that sets `hostUsers`' },
  VolumeAttributesClass: {
    apiServer: "refuses to change a claim's or volume's class, and adds no finalizer to a class",
    controllers: 'runs no protection controller for the classes',
  },
  WatchList: { apiServer: 'refuses `sendInitialEvents`' },
  WorkloadAwarePreemption: { apiServer: "drops a PodGroup's priority and disruption mode", scheduler: 'preempts for single pods' },
}

/** Gates that can be turned on only with this API version, and only in the newest release: older ones had other kinds or versions. */
export const requiredApis: Readonly<Partial<Record<GateName, string>>> = {
  DRADeviceTaintRules: 'resource.k8s.io/v1beta2',
  DRAWorkloadResourceClaims: 'scheduling.k8s.io/v1alpha2',
  GangScheduling: 'scheduling.k8s.io/v1alpha2',
  TopologyAwareWorkloadScheduling: 'scheduling.k8s.io/v1alpha2',
  WorkloadAwarePreemption: 'scheduling.k8s.io/v1alpha2',
}

/** Gates for which both values are accepted, because no client of Troupe could tell them apart, by reason. */
export const withoutEffect: Readonly<Record<string, string>> = {
  "it selects between code paths of upstream's Go implementation": `APIServingWithRoutine AtomicFIFO BtreeWatchCache ClientsAllowCARotation
    ClientsAllowTLSCacheGC ConcurrentWatchObjectDecode DeclarativeValidation DeclarativeValidationBeta DeclarativeValidationTakeover
    DetectCacheInconsistency DisableAllocatorDualWrite EventedPLEG InOrderInformers InOrderInformersBatchProcess InformerResourceVersion
    ListFromCacheSnapshot OpportunisticBatching PLEGOnDemandRelist SchedulerAsyncAPICalls SchedulerAsyncPreemption SeparateCacheWatchRPC
    StorageNamespaceIndex UnlockWhileProcessingFIFO WatchCacheInitializationPostStartHook WatchListClient`,
  "it concerns upstream's logging": 'ContextualLogging LoggingAlphaOptions LoggingBetaOptions',
  'a controller never acts on a cache older than its own last write': `StaleControllerConsistencyDaemonSet StaleControllerConsistencyJob
    StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet`,
  'revisions are always compared by their content': 'StatefulSetSemanticRevisionComparison',
  'a static pod starts only after the API server has accepted its mirror pod': 'PreventStaticPodAPIReferences',
  'a joined kubelet always accepts WebSockets and rotates its certificates, and a local one has no certificates': `ExtendWebSocketsToKubelet
    ReloadKubeletClientCAFile ReloadKubeletServerCertificateFile RotateKubeletServerCertificate`,
}

/** Gates whose feature Troupe lacks, by reason. A gate that also has effects lacks only the part that the reason names. */
export const notImplemented: Readonly<Record<string, string>> = {
  'there is no CPU, memory or topology manager, and no swap or cgroup driver setting': `CPUManagerPolicyAlphaOptions
    CPUManagerPolicyBetaOptions CPUManagerPolicyOptions CustomCPUCFSQuotaPeriod DisableCPUQuotaWithExclusiveCPUs
    InPlacePodVerticalScalingExclusiveCPUs InPlacePodVerticalScalingExclusiveMemory KubeletCgroupDriverFromCRI MemoryManager MemoryQoS
    NodeSwap PodLevelResourceManagers QOSReserved TopologyManagerPolicyAlphaOptions TopologyManagerPolicyBetaOptions
    TopologyManagerPolicyOptions`,
  'the kubelet has no checkpoint, node log query, pressure stall, pods or pod resources API': `ContainerCheckpoint KubeletPSI NodeLogQuery
    KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletPodResourcesListUseActivePods PodsAPI`,
  'images are removed only by `troupe image rm` and `prune`': 'ImageMaximumGCAge KubeletSeparateDiskGC',
  'any pod may use an image that is already in the store': 'KubeletEnsureSecretPulledImages',
  'there are no credential provider or device plugins': `KubeletServiceAccountTokenForCredentialProviders ResourceHealthStatus
    ResourceHealthStatusMessage`,
  'client certificates do not carry a user uid': 'AllowParsingUserUIDFromCertAuth',
  "a TokenRequest's own uid is not checked": 'TokenRequestServiceAccountUIDValidation',
  'every request takes one seat': 'SizeBasedListCostEstimate',
  'the server itself does not set the fields': 'CRDObservedGenerationTracking',
  'there is no systemd integration': 'GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority SystemdWatchdog',
  'there is no SELinux labelling': 'SELinuxChangePolicy SELinuxMount SELinuxMountReadWriteOncePod',
  'there are no Windows nodes': 'WinDSR WinOverlay WindowsCPUAndMemoryAffinity WindowsGracefulNodeShutdown WindowsHostNetwork',
  'there is no OpenTelemetry export': 'APIServerTracing KubeletTracing',
  'there is no CBOR': 'CBORServingAndStorage ClientsAllowCBOR ClientsPreferCBOR',
  'there is no external token signer, egress selector, JWKS metric or mixed-version proxy': `ExternalServiceAccountTokenSigner
    StructuredAuthenticationConfigurationEgressSelector StructuredAuthenticationConfigurationJWKSMetrics UnknownVersionInteroperabilityProxy`,
  'it restores a deprecated behaviour': `AllowDNSOnlyNodeCSR AllowInsecureKubeletCertificateSigningRequests
    AllowOverwriteTerminationGracePeriodSeconds ChangeContainerStatusOnKubeletRestart GitRepoVolumeDriver
    InPlacePodVerticalScalingAllocatedStatus KMSv1 KubeletRegistrationGetOnExistsOnly`,
  'the feature is off by default in every release': `AllowUnsafeMalformedObjectDeletion CRIListStreaming CSIVolumeHealth
    CloudControllerManagerWatchBasedRoutesReconciliation CloudControllerManagerWebhook ContainerStopSignals
    ControllerManagerReleaseLeaderElectionLockOnExit CoordinatedLeaderElection CrossNamespaceVolumeDataSource DRAListTypeAttributes
    DRANodeAllocatableResources DRAResourcePoolStatus HPAScaleToZero ImageVolumeWithDigest InTreePluginPortworxUnregister
    KubeletInUserNamespace LocalStorageCapacityIsolationFSQuotaMonitoring ManifestBasedAdmissionControlConfig MutablePVNodeAffinity
    NativeHistograms PersistentVolumeClaimUnusedSinceTime PodAndContainerStatsFromCRI PodLogsQuerySplitStreams
    ReduceDefaultCrashLoopBackOffDecay RuntimeClassInImageCriApi ShardedListAndWatch StorageCapacityScoring StorageVersionAPI
    TaintTolerationComparisonOperators UserNamespacesHostNetworkSupport UserNamespacesPodSecurityStandards VolumeLimitScaling
    WorkloadWithJob`,
}

/** Looks a gate up in withoutEffect or notImplemented. */
export const reasonIn = (reasons: Readonly<Record<string, string>>, name: GateName): string | undefined =>
  Object.keys(reasons).find((reason) => reasons[reason]?.split(/\s+/).includes(name))

/** Returns the components in which the gate changes something. */
export function componentsOf(name: GateName): GateComponent[] {
  // The API server drops its field, but nothing would act on the field if it were kept.
  if (name === 'ContainerStopSignals') return []
  const hasFields = [podSpecFields, ...Object.values(resourceFields)].some((list) => list.some(({ gate }) => gate === name))
  const components = Object.keys(whileOff[name] ?? {}) as GateComponent[]
  return hasFields || gatedResources[name] ? [...new Set(['apiServer' as const, ...components])] : components
}
