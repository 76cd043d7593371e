/**
 * A workload's controllers stay active while it exists. The add-on's own workloads are in every cluster and seldom change, so for these the
 * controllers are woken by each change instead, and go dormant again.
 */
import { actorNamespace as namespace } from '../../api/pods/actor-pods.js'
import { controllerRevisions, daemonSets, deployments, nodes, pods, replicaSets } from '../../client/resources.js'
import type { Trigger, Watched } from '../../controllers/framework/activation/trigger.js'
import { addonLabel } from '../framework/definition.js'

/** On the Deployment, which copies it to its ReplicaSets, and on the DaemonSet. */
export const ownAnnotation = [addonLabel, 'system'] as const

const workloads: readonly string[] = [deployments, replicaSets, daemonSets].map(({ resource }) => resource)
const onAnyChange = (watched: Watched): Trigger => ({ select: { namespace }, ...watched, onChange: 'metadata.resourceVersion' })
const theirPods = onAnyChange({ resource: pods, select: { namespace, labelSelector: 'tier!=control-plane' } })

/** What else each controller reacts to. */
const inputs: Readonly<Record<string, readonly Trigger[]>> = {
  'deployment-controller': [onAnyChange({ resource: replicaSets }), theirPods],
  'replicaset-controller': [theirPods],
  'daemonset-controller': [
    theirPods,
    onAnyChange({ resource: controllerRevisions }),
    { resource: nodes, onChange: 'metadata.labels' },
    { resource: nodes, onChange: 'spec.taints' },
  ],
}

export function adjustTriggers(controller: string, triggers: readonly Trigger[]): readonly Trigger[] {
  const more = inputs[controller]
  if (!more) return triggers
  const split = ({ resource }: Trigger): Trigger[] => [
    { resource, select: { fieldSelector: `metadata.namespace!=${namespace}` } },
    { resource, select: { namespace }, unlessAnnotated: ownAnnotation },
    onAnyChange({ resource }),
  ]
  return [...triggers.flatMap((one) => (workloads.includes(one.resource.resource) ? split(one) : one)), ...more]
}
