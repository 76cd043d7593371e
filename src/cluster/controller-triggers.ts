/**
 * The resources that give each controller work. A controller must have nothing to do in any state that none of its triggers covers,
 * so the lists include what it cleans up after its main object is gone. A controller without an entry is always active:
 * - the garbage collector watches every resource, as its triggers would have to;
 * - Pods are refused in a new namespace until the ServiceAccount controller has acted, so it must not be late.
 */
import * as api from '../client/resources.js'
import type { Trigger } from '../controllers/framework/activation/trigger.js'

const anyChange = 'metadata.resourceVersion'
const exists = (...resources: api.ResourceType[]): Trigger[] => resources.map((resource) => ({ resource }))
const labelled = (resource: api.ResourceType, labelSelector: string): Trigger => ({ resource, select: { labelSelector } })
const slicesOf = (manager: string): Trigger => labelled(api.endpointSlices, `endpointslice.kubernetes.io/managed-by=${manager}`)

const servicesWithSelector: Trigger = { resource: api.services, has: 'spec.selector' }
const tokenSecrets: Trigger = { resource: api.secrets, select: { fieldSelector: 'type=kubernetes.io/service-account-token' } }

export const controllerTriggers: Readonly<Record<string, readonly Trigger[]>> = {
  'deployment-controller': exists(api.deployments),
  'replicaset-controller': exists(api.replicaSets),
  'statefulset-controller': exists(api.statefulSets),
  'daemonset-controller': exists(api.daemonSets),
  'replicationcontroller-controller': exists(api.replicationControllers),
  'cronjob-controller': exists(api.cronJobs),
  'job-controller': [...exists(api.jobs), { resource: api.pods, has: 'metadata.finalizers', equals: 'batch.kubernetes.io/job-tracking' }],
  'ttl-after-finished-controller': [{ resource: api.jobs, has: 'spec.ttlSecondsAfterFinished' }],
  'horizontal-pod-autoscaler-controller': exists(api.horizontalPodAutoscalers),
  'disruption-controller': [
    ...exists(api.podDisruptionBudgets),
    { resource: api.pods, has: 'status.conditions.type', equals: 'DisruptionTarget' },
  ],
  'pod-garbage-collector-controller': exists(api.pods),
  'podgroup-protection-controller': exists(api.podGroups),

  'node-lifecycle-controller': exists(api.nodes),
  'node-ipam-controller': [{ resource: api.nodes, onChange: 'spec.podCIDR' }],
  'taint-eviction-controller': [{ resource: api.nodes, has: 'spec.taints.effect', equals: 'NoExecute' }],
  'ttl-controller': [{ resource: api.nodes, onChange: 'metadata.annotations' }],

  'endpoints-controller': [
    servicesWithSelector,
    labelled(api.endpoints, 'endpoints.kubernetes.io/managed-by'),
    labelled(api.endpoints, 'endpointslice.kubernetes.io/skip-mirror!=true,!endpoints.kubernetes.io/managed-by'),
  ],
  'endpointslice-controller': [servicesWithSelector, slicesOf('endpointslice-controller.k8s.io')],
  'endpointslice-mirroring-controller': [
    labelled(api.endpoints, 'endpointslice.kubernetes.io/skip-mirror!=true'),
    slicesOf('endpointslicemirroring-controller.k8s.io'),
  ],
  'service-cidr-controller': [
    { resource: api.serviceCidrs, onChange: anyChange },
    { resource: api.serviceCidrs, has: 'metadata.deletionTimestamp' },
  ],

  'namespace-controller': [{ resource: api.namespaces, has: 'metadata.deletionTimestamp' }],
  'resourcequota-controller': exists(api.resourceQuotas),
  'validatingadmissionpolicy-status-controller': exists(api.validatingAdmissionPolicies),
  'storage-version-migrator-controller': exists(api.storageVersionMigrations),
  'clusterrole-aggregation-controller': [{ resource: api.clusterRoles, onChange: anyChange }],

  'root-ca-certificate-publisher-controller': [
    { resource: api.namespaces, onChange: 'metadata.uid' },
    { resource: api.configMaps, select: { fieldSelector: 'metadata.name=kube-root-ca.crt' }, onChange: anyChange },
  ],
  'serviceaccount-token-controller': [tokenSecrets],
  'legacy-serviceaccount-token-cleaner-controller': [tokenSecrets],
  'token-cleaner-controller': [
    { resource: api.secrets, select: { namespace: 'kube-system', fieldSelector: 'type=bootstrap.kubernetes.io/token' } },
  ],
  'bootstrap-signer-controller': [
    { resource: api.configMaps, select: { namespace: 'kube-public', fieldSelector: 'metadata.name=cluster-info' } },
  ],
  'certificatesigningrequest-signing-controller': exists(api.certificateSigningRequests),
  'certificatesigningrequest-approving-controller': exists(api.certificateSigningRequests),
  'certificatesigningrequest-cleaner-controller': exists(api.certificateSigningRequests),
  'podcertificaterequest-cleaner-controller': exists(api.podCertificateRequests),

  'persistentvolume-binder-controller': exists(api.persistentVolumeClaims, api.persistentVolumes),
  'persistentvolumeclaim-protection-controller': exists(api.persistentVolumeClaims),
  'persistentvolume-protection-controller': exists(api.persistentVolumes),
  'persistentvolume-attach-detach-controller': [
    { resource: api.persistentVolumes, has: 'spec.csi' },
    { resource: api.nodes, has: 'status.volumesAttached' },
  ],
  'persistentvolume-expander-controller': exists(api.persistentVolumeClaims),
  'volumeattributesclass-protection-controller': exists(api.volumeAttributesClasses),
  'ephemeral-volume-controller': [{ resource: api.pods, has: 'spec.volumes.ephemeral' }],

  'resourceclaim-controller': [
    ...exists(api.resourceClaims, api.resourceClaimTemplates),
    { resource: api.pods, has: 'spec.resourceClaims' },
  ],
  'device-taint-eviction-controller': exists(api.resourceClaims),
}

/** The triggers of a controller, or undefined if it is always active. `apisOn` are the optional group-versions that are served. */
export function triggersOf(controller: string, apisOn: readonly string[]): readonly Trigger[] | undefined {
  // It also writes the status of DeviceTaintRules, which only optional versions of their group serve.
  if (controller === 'device-taint-eviction-controller' && apisOn.some((one) => one.startsWith('resource.k8s.io/'))) return undefined
  return controllerTriggers[controller]
}
