/**
 * Node selectors and node affinity judged (k8s.io/component-helpers/scheduling/corev1/nodeaffinity). Asked by whoever
 * decides where a pod may go: the scheduler's plugins and DaemonSets.
 */
import { getOwn } from '../../base/records.js'
import type { Node, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, Pod } from '../types/core-v1.js'

/** Whether spec.nodeSelector and the required node affinity of `pod` admit `node`. */
export function matchesRequiredNodeAffinity(pod: Pod, node: Node): boolean {
  const labels = node.metadata.labels ?? {}
  for (const [key, value] of Object.entries(pod.spec?.nodeSelector ?? {})) if (getOwn(labels, key) !== value) return false
  const required = pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  return !required || matchesNodeSelector(required, node)
}

/** Terms are alternatives; none at all matches nothing. */
export function matchesNodeSelector({ nodeSelectorTerms }: NodeSelector, node: Node): boolean {
  return (nodeSelectorTerms ?? []).some((term) => matchesNodeSelectorTerm(term, node))
}

/** All requirements of a term hold; a term without any matches nothing. */
export function matchesNodeSelectorTerm({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm, node: Node): boolean {
  if (matchExpressions.length + matchFields.length === 0) return false
  const labels = node.metadata.labels ?? {}
  return (
    matchExpressions.every((requirement) => meetsRequirement(requirement, getOwn(labels, requirement.key))) &&
    matchFields.every((requirement) => meetsRequirement(requirement, requirement.key === 'metadata.name' ? node.metadata.name : undefined))
  )
}

/** One requirement of a node or label selector, judged on the value of its key (apimachinery labels.Requirement.Matches). */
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
      const [number, bound] = [integer(value), integer(values[0])]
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
