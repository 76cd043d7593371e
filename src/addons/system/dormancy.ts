/**
 * A workload's controllers stay active while it exists. The add-on's own workloads are in every cluster and seldom change, so for these the
 * controllers are woken by each change instead, and go dormant again. The same goes for the logs add-on, which any pod keeps active.
 */
import { actorNamespace as namespace } from '../../api/pods/actor-pods.js'
import { controllerRevisions, daemonSets, deployments, nodes, pods, replicaSets } from '../../client/resources.js'
import type { Trigger, Watched } from '../../controllers/framework/activation/trigger.js'
import { actorOf, addonLabel } from '../framework/definition.js'

/** On the Deployment, which copies it to its ReplicaSets, and on the DaemonSet. */
export const ownAnnotation = [addonLabel, 'system'] as const

const workloads: readonly string[] = [deployments, replicaSets, daemonSets].map(({ resource }) => resource)
const onAnyChange = (watched: Watched): Trigger => ({ select: { namespace }, ...watched, onChange: 'metadata.resourceVersion' })
const inOtherNamespaces = ({ resource }: Watched): Trigger => ({ resource, select: { fieldSelector: `metadata.namespace!=${namespace}` } })
const theirPods = onAnyChange({ resource: pods, select: { namespace, labelSelector: 'tier!=control-plane' } })

/** By controller, the further changes that must wake it, because the add-on's workloads do not keep it active. */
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

export function adjustTriggers(actor: string, triggers: readonly Trigger[]): readonly Trigger[] {
  if (actor === actorOf('logs'))
    return triggers.flatMap((one) => (one.resource === pods ? [inOtherNamespaces(one), onAnyChange(one)] : one))
  const more = inputs[actor]
  if (!more) return triggers
  const split = ({ resource }: Trigger): Trigger[] => [
    inOtherNamespaces({ resource }),
    { resource, select: { namespace }, unlessAnnotated: ownAnnotation },
    onAnyChange({ resource }),
  ]
  return [...triggers.flatMap((one) => (workloads.includes(one.resource.resource) ? split(one) : one)), ...more]
}
