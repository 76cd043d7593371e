/** With no active fault, every workload reaches its desired state, and never stalls for longer than a time limit. */

import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import type { PodSpec } from '../../../../kubernetes/api/types/core-v1.js'
import { describeObject, groupKindOf, uidOf } from '../cluster-state.js'
import { type Invariant, Overdue } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { observedGenerationOf } from './specs.js'

/** The time limit already allows for this much of a grace period. */
const usualGraceSeconds = 30

export const convergence: Invariant = {
  name: 'Converges',
  description:
    'Within the time limit, Deployments, ReplicaSets, StatefulSets and DaemonSets have their desired pods, updated and ready, and pending deletions finish.',
  source: 'Kubernetes docs, "Controllers" (desired versus current state); kstatus',
  begin({ convergenceMs }) {
    const overdue = new Overdue(convergenceMs)
    /** The gaps that each workload has had on its way. Closing the same gap again is no progress. */
    const visited = new Map<string, Set<string>>()
    return {
      observe({ type, object, previous }, cluster) {
        const key = uidOf(object)
        const wrong = type === 'DELETED' ? undefined : unconverged(object)
        if (wrong === undefined || previous?.metadata.generation !== object.metadata.generation) {
          overdue.restart(key)
          visited.delete(key)
        }
        if (wrong === undefined) return undefined
        const gaps = gapsOf(object)
        const before = gapsOf(previous ?? object)
        const known = visited.get(key) ?? new Set()
        if (!known.has(gaps.join()) && gaps.some((gap, at) => gap < (before[at] ?? 0))) overdue.restart(key)
        visited.set(key, known.add(gaps.join()))
        overdue.mark(key, cluster, { objects: [describeObject(object)], message: wrong }, declaredWaitSeconds(object) * 1000)
        return undefined
      },
      tick: (cluster) => overdue.due(cluster),
      pending: () => overdue.pending(),
    }
  },
}

/** Describes how an object differs from its desired state, or returns undefined if it has converged. */
export function unconverged(object: KubeObject): string | undefined {
  // Namespace deletion has its own invariant.
  if (object.metadata.deletionTimestamp) return groupKindOf(object) === 'Namespace' ? undefined : 'deletion has not finished'
  const counts = countsOf(object)
  return counts && (unobserved(object) ?? lacks(counts))
}

interface Counts {
  readonly wanted: number
  readonly actual: Readonly<Record<string, number | undefined>>
  /** Set if only some of the pods may have to be updated. */
  readonly update?: { readonly wanted: number; readonly actual: number }
}

function countsOf(object: KubeObject): Counts | undefined {
  const deployment = ofKind('apps/Deployment', object)
  if (deployment) {
    const { spec, status } = deployment
    const actual = { replicas: status?.replicas, updated: status?.updatedReplicas, available: status?.availableReplicas }
    return spec?.paused ? undefined : { wanted: spec?.replicas ?? 1, actual }
  }
  const statefulSet = ofKind('apps/StatefulSet', object)
  const set = statefulSet ?? ofKind('apps/ReplicaSet', object)
  if (set) {
    const wanted = set.spec?.replicas ?? 1
    const strategy = statefulSet?.spec?.updateStrategy
    const update = { wanted: wanted - (strategy?.rollingUpdate?.partition ?? 0), actual: statefulSet?.status?.updatedReplicas ?? 0 }
    const actual = { replicas: set.status?.replicas, available: set.status?.availableReplicas }
    return { wanted, actual, ...(strategy?.type === 'RollingUpdate' && { update }) }
  }
  const daemonSet = ofKind('apps/DaemonSet', object)
  if (!daemonSet) return undefined
  const { spec, status } = daemonSet
  const wanted = status?.desiredNumberScheduled ?? 0
  const update = { wanted, actual: status?.updatedNumberScheduled ?? 0 }
  const actual = { scheduled: status?.currentNumberScheduled, available: status?.numberAvailable }
  return { wanted, actual, ...(spec?.updateStrategy?.type === 'RollingUpdate' && { update }) }
}

/** How far each count is from its goal. */
function gapsOf(object: KubeObject): number[] {
  const { wanted = 0, actual = {}, update } = countsOf(object) ?? {}
  return [...Object.values(actual).map((count = 0) => Math.abs(wanted - count)), update ? update.wanted - update.actual : 0]
}

/** How long the object's own spec says that one step may take. */
function declaredWaitSeconds(object: KubeObject): number {
  const longGrace = (seconds: unknown): number => Math.max(0, Number(seconds ?? 0) - usualGraceSeconds)
  const workload =
    ofKind('apps/Deployment', object) ??
    ofKind('apps/ReplicaSet', object) ??
    ofKind('apps/StatefulSet', object) ??
    ofKind('apps/DaemonSet', object)
  if (!workload?.spec) return longGrace(object.metadata.deletionGracePeriodSeconds)
  const { minReadySeconds = 0, template } = workload.spec
  const scriptedStart = Number(template?.metadata?.annotations?.['troupe.dev/start-seconds']) || 0
  return minReadySeconds + scriptedStart + probeDelaySeconds(template?.spec) + longGrace(template?.spec?.terminationGracePeriodSeconds)
}

function probeDelaySeconds(spec: PodSpec | undefined): number {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  return Math.max(
    0,
    ...containers.map((one) => (one.startupProbe?.initialDelaySeconds ?? 0) + (one.readinessProbe?.initialDelaySeconds ?? 0)),
  )
}

function unobserved(object: KubeObject): string | undefined {
  const { generation = 0 } = object.metadata
  const observed = observedGenerationOf(object)
  return observed < generation ? `observedGeneration is ${observed}, but generation is ${generation}` : undefined
}

function lacks({ wanted, actual, update }: Counts): string | undefined {
  const wrong = Object.entries(actual).filter(([, count = 0]) => count !== wanted)
  if (wrong.length > 0) return `wants ${wanted}, has ${wrong.map(([name, count = 0]) => `${count} ${name}`).join(' and ')}`
  return update && update.actual < update.wanted ? `wants ${update.wanted}, has ${update.actual} updated` : undefined
}
