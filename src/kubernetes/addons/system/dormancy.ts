/**
 * Lets controllers go dormant (release their threads) although the system add-on's coredns and kube-proxy workloads exist.
 *
 * Normally a workload keeps its controllers active for as long as it exists. These two workloads are in every cluster and seldom change, so
 * each change to them wakes the controllers instead. The logs add-on, which any pod would keep active, gets the same exception for the pods
 * in kube-system.
 */
import { actorNamespace as namespace } from '../../api/pods/actor-pods.js'
import { controllerRevisions, daemonSets, deployments, nodes, pods, replicaSets } from '../../client/resources.js'
import type { Trigger, Watched } from '../../controllers/framework/activation/trigger.js'
import { actorOf, addonLabel } from '../framework/definition.js'

/** Marks the add-on's Deployment and DaemonSet. The Deployment controller copies the annotation to the ReplicaSets. */
export const ownAnnotation = [addonLabel, 'system'] as const

const workloads: readonly string[] = [deployments, replicaSets, daemonSets].map(({ resource }) => resource)
const onAnyChange = (watched: Watched): Trigger => ({ select: { namespace }, ...watched, onChange: 'metadata.resourceVersion' })
const inOtherNamespaces = ({ resource }: Watched): Trigger => ({ resource, select: { fieldSelector: `metadata.namespace!=${namespace}` } })
const theirPods = onAnyChange({ resource: pods, select: { namespace, labelSelector: 'tier!=control-plane' } })

/** For each controller, the extra triggers that it needs so that it does not miss a change to the add-on's workloads while dormant. */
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
