/**
 * The scheduler cache (kube-scheduler backend/cache/cache.go): the nodes and their pods, including assumed pods, whose binding the watch
 * has not shown yet.
 *
 * - assume() counts a pod on the node that its cycle chose.
 * - addPod() counts it on the node that the watch reports, replacing any assumption.
 * - forget() drops an assumed pod whose binding failed.
 * - deletePod() drops a deleted or terminal pod.
 *
 * An assumed pod that the watch has not shown long after its binding succeeded is overdue, and the scheduler then checks it with the API
 * server. check() asserts that every pod is counted on exactly one node, and that each node's totals match its pods.
 */

import { assert, defined } from '../../base/assert.js'
import { checkNodeInfo, NodeInfo, placeholderNode } from '../api/scheduling/node-info.js'
import type { PodInfo } from '../api/scheduling/pod-info.js'
import type { Node } from '../api/types/core-v1.js'
import type { Snapshot } from './framework/plugin.js'
import { createSnapshot } from './snapshot.js'

interface PodState {
  readonly pod: PodInfo
  readonly node: string
  readonly assumed: boolean
  /** The monotonic time, in milliseconds, at which the binding succeeded. */
  boundAt?: number
}

export interface Cache {
  setNode(node: Node): void
  deleteNode(name: string): void
  /** Adds or updates a pod that the watch shows as bound to `node`. */
  addPod(pod: PodInfo, node: string): void
  deletePod(uid: string): void
  assume(pod: PodInfo, node: string): void
  /** Records that an assumed pod's binding succeeded. */
  bound(uid: string, at: number): void
  /** Drops an assumed pod. Does nothing if the watch has confirmed it meanwhile. */
  forget(uid: string): void
  isAssumed(uid: string): boolean
  nodeOf(uid: string): string | undefined
  /** Returns the assumed pods whose binding succeeded before `since`. */
  overdue(since: number): readonly { readonly pod: PodInfo; readonly node: string }[]
  snapshot(): Snapshot
  /** Asserts the cache's invariants. */
  check(): void
}

export function createCache(): Cache {
  const nodes = new Map<string, NodeInfo>()
  /** The names in `nodes` whose Node exists. The other entries hold the pods of nodes that are deleted or not seen yet. */
  const existing = new Set<string>()
  const podStates = new Map<string, PodState>()
  let snapshot: Snapshot | undefined

  function putPod(pod: PodInfo, node: string, assumed: boolean): void {
    removePod(pod.uid)
    let info = nodes.get(node)
    if (!info) nodes.set(node, (info = new NodeInfo(placeholderNode(node))))
    info.add(pod)
    podStates.set(pod.uid, { pod, node, assumed })
    assert(nodes.get(node)?.pods.get(pod.uid) === pod, 'a pod is counted on its node')
  }
  function removePod(uid: string): void {
    const known = podStates.get(uid)
    if (!known) return
    podStates.delete(uid)
    const info = defined(nodes.get(known.node), 'a counted pod has a node')
    assert(info.pods.has(uid), 'a pod is counted on its node')
    info.remove(uid)
    assert(!info.pods.has(uid), "a removed pod frees its node's resources")
    if (info.pods.size === 0 && !existing.has(known.node)) nodes.delete(known.node)
  }
  return {
    setNode(node) {
      const { name } = node.metadata
      const old = nodes.get(name)
      nodes.set(name, new NodeInfo(node, old?.pods.values()))
      existing.add(name)
      snapshot = undefined
    },
    deleteNode(name) {
      existing.delete(name)
      snapshot = undefined
      const pods = nodes.get(name)?.pods
      if (!pods || pods.size === 0) nodes.delete(name)
      else nodes.set(name, new NodeInfo(placeholderNode(name), pods.values()))
    },
    addPod: (pod, node) => putPod(pod, node, false),
    deletePod: removePod,
    assume(pod, node) {
      assert(!podStates.has(pod.uid), 'a pod is assumed once')
      putPod(pod, node, true)
    },
    bound(uid, at) {
      const known = podStates.get(uid)
      if (known?.assumed) known.boundAt = at
    },
    forget(uid) {
      if (podStates.get(uid)?.assumed) removePod(uid)
    },
    isAssumed: (uid) => podStates.get(uid)?.assumed ?? false,
    nodeOf: (uid) => podStates.get(uid)?.node,
    overdue: (since) => [...podStates.values()].filter(({ assumed, boundAt }) => assumed && boundAt !== undefined && boundAt < since),
    snapshot() {
      snapshot ??= createSnapshot([...nodes.values()].filter(({ name }) => existing.has(name)))
      assert(snapshot.nodes.length === existing.size, 'a snapshot has the nodes that exist')
      return snapshot
    },
    check() {
      let counted = 0
      for (const node of nodes.values()) {
        checkNodeInfo(node)
        for (const uid of node.pods.keys()) assert(podStates.get(uid)?.node === node.name, `pod ${uid} is counted on ${node.name} only`)
        counted += node.pods.size
      }
      assert(counted === podStates.size, `${podStates.size} pods are counted once each`)
    },
  }
}
