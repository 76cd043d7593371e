/**
 * Admission for PodCertificateRequests. A kubelet may create them only for Pods on its own node, and updating the status requires `sign` on
 * the signer (plugin/pkg/admission/noderestriction; registry/certificates/podcertificaterequest).
 */

import { minorOf } from '../../../base/kubernetes-version.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import type { PodCertificateRequest } from '../../api/types/certificates-v1beta1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { same } from '../../api/validation/checks.js'
import { field, forbiddenField, invalidObject } from '../../api/validation/field-path.js'
import type { Attributes } from './attributes.js'
import { maySign } from './certificates.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const mirrorAnnotation = 'kubernetes.io/config.mirror'
const quote = (text: string | undefined): string => JSON.stringify(text ?? '')

/** Upstream makes this authorization check in the strategy. */
export const podCertificateSigner: AdmissionPlugin = {
  name: 'PodCertificateSigner',
  resources: ['podcertificaterequests'],
  validate(attributes, context) {
    const { kind, operation, subresource, name, user } = attributes
    if (operation !== 'UPDATE' || subresource !== 'status' || kind.kind !== 'PodCertificateRequest') return
    const now = attributes.object as PodCertificateRequest | undefined
    const old = attributes.old as PodCertificateRequest | undefined
    const signer = old?.spec.signerName ?? ''
    if (same(now?.status, old?.status) || maySign(attributes, context, 'sign', signer)) return
    const why = `User ${quote(user.name)} is not permitted to "sign" for signer ${quote(signer)}`
    throw invalidObject(kind, name, [forbiddenField(field('spec', 'signerName'), why)])
  },
}

/** Returns the reason for rejection, or undefined. Throws 500 for a mismatch that may be a stale cache, so that the kubelet retries. */
export function admitPodCertificateRequest(attributes: Attributes, node: string, context: AdmissionContext): string | undefined {
  const { lookup } = context
  const { operation, subresource, namespace, object } = attributes
  if (operation !== 'CREATE') return `unexpected operation ${operation}`
  if (subresource !== '') return `unexpected subresource ${subresource}`
  const { spec } = object as PodCertificateRequest & KubeObject
  if (spec.nodeName !== node)
    return `PodCertificateRequest.Spec.NodeName=${quote(spec.nodeName)}, which is not the requesting node ${quote(node)}`
  const podName = quote(`${namespace}/${spec.podName}`)
  const account = quote(`${namespace}/${spec.serviceAccountName}`)
  const find = (what: string, resource: string, inNamespace: string, name: string, shown: string): KubeObject => {
    const found = lookup.get({ group: '', resource }, inNamespace, name)
    if (found) return found
    throw retriable(
      `while retrieving ${what} ${shown} named in the PodCertificateRequest: ${resource.slice(0, -1)} ${quote(name)} not found`,
    )
  }
  const { uid } = find('node', 'nodes', '', node, quote(node)).metadata
  if (uid !== spec.nodeUID)
    throw retriable(
      `PodCertificateRequest for pod ${podName} names node UID ${quote(spec.nodeUID)}, inconsistent with the running node (${quote(uid)})`,
    )
  const pod = find('pod', 'pods', namespace, spec.podName, podName) as Pod & KubeObject
  if (pod.metadata.uid !== spec.podUID)
    throw retriable(
      `PodCertificateRequest for pod ${podName} contains pod UID (${quote(spec.podUID)}) which differs from running pod ${quote(pod.metadata.uid)}`,
    )
  if (pod.spec?.nodeName !== node) return `pod ${podName} is not running on node ${quote(node)} named in the PodCertificateRequest`
  if (pod.metadata.annotations?.[mirrorAnnotation] !== undefined) return `pod ${podName} is a mirror pod`
  const actual = pod.spec.serviceAccountName ?? ''
  if (actual !== spec.serviceAccountName)
    return `PodCertificateRequest for pod ${podName} contains serviceAccountName (${quote(spec.serviceAccountName)}) that differs from running pod (${quote(actual)})`
  const accountUid = find('service account', 'serviceaccounts', namespace, actual, account).metadata.uid
  if (accountUid !== spec.serviceAccountUID)
    throw retriable(
      `PodCertificateRequest for pod ${podName} names service account UID ${quote(spec.serviceAccountUID)}, which differs from the running service account (${quote(accountUid)})`,
    )
  if (minorOf(context.gates.kubernetesVersion) < 37 || mayRequest(attributes, context, pod, spec.signerName)) return undefined
  return `pod ${podName} has no podCertificate projected volume for signer ${quote(spec.signerName)}`
}

function mayRequest({ user, namespace }: Attributes, { authorize }: AdmissionContext, { spec }: Pod, signer: string): boolean {
  const sources = (spec?.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? [])
  return (
    sources.some(({ podCertificate }) => podCertificate?.signerName === signer) ||
    authorize({ user, verb: 'request-podcertificate-signer', group: 'certificates.k8s.io', resource: signer, namespace })
  )
}

const retriable = (text: string): ApiError => new ApiError(500, '', text)
