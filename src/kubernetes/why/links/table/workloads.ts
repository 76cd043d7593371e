/** The links to owners, and those of workloads, autoscalers and disruption budgets. */
import type { Link } from '../link.js'
import { referencedType, typeOfKey } from '../sites.js'
import { labelSelector } from './placement.js'

const autoscaler = ['autoscaling/HorizontalPodAutoscaler']

export const ownerLink: Link = { from: 'any', path: 'metadata.ownerReferences[].name', by: 'uid', to: referencedType(), effect: 'note' }

export const workloadLinks: readonly Link[] = [
  ownerLink,
  {
    from: ['apps/StatefulSet'],
    path: 'spec.serviceName',
    by: 'name',
    to: typeOfKey('/Service'),
    effect: 'note',
    consequence: 'its pods have no DNS names',
  },
  {
    from: autoscaler,
    path: 'spec.scaleTargetRef.name',
    by: 'name',
    to: referencedType(),
    effect: 'blocks',
    consequence: 'it has nothing to scale',
    reason: 'NoTarget',
  },
  { from: autoscaler, path: 'spec.metrics[].object.describedObject.name', by: 'name', to: referencedType(), effect: 'note' },
  {
    from: ['policy/PodDisruptionBudget'],
    path: 'spec.selector',
    by: 'selector',
    to: typeOfKey('/Pod'),
    queries: labelSelector,
    effect: 'note',
    consequence: 'it protects nothing',
    reason: 'NoMatchingPods',
  },
]
