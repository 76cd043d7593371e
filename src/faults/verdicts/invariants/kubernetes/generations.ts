/** metadata.generation counts the changes of desired state, and observedGeneration follows it. */
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { describeObject, groupKindOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { isSame } from './same.js'
import { observedGenerationOf } from './specs.js'

/** The kinds whose generation increases with every spec change (PrepareForUpdate in each kind's strategy.go). */
const counting = new Set([
  'apps/Deployment',
  'apps/ReplicaSet',
  'apps/StatefulSet',
  'apps/DaemonSet',
  'batch/Job',
  'policy/PodDisruptionBudget',
  'networking.k8s.io/Ingress',
  'networking.k8s.io/NetworkPolicy',
])

export const generations: Invariant = {
  name: 'GenerationCountsSpec',
  description:
    'generation increases when the spec changes, may increase when deletion begins, and is otherwise constant. observedGeneration never decreases or exceeds it.',
  source: 'Kubernetes API conventions, "Metadata" (generation) and "Typical status properties" (observedGeneration)',
  begin: () => ({
    observe({ type, object, previous }) {
      if (type === 'DELETED') return undefined
      const before = previous?.metadata.uid === object.metadata.uid ? previous : undefined
      return [...wrongObserved(object, before), ...(before ? wrongGeneration(object, before) : [])].map((message) => ({
        objects: [describeObject(object)],
        message,
      }))
    },
  }),
}

function wrongObserved(object: KubeObject, before: KubeObject | undefined): string[] {
  const { generation } = object.metadata
  const observed = observedGenerationOf(object)
  const found: string[] = []
  if (generation !== undefined && observed > generation) found.push(`observedGeneration ${observed} exceeds generation ${generation}`)
  const had = before ? observedGenerationOf(before) : 0
  if (observed < had) found.push(`observedGeneration decreased from ${had} to ${observed}`)
  return found
}

function wrongGeneration(object: KubeObject, before: KubeObject): string[] {
  const now = object.metadata.generation
  const was = before.metadata.generation
  if (now === undefined || was === undefined) return []
  if (now < was) return [`generation decreased from ${was} to ${now}`]
  const groupKind = groupKindOf(object)
  if (now === was) {
    const isMissed = counting.has(groupKind) && !isSame(object['spec'], before['spec'])
    return isMissed ? [`the spec changed, but generation is still ${now}`] : []
  }
  if (object.metadata.deletionTimestamp !== before.metadata.deletionTimestamp) return []
  // A Deployment's generation also increases when its annotations change, and an EndpointSlice's when its labels do.
  if (groupKind === 'apps/Deployment' && !isSame(object.metadata.annotations, before.metadata.annotations)) return []
  if (groupKind === 'discovery.k8s.io/EndpointSlice' && !isSame(object.metadata.labels, before.metadata.labels)) return []
  // For these, upstream also counts an empty list that replaces an absent one, although the stored object does not change.
  if (/^admissionregistration\.k8s\.io\/\w+WebhookConfiguration$/.test(groupKind)) return []
  // Other kinds may keep desired state outside `spec`, and their status counts if it is not a subresource.
  const { metadata: _, status: own, ...desired } = object
  const { metadata: __, status: other, ...desiredBefore } = before
  const changes = !isSame(desired, desiredBefore) || (!counting.has(groupKind) && !isSame(own, other))
  return changes ? [] : [`generation increased from ${was} to ${now} without a spec change`]
}
