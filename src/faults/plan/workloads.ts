/** Finds the workloads that generated plans can act on. */

import type { LabelSelector } from '../../kubernetes/api/meta/object.js'
import { standsForActor } from '../../kubernetes/api/pods/actor-pods.js'
import type { Pod, Service } from '../../kubernetes/api/types/core-v1.js'
import { keyOf } from '../../kubernetes/client/resources.js'
import type { Fault } from '../catalog.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import { podsOf } from '../in-cluster.js'
import { type Rollout, workloadTypes } from '../operations/rollout.js'
import { checkPodFault } from '../pods/check.js'
import { matchingPods, type PodSelector } from '../pods/selector.js'
import { unconverged } from '../verdicts/invariants/kubernetes/convergence.js'
import { hasRunningContainer } from '../verdicts/invariants/kubernetes/pods.js'
import type { Plan } from './plan.js'
import { refusalReason } from './plan-reader.js'
import type { PodRef } from './references.js'
import { checkNodes } from './resolve-plan.js'

export interface Workload {
  /** Such as `Deployment web`. */
  readonly name: string
  readonly selector: PodSelector
  readonly pods: readonly Pod[]
  /** Whether its pods keep their names, so that a step can name one. */
  readonly isStateful: boolean
  /** Absent for bare pods and for the pods of an operator. */
  readonly object?: Rollout
}

/**
 * The Deployments, StatefulSets and DaemonSets with running pods, and the running pods that belong to none of them. `down` names the
 * workloads that should have a running pod and have none.
 */
export async function workloadsIn(
  cluster: FaultTarget,
  namespace: string,
  skipped: string[],
): Promise<{ workloads: Workload[]; otherPods: Pod[]; down: string[] }> {
  const client = clientOf(cluster)
  const running = async (selector: PodSelector): Promise<Pod[]> =>
    (await matchingPods(client, selector)).filter((pod) => hasRunningContainer(pod) && !pod.metadata.deletionTimestamp)
  const workloads: Workload[] = []
  const down: string[] = []
  for (const type of workloadTypes)
    for (const item of (await client.list(type, { namespace })).items.filter((one) => !standsForActor(one))) {
      const { matchLabels, matchExpressions }: LabelSelector = item.spec?.selector ?? {}
      const selector: PodSelector = {
        namespaces: [namespace],
        ...(matchLabels ? { labelSelectors: matchLabels } : {}),
        ...(matchExpressions
          ? { expressionSelectors: matchExpressions.map(({ values, ...rest }) => ({ ...rest, ...(values ? { values } : {}) })) }
          : {}),
      }
      const name = `${type.kind} ${item.metadata.name}`
      const pods = await running(selector)
      const object = { ...item, apiVersion: 'apps/v1', kind: type.kind } as Rollout
      if (pods.length === 0 && unconverged(object)) down.push(name)
      if (pods.length === 0) skipped.push(`${name}: it has no running pod`)
      else workloads.push({ name, selector, pods, isStateful: type.kind === 'StatefulSet', object })
    }
  const covered = new Set(workloads.flatMap(({ pods }) => pods.map(keyOf)))
  return { workloads, down, otherPods: (await running({ namespaces: [namespace] })).filter((pod) => !covered.has(keyOf(pod))) }
}

/** The pods that run a client, or a probe during the faults. */
export function testPodRefs({ clients = [], probes }: Plan): PodRef[] {
  const checks = probes.flatMap(({ phases, check }) => (phases.includes('during') ? [check] : []))
  return [...clients, ...checks].flatMap((user) => ('pod' in user ? user.pod : 'from' in user && user.from) || [])
}

export const testPodsOf = async (cluster: FaultTarget, plan: Plan): Promise<Pod[]> =>
  (await Promise.all(testPodRefs(plan).map((ref) => podsOf(cluster, ref)))).flat()

export function mayHaveTraffic({ metadata: { labels = {} }, spec }: Pod, all: readonly Service[]): boolean {
  const containers = spec?.containers ?? []
  const probes = containers.flatMap(({ readinessProbe, livenessProbe }) => [readinessProbe, livenessProbe])
  return (
    containers.some(({ ports }) => ports?.length) ||
    probes.some((probe) => probe && !probe.exec) ||
    all.some(({ spec: own }) => own?.selector && Object.entries(own.selector).every(([key, value]) => labels[key] === value))
  )
}

/** Why the cluster cannot inject the fault. */
export async function refusalOf(cluster: FaultTarget, fault: Fault): Promise<string | undefined> {
  try {
    await checkNodes(cluster, fault, 'a step')
    if ('selector' in fault) await checkPodFault(cluster, fault, 'a step')
    return undefined
  } catch (error) {
    return refusalReason(error)
  }
}
