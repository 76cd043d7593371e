/**
 * Classifies every feature gate that some release lets a user change. The fields and resources of a gate are data in src/kubernetes/api/gates/, and
 * this file has the rest. test/cluster/threads/feature-gates.test.ts checks it against the table and the source, and writes the reference page.
 */
import { gatedResources } from '../../kubernetes/api/gates/apis.js'
import { podSpecFields, resourceFields } from '../../kubernetes/api/gates/fields.js'
import type { GateName } from '../../kubernetes/api/gates/history.js'

export const gateComponents = {
  apiServer: 'kube-apiserver',
  controllers: 'kube-controller-manager',
  scheduler: 'kube-scheduler',
  kubelet: 'kubelet',
  proxy: 'kube-proxy',
} as const

export type GateComponent = keyof typeof gateComponents

/** The gates that change what each component does, apart from dropping fields and resources. */
export const readBy: Readonly<Record<GateComponent, string>> = {
  apiServer: `APIResponseCompression APIServerIdentity AggregatedDiscoveryRemoveBetaType AuthorizePodWebsocketUpgradeCreatePermission
    CSIServiceAccountTokenSecrets ClearingNominatedNodeNameAfterBinding ComponentFlagz ComponentStatusz ConstrainedImpersonation
    DRADeviceTaintRules DRADeviceTaints DRAExtendedResource DRAResourceClaimGranularStatusAuthorization DRAWorkloadResourceClaims
    DynamicResourceAllocation EnvFiles ExcludeAdmissionWebhookVirtualResources HPAGeneration HPAScaleToZero PodLevelResourcesFixDefaulting
    InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScalingInitContainers JobManagedBy
    KubeletFineGrainedAuthz KubeletServiceAccountTokenForCredentialProviders MatchLabelKeysInPodTopologySpreadSelectorMerge
    MaxUnavailableStatefulSet MutableCSINodeAllocatableCount MutablePodResourcesForSuspendedJobs
    MutableSchedulingDirectivesForSuspendedJobs MutatingAdmissionPolicy OpenAPIEnums PodDeletionCost PodTopologyLabelsAdmission
    PortForwardWebsockets PreferSameTrafficDistribution RelaxedServiceNameValidation RemoteRequestHeaderUID
    RestartAllContainersOnContainerExits SELinuxChangePolicy SELinuxMountReadWriteOncePod ServiceAccountNodeAudienceRestriction
    ServiceCIDRStatusFieldWiping StorageVersionHash StrictIPCIDRValidation TopologyAwareWorkloadScheduling
    TranslateStreamCloseWebsocketRequests UnauthenticatedHTTP2DOSMitigation VolumeAttributesClass WatchList WorkloadAwarePreemption
    AllowUnsafeMalformedObjectDeletion ManifestBasedAdmissionControlConfig WatchListCompression WebhookRoundTripLoadBalancing
    AllowParsingUserUIDFromCertAuth`,
  controllers: `ClusterTrustBundle DRAAdminAccess DRADeviceTaintRules DRADeviceTaints DRAPrioritizedList DRAWorkloadResourceClaims
    DeploymentReplicaSetTerminatingReplicas DynamicResourceAllocation GenericWorkload HPAConfigurableTolerance JobManagedBy
    MutableSchedulingDirectivesForSuspendedJobs PodCertificateRequest PodDeletionCost PreferSameTrafficDistribution StorageVersionMigrator
    HPAGeneration HPAScaleToZero MaxUnavailableStatefulSet PersistentVolumeClaimUnusedSinceTime VolumeAttributesClass
    NodeControllerLeaseCircuitBreaker`,
  scheduler: `DRAAdminAccess DRAConsumableCapacity DRADeviceBindingConditions DRADeviceTaintRules DRADeviceTaints DRAExtendedResource
    DRAPartitionableDevices DRAPrioritizedList DRAResourceClaimDeviceStatus DRASchedulerFilterTimeout DRAWorkloadResourceClaims
    DynamicResourceAllocation GangScheduling InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScaling
    MatchLabelKeysInPodTopologySpread NodeDeclaredFeatures NominatedNodeNameForExpectation PodLevelResources SchedulerPopFromBackoffQ
    StorageCapacityScoring TopologyAwareWorkloadScheduling VolumeLimitScaling WorkloadAwarePreemption`,
  kubelet: `ContainerRestartRules DRAExtendedResource DRAWorkloadResourceClaims DisableNodeKubeProxyVersion DynamicResourceAllocation
    EnvFiles ExecProbeTimeout HostnameOverride ImageVolume InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScaling
    InPlacePodVerticalScalingInitContainers KubeletCrashLoopBackOffMax KubeletFineGrainedAuthz NodeDeclaredFeatures PodLevelResources
    PodObservedGenerationTracking PodReadyToStartContainersCondition RestartAllContainersOnContainerExits SupplementalGroupsPolicy
    KubeletInUserNamespace ResourceHealthStatus UserNamespacesSupport AllowParsingUserUIDFromCertAuth`,
  proxy: 'AllowServiceExternalIPs PreferSameTrafficDistribution',
}

/** Gates that can be turned on only with this API version, and only in the default release: the others have other kinds or versions. */
export const requiredApis: Readonly<Partial<Record<GateName, string>>> = {
  DRADeviceTaintRules: 'resource.k8s.io/v1beta2',
  DRAWorkloadResourceClaims: 'scheduling.k8s.io/v1alpha2',
  GangScheduling: 'scheduling.k8s.io/v1alpha2',
  TopologyAwareWorkloadScheduling: 'scheduling.k8s.io/v1alpha2',
  WorkloadAwarePreemption: 'scheduling.k8s.io/v1alpha2',
}

/** Gates that are on by default from Kubernetes 1.37 on. Their earlier forms are not implemented. */
export const newerOnly: readonly GateName[] = [
  'HPAScaleToZero',
  'KubeletInUserNamespace',
  'PersistentVolumeClaimUnusedSinceTime',
  'StorageCapacityScoring',
  'VolumeLimitScaling',
]

/** Gates for which both values are accepted, because no client of Troupe could tell them apart, by reason. */
export const withoutEffect: Readonly<Record<string, string>> = {
  "it selects between code paths of upstream's Go implementation": `APIServingWithRoutine AtomicFIFO BtreeWatchCache ClientsAllowCARotation
    ClientsAllowTLSCacheGC ConcurrentWatchObjectDecode DeclarativeValidation DeclarativeValidationBeta DeclarativeValidationTakeover
    DetectCacheInconsistency DisableAllocatorDualWrite EventedPLEG InOrderInformers InOrderInformersBatchProcess InformerResourceVersion
    ListFromCacheSnapshot OpportunisticBatching PLEGOnDemandRelist SchedulerAsyncAPICalls SchedulerAsyncPreemption SeparateCacheWatchRPC
    StorageNamespaceIndex UnlockWhileProcessingFIFO WatchCacheInitializationPostStartHook WatchListClient EtcdRangeStream
    HPAOptimizedSelectorStore InterPodAffinityHostnameFastPath SchedulerPreQueueingHints`,
  "it concerns upstream's logging": 'ContextualLogging LoggingAlphaOptions LoggingBetaOptions',
  'a controller never acts on a cache older than its own last write': `StaleControllerConsistencyDaemonSet StaleControllerConsistencyJob
    StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet StaleControllerConsistencyHPA`,
  "the proxy does not use upstream's modes": 'KubeProxyIPVS NFTablesNetlink',
  'revisions are always compared by their content': 'StatefulSetSemanticRevisionComparison',
  'a static pod starts only after the API server has accepted its mirror pod': 'PreventStaticPodAPIReferences',
  'a joined kubelet always accepts WebSockets and rotates its certificates, and a local one has no certificates': `ExtendWebSocketsToKubelet
    ReloadKubeletClientCAFile ReloadKubeletServerCertificateFile RotateKubeletServerCertificate`,
}

const alwaysOff = 'the feature is off by default in every release'

/** Gates whose feature Troupe lacks, by reason. A gate that also has effects lacks only the part that the reason names. */
export const notImplemented: Readonly<Record<string, string>> = {
  'there is no CPU, memory or topology manager, and no swap or cgroup driver setting': `CPUManagerPolicyAlphaOptions
    CPUManagerPolicyBetaOptions CPUManagerPolicyOptions CustomCPUCFSQuotaPeriod DisableCPUQuotaWithExclusiveCPUs
    InPlacePodVerticalScalingExclusiveCPUs InPlacePodVerticalScalingExclusiveMemory KubeletCgroupDriverFromCRI MemoryManager MemoryQoS
    NodeSwap PodLevelResourceManagers QOSReserved TopologyManagerPolicyAlphaOptions TopologyManagerPolicyBetaOptions
    TopologyManagerPolicyOptions HugepageAwareEviction PodLevelResourcesFixKubeletQOSClass`,
  'the kubelet has no checkpoint, node log query, pressure stall or pods API': 'ContainerCheckpoint KubeletPSI NodeLogQuery PodsAPI',
  'the pod resources API always has Get, and lists only active pods and no DRA devices': `KubeletPodResourcesDynamicResources
    KubeletPodResourcesGet KubeletPodResourcesListUseActivePods`,
  'images are removed only by `troupe image rm` and `prune`': 'ImageMaximumGCAge KubeletSeparateDiskGC',
  'any pod may use an image that is already in the store': 'KubeletEnsureSecretPulledImages',
  'there are no credential provider plugins': 'KubeletServiceAccountTokenForCredentialProviders',
  'the health of DRA devices is not reported': 'ResourceHealthStatusMessage',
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
  'there are no native histograms': 'NativeHistograms',
  'it restores a deprecated behaviour': `AllowDNSOnlyNodeCSR AllowInsecureKubeletCertificateSigningRequests
    AllowOverwriteTerminationGracePeriodSeconds ChangeContainerStatusOnKubeletRestart GitRepoVolumeDriver
    InPlacePodVerticalScalingAllocatedStatus KMSv1 KubeletRegistrationGetOnExistsOnly`,
  [alwaysOff]: `APIServerWebhookAuthenticationToken AtomicWriteVolumeUserFields CRIListStreaming CSIVolumeHealth
    CloudControllerManagerWatchBasedRoutesReconciliation CloudControllerManagerWebhook CompositePodGroup
    ConsistentListFromCacheSkipTimeoutFallback ContainerStopSignals ControllerManagerReleaseLeaderElectionLockOnExit
    CoordinatedLeaderElection CrossNamespaceVolumeDataSource DRADerivedAttributes DRADeviceCompatibilityGroups DRAFractionalCapacityRange
    DRAListTypeAttributes DRANodeAllocatableResources DRAOptionalNodeOperations DRAPartitionableDevicesType DRAResourcePoolStatus
    DefaultPodSysctls EmptyDirVolumeMode EvictionRequestAPI GRPCContainerProbeTLS H2CContainerProbe ImageVolumeWithDigest
    InPlacePodVerticalScalingMemoryBackedVolumes InPlacePodVerticalScalingSchedulerPreemption InTreePluginPortworxUnregister
    KubeProxyNFTablesLocalhostNodePorts KubeletAllocatedPodsEndpoint LocalStorageCapacityIsolationFSQuotaMonitoring MutablePVNodeAffinity
    NodeLifecycleConditions PodAndContainerStatsFromCRI PodGroupPreemptionPolicy PodLogsQuerySplitStreams
    ReduceDefaultCrashLoopBackOffDecay RuntimeClassInImageCriApi ShardedListAndWatch StatefulSetRecreateStrategy StorageVersionAPI
    TaintTolerationComparisonOperators UserNamespacesHostNetworkSupport UserNamespacesPodSecurityStandards VolumeBindMountOptions
    WorkloadWithJob`,
}

/** Looks a gate up in withoutEffect or notImplemented. */
export const reasonIn = (reasons: Readonly<Record<string, string>>, name: GateName): string | undefined =>
  Object.keys(reasons).find((reason) => reasons[reason]?.split(/\s+/).includes(name))

export const isAlwaysOff = (name: GateName): boolean => reasonIn(notImplemented, name) === alwaysOff

/** Returns the components in which the gate changes something. */
export function componentsOf(name: GateName): GateComponent[] {
  // The API server drops the fields of some of these, but nothing would act on the fields if they were kept.
  if (isAlwaysOff(name)) return []
  const hasFields = [podSpecFields, ...Object.values(resourceFields)].some((list) => list.some(({ gate }) => gate === name))
  const components = (Object.keys(readBy) as GateComponent[]).filter((component) => readBy[component].split(/\s+/).includes(name))
  return hasFields || gatedResources[name] ? [...new Set(['apiServer' as const, ...components])] : components
}
