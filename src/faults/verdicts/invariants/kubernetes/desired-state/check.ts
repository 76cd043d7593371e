/**
 * The rules of the desired state. Unlike `Converges`, they hold for any objects, because each allows for what can block it. They assume
 * simulated containers, and no timer that is longer than the caller's patience.
 */
import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { PersistentVolume, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { claimNames } from '../../../../../kubernetes/api/volumes/claim-users.js'
import { type ClusterState, describeObject, groupKindOf, uidOf } from '../../cluster-state.js'
import type { Finding } from '../../invariant.js'
import { bindingRules } from './bindings.js'
import { daemonSetRules } from './daemon-sets.js'
import { deploymentRules } from './deployments.js'
import { wrongEvents } from './events.js'
import type { History } from './history.js'
import { jobRules } from './jobs.js'
import { kubeletRules } from './kubelet.js'
import { limitRules } from './limits.js'
import { jobFinalizer, mayStayTracked, podRules } from './pods.js'
import { replicaSetRules } from './replica-sets.js'
import { beside, isTerminating, type Rules } from './rule.js'
import { statefulSetRules } from './stateful-sets.js'

const rules: Rules = {
  ...replicaSetRules,
  ...deploymentRules,
  ...statefulSetRules,
  ...daemonSetRules,
  ...limitRules,
  ...jobRules,
  ...bindingRules,
  ...podRules,
}

/** For each finalizer of a built-in controller: whether it has a reason to stay. */
const finalizerReasons: Readonly<Record<string, (object: KubeObject, cluster: ClusterState) => boolean>> = {
  orphan: () => false,
  [jobFinalizer]: mayStayTracked,
  foregroundDeletion: (owner, cluster) =>
    cluster
      .dependents(uidOf(owner))
      .some((one) => isTerminating(one) && one.metadata.ownerReferences?.some((to) => to.uid === uidOf(owner) && to.blockOwnerDeletion)),
  'kubernetes.io/pvc-protection': (claim, cluster) =>
    beside<Pod>(claim, 'Pod', cluster).some((pod) => pod.spec?.nodeName && claimNames(pod).includes(claim.metadata.name)),
  'kubernetes.io/pv-protection': (volume) => (volume as PersistentVolume).status?.phase === 'Bound',
}

function* deletion(object: KubeObject, cluster: ClusterState): Iterable<string> {
  const { name, finalizers = [], deletionGracePeriodSeconds } = object.metadata
  const content = object.kind === 'Namespace' ? cluster.everything().filter(({ metadata }) => metadata.namespace === name) : []
  // The rest of a namespace is deleted once its pods are gone (KEP-5080).
  const pods = content.filter(({ kind }) => kind === 'Pod')
  for (const left of pods.length > 0 ? pods : content) if (!isTerminating(left)) yield `is terminating, but ${describeObject(left)} is not`
  if (deletionGracePeriodSeconds || (finalizers.length === 0 && content.length === 0)) yield 'deletion has not finished'
  for (const finalizer of finalizers)
    if (finalizerReasons[finalizer]?.(object, cluster) === false) yield `keeps the finalizer ${finalizer} without a reason`
}

function problemsOf(object: KubeObject, cluster: History): Iterable<string> {
  if (isTerminating(object)) return deletion(object, cluster)
  const namespace = cluster.get('Namespace', undefined, object.metadata.namespace ?? '')
  if (namespace && isTerminating(namespace)) return []
  const owners = object.metadata.ownerReferences ?? []
  if (owners.some(({ uid }) => !cluster.byUid(uid))) return ['has an owner that is gone']
  if (object.kind === 'Namespace' && !cluster.get('ServiceAccount', object.metadata.name, 'default'))
    return ['has no default ServiceAccount']
  const tables = cluster.hasKubelets ? [rules, kubeletRules] : [rules]
  const problems = tables.flatMap((table) => [...(table[groupKindOf(object)]?.(object as never, cluster) ?? [])])
  return cluster.hasKubelets ? [...problems, ...wrongEvents(object, cluster)] : problems
}

/** Returns the ways in which these objects are not yet as they must become. */
export function unmetRules(objects: readonly KubeObject[], cluster: History): Finding[] {
  return objects.flatMap((object) => [...problemsOf(object, cluster)].map((message) => ({ objects: [describeObject(object)], message })))
}
