/** A CRD in a *.k8s.io or *.kubernetes.io group needs the api-approved annotation (KEP-1111). */
import type { CustomResourceDefinition, CustomResourceDefinitionCondition } from '../../types/apiextensions-v1.js'
import { type FieldError, field, invalid, required } from '../field-path.js'

const annotation = 'api-approved.kubernetes.io'
const must = `protected groups must have approval annotation "${annotation}"`
const see = 'see https://github.com/kubernetes/enhancements/pull/1111'
const either = 'with either a URL or a reason starting with "unapproved"'

type Approval = 'approved' | 'bypassed' | 'missing' | 'invalid'

const isProtected = (group: string): boolean => /(?:^|\.)(?:k8s|kubernetes)\.io$/.test(group)

function approvalOf(value: string): Approval {
  if (value === '') return 'missing'
  if (value.startsWith('unapproved')) return 'bypassed'
  return /^[A-Za-z][A-Za-z0-9+.-]*:\/\/[^/\s?]+\S*$/.test(value) ? 'approved' : 'invalid'
}

const textOf = ({ metadata }: { readonly metadata?: { readonly annotations?: Record<string, string> | undefined } | undefined }): string =>
  metadata?.annotations?.[annotation] ?? ''

/** Validates the approval annotation. An update may keep a missing or invalid one. */
export function validateApiApproval(object: CustomResourceDefinition, old: CustomResourceDefinition | undefined): FieldError[] {
  const { group = '' } = object.spec ?? {}
  if (!isProtected(group)) return []
  const text = textOf(object)
  const state = approvalOf(text)
  if (state === 'approved' || state === 'bypassed' || (old && approvalOf(textOf(old)) === state)) return []
  const path = field('metadata', 'annotations').key(annotation)
  if (state === 'missing') return [required(path, `${must}, ${see}`)]
  return [invalid(path, text, `${must} ${either}, ${see}`)]
}

/** Returns the KubernetesAPIApprovalPolicyConformant condition, or undefined if the group is not protected. */
export function approvalConditionOf(
  definition: CustomResourceDefinition,
): Omit<CustomResourceDefinitionCondition, 'lastTransitionTime'> | undefined {
  if (!isProtected(definition.spec.group)) return undefined
  const type = 'KubernetesAPIApprovalPolicyConformant'
  const text = textOf(definition)
  switch (approvalOf(text)) {
    case 'approved':
      return { type, status: 'True', reason: 'ApprovedAnnotation', message: `approved in ${text}` }
    case 'bypassed':
      return { type, status: 'False', reason: 'UnapprovedAnnotation', message: `not approved: ${JSON.stringify(text)}` }
    case 'missing':
      return { type, status: 'False', reason: 'MissingAnnotation', message: `${must}, ${see}` }
    case 'invalid':
      return { type, status: 'False', reason: 'InvalidAnnotation', message: `${must} ${either}, ${see}` }
  }
}
