/**
 * The graph of owners and dependents (pkg/controller/garbagecollector/graph_builder.go). It does no I/O: it takes watch events and returns
 * work items.
 *
 * A *virtual* node is an owner that is referenced but has not been seen in a watch, so its existence must be checked. An owner is *deleting
 * its dependents* while the foregroundDeletion finalizer makes it wait for its blocking dependents.
 *
 * checkGraph() asserts the invariants:
 * 1. A node is a dependent of exactly the nodes in its ownerReferences.
 * 2. A virtual node has at least one dependent.
 */

import { assert } from '../../../base/assert.js'
import { pushAll } from '../../../base/lists.js'
import type { OwnerReference } from '../../api/types/meta-v1.js'
import type { ApiObject } from '../../client/resources.js'

export const foregroundFinalizer = 'foregroundDeletion'
export const orphanFinalizer = 'orphan'

/** The fields that locate an object on the API server and identify it uniquely. */
export interface Identity {
  readonly apiVersion: string
  readonly kind: string
  /** '' for a cluster-scoped object. */
  readonly namespace: string
  readonly name: string
  readonly uid: string
}

export interface GraphNode {
  identity: Identity
  owners: readonly OwnerReference[]
  readonly dependents: Set<GraphNode>
  virtual: boolean
  /** A virtual node that was deleted, or was looked up and not found. */
  missing?: boolean
  deleting: boolean
  deletingDependents: boolean
}

/**
 * 'delete' checks whether to delete the object or continue its deletion. 'orphan' removes its owner reference from its dependents, and then
 * its orphan finalizer.
 */
export interface WorkItem {
  readonly type: 'delete' | 'orphan'
  readonly uid: string
}

export interface Graph {
  get(uid: string): GraphNode | undefined
  readonly size: number
  /** Records an object from an add or update event. */
  observe(object: ApiObject): WorkItem[]
  /** Records that an object was deleted or not found. */
  remove(uid: string): WorkItem[]
  nodes(): IterableIterator<GraphNode>
}

export function createGraph(): Graph {
  const nodes = new Map<string, GraphNode>()

  /** Adds `node` to the dependents of the owners in `added`. An unknown owner becomes a virtual node and is queued for a check. */
  function link(node: GraphNode, added: readonly OwnerReference[]): WorkItem[] {
    const items: WorkItem[] = []
    for (const { apiVersion, kind, name, uid } of added) {
      let owner = nodes.get(uid)
      if (!owner) {
        owner = {
          identity: { apiVersion, kind, name, uid, namespace: node.identity.namespace },
          owners: [],
          dependents: new Set(),
          virtual: true,
          deleting: false,
          deletingDependents: false,
        }
        nodes.set(uid, owner)
        items.push({ type: 'delete', uid })
      } else if (owner.missing || !sameObject({ apiVersion, kind, name, uid, namespace: node.identity.namespace }, owner.identity))
        // No event on the owner will enqueue this dependent, because the owner is already gone or does not match the reference.
        items.push({ type: 'delete', uid: node.identity.uid })
      owner.dependents.add(node)
    }
    return items
  }
  function unlink(node: GraphNode, removed: readonly OwnerReference[]): void {
    for (const { uid } of removed) {
      const owner = nodes.get(uid)
      owner?.dependents.delete(node)
      if (owner?.virtual && owner.dependents.size === 0) nodes.delete(uid)
    }
  }
  return {
    get: (uid) => nodes.get(uid),
    get size() {
      return nodes.size
    },
    nodes: () => nodes.values(),
    observe(object) {
      const { uid = '', name, namespace = '', ownerReferences: owners = [] } = object.metadata
      const identity: Identity = { apiVersion: object.apiVersion, kind: object.kind, namespace, name, uid }
      const known = nodes.get(uid)
      const node: GraphNode = known ?? {
        identity,
        owners: [],
        dependents: new Set(),
        virtual: false,
        deleting: false,
        deletingDependents: false,
      }
      nodes.set(uid, node)
      const items: WorkItem[] = []
      // If the references that created the virtual node had the wrong namespace or kind, those dependents have no such owner.
      if (known?.virtual && !sameObject(known.identity, identity))
        for (const { identity: dependent } of known.dependents) items.push({ type: 'delete', uid: dependent.uid })
      node.virtual = false
      node.missing = false
      node.identity = identity
      const before = uidsOf(node.owners)
      const after = uidsOf(owners)
      const blocked = uidsOf(owners.filter((one) => one.blockOwnerDeletion))
      const removed = node.owners.filter((one) => !after.has(one.uid))
      const added = owners.filter((one) => !before.has(one.uid))
      const unblocked = node.owners.filter((one) => one.blockOwnerDeletion && !blocked.has(one.uid))
      for (const { uid: owner } of unblocked) if (nodes.get(owner)?.deletingDependents) items.push({ type: 'delete', uid: owner })
      unlink(node, removed)
      pushAll(items, link(node, added))
      // A new dependent of an owner in foreground deletion must be deleted too.
      if (added.some(({ uid: owner }) => nodes.get(owner)?.deletingDependents)) items.push({ type: 'delete', uid })
      node.owners = owners
      assert(
        owners.every((one) => nodes.get(one.uid)?.dependents.has(node)),
        'an object is a dependent of each of its owners',
      )
      assert(!removed.some((one) => nodes.get(one.uid)?.dependents.has(node)), 'an object is no dependent of a former owner')
      pushAll(items, transitions(node, object))
      assert(node.deleting === (object.metadata.deletionTimestamp !== undefined), 'the graph knows which objects are being deleted')
      return items
    },
    remove(uid) {
      const node = nodes.get(uid)
      if (!node) return []
      const items: WorkItem[] = []
      unlink(node, node.owners)
      assert(!node.owners.some((one) => nodes.get(one.uid)?.dependents.has(node)), 'a deleted object blocks no owner')
      for (const { uid: owner } of node.owners) if (nodes.get(owner)?.deletingDependents) items.push({ type: 'delete', uid: owner })
      for (const dependent of node.dependents) items.push({ type: 'delete', uid: dependent.identity.uid })
      if (node.dependents.size === 0) nodes.delete(uid)
      else Object.assign(node, { virtual: true, missing: true, owners: [], deleting: false, deletingDependents: false })
      assert(nodes.has(uid) === node.dependents.size > 0, 'a deleted object stays in the graph only for its dependents')
      return items
    },
  }
}

/** Returns the work for an object that has entered deletion or has started to wait for its dependents. */
function transitions(node: GraphNode, { metadata }: ApiObject): WorkItem[] {
  if (metadata.deletionTimestamp === undefined) {
    // A reset of the cluster can take a deletion back.
    node.deleting = node.deletingDependents = false
    return []
  }
  const { uid } = node.identity
  const finalizers = metadata.finalizers ?? []
  node.deleting = true
  if (finalizers.includes(orphanFinalizer)) return [{ type: 'orphan', uid }]
  if (!finalizers.includes(foregroundFinalizer)) return []
  // A repeated delete can add the finalizer again.
  if (node.deletingDependents) return [{ type: 'delete', uid }]
  node.deletingDependents = true
  return [...[...node.dependents].map((one): WorkItem => ({ type: 'delete', uid: one.identity.uid })), { type: 'delete', uid }]
}

/** Returns the dependents that block the owner's foreground deletion. */
export function blockingDependents(node: GraphNode): GraphNode[] {
  return [...node.dependents].filter(({ owners }) =>
    owners.some(({ uid, blockOwnerDeletion }) => uid === node.identity.uid && blockOwnerDeletion === true),
  )
}

/** Returns a key made of every field that a reference to the object must match. */
export function identityKey({ apiVersion, kind, namespace, name, uid }: Identity): string {
  return `${apiVersion} ${kind} ${namespace} ${name} ${uid}`
}

function sameObject(a: Identity, b: Identity): boolean {
  const group = (apiVersion: string) => (apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '')
  return (
    a.name === b.name &&
    a.kind === b.kind &&
    group(a.apiVersion) === group(b.apiVersion) &&
    (a.namespace === b.namespace || b.namespace === '')
  )
}

/** Asserts the graph's invariants. */
export function checkGraph(graph: Graph): void {
  for (const node of graph.nodes()) {
    for (const { uid } of node.owners)
      assert(graph.get(uid)?.dependents.has(node), `${node.identity.name} is among the dependents of its owner ${uid}`)
    for (const dependent of node.dependents)
      assert(
        dependent.owners.some(({ uid }) => uid === node.identity.uid),
        `${dependent.identity.name} names its owner ${node.identity.name}`,
      )
    assert(!node.virtual || node.dependents.size > 0, `the virtual node ${node.identity.name} has a dependent`)
  }
}

const uidsOf = (owners: readonly OwnerReference[]): Set<string> => new Set(owners.map(({ uid }) => uid))
