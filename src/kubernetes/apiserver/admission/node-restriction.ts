/**
 * NodeRestriction: limits a kubelet's writes to its own objects, such as its Node, its Pods' status, its Lease and its certificates
 * (plugin/pkg/admission/noderestriction). authz/node-authorizer.ts limits its reads.
 */

import { getOwn } from '../../../base/records.js'
import { isGateOn } from '../../api/gates/history.js'
import type { KubeObject } from '../../api/meta/object.js'
import { notFound } from '../../api/meta/status.js'
import type { TokenRequest } from '../../api/types/authentication-v1.js'
import type { Node, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import { same } from '../../api/validation/checks.js'
import { unifiedDiff } from '../../api/validation/unified-diff.js'
import { nodeOf } from '../authz/node-authorizer.js'
import { referencesOf } from '../authz/pod-references.js'
import type { Attributes } from './attributes.js'
import { subjectOf } from './certificates.js'
import { forbiddenBy } from './forbidden-by.js'
import { refusedAudience } from './node-audience.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'
import { admitPodCertificateRequest } from './pod-certificates.js'

const pods = { group: '', resource: 'pods' }
const nodes = { group: '', resource: 'nodes' }
const mirrorAnnotation = 'kubernetes.io/config.mirror'
const leaseNamespace = 'kube-node-lease'
const quote = (text: string): string => JSON.stringify(text)

export const nodeRestriction: AdmissionPlugin = {
  name: 'NodeRestriction',
  admit(attributes, context) {
    const { user, kind } = attributes
    const node = nodeOf(user)
    if (node === undefined) return
    if (node === '') throw forbiddenBy(attributes, `could not determine node from user ${quote(user.name)}`)
    const refusal = checks[`${kind.group}/${kind.plural}`]?.(attributes, node, context)
    if (refusal !== undefined) throw forbiddenBy(attributes, refusal)
  },
}

/** Returns the reason for rejection, or undefined if the write is allowed. */
type Check = (attributes: Attributes, node: string, context: AdmissionContext) => string | undefined

const checks: Readonly<Record<string, Check>> = {
  '/pods': admitPod,
  '/nodes': admitNode,
  '/serviceaccounts': admitToken,
  '/persistentvolumeclaims': admitClaim,
  'coordination.k8s.io/leases': admitLease,
  'storage.k8s.io/csinodes': admitCsiNode,
  'resource.k8s.io/resourceslices': admitResourceSlice,
  'certificates.k8s.io/certificatesigningrequests': admitCsr,
  'certificates.k8s.io/podcertificaterequests': admitPodCertificateRequest,
}

function admitPod(attributes: Attributes, node: string, context: AdmissionContext): string | undefined {
  const { operation, subresource } = attributes
  switch (`${operation} ${subresource}`) {
    case 'CREATE ':
      return admitMirrorPod(attributes.object as Pod & KubeObject, node, context)
    case 'DELETE ':
      if (attributes.name === '') return undefined
      return podOf(attributes, context).spec?.nodeName === node
        ? undefined
        : `node ${quote(node)} can only delete pods with spec.nodeName set to itself`
    case 'UPDATE status':
      return admitPodStatus(attributes.object as Pod & KubeObject, attributes.old as Pod & KubeObject, node)
    case 'CREATE eviction':
      return podOf(attributes, context).spec?.nodeName === node
        ? undefined
        : `node ${node} can only evict pods with spec.nodeName set to itself`
    default:
      if (subresource === '') return `unexpected operation ${quote(operation)}, node ${quote(node)} can only create and delete mirror pods`
      if (subresource === 'status' || subresource === 'eviction') return `unexpected operation ${quote(operation)}`
      return `unexpected pod subresource ${quote(subresource)}, only 'status' and 'eviction' are allowed`
  }
}

/** Returns the existing Pod. Throws 404 if there is none. */
function podOf({ old, namespace, name }: Attributes, { lookup }: AdmissionContext): Pod & KubeObject {
  const found = old ?? lookup.get(pods, namespace, name)
  if (!found) throw notFound(pods, name)
  return found as Pod & KubeObject
}

function admitPodStatus(pod: Pod & KubeObject, old: Pod & KubeObject, node: string): string | undefined {
  if (old.spec?.nodeName !== node) return `node ${quote(node)} can only update pod status for pods with spec.nodeName set to itself`
  if (!same(old.metadata.labels, pod.metadata.labels)) return `node ${quote(node)} cannot update labels through pod status`
  const claims = ({ status }: Pod): unknown =>
    status?.resourceClaimStatuses?.map(({ name, resourceClaimName }) => [name, resourceClaimName ?? null])
  if (!same(claims(old), claims(pod))) return `node ${quote(node)} cannot update resource claim statues`
  return same(old.status?.extendedResourceClaimStatus, pod.status?.extendedResourceClaimStatus)
    ? undefined
    : `node ${quote(node)} cannot update extended resource claim status`
}

function admitMirrorPod(pod: Pod & KubeObject, node: string, { lookup }: AdmissionContext): string | undefined {
  const { metadata, spec } = pod
  const can = `node ${quote(node)} can only create pods with`
  if (metadata.annotations?.[mirrorAnnotation] === undefined)
    return `pod does not have ${quote(mirrorAnnotation)} annotation, node ${quote(node)} can only create mirror pods`
  if (spec?.nodeName !== node) return `${can} spec.nodeName set to itself`
  const [owner, ...others] = metadata.ownerReferences ?? []
  if (others.length > 0) return `${can} a single owner reference set to itself`
  if (owner?.apiVersion !== 'v1' || owner.kind !== 'Node' || owner.name !== node) return `${can} an owner reference set to itself`
  if (!owner.controller) return `${can} a controller owner reference set to itself`
  if (owner.blockOwnerDeletion) return `node ${quote(node)} must not set blockOwnerDeletion on an owner reference`
  const uid = lookup.get(nodes, '', node)?.metadata.uid
  if (uid === undefined) throw notFound(nodes, node)
  if (owner.uid !== uid) return `node ${node} UID mismatch: expected ${owner.uid} got ${uid}`
  const named = apiObjectReference(pod)
  return named === undefined ? undefined : `node ${quote(node)} can not create pods that reference ${named}`
}

/** Returns a kind of API object that the Pod references. Static Pods must not reference any (podutil.HasAPIObjectReference). */
function apiObjectReference({ metadata, spec }: Pod & KubeObject): string | undefined {
  const { [mirrorAnnotation]: _mirror, ...annotations } = metadata.annotations ?? {}
  const named = referencesOf(
    { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, annotations }, spec } as Pod & KubeObject,
    (kind) => kind,
  )
  for (const kind of ['serviceaccounts', 'secrets', 'configmaps'] as const) if (named.includes(kind)) return kind
  if (spec?.resourceClaims?.length) return 'resourceclaims'
  for (const { csi, glusterfs, persistentVolumeClaim, ephemeral, projected } of spec?.volumes ?? []) {
    if (csi) return 'csidrivers (via CSI volumes)'
    if (glusterfs) return 'endpoints (via glusterFS volumes)'
    if (persistentVolumeClaim) return 'persistentvolumeclaims'
    if (ephemeral) return 'persistentvolumeclaims (via ephemeral volumes)'
    for (const source of projected?.sources ?? []) {
      if (source.serviceAccountToken) return 'serviceaccounts (via projected volumes)'
      if (source.clusterTrustBundle) return 'clustertrustbundles'
      if (source.podCertificate) return 'podcertificates'
    }
  }
  return undefined
}

function admitNode({ operation, name, object, old }: Attributes, node: string): string | undefined {
  const requested = name || object?.metadata.name || ''
  if (requested !== node) return `node ${quote(node)} is not allowed to modify node ${quote(requested)}`
  const now = object as (Node & KubeObject) | undefined
  const before = old as (Node & KubeObject) | undefined
  const labels = changedLabels(now?.metadata.labels, before?.metadata.labels).filter(isForbiddenLabel).sort().join(', ')
  if (operation === 'CREATE') {
    if (now?.spec?.configSource) return `node ${quote(node)} is not allowed to create pods with a non-nil configSource`
    return labels === '' ? undefined : `node ${quote(node)} is not allowed to set the following labels: ${labels}`
  }
  if (operation !== 'UPDATE') return undefined
  if (now?.spec?.configSource && !same(now.spec.configSource, before?.spec?.configSource))
    return `node ${quote(node)} is not allowed to update configSource to a new non-nil configSource`
  if (!same(now?.spec?.taints, before?.spec?.taints)) return `node ${quote(node)} is not allowed to modify taints`
  if (!same(now?.metadata.ownerReferences, before?.metadata.ownerReferences))
    return `node ${quote(node)} is not allowed to modify ownerReferences`
  return labels === '' ? undefined : `is not allowed to modify labels: ${labels}`
}

function changedLabels(now: Readonly<Record<string, string>> = {}, before: Readonly<Record<string, string>> = {}): string[] {
  return [...new Set([...Object.keys(now), ...Object.keys(before)])].filter((name) => getOwn(now, name) !== getOwn(before, name))
}

const kubeletLabels: ReadonlySet<string> = new Set([
  'kubernetes.io/hostname',
  'kubernetes.io/arch',
  'kubernetes.io/os',
  'beta.kubernetes.io/arch',
  'beta.kubernetes.io/os',
  'beta.kubernetes.io/instance-type',
  'node.kubernetes.io/instance-type',
  'failure-domain.beta.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'failure-domain.kubernetes.io/region',
  'failure-domain.kubernetes.io/zone',
  'topology.kubernetes.io/region',
  'topology.kubernetes.io/zone',
])

/** Whether this is a kubernetes.io or k8s.io label that a kubelet may not set on its Node (KEP-279). */
function isForbiddenLabel(label: string): boolean {
  const slash = label.indexOf('/')
  const domain = slash < 0 ? '' : label.slice(0, slash)
  if (/(^|\.)node-restriction\.kubernetes\.io$/.test(domain)) return true
  if (kubeletLabels.has(label) || /(^|\.)(kubelet|node)\.kubernetes\.io$/.test(domain)) return false
  return /(^|\.)(kubernetes|k8s)\.io$/.test(domain)
}

function admitToken(attributes: Attributes, node: string, context: AdmissionContext): string | undefined {
  const { operation, subresource, namespace, object } = attributes
  if (operation !== 'CREATE' || subresource !== 'token') return undefined
  const { boundObjectRef: reference, audiences } = (object as TokenRequest).spec ?? {}
  if (reference?.apiVersion !== 'v1' || reference.kind !== 'Pod' || !reference.name) return 'node requested token not bound to a pod'
  if (!reference.uid) return 'node requested token with a pod binding without a uid'
  const pod = context.lookup.get<Pod & KubeObject>(pods, namespace, reference.name)
  if (!pod) throw notFound(pods, reference.name)
  if (pod.metadata.uid !== reference.uid)
    return `the UID in the bound object reference (${reference.uid}) does not match the UID in record. The object might have been deleted and then recreated`
  if (pod.spec?.nodeName !== node) return 'node requested token bound to a pod scheduled on a different node'
  if (!isGateOn('ServiceAccountNodeAudienceRestriction', context.gates)) return undefined
  return refusedAudience(attributes, audiences ?? [], pod, context)
}

function admitClaim({ operation, subresource, object, old }: Attributes, node: string): string | undefined {
  if (subresource !== 'status') return 'may only update PVC status'
  if (operation !== 'UPDATE') return `unexpected operation ${quote(operation)}`
  const is = withoutProgress(object)
  const was = withoutProgress(old)
  return same(is, was)
    ? undefined
    : `node ${quote(node)} is not allowed to update fields other than status.quantity and status.conditions: ${unifiedDiff(was, is)}`
}

/** Strips the fields in which a node reports the progress of a volume resize. */
function withoutProgress(object: KubeObject | undefined): unknown {
  const { metadata, status = {}, ...rest } = object as PersistentVolumeClaim & KubeObject
  const { resourceVersion: _revision, managedFields: _managers, ...meta } = metadata
  const { capacity: _capacity, conditions: _conditions, allocatedResources: _amounts, allocatedResourceStatuses: _states, ...kept } = status
  return { ...rest, metadata: meta, status: kept }
}

function admitLease({ operation, namespace, name, object }: Attributes, node: string): string | undefined {
  if (namespace !== leaseNamespace) return `can only access leases in the ${quote(leaseNamespace)} system namespace`
  const requested = operation === 'CREATE' ? object?.metadata.name : name
  return requested === node ? undefined : 'can only access node lease with the same name as the requesting node'
}

function admitCsiNode({ operation, name, object }: Attributes, node: string): string | undefined {
  const requested = operation === 'CREATE' ? object?.metadata.name : name
  return requested === node ? undefined : 'can only access CSINode with the same name as the requesting node'
}

function admitResourceSlice({ operation, object, old }: Attributes, node: string): string | undefined {
  if (operation !== 'CREATE' && operation !== 'DELETE') return undefined
  const owner = ((operation === 'CREATE' ? object : old)?.spec as { nodeName?: string } | undefined)?.nodeName
  return owner === node ? undefined : `can only ${operation.toLowerCase()} ResourceSlice with the same NodeName as the requesting node`
}

const nodeSigners = ['kubernetes.io/kubelet-serving', 'kubernetes.io/kube-apiserver-client-kubelet']

function admitCsr(attributes: Attributes, node: string): string | undefined {
  const { operation, subresource, object } = attributes
  if (operation !== 'CREATE' || subresource !== '') return undefined
  const { signerName = '', request = '' } = (object?.spec ?? {}) as { signerName?: string; request?: string }
  if (!nodeSigners.includes(signerName)) return undefined
  const { commonName } = subjectOf(attributes, request, 'unable to parse csr')
  return commonName === `system:node:${node}` ? undefined : `can only create a node CSR with CN=system:node:${node}`
}
