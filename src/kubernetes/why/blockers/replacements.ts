/** Why a workload's pods are replaced without end. Such pods are short-lived, so the template and Events are examined too. */

import { conditionIs } from '../../api/meta/conditions.js'
import { tolerationOf } from '../../api/meta/tolerations.js'
import { NodeInfo } from '../../api/scheduling/node-info.js'
import { podInfoOf } from '../../api/scheduling/pod-info.js'
import type { DaemonSet, ReplicaSet } from '../../api/types/apps-v1.js'
import type { Event, Node, Pod, PodSpec } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import { core, type Finding, type Inquiry, isActive, missing, named, nodeNamed, owned, type Rule, withDetail } from './inquiry.js'
import { layoutOf } from './layout.js'
import { capacityObstacles, isExtended, tainted, unselected } from './node-fit.js'
import { outageTaints } from './nodes.js'

const rejectionReasons = /^(OutOf.+|NodeAffinity|NodePorts|TaintToleration|SysctlForbidden|\w+(NotS|Uns)upported|UnexpectedAdmissionError)$/
/** This many rejections within `recentMs` are a loop. A DaemonSet waits up to 15 minutes between two. */
const rejectionsMin = 3
const recentMs = 60 * 60_000

const isAdmitted = ({ status }: Pod): boolean => Boolean(status?.containerStatuses?.length)
const isRejected = (pod: Pod): boolean =>
  pod.status?.phase === 'Failed' &&
  (rejectionReasons.test(pod.status.reason ?? '') || (pod.status.reason === 'Evicted' && !isAdmitted(pod)))

export const rejectionRule: Rule<Pod> = async (inquiry, pod, object) => {
  if (!isRejected(pod)) return []
  const blockers = [...(await evictingTaints(inquiry, pod)), ...(await misfits(inquiry, pod))]
  return [{ ...rejected(object, pod.spec?.nodeName, pod.status), stuck: true, blockers }]
}

/** Also for a StatefulSet and a ReplicationController. */
export const replacementRule: Rule<ReplicaSet | DaemonSet> = async (inquiry, set, object) => {
  const isDaemon = object.kind === 'DaemonSet'
  const wanted = isDaemon ? (set as DaemonSet).status?.desiredNumberScheduled : (set as ReplicaSet).spec?.replicas
  const spec = set.spec?.template?.spec
  if (!wanted || !spec || !(await inquiry.list(core('Pod'), object.namespace))) return []
  const pods = await owned<Pod>(inquiry, core('Pod'), set)
  const settled = pods.filter((pod) => isActive(pod) && (isAdmitted(pod) || conditionIs(pod.status?.conditions, 'PodScheduled', 'False')))
  const loop = { object, reason: 'ReplacedEndlessly', stuck: true }
  if (spec.nodeName && !isDaemon) {
    const sample = samplePod(set, spec, pods)
    const blockers = [...(await evictingTaints(inquiry, sample)), ...(settled.length < wanted ? await misfits(inquiry, sample) : [])]
    const message = `replaces its pods without end: nodeName ${spec.nodeName} in its template bypasses the scheduler, and they cannot stay there`
    if (blockers.length > 0) return [{ ...loop, message, blockers }]
  }
  const rejections = settled.length < wanted ? await rejectionsOf(inquiry, object, pods, settled) : []
  const message = `replaces its pods without end: kubelets have rejected ${rejections.length} of them`
  if (rejections.length >= rejectionsMin) return [{ ...loop, message, blockers: rejections.slice(-1) }]
  const hasTimeLimit = spec.tolerations?.some(({ tolerationSeconds }) => tolerationSeconds !== undefined)
  return hasTimeLimit ? expiringTolerations(inquiry, pods, object) : []
}

/** A real pod is preferred to the template, because it has the tolerations and requests that admission adds. */
const samplePod = ({ metadata }: ReplicaSet | DaemonSet, spec: PodSpec, pods: readonly Pod[]): Pod =>
  pods.find((pod) => pod.spec?.nodeName === spec.nodeName) ?? { apiVersion: 'v1', kind: 'Pod', metadata, spec }

const expiringTolerations: Rule<readonly Pod[]> = async (inquiry, pods, object) => {
  const blockers: Finding[] = []
  for (const pod of new Map(pods.map((one) => [one.spec?.nodeName, one])).values()) blockers.push(...(await evictingTaints(inquiry, pod)))
  const message = 'loses pods to a NoExecute taint, and a toleration with a time limit lets their replacements return'
  return blockers.length > 0 ? [{ object, reason: 'TolerationExpires', message, blockers }] : []
}

const rejected = (object: ObjectName, node = 'its node', { reason, message }: Pick<Event, 'reason' | 'message'> = {}): Finding => ({
  object,
  reason: 'Rejected',
  message: withDetail(`was refused by the kubelet of ${node} (${reason})`, message),
})

/** The rejections since the last pod that met another fate. StatefulSets and DaemonSets delete a rejected pod, which leaves its Event. */
async function rejectionsOf(inquiry: Inquiry, owner: ObjectName, pods: readonly Pod[], settled: readonly Pod[]): Promise<Finding[]> {
  const createdMs = ({ metadata }: Pod | Event): number => Date.parse(metadata.creationTimestamp ?? '')
  const sinceMs = settled.reduce((latest, pod) => Math.max(latest, createdMs(pod)), inquiry.nowMs - recentMs)
  const byUid = new Map<string | undefined, Finding>()
  for (const event of (await inquiry.list<Event>(core('Event'), owner.namespace)) ?? []) {
    const { kind, name = '', uid } = event.involvedObject ?? {}
    const isOwn = kind === 'Pod' && name.slice(0, name.lastIndexOf('-')) === owner.name
    if (isOwn && rejectionReasons.test(event.reason ?? '') && createdMs(event) > sinceMs)
      byUid.set(uid, rejected({ ...owner, ...core('Pod'), name }, event.source?.host, event))
  }
  for (const pod of pods)
    if (isRejected(pod) && createdMs(pod) > sinceMs)
      byUid.set(pod.metadata.uid, rejected(named(core('Pod'), pod), pod.spec?.nodeName, pod.status))
  return [...byUid.values()]
}

/** The NoExecute taints of the pod's node that it does not tolerate for ever. */
export async function evictingTaints(inquiry: Inquiry, { spec }: Pod): Promise<Finding[]> {
  const node = spec?.nodeName && (await inquiry.get<Node>(nodeNamed(spec.nodeName)))
  if (typeof node !== 'object') return []
  return (node.spec?.taints ?? []).flatMap((taint) => {
    if (taint.effect !== 'NoExecute' || outageTaints.includes(taint.key)) return []
    const toleration = tolerationOf(spec?.tolerations, taint)
    if (toleration && toleration.tolerationSeconds === undefined) return []
    const finding = tainted(node, taint)
    const limit = toleration ? `tolerated for only ${toleration.tolerationSeconds} s` : 'not tolerated'
    return { ...finding, message: `${finding.message}, which is ${limit}` }
  })
}

/** Why the pod's node would not admit one more pod like it. */
async function misfits(inquiry: Inquiry, pod: Pod): Promise<Finding[]> {
  const info = podInfoOf(pod)
  const name = pod.spec?.nodeName ?? ''
  const layout = await layoutOf(inquiry, info.namespace)
  const view = layout?.nodes.find((one) => one.name === name)
  if (!view) return layout ? [missing(nodeNamed(name))] : []
  const admitted = [...view.pods.values()].filter((one) => isAdmitted(one.pod) && isActive(one.pod))
  // A kubelet ignores an extended resource that its node does not advertise.
  return [
    ...unselected(pod, view.node),
    ...capacityObstacles(info, new NodeInfo(view.node, admitted), isExtended).map(({ finding }) => finding),
  ]
}
