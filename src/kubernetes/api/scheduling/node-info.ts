/**
 * NodeInfo holds a Node, its bound and assumed pods, and totals that are updated as pods are added and removed (kube-scheduler
 * framework/types.go). Preemption works on clones. checkNodeInfo() asserts that the totals match the pods.
 */

import { assert } from '../../../base/assert.js'
import type { Node } from '../types/core-v1.js'
import type { HostPort } from './host-ports.js'
import type { PodInfo } from './pod-info.js'
import { addResources, type Resources, resourcesOf } from './resources.js'

/** The read-only view of a node that plugins get. */
export interface NodeView {
  readonly name: string
  readonly node: Node
  readonly labels: Record<string, string>
  readonly allocatable: Resources
  /** The sum of the pods' requests. */
  readonly requested: Resources
  /** The sum with defaults for containers that request no CPU or memory. Used for scoring. */
  readonly nonZeroRequested: Resources
  /** By UID. */
  readonly pods: ReadonlyMap<string, PodInfo>
  /** One pod of each signature, and how many have it. Plugins that count matching pods test each signature once. */
  readonly equivalentPods: ReadonlyMap<string, { readonly pod: PodInfo; readonly count: number }>
  /** The number of pods that use each claim. */
  readonly claimUsers: ReadonlyMap<string, number>
  /** The pods that have any pod affinity or anti-affinity. */
  readonly podsWithAffinity: ReadonlyMap<string, PodInfo>
  readonly podsWithRequiredAntiAffinity: ReadonlyMap<string, PodInfo>
  readonly hostPorts: readonly HostPort[]
  /** Image sizes in bytes, by image name. */
  readonly images: ReadonlyMap<string, number>
}

export class NodeInfo implements NodeView {
  readonly node: Node
  readonly name: string
  readonly labels: Record<string, string>
  readonly allocatable: Resources
  readonly images: ReadonlyMap<string, number>
  readonly requested = new Map<string, number>()
  readonly nonZeroRequested = new Map<string, number>()
  readonly pods = new Map<string, PodInfo>()
  readonly equivalentPods = new Map<string, { readonly pod: PodInfo; count: number }>()
  readonly claimUsers = new Map<string, number>()
  readonly podsWithAffinity = new Map<string, PodInfo>()
  readonly podsWithRequiredAntiAffinity = new Map<string, PodInfo>()
  hostPorts: readonly HostPort[] = []

  constructor(node: Node, pods: Iterable<PodInfo> = []) {
    this.node = node
    this.name = node.metadata.name
    // Without a prototype, because users choose the topology keys that index it.
    this.labels = Object.setPrototypeOf({ ...node.metadata.labels }, null)
    this.allocatable = resourcesOf(node.status?.allocatable)
    const images = new Map<string, number>()
    for (const { names, sizeBytes } of node.status?.images ?? []) for (const name of names ?? []) images.set(name, Number(sizeBytes ?? 0))
    this.images = images
    for (const pod of pods) this.add(pod)
  }

  add(pod: PodInfo): void {
    assert(!this.pods.has(pod.uid), 'a pod is counted once on its node')
    this.pods.set(pod.uid, pod)
    this.#count(pod, 1)
    addResources(this.requested, pod.requests)
    addResources(this.nonZeroRequested, pod.nonZeroRequests)
    if (hasAffinity(pod)) this.podsWithAffinity.set(pod.uid, pod)
    if (pod.requiredAntiAffinity.length > 0) this.podsWithRequiredAntiAffinity.set(pod.uid, pod)
    if (pod.hostPorts.length > 0) this.hostPorts = [...this.hostPorts, ...pod.hostPorts]
  }

  /** Removes the pod with this UID, if it is on this node. */
  remove(uid: string): void {
    const pod = this.pods.get(uid)
    if (!pod) return
    this.pods.delete(uid)
    this.#count(pod, -1)
    addResources(this.requested, pod.requests, -1)
    addResources(this.nonZeroRequested, pod.nonZeroRequests, -1)
    this.podsWithAffinity.delete(uid)
    this.podsWithRequiredAntiAffinity.delete(uid)
    if (pod.hostPorts.length > 0) this.hostPorts = [...this.pods.values()].flatMap(({ hostPorts }) => hostPorts)
  }

  #count(pod: PodInfo, change: 1 | -1): void {
    const equivalent = this.equivalentPods.get(pod.signature) ?? { pod, count: 0 }
    equivalent.count += change
    if (equivalent.count > 0) this.equivalentPods.set(pod.signature, equivalent)
    else this.equivalentPods.delete(pod.signature)
    for (const claim of pod.claims) {
      const users = (this.claimUsers.get(claim) ?? 0) + change
      if (users > 0) this.claimUsers.set(claim, users)
      else this.claimUsers.delete(claim)
    }
  }

  clone(): NodeInfo {
    return new NodeInfo(this.node, this.pods.values())
  }
}

/** Returns a stand-in for a Node that has pods but does not exist. Nothing is scheduled to it. */
export function placeholderNode(name: string): Node {
  return { apiVersion: 'v1', kind: 'Node', metadata: { name } }
}

function hasAffinity(pod: PodInfo): boolean {
  return pod.requiredAffinity.length + pod.requiredAntiAffinity.length + pod.preferredAffinity.length + pod.preferredAntiAffinity.length > 0
}

/** Asserts that the node's requested resources are the sum of its pods' requests. */
export function checkNodeInfo(node: NodeView): void {
  const requested = new Map<string, number>()
  for (const pod of node.pods.values()) addResources(requested, pod.requests)
  for (const name of new Set([...requested.keys(), ...node.requested.keys()]))
    assert((requested.get(name) ?? 0) === (node.requested.get(name) ?? 0), `${name} requested on ${node.name} is the sum of its pods`)
}
