/** Table rows for RBAC bindings, certificates, admission configuration and flow control (pkg/printers/internalversion). */
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  ParamKind,
  ParamRef,
  ValidatingAdmissionPolicy,
  ValidatingWebhookConfiguration,
} from '../types/admissionregistration-v1.js'
import type { CertificateSigningRequest } from '../types/certificates-v1.js'
import type { ClusterTrustBundle, PodCertificateRequest } from '../types/certificates-v1beta1.js'
import type { FlowSchema, PriorityLevelConfiguration } from '../types/flowcontrol-v1.js'
import type { RoleBinding, Subject } from '../types/rbac-v1.js'
import { createdAgo, labelsCell, selectorCell } from './cells.js'
import { humanDuration } from './human-duration.js'

/** NAME ROLE AGE USERS GROUPS SERVICEACCOUNTS, for RoleBindings and ClusterRoleBindings. */
export function roleBindingRow(object: RoleBinding, now: number): unknown[] {
  const { metadata, roleRef, subjects = [] } = object
  const named = (kind: string, text: (subject: Subject) => string): string =>
    subjects
      .filter((subject) => subject.kind === kind)
      .map(text)
      .join(', ')
  return [
    metadata.name,
    `${roleRef.kind}/${roleRef.name}`,
    createdAgo(object, now),
    named('User', ({ name }) => name),
    named('Group', ({ name }) => name),
    named('ServiceAccount', ({ namespace, name }) => `${namespace ?? ''}/${name}`),
  ]
}

/** NAME AGE SIGNERNAME REQUESTOR REQUESTEDDURATION CONDITION. */
export function certificateSigningRequestRow(object: CertificateSigningRequest, now: number): unknown[] {
  const { metadata, spec, status } = object
  const { expirationSeconds } = spec
  return [
    metadata.name,
    createdAgo(object, now),
    spec.signerName || '<none>',
    spec.username ?? '',
    expirationSeconds === undefined ? '<none>' : humanDuration(expirationSeconds * 1000),
    certificateState(status),
  ]
}

function certificateState(status: CertificateSigningRequest['status']): string {
  const has = (wanted: string): boolean => status?.conditions?.some(({ type }) => type === wanted) ?? false
  const state = has('Denied') ? 'Denied' : has('Approved') ? 'Approved' : 'Pending'
  return `${state}${has('Failed') ? ',Failed' : ''}${status?.certificate ? ',Issued' : ''}`
}

export function clusterTrustBundleRow({ metadata, spec }: ClusterTrustBundle): unknown[] {
  return [metadata.name, spec.signerName || '<none>']
}

/** NAME PODNAME SERVICEACCOUNTNAME NODENAME SIGNERNAME STATE UNVERIFIEDUSERANNOTATIONS. */
export function podCertificateRequestRow({ metadata, spec, status }: PodCertificateRequest): unknown[] {
  const terminalCondition = status?.conditions?.findLast(({ type }) => ['Issued', 'Denied', 'Failed'].includes(type))
  return [
    metadata.name,
    spec.podName,
    spec.serviceAccountName,
    spec.nodeName,
    spec.signerName,
    terminalCondition?.type ?? 'Pending',
    labelsCell(spec.unverifiedUserAnnotations),
  ]
}

/** NAME WEBHOOKS AGE, for validating and mutating webhook configurations. */
export function webhookConfigurationRow(object: ValidatingWebhookConfiguration, now: number): unknown[] {
  const { metadata, webhooks } = object
  return [metadata.name, webhooks?.length ?? 0, createdAgo(object, now)]
}

export function validatingPolicyRow(object: ValidatingAdmissionPolicy, now: number): unknown[] {
  const { metadata, spec } = object
  return [metadata.name, spec?.validations?.length ?? 0, paramKindCell(spec?.paramKind), createdAgo(object, now)]
}

export function mutatingPolicyRow(object: MutatingAdmissionPolicy, now: number): unknown[] {
  const { metadata, spec } = object
  return [metadata.name, spec?.mutations?.length ?? 0, paramKindCell(spec?.paramKind), createdAgo(object, now)]
}

/** NAME POLICYNAME PARAMREF AGE, for validating and mutating policy bindings. */
export function policyBindingRow(object: MutatingAdmissionPolicyBinding, now: number): unknown[] {
  const { metadata, spec } = object
  return [metadata.name, spec?.policyName ?? '', paramRefCell(spec?.paramRef), createdAgo(object, now)]
}

function paramKindCell(kind: ParamKind | undefined): string {
  return kind ? `${kind.apiVersion ?? ''}/${kind.kind ?? ''}` : '<unset>'
}

/** A paramRef without a namespace gets an asterisk in its place. */
function paramRefCell(reference: ParamRef | undefined): string {
  if (reference?.name) return `${reference.namespace || '*'}/${reference.name}`
  return reference?.selector ? selectorCell(reference.selector) : '<unset>'
}

export function flowSchemaRow(object: FlowSchema, now: number): unknown[] {
  const { metadata, spec, status } = object
  return [
    metadata.name,
    spec?.priorityLevelConfiguration.name ?? '',
    spec?.matchingPrecedence ?? 0,
    spec?.distinguisherMethod?.type ?? '<none>',
    createdAgo(object, now),
    status?.conditions?.find(({ type }) => type === 'Dangling')?.status ?? '?',
  ]
}

export function priorityLevelRow(object: PriorityLevelConfiguration, now: number): unknown[] {
  const { metadata, spec } = object
  const limited = spec?.limited
  const queuing = limited?.limitResponse?.queuing
  const none = '<none>'
  return [
    metadata.name,
    spec?.type ?? '',
    limited ? (limited.nominalConcurrencyShares ?? 0) : none,
    queuing ? (queuing.queues ?? 0) : none,
    queuing ? (queuing.handSize ?? 0) : none,
    queuing ? (queuing.queueLengthLimit ?? 0) : none,
    createdAgo(object, now),
  ]
}
