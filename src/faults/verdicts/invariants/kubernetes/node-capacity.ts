/**
 * The pods that the scheduler binds to a node must fit. The check runs at each binding, because a node can shrink later. Pods created with
 * a nodeName bypass the scheduler and are not counted. Pods that had started before monitoring began are counted.
 *
 * A resize can be requested after the scheduler's decision, so a pod counts with the least that it has requested since its binding. An
 * extended resource that a DeviceClass backs is not part of the node.
 *
 * As upstream, a binding can be stored after its scheduler has crashed, and the next scheduler may give the same room to another pod. Two
 * such pods are not counted against each other. Each must still fit beside the pods that were bound before the crash.
 */

import { Quantity } from '../../../../kubernetes/api/meta/quantity.js'
import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import type { Container, Node, Pod } from '../../../../kubernetes/api/types/core-v1.js'
import { type ClusterState, describeObject, downtimeOf, uidOf } from '../cluster-state.js'
import { type Invariant, requestMsMax } from '../invariant.js'
import { ofKind } from '../kinds.js'

export const nodeCapacity: Invariant = {
  name: 'NodeNotOverCapacity',
  description: 'The pods that the scheduler binds to a node never exceed its allocatable resources or pod count.',
  source: 'Kubernetes docs, "How Pods with resource requests are scheduled"; plugins/noderesources/fit.go',
  begin() {
    const createdAtMs = new Map<string, number>()
    const bindings = new Map<string, Binding>()
    const leastRequests = new Map<string, Requests>()
    return {
      observe({ type, object, previous, isInitial }, cluster) {
        const pod = ofKind('Pod', object)
        if (!pod) return undefined
        const uid = uidOf(object)
        const node = pod.spec?.nodeName
        if (type === 'DELETED') for (const byPod of [createdAtMs, bindings, leastRequests]) byPod.delete(uid)
        else if (pod.metadata.generation !== previous?.metadata.generation)
          leastRequests.set(uid, lesser(podRequests(pod), leastRequests.get(uid)))
        if (type === 'ADDED' && !node) createdAtMs.set(uid, cluster.timeMs)
        if (isInitial && pod.status?.startTime) bindings.set(uid, { atMs: Number.NEGATIVE_INFINITY })
        if (!node || !previous || ofKind('Pod', previous)?.spec?.nodeName) return undefined
        const binding = bindingOf(createdAtMs.get(uid), cluster)
        bindings.set(uid, binding)
        const isCounted = (other: Pod): boolean => {
          const earlier = other.spec?.nodeName === node && !isPodTerminal(other) ? bindings.get(uidOf(other)) : undefined
          return earlier !== undefined && (earlier === binding || !mayHaveCrossed(earlier, binding))
        }
        const requestsOfPod = (one: Pod): Requests => leastRequests.get(uidOf(one)) ?? podRequests(one)
        const pods = cluster.all<Pod>('Pod').filter(isCounted).map(requestsOfPod)
        return overcommitted(node, pod, pods, cluster).map((message) => ({ objects: [`Node ${node}`, describeObject(object)], message }))
      },
    }
  },
}

type Requests = ReadonlyMap<string, Quantity>

function lesser(now: Requests, before = now): Requests {
  const earlier = (resource: string): Quantity => before.get(resource) ?? Quantity.zero
  return new Map([...now].map(([resource, amount]) => [resource, amount.cmp(earlier(resource)) < 0 ? amount : earlier(resource)]))
}

interface Binding {
  readonly atMs: number
  /** When the scheduler crashed, if it may have sent this binding before that. */
  readonly crashMs?: number | undefined
}

function bindingOf(createdAtMs: number | undefined, cluster: ClusterState): Binding {
  const atMs = cluster.timeMs
  const crash = cluster.faultPeriods().find(({ id }) => id === downtimeOf('scheduler'))
  const mayBeLate = crash && createdAtMs !== undefined && createdAtMs <= crash.beganMs && atMs - crash.beganMs < requestMsMax
  return { atMs, crashMs: mayBeLate ? crash.beganMs : undefined }
}

/** Whether a crashed scheduler may have sent one binding, and its successor the other before it had seen the first. */
function mayHaveCrossed(earlier: Binding, later: Binding): boolean {
  if (later.crashMs !== undefined && earlier.atMs >= later.crashMs) return true
  return earlier.crashMs !== undefined && later.atMs - earlier.crashMs < requestMsMax
}

/** Like the scheduler, it checks only the resources that the added pod requests. */
function overcommitted(node: string, added: Pod, pods: readonly Requests[], cluster: ClusterState): string[] {
  const allocatable = cluster.get<Node>('Node', undefined, node)?.status?.allocatable
  if (!allocatable) return []
  const sums = new Map<string, Quantity>([['pods', Quantity.of(pods.length)]])
  for (const requests of pods)
    for (const [resource, amount] of requests) sums.set(resource, (sums.get(resource) ?? Quantity.zero).add(amount))
  const requested = podRequests(added).set('pods', Quantity.of(1))
  for (const { resourceName } of added.status?.extendedResourceClaimStatus?.requestMappings ?? []) requested.delete(resourceName)
  return [...sums].flatMap(([resource, sum]) => {
    if (!requested.get(resource)?.cmp(Quantity.zero)) return []
    const room = Quantity.tryParse(allocatable[resource]) ?? Quantity.zero
    return sum.cmp(room) > 0 ? [`${sum} of ${resource} requested by ${pods.length} pods, but only ${room} allocatable`] : []
  })
}

/**
 * Returns a pod's effective requests (resourcehelper.PodRequests): the maximum of all long-running containers together and of each init
 * container with the sidecars before it, plus overhead. Pod-level requests override those of the containers.
 */
function podRequests({ spec }: Pod): Map<string, Quantity> {
  const together = new Map<string, Quantity>()
  const peak = new Map<string, Quantity>()
  for (const container of spec?.initContainers ?? []) {
    const own = requestsOf(container)
    if (container.restartPolicy === 'Always') addTo(together, own)
    else for (const [resource, amount] of own) raise(peak, resource, amount.add(together.get(resource) ?? Quantity.zero))
  }
  for (const container of spec?.containers ?? []) addTo(together, requestsOf(container))
  for (const [resource, amount] of peak) raise(together, resource, amount)
  for (const [resource, text] of Object.entries(spec?.resources?.requests ?? {})) together.set(resource, Quantity.parse(text))
  addTo(together, quantities(spec?.overhead))
  return together
}

function requestsOf({ resources }: Container): [string, Quantity][] {
  return quantities(resources?.requests)
}

function quantities(list: Readonly<Record<string, string | number>> | undefined): [string, Quantity][] {
  return Object.entries(list ?? {}).map(([resource, text]) => [resource, Quantity.parse(text)])
}

function addTo(sums: Map<string, Quantity>, amounts: readonly [string, Quantity][]): void {
  for (const [resource, amount] of amounts) sums.set(resource, (sums.get(resource) ?? Quantity.zero).add(amount))
}

function raise(sums: Map<string, Quantity>, resource: string, amount: Quantity): void {
  if (amount.cmp(sums.get(resource) ?? Quantity.zero) > 0) sums.set(resource, amount)
}
