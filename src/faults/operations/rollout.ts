/** Restarts and scales workloads, and follows their rollouts. */

import { formatLabelQuery, labelSelectorQuery } from '../../kubernetes/api/meta/labels.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../kubernetes/api/meta/owner-references.js'
import { standsForActor } from '../../kubernetes/api/pods/actor-pods.js'
import { isPodTerminal } from '../../kubernetes/api/pods/phase.js'
import type { Deployment } from '../../kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import type { CallOptions, Client } from '../../kubernetes/client/client.js'
import { daemonSets, deployments, pods, type ResourceType, statefulSets } from '../../kubernetes/client/resources.js'
import type { OperationOf, WorkloadRef } from '../types/operations.js'
import { describeObject } from '../verdicts/invariants/cluster-state.js'
import { ofKind } from '../verdicts/invariants/kinds.js'
import { unconverged } from '../verdicts/invariants/kubernetes/convergence.js'
import { isActive, isReady } from '../verdicts/invariants/kubernetes/pods.js'
import { describeProblem } from '../verdicts/invariants/pod-health.js'
import type { OperationRun } from './operation-run.js'

/** The three kinds share the fields that are read through this type. */
export type Rollout = KubeObject & Deployment
export const workloadTypes = [deployments, statefulSets, daemonSets].map((type: ResourceType) => type as ResourceType<Rollout>)

interface Located {
  readonly type: ResourceType<Rollout>
  readonly namespace: string
  readonly name: string
}

function locate({ workload, namespace = 'default' }: WorkloadRef): Located {
  const [kind, name = ''] = workload.split('/')
  return { type: workloadTypes.find((one) => one.kind.toLowerCase() === kind) as Located['type'], namespace, name }
}

/** Why a new pod template would replace no pod. */
export function whyNoRollout(object: KubeObject): string | undefined {
  if (ofKind('apps/Deployment', object)?.spec?.paused) return 'is paused'
  const strategy = (ofKind('apps/StatefulSet', object) ?? ofKind('apps/DaemonSet', object))?.spec?.updateStrategy
  return strategy?.type === 'OnDelete' ? 'has the update strategy OnDelete' : undefined
}

export async function rollingRestart(run: OperationRun, operation: OperationOf<'rolling-restart'>): Promise<void> {
  const target = locate(operation)
  const before = await run.request((options) => read(run.client, target, options))
  const refusal = whyNoRollout(before.object)
  if (refusal) throw new Error(`${describeObject(before.object)} ${refusal}`)
  run.context.onBegin([describeObject(before.object)])
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(run.context.cluster.clock.now()).toISOString() }
  const patch = { spec: { template: { metadata: { annotations } } } }
  await run.request((options) => run.client.patch(target.type, target.name, 'merge', patch, { ...options, namespace: target.namespace }))
  const old = activeUids(before.members)
  await awaitRollout(run, target, (active) => {
    for (const uid of old) if (!active.has(uid) && old.delete(uid)) run.hit()
  })
}

export async function scale(run: OperationRun, operation: OperationOf<'scale'>): Promise<void> {
  const target = locate(operation)
  const { type, name, namespace } = target
  const before = await run.request((options) => read(run.client, target, options))
  const resize = (replicas: number | undefined, options: CallOptions = {}): Promise<unknown> =>
    run.client.patch(type, name, 'merge', { spec: { replicas } }, { ...options, namespace, subresource: 'scale' })
  let size = activeUids(before.members).size
  const count = (active: ReadonlySet<string>): void => {
    for (; size !== active.size; size += Math.sign(active.size - size)) run.hit()
  }
  run.context.onBegin([describeObject(before.object)])
  try {
    await run.request((options) => resize(operation.replicas, options))
    await awaitRollout(run, target, count)
  } finally {
    if (operation.restore) await run.undo(`scale ${operation.workload} back`, () => resize(before.object.spec?.replicas))
  }
  if (operation.restore) await awaitRollout(run, target, count)
}

/** Unlike `kubectl rollout status`, it also waits for the old pods to end, because that is when they drop requests. */
export function awaitRollout(run: OperationRun, target: Located, onPods?: (activeUids: ReadonlySet<string>) => void): Promise<void> {
  return run.until(async (options) => {
    const { object, members } = await read(run.client, target, options)
    onPods?.(activeUids(members))
    const leaving = members.find((pod) => !isActive(pod))
    const obstacle = unconverged(object) ?? (leaving && `pod ${leaving.metadata.name} is terminating`)
    const unready = members.find((pod) => isActive(pod) && !isReady(pod))
    return obstacle && `${describeObject(object)}: ${obstacle}${unready ? `; ${describeProblem(unready)}` : ''}`
  })
}

const activeUids = (members: readonly Pod[]): Set<string> => new Set(members.filter(isActive).map(({ metadata }) => metadata.uid ?? ''))

/** The selectors of two workloads can overlap, so this also looks at the pod's owner. */
function isMemberOf({ metadata }: Rollout, pod: Pod): boolean {
  const owner = controllerOf(pod)
  return owner?.uid === metadata.uid || owner?.name === `${metadata.name}-${pod.metadata.labels?.['pod-template-hash']}`
}

async function read(
  client: Client,
  { type, name, namespace }: Located,
  options: CallOptions,
): Promise<{ object: Rollout; members: Pod[] }> {
  const object = await client.get(type, name, { ...options, namespace })
  if (standsForActor(object)) throw new Error(`${describeObject(object)} stands for an actor; use a fault that selects the actor`)
  const labelSelector = formatLabelQuery(labelSelectorQuery(object.spec?.selector ?? {}))
  const { items } = await client.list<Pod>(pods, { ...options, namespace, labelSelector })
  return { object, members: items.filter((pod) => !isPodTerminal(pod) && isMemberOf(object, pod)) }
}
