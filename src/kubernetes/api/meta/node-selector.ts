/**
 * Matches node selectors and node affinity (k8s.io/component-helpers/scheduling/corev1/nodeaffinity). Used by the scheduler's plugins and
 * the DaemonSet controller, among others.
 */
import { getOwn } from '../../../base/records.js'
import type { Node, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, Pod } from '../types/core-v1.js'

/** Reports whether the node matches the pod's spec.nodeSelector and required node affinity. */
export function matchesRequiredNodeAffinity(pod: Pod, node: Node): boolean {
  const labels = node.metadata.labels ?? {}
  for (const [key, value] of Object.entries(pod.spec?.nodeSelector ?? {})) if (getOwn(labels, key) !== value) return false
  const required = pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  return !required || matchesNodeSelector(required, node)
}

/** Any one term must match. A selector without terms matches nothing. */
export function matchesNodeSelector({ nodeSelectorTerms }: NodeSelector, node: Node): boolean {
  return (nodeSelectorTerms ?? []).some((term) => matchesNodeSelectorTerm(term, node))
}

/** All requirements of the term must match. An empty term matches nothing. */
export function matchesNodeSelectorTerm({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm, node: Node): boolean {
  if (matchExpressions.length + matchFields.length === 0) return false
  const labels = node.metadata.labels ?? {}
  return (
    matchExpressions.every((requirement) => meetsRequirement(requirement, getOwn(labels, requirement.key))) &&
    matchFields.every((requirement) => meetsRequirement(requirement, requirement.key === 'metadata.name' ? node.metadata.name : undefined))
  )
}

/** Matches one node or label selector requirement against the value of its key (apimachinery labels.Requirement.Matches). */
export function meetsRequirement({ operator, values = [] }: NodeSelectorRequirement, value: string | undefined): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value)
    case 'NotIn':
      return value === undefined || !values.includes(value)
    case 'Exists':
      return value !== undefined
    case 'DoesNotExist':
      return value === undefined
    case 'Gt':
    case 'Lt': {
      const number = integer(value)
      const bound = integer(values[0])
      if (number === undefined || bound === undefined) return false
      return operator === 'Gt' ? number > bound : number < bound
    }
    default:
      return false
  }
}

function integer(text: string | undefined): bigint | undefined {
  return text !== undefined && /^[+-]?\d{1,19}$/.test(text) ? BigInt(text.replace(/^\+/, '')) : undefined
}
