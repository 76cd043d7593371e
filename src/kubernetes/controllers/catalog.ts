/** Every built-in controller, in the order in which they start. The main thread loads this, so the controllers' code is in loader.ts. */

import { bootstrapSignerDefinition } from './bootstrap-signer/definition.js'
import { certificateApprovingDefinition } from './certificatesigningrequest-approving/definition.js'
import { certificateCleanerDefinition } from './certificatesigningrequest-cleaner/definition.js'
import { certificateSigningDefinition } from './certificatesigningrequest-signing/definition.js'
import { clusterRoleAggregationDefinition } from './clusterrole-aggregation/definition.js'
import { trustBundlePublisherDefinition } from './clustertrustbundle-publisher/definition.js'
import { cronJobDefinition } from './cronjob/definition.js'
import { daemonSetDefinition } from './daemonset/definition.js'
import { deploymentDefinition } from './deployment/definition.js'
import { deviceTaintEvictionDefinition } from './device-taint-eviction/definition.js'
import { disruptionDefinition } from './disruption/definition.js'
import { endpointsDefinition } from './endpoints/definition.js'
import { endpointSliceDefinition } from './endpointslice/definition.js'
import { endpointSliceMirroringDefinition } from './endpointslice-mirroring/definition.js'
import { ephemeralVolumeDefinition } from './ephemeral-volume/definition.js'
import type { ControllerDefinition } from './framework/definition.js'
import { garbageCollectorDefinition } from './garbage-collector/definition.js'
import { horizontalPodAutoscalerDefinition } from './horizontal-pod-autoscaler/definition.js'
import { jobDefinition } from './job/definition.js'
import { legacyTokenCleanerDefinition } from './legacy-serviceaccount-token-cleaner/definition.js'
import { namespaceDefinition } from './namespace/definition.js'
import { nodeIpamDefinition } from './node-ipam/definition.js'
import { nodeLifecycleDefinition } from './node-lifecycle/definition.js'
import { attachDetachDefinition } from './persistentvolume-attach-detach/definition.js'
import { persistentVolumeBinderDefinition } from './persistentvolume-binder/definition.js'
import { volumeExpanderDefinition } from './persistentvolume-expander/definition.js'
import { volumeProtectionDefinition } from './persistentvolume-protection/definition.js'
import { claimProtectionDefinition } from './persistentvolumeclaim-protection/definition.js'
import { podGarbageCollectorDefinition } from './pod-garbage-collector/definition.js'
import { podCertificateCleanerDefinition } from './podcertificaterequest-cleaner/definition.js'
import { podGroupProtectionDefinition } from './podgroup-protection/definition.js'
import { replicaSetDefinition } from './replicaset/definition.js'
import { replicationControllerDefinition } from './replicationcontroller/definition.js'
import { resourceClaimDefinition } from './resourceclaim/definition.js'
import { resourceQuotaDefinition } from './resourcequota/definition.js'
import { rootCaCertificatePublisherDefinition } from './root-ca-certificate-publisher/definition.js'
import { serviceCidrDefinition } from './service-cidr/definition.js'
import { serviceLbDefinition } from './service-lb/definition.js'
import { serviceAccountDefinition } from './serviceaccount/definition.js'
import { serviceAccountTokenDefinition } from './serviceaccount-token/definition.js'
import { statefulSetDefinition } from './statefulset/definition.js'
import { storageVersionMigratorDefinition } from './storage-version-migrator/definition.js'
import { taintEvictionDefinition } from './taint-eviction/definition.js'
import { tokenCleanerDefinition } from './token-cleaner/definition.js'
import { ttlDefinition } from './ttl/definition.js'
import { ttlAfterFinishedDefinition } from './ttl-after-finished/definition.js'
import { policyStatusDefinition } from './validatingadmissionpolicy-status/definition.js'
import { volumeAttributesClassProtectionDefinition } from './volumeattributesclass-protection/definition.js'

const definitions = [
  serviceAccountTokenDefinition,
  serviceAccountDefinition,
  rootCaCertificatePublisherDefinition,
  namespaceDefinition,
  deploymentDefinition,
  replicaSetDefinition,
  jobDefinition,
  endpointsDefinition,
  endpointSliceDefinition,
  garbageCollectorDefinition,
  nodeLifecycleDefinition,
  nodeIpamDefinition,
  taintEvictionDefinition,
  statefulSetDefinition,
  daemonSetDefinition,
  replicationControllerDefinition,
  cronJobDefinition,
  ttlAfterFinishedDefinition,
  disruptionDefinition,
  horizontalPodAutoscalerDefinition,
  resourceQuotaDefinition,
  podGarbageCollectorDefinition,
  clusterRoleAggregationDefinition,
  certificateSigningDefinition,
  certificateApprovingDefinition,
  certificateCleanerDefinition,
  persistentVolumeBinderDefinition,
  claimProtectionDefinition,
  volumeProtectionDefinition,
  volumeAttributesClassProtectionDefinition,
  attachDetachDefinition,
  volumeExpanderDefinition,
  ephemeralVolumeDefinition,
  resourceClaimDefinition,
  deviceTaintEvictionDefinition,
  ttlDefinition,
  policyStatusDefinition,
  endpointSliceMirroringDefinition,
  serviceCidrDefinition,
  serviceLbDefinition,
  tokenCleanerDefinition,
  bootstrapSignerDefinition,
  legacyTokenCleanerDefinition,
  trustBundlePublisherDefinition,
  podCertificateCleanerDefinition,
  podGroupProtectionDefinition,
  storageVersionMigratorDefinition,
] as const

export type ControllerName = (typeof definitions)[number]['name']

export const controllerCatalog: readonly ControllerDefinition<ControllerName>[] = definitions

export const controllerNames: readonly ControllerName[] = definitions.map(({ name }) => name)
