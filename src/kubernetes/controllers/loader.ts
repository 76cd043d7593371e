/** Loads a controller's code on demand, so that its thread evaluates no other controller. The compiler checks this table against catalog.ts. */

import { CodedError } from '../../base/errors.js'
import type { ControllerName } from './catalog.js'
import type { Controller } from './framework/controller.js'

const loaders: Readonly<Record<ControllerName, () => Promise<Controller>>> = {
  'serviceaccount-token-controller': async () => (await import('./serviceaccount-token/controller.js')).serviceAccountTokenController,
  'root-ca-certificate-publisher-controller': async () =>
    (await import('./root-ca-certificate-publisher/controller.js')).rootCaCertificatePublisherController,
  'serviceaccount-controller': async () => (await import('./serviceaccount/controller.js')).serviceAccountController,
  'namespace-controller': async () => (await import('./namespace/controller.js')).namespaceController,
  'garbage-collector-controller': async () => (await import('./garbage-collector/controller.js')).garbageCollectorController,
  'node-ipam-controller': async () => (await import('./node-ipam/controller.js')).nodeIpamController,
  'node-lifecycle-controller': async () => (await import('./node-lifecycle/controller.js')).nodeLifecycleController,
  'taint-eviction-controller': async () => (await import('./taint-eviction/controller.js')).taintEvictionController,
  'deployment-controller': async () => (await import('./deployment/controller.js')).deploymentController,
  'replicaset-controller': async () => (await import('./replicaset/controller.js')).replicaSetController,
  'statefulset-controller': async () => (await import('./statefulset/controller.js')).statefulSetController,
  'daemonset-controller': async () => (await import('./daemonset/controller.js')).daemonSetController,
  'replicationcontroller-controller': async () => (await import('./replicationcontroller/controller.js')).replicationControllerController,
  'cronjob-controller': async () => (await import('./cronjob/controller.js')).cronJobController,
  'ttl-after-finished-controller': async () => (await import('./ttl-after-finished/controller.js')).ttlAfterFinishedController,
  'disruption-controller': async () => (await import('./disruption/controller.js')).disruptionController,
  'horizontal-pod-autoscaler-controller': async () =>
    (await import('./horizontal-pod-autoscaler/controller.js')).horizontalPodAutoscalerController,
  'job-controller': async () => (await import('./job/controller.js')).jobController,
  'endpoints-controller': async () => (await import('./endpoints/controller.js')).endpointsController,
  'endpointslice-controller': async () => (await import('./endpointslice/controller.js')).endpointSliceController,
  'resourcequota-controller': async () => (await import('./resourcequota/controller.js')).resourceQuotaController,
  'pod-garbage-collector-controller': async () => (await import('./pod-garbage-collector/controller.js')).podGarbageCollectorController,
  'clusterrole-aggregation-controller': async () =>
    (await import('./clusterrole-aggregation/controller.js')).clusterRoleAggregationController,
  'certificatesigningrequest-signing-controller': async () =>
    (await import('./certificatesigningrequest-signing/controller.js')).certificateSigningController,
  'certificatesigningrequest-approving-controller': async () =>
    (await import('./certificatesigningrequest-approving/controller.js')).certificateApprovingController,
  'certificatesigningrequest-cleaner-controller': async () =>
    (await import('./certificatesigningrequest-cleaner/controller.js')).certificateCleanerController,
  'endpointslice-mirroring-controller': async () =>
    (await import('./endpointslice-mirroring/controller.js')).endpointSliceMirroringController,
  'service-lb-controller': async () => (await import('./service-lb/controller.js')).serviceLbController,
  'service-cidr-controller': async () => (await import('./service-cidr/controller.js')).serviceCidrController,
  'token-cleaner-controller': async () => (await import('./token-cleaner/controller.js')).tokenCleanerController,
  'bootstrap-signer-controller': async () => (await import('./bootstrap-signer/controller.js')).bootstrapSignerController,
  'legacy-serviceaccount-token-cleaner-controller': async () =>
    (await import('./legacy-serviceaccount-token-cleaner/controller.js')).legacyTokenCleanerController,
  'persistentvolume-binder-controller': async () =>
    (await import('./persistentvolume-binder/controller.js')).persistentVolumeBinderController,
  'persistentvolumeclaim-protection-controller': async () =>
    (await import('./persistentvolumeclaim-protection/controller.js')).claimProtectionController,
  'persistentvolume-protection-controller': async () =>
    (await import('./persistentvolume-protection/controller.js')).volumeProtectionController,
  'volumeattributesclass-protection-controller': async () =>
    (await import('./volumeattributesclass-protection/controller.js')).volumeAttributesClassProtectionController,
  'persistentvolume-attach-detach-controller': async () =>
    (await import('./persistentvolume-attach-detach/controller.js')).attachDetachController,
  'persistentvolume-expander-controller': async () => (await import('./persistentvolume-expander/controller.js')).volumeExpanderController,
  'ephemeral-volume-controller': async () => (await import('./ephemeral-volume/controller.js')).ephemeralVolumeController,
  'resourceclaim-controller': async () => (await import('./resourceclaim/controller.js')).resourceClaimController,
  'device-taint-eviction-controller': async () => (await import('./device-taint-eviction/controller.js')).deviceTaintEvictionController,
  'validatingadmissionpolicy-status-controller': async () =>
    (await import('./validatingadmissionpolicy-status/controller.js')).policyStatusController,
  'ttl-controller': async () => (await import('./ttl/controller.js')).ttlController,
  'kube-apiserver-serving-clustertrustbundle-publisher-controller': async () =>
    (await import('./clustertrustbundle-publisher/controller.js')).trustBundlePublisherController,
  'podcertificaterequest-cleaner-controller': async () =>
    (await import('./podcertificaterequest-cleaner/controller.js')).podCertificateCleanerController,
  'podgroup-protection-controller': async () => (await import('./podgroup-protection/controller.js')).podGroupProtectionController,
  'storage-version-migrator-controller': async () =>
    (await import('./storage-version-migrator/controller.js')).storageVersionMigratorController,
}

/** For the simulator, which implements this port. */
export type { ControllerCrypto } from './framework/crypto.js'

const loaded = new Map<ControllerName, Controller>()

/** Loads a controller's code. Afterwards loadedController() returns it. */
export async function loadController(name: ControllerName): Promise<Controller> {
  const load = loaders[name] as (() => Promise<Controller>) | undefined
  if (!load) throw new CodedError('UnknownController', `Cannot start controller "${name}": no such controller`)
  const controller = await load()
  loaded.set(name, controller)
  return controller
}

/** Returns a controller that is already loaded. The simulator loads them all before its clock starts. */
export function loadedController(name: ControllerName): Controller | undefined {
  return loaded.get(name)
}
