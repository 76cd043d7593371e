/**
 * Decides which nodes run a DaemonSet's pod, and builds the pod for a node (pkg/controller/daemon: NodeShouldRunDaemonPod and
 * util/daemonset_util.go).
 */

import { assert } from '../../../base/assert.js'
import { memoized } from '../../../base/memo.js'
import { matchesRequiredNodeAffinity } from '../../api/meta/node-selector.js'
import { tolerationOf } from '../../api/meta/tolerations.js'
import type { DaemonSet } from '../../api/types/apps-v1.js'
import type { Affinity, Node, Pod, PodSpec, Toleration } from '../../api/types/core-v1.js'
import { controllerReference } from '../framework/ownership.js'
import { podFromTemplate } from '../framework/pods.js'
import { revisionLabel } from '../framework/revisions.js'
import { taintKeys } from '../framework/taints.js'

const generationAnnotation = 'deprecated.daemonset.template.generation'
const generationLabel = 'pod-template-generation'
const nodeNameField = 'metadata.name'

/** Adds the tolerations that every daemon pod gets, so that it starts and stays on unhealthy and cordoned nodes. */
function tolerationsOf({ tolerations = [], hostNetwork }: PodSpec): Toleration[] {
  const added: Toleration[] = [
    ...[taintKeys.notReady, taintKeys.unreachable].map((key) => ({ key, operator: 'Exists', effect: 'NoExecute' })),
    ...[
      taintKeys.diskPressure,
      taintKeys.memoryPressure,
      taintKeys.pidPressure,
      taintKeys.unschedulable,
      ...(hostNetwork ? [taintKeys.networkUnavailable] : []),
    ].map((key) => ({ key, operator: 'Exists', effect: 'NoSchedule' })),
  ]
  const isReplaced = (one: Toleration) =>
    added.some(({ key, operator, effect }) => one.key === key && one.operator === operator && one.effect === effect && !one.value)
  return [...tolerations.filter((one) => !isReplaced(one)), ...added]
}

const tolerationsOfTemplate = memoized(tolerationsOf)

/** Reports whether a pod should start on the node, and whether an existing pod may keep running there. */
export function nodeShouldRunPod({ spec }: DaemonSet, node: Node): { start: boolean; stay: boolean } {
  const template: PodSpec = spec?.template.spec ?? { containers: [] }
  const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: '' }, spec: template }
  if ((template.nodeName && template.nodeName !== node.metadata.name) || !matchesRequiredNodeAffinity(pod, node))
    return { start: false, stay: false }
  if (!node.spec?.taints?.length) return { start: true, stay: true }
  const tolerations = tolerationsOfTemplate(template)
  const untolerated = node.spec.taints.filter((taint) => !tolerationOf(tolerations, taint))
  const evicts = untolerated.some(({ effect }) => effect === 'NoExecute')
  return { start: !evicts && !untolerated.some(({ effect }) => effect === 'NoSchedule'), stay: !evicts }
}

/** Builds the pod for a node from the DaemonSet's template. Node affinity directs the scheduler to that node. */
export function podFor(set: DaemonSet, node: string, hash: string): Pod {
  const { name, namespace = '' } = set.metadata
  const pod = podFromTemplate(set.spec?.template ?? {}, namespace, `${name}-`, controllerReference(set))
  const generation = generationOf(set)
  const spec = pod.spec ?? { containers: [] }
  const made = {
    ...pod,
    metadata: {
      ...pod.metadata,
      labels: { ...pod.metadata.labels, ...(generation ? { [generationLabel]: generation } : {}), [revisionLabel]: hash },
    },
    spec: { ...spec, tolerations: tolerationsOf(spec), affinity: affinityForNode(node, spec.affinity) },
  }
  assert(isUpToDate(set, made, hash), 'a new pod is not taken for an outdated one')
  return made
}

/** Replaces the required node affinity with one that selects the node. The node already matches the template's affinity. */
function affinityForNode(node: string, affinity: Affinity = {}): Affinity {
  const nodeSelectorTerms = [{ matchFields: [{ key: nodeNameField, operator: 'In', values: [node] }] }]
  return {
    ...affinity,
    nodeAffinity: { ...affinity.nodeAffinity, requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  }
}

/** Returns the node that the pod is bound to, or else the node that its affinity targets. */
export function nodeOf({ spec }: Pod): string | undefined {
  if (spec?.nodeName) return spec.nodeName
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const field = terms.flatMap(({ matchFields = [] }) => matchFields).find(({ key, operator }) => key === nodeNameField && operator === 'In')
  return field?.values?.length === 1 ? field.values[0] : undefined
}

/** Reports whether a pod has the current template, by its hash or, for pods from older controllers, by the template generation. */
export function isUpToDate(set: DaemonSet, { metadata }: Pod, hash: string): boolean {
  const generation = generationOf(set)
  return metadata.labels?.[revisionLabel] === hash || (generation !== undefined && metadata.labels?.[generationLabel] === generation)
}

function generationOf({ metadata }: DaemonSet): string | undefined {
  const text = metadata.annotations?.[generationAnnotation]
  return text !== undefined && /^[+-]?\d+$/.test(text) ? String(Number(text)) : undefined
}
