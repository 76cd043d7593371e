/**
 * Where pods of a DaemonSet belong, and what ties each to its node (pkg/controller/daemon: NodeShouldRunDaemonPod, and
 * util/daemonset_util.go).
 */
import { matchesRequiredNodeAffinity } from '../../api/meta/node-selector.js'
import type { DaemonSet } from '../../api/types/apps-v1.js'
import type { Affinity, Node, Pod, PodSpec, Toleration } from '../../api/types/core-v1.js'
import { controllerReference } from '../framework/ownership.js'
import { podFromTemplate } from '../framework/pods.js'
import { revisionLabel } from '../framework/revisions.js'
import { taintKeys, tolerates } from '../framework/taints.js'

const generationAnnotation = 'deprecated.daemonset.template.generation'
const generationLabel = 'pod-template-generation'
const nodeNameField = 'metadata.name'

/** What a DaemonSet's pods put up with, whatever their template says: they are not evicted from a node in trouble. */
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

/** Whether a pod is to be started on the node, and whether one that is there may stay. */
export function mayRun({ spec }: DaemonSet, node: Node): { start: boolean; stay: boolean } {
  const template: PodSpec = spec?.template.spec ?? { containers: [] }
  const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: '' }, spec: template }
  if ((template.nodeName && template.nodeName !== node.metadata.name) || !matchesRequiredNodeAffinity(pod, node))
    return { start: false, stay: false }
  if (!node.spec?.taints?.length) return { start: true, stay: true }
  const tolerations = tolerationsOf(template)
  const refused = node.spec.taints.filter((taint) => !tolerations.some((one) => tolerates(one, taint)))
  const evicts = refused.some(({ effect }) => effect === 'NoExecute')
  return { start: !evicts && !refused.some(({ effect }) => effect === 'NoSchedule'), stay: !evicts }
}

/** A pod of the set's template for one node, not yet made; the scheduler puts it there. */
export function podFor(set: DaemonSet, node: string, hash: string): Pod {
  const { name, namespace = '' } = set.metadata
  const pod = podFromTemplate(set.spec?.template ?? {}, namespace, `${name}-`, controllerReference(set))
  const generation = generationOf(set)
  const spec = pod.spec ?? { containers: [] }
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      labels: { ...pod.metadata.labels, ...(generation ? { [generationLabel]: generation } : {}), [revisionLabel]: hash },
    },
    spec: { ...spec, tolerations: tolerationsOf(spec), affinity: boundTo(node, spec.affinity) },
  }
}

/** No affinity of the template's is lost by this: only nodes that it admits are asked for. */
function boundTo(node: string, affinity: Affinity = {}): Affinity {
  const nodeSelectorTerms = [{ matchFields: [{ key: nodeNameField, operator: 'In', values: [node] }] }]
  return {
    ...affinity,
    nodeAffinity: { ...affinity.nodeAffinity, requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  }
}

/** The node that a pod is on or meant for. */
export function nodeOf({ spec }: Pod): string | undefined {
  if (spec?.nodeName) return spec.nodeName
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const field = terms.flatMap(({ matchFields = [] }) => matchFields).find(({ key, operator }) => key === nodeNameField && operator === 'In')
  return field?.values?.length === 1 ? field.values[0] : undefined
}

/** Whether a pod is of the present template, by its hash or, for pods of old controllers, by the template's generation. */
export function isUpToDate(set: DaemonSet, { metadata }: Pod, hash: string): boolean {
  const generation = generationOf(set)
  return metadata.labels?.[revisionLabel] === hash || (generation !== undefined && metadata.labels?.[generationLabel] === generation)
}

function generationOf({ metadata }: DaemonSet): string | undefined {
  const text = metadata.annotations?.[generationAnnotation]
  return text !== undefined && /^[+-]?\d+$/.test(text) ? String(Number(text)) : undefined
}
