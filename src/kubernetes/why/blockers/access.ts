/** Why the objects that grant or limit access are not in effect yet: namespaces, quotas, roles, tokens and certificates. */

import { conditionIs } from '../../api/meta/conditions.js'
import { rootCaConfigMap } from '../../api/meta/controller-defaults.js'
import { canonicalJson, semanticallyEqual } from '../../api/meta/equality.js'
import { matchesLabels } from '../../api/meta/labels.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import { queryOf } from '../../api/scheduling/pod-info.js'
import type { CertificateSigningRequest } from '../../api/types/certificates-v1.js'
import type { PodCertificateRequest } from '../../api/types/certificates-v1beta1.js'
import type { Namespace, Pod, ResourceQuota, Secret } from '../../api/types/core-v1.js'
import type { ClusterRole } from '../../api/types/rbac-v1.js'
import { workOf } from '../work.js'
import { conditionsRule, fallbackRule } from './conditions.js'
import { core, ifMissing, isOverdue, type Rule, routine, unobserved, waitingFor } from './inquiry.js'

const kubeletSigner = 'kubernetes.io/kube-apiserver-client-kubelet'
const builtInSigners = [
  kubeletSigner,
  'kubernetes.io/kubelet-serving',
  'kubernetes.io/kube-apiserver-client',
  'kubernetes.io/legacy-unknown',
]

export const namespaceRule: Rule<Namespace> = async (inquiry, { metadata }, object) => {
  const blockers = [
    ...(await ifMissing(inquiry, { ...core('ServiceAccount'), namespace: object.name, name: 'default' })),
    ...(await ifMissing(inquiry, { ...core('ConfigMap'), namespace: object.name, name: rootCaConfigMap.name })),
  ]
  const stuck = isOverdue(inquiry, metadata.creationTimestamp)
  return waitingFor({ object, reason: 'Incomplete', message: 'is not ready for pods', stuck }, blockers)
}

export const quotaRule: Rule<ResourceQuota> = async (inquiry, { spec, status }, object) => {
  const awaits = workOf('resourcequota-controller', 'Pod')
  if (!semanticallyEqual(spec?.hard ?? {}, status?.hard ?? {})) return [await unobserved(inquiry, object, awaits)]
  const counted = Number(status?.used?.['pods'] ?? 0)
  const pods = counted > 0 ? (await inquiry.list<Pod>(core('Pod'), object.namespace))?.filter((pod) => !isPodTerminal(pod)) : undefined
  if (!pods || pods.length >= counted) return [routine(object, 'may still count objects that are gone', awaits)]
  return [{ object, reason: 'Quota', message: `still counts ${counted} pods, although there are ${pods.length}`, awaits }]
}

export const clusterRoleRule: Rule<ClusterRole> = async (inquiry, role, object) => {
  const queries = role.aggregationRule?.clusterRoleSelectors?.map(queryOf)
  if (!queries) return fallbackRule(inquiry, role, object)
  const own = new Set(role.rules?.map(canonicalJson))
  const lacking = (await inquiry.list<ClusterRole>(object, ''))?.find(
    ({ metadata, rules }) =>
      queries.some((query) => matchesLabels(query, metadata.labels)) && rules?.some((rule) => !own.has(canonicalJson(rule))),
  )
  const message = `lacks the rules of ClusterRole ${lacking?.metadata.name}, which it aggregates`
  return lacking ? [{ object, reason: 'Incomplete', message, awaits: workOf('clusterrole-aggregation-controller') }] : []
}

export const secretRule: Rule<Secret> = async (inquiry, secret, object) => {
  if (secret.type !== 'kubernetes.io/service-account-token') return fallbackRule(inquiry, secret, object)
  const awaits = workOf('serviceaccount-token-controller', 'ServiceAccount')
  const stuck = isOverdue(inquiry, secret.metadata.creationTimestamp)
  return secret.data?.['token'] ? [] : [{ object, reason: 'NotIssued', message: 'has no token yet', stuck, awaits }]
}

export const certificateRequestRule: Rule<CertificateSigningRequest> = async (inquiry, request, object) => {
  const { metadata, spec, status } = request
  const failures = await conditionsRule(inquiry, request, object)
  if (status?.certificate || failures.length > 0) return failures
  if (!conditionIs(status?.conditions, 'Approved', 'True')) {
    const awaits = spec.signerName === kubeletSigner ? workOf('certificatesigningrequest-approving-controller') : []
    const stuck = isOverdue(inquiry, metadata.creationTimestamp)
    return [{ object, reason: 'NotApproved', message: 'waits for approval, as by kubectl certificate approve', stuck, awaits }]
  }
  const isBuiltIn = builtInSigners.includes(spec.signerName)
  const message = `is approved, and waits for its signer ${spec.signerName}${isBuiltIn ? '' : ', which is not built in'}`
  const stuck = isOverdue(inquiry, status?.conditions?.at(-1)?.lastTransitionTime)
  return [{ object, reason: 'NotIssued', message, stuck, awaits: isBuiltIn ? workOf('certificatesigningrequest-signing-controller') : [] }]
}

export const podCertificateRule: Rule<PodCertificateRequest> = async (inquiry, request, object) => {
  if (request.status?.conditions?.length) return conditionsRule(inquiry, request, object)
  const stuck = isOverdue(inquiry, request.metadata.creationTimestamp)
  return [{ object, reason: 'NotIssued', message: `waits for its signer ${request.spec.signerName}, which is not built in`, stuck }]
}
