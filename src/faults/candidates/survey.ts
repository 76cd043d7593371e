/** What a search can act on: the application's workloads, and the nodes that run nothing else of importance. */

import { controllerOf } from '../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../kubernetes/api/pods/phase.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { isPowerLossVolume } from '../../kubernetes/api/volumes/power-loss.js'
import { horizontalPodAutoscalers, keyOf, persistentVolumes, pods, services } from '../../kubernetes/client/resources.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import { staysOnDrainedNode } from '../operations/drain.js'
import type { Plan } from '../plan/plan.js'
import { mayHaveTraffic, testPodsOf, type Workload, workloadsIn } from '../plan/workloads.js'
import { nodeNames } from '../pods/inject.js'
import type { PodSelector } from '../pods/selector.js'
import { isService } from '../verdicts/invariants/pod-health.js'

export interface Subject extends Workload {
  /** One of its pods runs a client or a probe, and must keep running. */
  readonly runsTest: boolean
  readonly isAutoscaled: boolean
  /** Its own pods and, where one selector can name them, the rest of the application, without the pods that only run tests. */
  readonly peers: PodSelector
  readonly peerCount: number
}

export interface Survey {
  readonly subjects: readonly Subject[]
  /** The workloads that should have a running pod, and have none. */
  readonly down: readonly string[]
  /** The nodes that may be stopped. A plan for all of them also works if the pods are placed differently in the next run. */
  readonly nodes: readonly string[]
  /** Those of them with a pod of the application, with a volume that can lose power, and without bare pods. */
  readonly busyNodes: readonly string[]
  readonly powerLossNodes: readonly string[]
  readonly drainableNodes: readonly string[]
  /** The application's claims that a power loss cannot reach. */
  readonly poweredClaims: readonly string[]
  /** Whether there are several nodes, and all of the application's must be spared. */
  readonly sparesAllNodes: boolean
}

export const claimsOf = ({ metadata, spec }: Pod): string[] =>
  (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) => (claim ? `${metadata.namespace}/${claim.claimName}` : []))

export function byName(some: readonly Pod[]): PodSelector {
  const names = new Map<string, string[]>()
  for (const { namespace = '', name } of some.map(({ metadata }) => metadata)) names.set(namespace, [...(names.get(namespace) ?? []), name])
  return { pods: Object.fromEntries(names) }
}

export async function survey(cluster: FaultTarget, plan: Plan, namespaces: readonly string[], skipped: string[]): Promise<Survey> {
  const testPods = new Set((await testPodsOf(cluster, plan)).map(keyOf))
  const subjects: Subject[] = []
  const down: string[] = []
  for (const namespace of namespaces) {
    const found = await subjectsIn(cluster, namespace, testPods, skipped)
    down.push(...found.down)
    for (const subject of found.subjects)
      subjects.push(namespaces.length > 1 ? { ...subject, name: `${subject.name} in ${namespace}` } : subject)
  }
  const client = clientOf(cluster)
  const [allPods, volumes] = await Promise.all([client.list<Pod>(pods), client.list(persistentVolumes)])
  const podsOn = (node: string): Pod[] => allPods.items.filter((pod) => pod.spec?.nodeName === node && !isPodTerminal(pod))
  const isForeign = (pod: Pod): boolean =>
    ![...namespaces, 'kube-system'].includes(pod.metadata.namespace ?? '') && !staysOnDrainedNode(pod)
  const local = nodeNames(cluster.actors().filter(({ running }) => running))
  const isBusy = (node: string): boolean => subjects.some((subject) => subject.pods.some(({ spec }) => spec?.nodeName === node))
  const nodes = local.filter((node) => {
    const spared = podsOn(node).find((pod) => testPods.has(keyOf(pod)) || isForeign(pod))
    const why = spared && (isForeign(spared) ? 'is outside the search' : 'runs a client or a probe')
    if (spared && isBusy(node)) skipped.push(`faults of the node ${node}: its pod ${keyOf(spared)} ${why}`)
    return !spared
  })
  const losingPower = volumes.items.filter(isPowerLossVolume).map(({ spec }) => `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`)
  const canLosePower = (pod: Pod): boolean => claimsOf(pod).some((claim) => losingPower.includes(claim))
  return {
    subjects,
    down,
    nodes,
    busyNodes: nodes.filter(isBusy),
    powerLossNodes: nodes.filter((node) => podsOn(node).some(canLosePower)),
    poweredClaims: subjects
      .flatMap((subject) => subject.pods)
      .flatMap((pod) => claimsOf(pod).filter((claim) => !losingPower.includes(claim) || !nodes.includes(pod.spec?.nodeName ?? ''))),
    sparesAllNodes: local.length > 1 && !nodes.some(isBusy),
    // The pods of the only node have nowhere to go.
    drainableNodes: local.length > 1 ? nodes.filter((node) => podsOn(node).every((pod) => controllerOf(pod))) : [],
  }
}

async function subjectsIn(
  cluster: FaultTarget,
  namespace: string,
  testPods: ReadonlySet<string>,
  skipped: string[],
): Promise<Pick<Survey, 'subjects' | 'down'>> {
  const client = clientOf(cluster)
  const [exposed, autoscalers] = await Promise.all([
    client.list(services, { namespace }),
    client.list(horizontalPodAutoscalers, { namespace }),
  ])
  const { workloads, otherPods, down } = await workloadsIn(cluster, namespace, skipped)
  const onlyTests = (pod: Pod): boolean => testPods.has(keyOf(pod)) && !mayHaveTraffic(pod, exposed.items)
  const loose = otherPods.filter((pod) => !onlyTests(pod))
  for (const pod of loose) if (!isService(pod)) skipped.push(`Pod ${pod.metadata.name}: its restartPolicy is not Always`)
  const all = [...workloads.filter((one) => !one.pods.some(onlyTests)), ...groupByOwner(loose.filter(isService))]
  const members = all.flatMap((one) => one.pods)
  const outsiders = [...workloads.flatMap((one) => one.pods), ...otherPods].filter((pod) => !members.includes(pod))
  const everyone = selectorOf(namespace, all, outsiders)
  const subjects = all.map((workload) => ({
    ...workload,
    runsTest: workload.pods.some((pod) => testPods.has(keyOf(pod))),
    isAutoscaled: autoscalers.items.some(({ spec }) => `${spec?.scaleTargetRef.kind} ${spec?.scaleTargetRef.name}` === workload.name),
    peers: everyone ?? workload.selector,
    peerCount: (everyone ? members : workload.pods).length,
  }))
  return { subjects, down }
}

/** The pods of each operator's resource form a workload, and so do all bare pods together. */
function groupByOwner(loose: readonly Pod[]): Workload[] {
  const nameOf = (pod: Pod): string => {
    const owner = controllerOf(pod)
    return owner ? `${owner.kind} ${owner.name}` : 'the bare pods'
  }
  return [...new Set(loose.map(nameOf))].map((name) => {
    const own = loose.filter((pod) => nameOf(pod) === name)
    return { name, selector: byName(own), pods: own, isStateful: true }
  })
}

/** A selector for the pods of these workloads that leaves out `outsiders`, and still works after the pods have been replaced. */
function selectorOf(namespace: string, workloads: readonly Workload[], outsiders: readonly Pod[]): PodSelector | undefined {
  const members = workloads.flatMap((one) => one.pods)
  if (outsiders.length === 0) return { namespaces: [namespace] }
  if (workloads.every(({ isStateful }) => isStateful)) return byName(members)
  for (const key of workloads.flatMap(({ selector }) => Object.keys(selector.labelSelectors ?? {}))) {
    const valueIn = ({ metadata }: Pod): string => metadata.labels?.[key] ?? ''
    const values = [...new Set(members.map(valueIn))]
    if (!values.includes('') && !outsiders.some((pod) => values.includes(valueIn(pod))))
      return { namespaces: [namespace], expressionSelectors: [{ key, operator: 'In', values }] }
  }
  return undefined
}
