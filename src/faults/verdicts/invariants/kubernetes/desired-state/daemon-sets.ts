/** A DaemonSet has one pod on each node that admits it, and counts them in its status. */
import { conditionIs } from '../../../../../kubernetes/api/meta/conditions.js'
import { labelSelectorQuery } from '../../../../../kubernetes/api/meta/labels.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { ControllerRevision, DaemonSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { Node, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { nodeOf } from '../daemon-set-per-node.js'
import { isActive, isReady } from '../pods.js'
import { isSame } from '../same.js'
import { untolerated, wantsNode } from './fit.js'
import type { History } from './history.js'
import { templateOf } from './origins.js'
import { areItsOwn, revisionHistory, revisionOf } from './revisions.js'
import { beside, controlledBy, differences, isTerminating, mayBeRefused, nameOf, ownership, type Rules } from './rule.js'

/** As upstream's IsPodUpdated(), a pod is current by the hash of its revision or by the generation of its template. */
function* updatedPods(set: DaemonSet, pods: readonly Pod[], cluster: History): Iterable<string> {
  const revisions = controlledBy<ControllerRevision>(set, 'apps/ControllerRevision', cluster)
  const [current, duplicate] = revisions.filter((one) => isSame(templateOf(one), set.spec?.template))
  if (!current || duplicate || !areItsOwn(set, [...pods, ...revisions], cluster)) return
  const generation = set.metadata.annotations?.['deprecated.daemonset.template.generation']
  const updated = pods.filter(
    (pod) => revisionOf(pod) === revisionOf(current) || pod.metadata.labels?.['pod-template-generation'] === generation,
  )
  yield* differences({ updatedNumberScheduled: [set.status?.updatedNumberScheduled, updated.length] })
}

function* daemonSet(set: DaemonSet, cluster: History): Iterable<string> {
  const { metadata, spec, status } = set
  if (!spec || mayBeRefused(set, spec.template.spec, cluster)) return
  const pods = controlledBy<Pod>(set, 'Pod', cluster)
  const admits = (node: Node, effects: readonly string[]): boolean =>
    wantsNode(spec.template, node) && untolerated(spec.template, node, ...effects).every(({ key }) => key.startsWith('node.kubernetes.io/'))
  const nodes = cluster.all<Node>('Node')
  // The controller tolerates some of the taints of a node in trouble.
  if (nodes.some(({ status }) => !conditionIs(status?.conditions, 'Ready', 'True'))) return
  const wanted = nodes.filter((node) => admits(node, ['NoSchedule', 'NoExecute'])).map(nameOf)
  const allowed = nodes.filter((node) => admits(node, ['NoExecute'])).map(nameOf)
  yield* ownership(set, labelSelectorQuery(spec.selector), beside(set, 'Pod', cluster))
  yield* differences({
    observedGeneration: [status?.observedGeneration, metadata.generation],
    'the list of nodes without a pod': [wanted.filter((node) => !pods.some((pod) => nodeOf(pod) === node)), []],
    'the list of misplaced pods': [
      pods.filter((pod) => isActive(pod) && pod.spec?.nodeName && !allowed.includes(pod.spec.nodeName)).map(nameOf),
      [],
    ],
  })
  if (pods.some((pod) => isPodTerminal(pod) && !isTerminating(pod))) yield 'keeps a pod that has ended'
  // As upstream, a NoSchedule taint leaves the counts as they are until the next reconcile.
  if (allowed.length > wanted.length) return
  // So does its removal, if a finalizer holds an ended pod on the node (syncNodeUpdate in daemon_controller.go).
  const hasOnlyHeldPods = (node: string): boolean =>
    pods.filter((pod) => nodeOf(pod) === node).every((pod) => isPodTerminal(pod) && isTerminating(pod))
  if (wanted.some(hasOnlyHeldPods)) return
  yield* differences({ desiredNumberScheduled: [status?.desiredNumberScheduled, wanted.length] })
  if (!pods.every(isActive)) return
  yield* differences({
    currentNumberScheduled: [status?.currentNumberScheduled, wanted.length],
    numberMisscheduled: [status?.numberMisscheduled, 0],
    numberUnavailable: [status?.numberUnavailable, wanted.length - (status?.numberAvailable ?? 0)],
  })
  const ready = pods.filter(isReady).length
  if (pods.length === wanted.length)
    yield* differences({ numberReady: [status?.numberReady, ready], numberAvailable: [status?.numberAvailable, ready] })
  if (pods.length === wanted.length) yield* updatedPods(set, pods, cluster)
  if (ready < pods.length) return
  yield* differences({ 'the number of its pods': [pods.length, wanted.length] })
  yield* revisionHistory(set, cluster)
  if (spec.updateStrategy?.type === 'RollingUpdate')
    yield* differences({ updatedNumberScheduled: [status?.updatedNumberScheduled, wanted.length] })
}

export const daemonSetRules: Rules = { 'apps/DaemonSet': daemonSet }
