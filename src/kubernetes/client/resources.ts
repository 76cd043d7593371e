/**
 * Typed descriptors of the resources that Troupe's components use: group, version, plural, kind, scope and TypeScript type. They hold no
 * schemas, to keep controller threads small.
 */

import type { ApiObject } from '../api/meta/object.js'
import type { ValidatingAdmissionPolicy } from '../api/types/admissionregistration-v1.js'
import type { CustomResourceDefinition } from '../api/types/apiextensions-v1.js'
import type { ControllerRevision, DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../api/types/apps-v1.js'
import type { SubjectAccessReview } from '../api/types/authorization-v1.js'
import type { HorizontalPodAutoscaler } from '../api/types/autoscaling-v2.js'
import type { CronJob, Job } from '../api/types/batch-v1.js'
import type { CertificateSigningRequest } from '../api/types/certificates-v1.js'
import type { ClusterTrustBundle, PodCertificateRequest } from '../api/types/certificates-v1beta1.js'
import type { Lease } from '../api/types/coordination-v1.js'
import type {
  ConfigMap,
  Endpoints,
  Event,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  ReplicationController,
  ResourceQuota,
  Secret,
  Service,
  ServiceAccount,
} from '../api/types/core-v1.js'
import type { EndpointSlice } from '../api/types/discovery-v1.js'
import type { Ingress, IngressClass, IPAddress, ServiceCIDR } from '../api/types/networking-v1.js'
import type { PodDisruptionBudget } from '../api/types/policy-v1.js'
import type { ClusterRole, ClusterRoleBinding } from '../api/types/rbac-v1.js'
import type { DeviceClass, ResourceClaim, ResourceClaimTemplate, ResourceSlice } from '../api/types/resource-v1.js'
import type { DeviceTaintRule } from '../api/types/resource-v1alpha3.js'
import type { PodGroup } from '../api/types/scheduling-v1alpha2.js'
import type { CSIDriver, CSINode, StorageClass, VolumeAttachment, VolumeAttributesClass } from '../api/types/storage-v1.js'
import type { StorageVersionMigration } from '../api/types/storagemigration-v1beta1.js'

export type { ApiObject }

/** Identifies a resource. `T`, the type of its objects, exists only at compile time. */
export interface ResourceType<T extends ApiObject = ApiObject> {
  /** The API group, or '' for the core group. */
  readonly group: string
  /** The API version, such as 'v1'. */
  readonly version: string
  /** The plural name used in paths. */
  readonly resource: string
  /** The kind, such as 'Deployment'. */
  readonly kind: string
  /** Whether its objects belong to a namespace. */
  readonly namespaced: boolean
  /** Never set; carries T. */
  readonly objectType?: T
}

/** Describes a resource for the client. `apiVersion` is 'v1' or 'group/version'. */
export function resourceType<T extends ApiObject>(apiVersion: string, resource: string, kind: string, namespaced = true): ResourceType<T> {
  const slash = apiVersion.indexOf('/')
  return { group: slash < 0 ? '' : apiVersion.slice(0, slash), version: apiVersion.slice(slash + 1), resource, kind, namespaced }
}

export const configMaps = resourceType<ConfigMap>('v1', 'configmaps', 'ConfigMap')
export const endpoints = resourceType<Endpoints>('v1', 'endpoints', 'Endpoints')
export const events = resourceType<Event>('v1', 'events', 'Event')
export const namespaces = resourceType<Namespace>('v1', 'namespaces', 'Namespace', false)
export const nodes = resourceType<Node>('v1', 'nodes', 'Node', false)
export const persistentVolumes = resourceType<PersistentVolume>('v1', 'persistentvolumes', 'PersistentVolume', false)
export const persistentVolumeClaims = resourceType<PersistentVolumeClaim>('v1', 'persistentvolumeclaims', 'PersistentVolumeClaim')
export const pods = resourceType<Pod>('v1', 'pods', 'Pod')
export const resourceQuotas = resourceType<ResourceQuota>('v1', 'resourcequotas', 'ResourceQuota')
export const replicationControllers = resourceType<ReplicationController>('v1', 'replicationcontrollers', 'ReplicationController')
export const secrets = resourceType<Secret>('v1', 'secrets', 'Secret')
export const serviceAccounts = resourceType<ServiceAccount>('v1', 'serviceaccounts', 'ServiceAccount')
export const services = resourceType<Service>('v1', 'services', 'Service')
export const controllerRevisions = resourceType<ControllerRevision>('apps/v1', 'controllerrevisions', 'ControllerRevision')
export const daemonSets = resourceType<DaemonSet>('apps/v1', 'daemonsets', 'DaemonSet')
export const deployments = resourceType<Deployment>('apps/v1', 'deployments', 'Deployment')
export const replicaSets = resourceType<ReplicaSet>('apps/v1', 'replicasets', 'ReplicaSet')
export const statefulSets = resourceType<StatefulSet>('apps/v1', 'statefulsets', 'StatefulSet')
export const horizontalPodAutoscalers = resourceType<HorizontalPodAutoscaler>(
  'autoscaling/v2',
  'horizontalpodautoscalers',
  'HorizontalPodAutoscaler',
)
export const cronJobs = resourceType<CronJob>('batch/v1', 'cronjobs', 'CronJob')
export const jobs = resourceType<Job>('batch/v1', 'jobs', 'Job')
export const certificateSigningRequests = resourceType<CertificateSigningRequest>(
  'certificates.k8s.io/v1',
  'certificatesigningrequests',
  'CertificateSigningRequest',
  false,
)
export const subjectAccessReviews = resourceType<SubjectAccessReview>(
  'authorization.k8s.io/v1',
  'subjectaccessreviews',
  'SubjectAccessReview',
  false,
)
export const podDisruptionBudgets = resourceType<PodDisruptionBudget>('policy/v1', 'poddisruptionbudgets', 'PodDisruptionBudget')
export const leases = resourceType<Lease>('coordination.k8s.io/v1', 'leases', 'Lease')
export const ingresses = resourceType<Ingress>('networking.k8s.io/v1', 'ingresses', 'Ingress')
export const ingressClasses = resourceType<IngressClass>('networking.k8s.io/v1', 'ingressclasses', 'IngressClass', false)
export const ipAddresses = resourceType<IPAddress>('networking.k8s.io/v1', 'ipaddresses', 'IPAddress', false)
export const serviceCidrs = resourceType<ServiceCIDR>('networking.k8s.io/v1', 'servicecidrs', 'ServiceCIDR', false)
export const volumeAttributesClasses = resourceType<VolumeAttributesClass>(
  'storage.k8s.io/v1',
  'volumeattributesclasses',
  'VolumeAttributesClass',
  false,
)
export const storageClasses = resourceType<StorageClass>('storage.k8s.io/v1', 'storageclasses', 'StorageClass', false)
export const csiDrivers = resourceType<CSIDriver>('storage.k8s.io/v1', 'csidrivers', 'CSIDriver', false)
export const volumeAttachments = resourceType<VolumeAttachment>('storage.k8s.io/v1', 'volumeattachments', 'VolumeAttachment', false)
export const csiNodes = resourceType<CSINode>('storage.k8s.io/v1', 'csinodes', 'CSINode', false)
export const endpointSlices = resourceType<EndpointSlice>('discovery.k8s.io/v1', 'endpointslices', 'EndpointSlice')
export const validatingAdmissionPolicies = resourceType<ValidatingAdmissionPolicy>(
  'admissionregistration.k8s.io/v1',
  'validatingadmissionpolicies',
  'ValidatingAdmissionPolicy',
  false,
)
export const deviceClasses = resourceType<DeviceClass>('resource.k8s.io/v1', 'deviceclasses', 'DeviceClass', false)
export const resourceSlices = resourceType<ResourceSlice>('resource.k8s.io/v1', 'resourceslices', 'ResourceSlice', false)
export const resourceClaims = resourceType<ResourceClaim>('resource.k8s.io/v1', 'resourceclaims', 'ResourceClaim')
export const resourceClaimTemplates = resourceType<ResourceClaimTemplate>(
  'resource.k8s.io/v1',
  'resourceclaimtemplates',
  'ResourceClaimTemplate',
)
export const clusterRoles = resourceType<ClusterRole>('rbac.authorization.k8s.io/v1', 'clusterroles', 'ClusterRole', false)
export const clusterRoleBindings = resourceType<ClusterRoleBinding>(
  'rbac.authorization.k8s.io/v1',
  'clusterrolebindings',
  'ClusterRoleBinding',
  false,
)
export const customResourceDefinitions = resourceType<CustomResourceDefinition>(
  'apiextensions.k8s.io/v1',
  'customresourcedefinitions',
  'CustomResourceDefinition',
  false,
)
/** The resources from here on are served only if they are enabled. */
export const clusterTrustBundles = resourceType<ClusterTrustBundle>(
  'certificates.k8s.io/v1beta1',
  'clustertrustbundles',
  'ClusterTrustBundle',
  false,
)
export const podCertificateRequests = resourceType<PodCertificateRequest>(
  'certificates.k8s.io/v1beta1',
  'podcertificaterequests',
  'PodCertificateRequest',
)
export const deviceTaintRules = resourceType<DeviceTaintRule>('resource.k8s.io/v1beta2', 'devicetaintrules', 'DeviceTaintRule', false)
export const podGroups = resourceType<PodGroup>('scheduling.k8s.io/v1alpha2', 'podgroups', 'PodGroup')
export const storageVersionMigrations = resourceType<StorageVersionMigration>(
  'storagemigration.k8s.io/v1beta1',
  'storageversionmigrations',
  'StorageVersionMigration',
  false,
)

/** Returns an object's key in caches and queues: `namespace/name`, or `name` if it is cluster-scoped. */
export function keyOf({ metadata }: { readonly metadata: { readonly name: string; readonly namespace?: string | undefined } }): string {
  return metadata.namespace ? `${metadata.namespace}/${metadata.name}` : metadata.name
}

/** Splits a key. The namespace is '' for a cluster-scoped object. */
export function splitKey(key: string): { namespace: string; name: string } {
  const slash = key.indexOf('/')
  return slash < 0 ? { namespace: '', name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) }
}

/** Returns the path of a collection, or of an object if `name` is given. Without a namespace, it covers all namespaces. */
export function pathOf({ group, version, resource }: ResourceType, namespace?: string, name?: string, subresource?: string): string {
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`
  const scope = namespace ? `/namespaces/${encodeURIComponent(namespace)}` : ''
  return `${root}${scope}/${resource}${name ? `/${encodeURIComponent(name)}` : ''}${subresource ? `/${subresource}` : ''}`
}

/**
 * Compares two resourceVersions, returning a negative number, 0 or a positive number. They are decimal numbers of any length, which
 * KEP-5504 makes comparable. '' sorts first.
 */
export function compareResourceVersions(a: string, b: string): number {
  if (a.length !== b.length) return a.length - b.length
  return a < b ? -1 : a > b ? 1 : 0
}
