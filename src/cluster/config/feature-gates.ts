/**
 * The feature gates of Kubernetes 1.36 with their defaults. A gate may be set to its default. Only a few can be changed; changing any
 * other is an error.
 */
import { nearest } from '../../base/nearest.js'
import { refuse } from '../../flags/parse.js'

export const gatesOn: ReadonlySet<string> = words(`
  APIResponseCompression APIServerIdentity APIServerTracing AggregatedDiscoveryRemoveBetaType AllowParsingUserUIDFromCertAuth
  AllowServiceExternalIPs AnonymousAuthConfigurableEndpoints AnyVolumeDataSource AtomicFIFO AuthorizeNodeWithSelectors
  AuthorizePodWebsocketUpgradeCreatePermission AuthorizeWithSelectors BtreeWatchCache CPUManagerPolicyBetaOptions
  CPUManagerPolicyOptions CRDObservedGenerationTracking CRDValidationRatcheting CSIServiceAccountTokenSecrets
  ClearingNominatedNodeNameAfterBinding ClientsAllowCARotation ClientsAllowTLSCacheGC ComponentFlagz ComponentStatusz
  ConsistentListFromCache ConstrainedImpersonation ContainerCheckpoint ContainerRestartRules ContextualLogging
  CustomCPUCFSQuotaPeriod CustomResourceFieldSelectors DRAAdminAccess DRAConsumableCapacity DRADeviceBindingConditions
  DRADeviceTaints DRAExtendedResource DRAPartitionableDevices DRAPrioritizedList DRAResourceClaimDeviceStatus
  DRAResourceClaimGranularStatusAuthorization DRASchedulerFilterTimeout DeclarativeValidation DeclarativeValidationBeta
  DeploymentReplicaSetTerminatingReplicas DetectCacheInconsistency DisableAllocatorDualWrite DisableCPUQuotaWithExclusiveCPUs
  DisableNodeKubeProxyVersion DynamicResourceAllocation EnvFiles ExecProbeTimeout ExtendWebSocketsToKubelet
  ExternalServiceAccountTokenSigner GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority HPAConfigurableTolerance
  HostnameOverride ImageMaximumGCAge ImageVolume InOrderInformers InOrderInformersBatchProcess
  InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScaling InPlacePodVerticalScalingInitContainers
  InformerResourceVersion JobBackoffLimitPerIndex JobManagedBy JobPodReplacementPolicy JobSuccessPolicy
  KubeletCgroupDriverFromCRI KubeletCrashLoopBackOffMax KubeletEnsureSecretPulledImages KubeletFineGrainedAuthz KubeletPSI
  KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletPodResourcesListUseActivePods KubeletSeparateDiskGC
  KubeletServiceAccountTokenForCredentialProviders KubeletTracing ListFromCacheSnapshot LogarithmicScaleDown LoggingBetaOptions
  MatchLabelKeysInPodAffinity MatchLabelKeysInPodTopologySpread MatchLabelKeysInPodTopologySpreadSelectorMerge
  MultiCIDRServiceAllocator MutableCSINodeAllocatableCount MutablePodResourcesForSuspendedJobs
  MutableSchedulingDirectivesForSuspendedJobs MutatingAdmissionPolicy NFTablesProxyMode NodeDeclaredFeatures
  NodeInclusionPolicyInPodTopologySpread NodeLogQuery NodeSwap NominatedNodeNameForExpectation OpenAPIEnums
  OpportunisticBatching OrderedNamespaceDeletion PLEGOnDemandRelist PodDeletionCost PodLevelResources PodLifecycleSleepAction
  PodLifecycleSleepActionAllowZero PodObservedGenerationTracking PodReadyToStartContainersCondition PodSchedulingReadiness
  PodTopologyLabelsAdmission PortForwardWebsockets PreferSameTrafficDistribution PreventStaticPodAPIReferences ProcMountType
  RecoverVolumeExpansionFailure RecursiveReadOnlyMounts RelaxedDNSSearchValidation RelaxedEnvironmentVariableValidation
  RelaxedServiceNameValidation ReloadKubeletClientCAFile ReloadKubeletServerCertificateFile RemoteRequestHeaderUID
  ResilientWatchCacheInitialization ResourceHealthStatus ResourceHealthStatusMessage RestartAllContainersOnContainerExits
  RetryGenerateName RotateKubeletServerCertificate SELinuxChangePolicy SELinuxMountReadWriteOncePod SchedulerAsyncPreemption
  SchedulerPopFromBackoffQ SchedulerQueueingHints SeparateTaintEvictionController ServiceAccountNodeAudienceRestriction
  ServiceAccountTokenJTI ServiceAccountTokenNodeBinding ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo
  ServiceCIDRStatusFieldWiping SidecarContainers SizeBasedListCostEstimate StaleControllerConsistencyDaemonSet
  StaleControllerConsistencyJob StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet
  StatefulSetSemanticRevisionComparison StorageNamespaceIndex StorageVersionHash StreamingCollectionEncodingToJSON
  StreamingCollectionEncodingToProtobuf StrictIPCIDRValidation StructuredAuthenticationConfiguration
  StructuredAuthenticationConfigurationEgressSelector StructuredAuthenticationConfigurationJWKSMetrics SupplementalGroupsPolicy
  SystemdWatchdog TokenRequestServiceAccountUIDValidation TopologyManagerPolicyBetaOptions TopologyManagerPolicyOptions
  TranslateStreamCloseWebsocketRequests UnauthenticatedHTTP2DOSMitigation UnknownVersionInteroperabilityProxy
  UnlockWhileProcessingFIFO UserNamespacesSupport VolumeAttributesClass WatchCacheInitializationPostStartHook WatchList
  WatchListClient WinDSR WinOverlay WindowsGracefulNodeShutdown
`)

/** The gates of gatesOn whose feature Troupe does not have, by reason. docs/reference/pod-fields.md lists them. */
export const gatesWithoutEffect: Readonly<Record<string, ReadonlySet<string>>> = {
  'No CPU manager, topology manager, swap or cgroup driver settings': words(`CPUManagerPolicyBetaOptions CPUManagerPolicyOptions
    CustomCPUCFSQuotaPeriod DisableCPUQuotaWithExclusiveCPUs KubeletCgroupDriverFromCRI NodeSwap TopologyManagerPolicyBetaOptions
    TopologyManagerPolicyOptions`),
  'Not configurable: a joined kubelet always accepts WebSockets and rotates its certificates, and a local one has no certificates':
    words(`ExtendWebSocketsToKubelet ReloadKubeletClientCAFile
    ReloadKubeletServerCertificateFile RotateKubeletServerCertificate`),
  'No checkpoint, node log query, pressure stall or pod resources API': words(`ContainerCheckpoint KubeletPSI NodeLogQuery
    KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletPodResourcesListUseActivePods`),
  'Images are removed only by `troupe image rm` and `prune`': words('ImageMaximumGCAge KubeletSeparateDiskGC'),
  'Any pod may use an image that is already in the store': words('KubeletEnsureSecretPulledImages'),
  'No credential provider or device plugins': words(`KubeletServiceAccountTokenForCredentialProviders
    ResourceHealthStatus ResourceHealthStatusMessage`),
  'Client certificates do not carry a user uid': words('AllowParsingUserUIDFromCertAuth'),
  'No systemd integration': words('GracefulNodeShutdown GracefulNodeShutdownBasedOnPodPriority SystemdWatchdog'),
  'No SELinux labelling': words('SELinuxChangePolicy SELinuxMountReadWriteOncePod'),
  'No Windows nodes': words('WinDSR WinOverlay WindowsGracefulNodeShutdown'),
  'No OpenTelemetry export': words('APIServerTracing KubeletTracing'),
  'No external token signer, egress selector, JWKS metrics or mixed-version proxy': words(`ExternalServiceAccountTokenSigner
    StructuredAuthenticationConfigurationEgressSelector StructuredAuthenticationConfigurationJWKSMetrics UnknownVersionInteroperabilityProxy`),
  "Selects between code paths of upstream's Go implementation":
    words(`AtomicFIFO BtreeWatchCache ClientsAllowCARotation ClientsAllowTLSCacheGC
    ContextualLogging DeclarativeValidation DeclarativeValidationBeta DetectCacheInconsistency InOrderInformers InOrderInformersBatchProcess
    InformerResourceVersion LoggingBetaOptions OpportunisticBatching PLEGOnDemandRelist StorageNamespaceIndex UnlockWhileProcessingFIFO
    WatchCacheInitializationPostStartHook WatchListClient`),
}

export const gatesOff: ReadonlySet<string> = words(`
  APIServingWithRoutine AllowDNSOnlyNodeCSR AllowInsecureKubeletCertificateSigningRequests
  AllowOverwriteTerminationGracePeriodSeconds AllowUnsafeMalformedObjectDeletion CBORServingAndStorage
  CPUManagerPolicyAlphaOptions CRIListStreaming CSIVolumeHealth ChangeContainerStatusOnKubeletRestart ClientsAllowCBOR
  ClientsPreferCBOR CloudControllerManagerWatchBasedRoutesReconciliation CloudControllerManagerWebhook ClusterTrustBundle
  ClusterTrustBundleProjection ConcurrentWatchObjectDecode ContainerStopSignals ControllerManagerReleaseLeaderElectionLockOnExit
  CoordinatedLeaderElection CrossNamespaceVolumeDataSource DRAListTypeAttributes DRANodeAllocatableResources
  DRAResourcePoolStatus DeclarativeValidationTakeover EventedPLEG GenericWorkload
  GitRepoVolumeDriver HPAScaleToZero ImageVolumeWithDigest InPlacePodVerticalScalingExclusiveCPUs
  InPlacePodVerticalScalingExclusiveMemory KMSv1 KubeletInUserNamespace KubeletRegistrationGetOnExistsOnly
  LocalStorageCapacityIsolationFSQuotaMonitoring LoggingAlphaOptions ManifestBasedAdmissionControlConfig
  MemoryQoS MutablePVNodeAffinity NativeHistograms PersistentVolumeClaimUnusedSinceTime
  PodAndContainerStatsFromCRI PodCertificateRequest PodLevelResourceManagers PodLogsQuerySplitStreams PodsAPI QOSReserved
  ReduceDefaultCrashLoopBackOffDecay RuntimeClassInImageCriApi SELinuxMount SchedulerAsyncAPICalls SeparateCacheWatchRPC
  ShardedListAndWatch StorageCapacityScoring StorageVersionAPI StorageVersionMigrator TaintTolerationComparisonOperators
  TopologyManagerPolicyAlphaOptions UserNamespacesHostNetworkSupport VolumeLimitScaling WindowsCPUAndMemoryAffinity
  WindowsHostNetwork WorkloadWithJob
`)

/** Gates that upstream requires for an API version. Troupe enables each of them when --runtime-config enables one of its versions. */
export const apiGates: Readonly<Record<string, readonly string[]>> = {
  ClusterTrustBundle: ['certificates.k8s.io/v1alpha1', 'certificates.k8s.io/v1beta1'],
  ClusterTrustBundleProjection: ['certificates.k8s.io/v1alpha1', 'certificates.k8s.io/v1beta1'],
  GenericWorkload: ['scheduling.k8s.io/v1alpha2'],
  PodCertificateRequest: ['certificates.k8s.io/v1beta1'],
  StorageVersionMigrator: ['storagemigration.k8s.io/v1beta1'],
}

/** Gates that are off by default and can be enabled per component, each with the API version that it requires, or '' for none. */
export const optionalGates: Readonly<Record<string, string>> = {
  DRADeviceTaintRules: 'resource.k8s.io/v1beta2',
  DRAWorkloadResourceClaims: 'scheduling.k8s.io/v1alpha2',
  GangScheduling: 'scheduling.k8s.io/v1alpha2',
  MaxUnavailableStatefulSet: '',
  TopologyAwareWorkloadScheduling: 'scheduling.k8s.io/v1alpha2',
  WorkloadAwarePreemption: 'scheduling.k8s.io/v1alpha2',
}

/** Optional gates that require another gate on the same component. */
const gateDependencies: Readonly<Record<string, string>> = { WorkloadAwarePreemption: 'GangScheduling' }

/** Optional gates that the scheduler may enable without the API server enabling them. */
export const schedulerOnlyGates: ReadonlySet<string> = new Set(['GangScheduling'])

const names = [...gatesOn, ...gatesOff, ...Object.keys(optionalGates)]

/**
 * Returns the optional gates that are enabled. `apisOn` lists the versions that --runtime-config enables. Throws 'InvalidOption' for an
 * unknown gate, and for a change to a fixed one.
 */
export function readFeatureGates(component: string, gates: Readonly<Record<string, string>>, apisOn: readonly string[]): string[] {
  const flag = `${component}'s --feature-gates`
  const turnedOn: string[] = []
  for (const [name, value] of Object.entries(gates)) {
    if (value !== 'true' && value !== 'false') refuse(flag, `${flag} sets ${name} to ${JSON.stringify(value)}, it must be true or false`)
    if (!names.includes(name)) {
      const near = nearest(name, names)
      refuse(flag, `${flag} names ${name}, which is not a feature gate${near ? `; did you mean ${near}?` : ''}`)
    }
    const needed = optionalGates[name]
    if (needed !== undefined) {
      if (value === 'false') continue
      if (needed && !apisOn.includes(needed))
        refuse(flag, `${flag} sets ${name} to true, which requires --runtime-config to enable ${needed}`)
      const other = gateDependencies[name]
      if (other && gates[other] !== 'true') refuse(flag, `${flag} sets ${name} to true, which requires ${other}=true`)
      turnedOn.push(name)
      continue
    }
    const apis = apiGates[name]
    const isOn = gatesOn.has(name) || apis?.some((api) => apisOn.includes(api)) === true
    if ((value === 'true') === isOn) continue
    const how = apis
      ? `it is on when --runtime-config turns ${apis.join(' or ')} on, and off otherwise`
      : `but it is fixed at ${isOn} and cannot be changed`
    refuse(flag, `${flag} sets ${name} to ${value}, ${how}`)
  }
  return turnedOn
}

function words(text: string): ReadonlySet<string> {
  return new Set(text.split(/\s+/).filter((word) => word !== ''))
}
