/** Where the manifests allow a pod to run, whatever the scheduler happened to choose under this seed. */
import { matchesRequiredNodeAffinity } from '../../../kubernetes/api/meta/node-selector.js'
import { addResources, podRequests, resourcesOf } from '../../../kubernetes/api/scheduling/resources.js'
import { untoleratedTaint } from '../../../kubernetes/api/scheduling/taints.js'
import type { Node } from '../../../kubernetes/api/types/core-v1.js'
import { isKind, podSpecOf } from '../objects.js'
import { nodeOf, type TrackedPod } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'

/** The nodes that the pod's node name, selector, node affinity and tolerations allow. */
export function eligibleNodes({ cluster }: Rehearsal, { pod, owner }: TrackedPod): Node[] {
  const { nodeName } = podSpecOf(owner)
  const nodes = cluster.all<Node>('Node')
  if (nodeName) return nodes.filter(({ metadata }) => metadata.name === nodeName)
  return nodes.filter((node) => matchesRequiredNodeAffinity(pod, node) && !untoleratedTaint(node.spec?.taints, pod.spec?.tolerations))
}

/**
 * Whether the scheduler could as well have put one of these pods on a node for which `isElsewhere` holds. If so, the pods share a node or
 * zone by accident, and not because of their manifests.
 */
export function couldBeElsewhere(run: Rehearsal, pods: readonly TrackedPod[], isElsewhere: (node: string) => boolean): boolean {
  if (pods.some(isAttracted) || areHeldByVolumes(run, pods)) return false
  const isOther = ({ metadata }: Node): boolean => isElsewhere(metadata.name)
  // Count only the pods that must run on those other nodes as taking up room there. Any other pod could have swapped places with one of
  // `pods`.
  const confined = run.pods.present().filter((one) => one.state !== 'finished' && eligibleNodes(run, one).every(isOther))
  return pods.some((one) => eligibleNodes(run, one).some((node) => isOther(node) && fitsBeside(one, node, confined)))
}

/** Whether a pod affinity or a preferred node affinity draws the pod to certain nodes. */
function isAttracted({ pod }: TrackedPod): boolean {
  const { podAffinity = {}, nodeAffinity } = pod.spec?.affinity ?? {}
  return [...Object.values(podAffinity), nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution].some((terms) => terms?.length)
}

/** Whether volumes may decide where the pods run: they share a claim, or the input limits where volumes are. */
function areHeldByVolumes({ spec }: Rehearsal, pods: readonly TrackedPod[]): boolean {
  const claims = pods.flatMap(({ pod }) => pod.spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? [])
  const given = [...spec.release.active, ...(spec.upgrade?.active ?? [])]
  const limitsVolumes = given.some((one) => isKind(one, 'PersistentVolume') || one['allowedTopologies'])
  const sharesClaim = new Set(claims).size < claims.length
  return sharesClaim || (claims.length > 0 && limitsVolumes)
}

/** Whether the node has room for the pod's requests, beside those of `others` that run on it. */
function fitsBeside({ pod }: TrackedPod, node: Node, others: readonly TrackedPod[]): boolean {
  const free = resourcesOf(node.status?.allocatable)
  for (const other of others) if (nodeOf(other) === node.metadata.name) addResources(free, podRequests(other.pod), -1)
  return [...podRequests(pod)].every(([resource, amount]) => amount <= (free.get(resource) ?? 0))
}
