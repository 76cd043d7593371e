/**
 * Tracks the objects that each node needs: those referenced by its Pods, and the Secrets referenced by their PersistentVolumes. Watch
 * events of Pods and PersistentVolumes keep it current (plugin/pkg/auth/authorizer/node graph.go).
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { PersistentVolume, Pod } from '../../api/types/core-v1.js'
import type { Change, Lookup } from '../watch-cache/lookup.js'
import { type ReferencedResource, referencesOf } from './pod-references.js'

export interface NodeGraph {
  /** Whether a Pod on the node references the object, directly or through the volume bound to one of its claims. */
  needs(node: string, kind: ReferencedResource, namespace: string, name: string): boolean
  /** Whether a Pod with this name was recently bound to the node. The kubelet may still get it, to confirm that it is gone. */
  had(node: string, namespace: string, name: string): boolean
}

/** The number of removed Pods to remember. */
const maxRemovedPods = 4096

const keyOf = (kind: ReferencedResource, namespace: string, name: string): string => `${kind}/${namespace}/${name}`

export function createNodeGraph(lookup: Pick<Lookup, 'subscribe'>): NodeGraph {
  const graph = new Graph()
  lookup.subscribe({ group: '', resource: 'pods' }, (change) => graph.onPod(change))
  lookup.subscribe({ group: '', resource: 'persistentvolumes' }, (change) => graph.onVolume(change))
  return graph
}

/** A bound Pod and the keys of the objects that it references. */
interface BoundPod {
  readonly node: string
  readonly version: string
  readonly keys: readonly string[]
}

/** A fingerprint of the fields through which a bound Pod can gain references. The other references are immutable. */
function versionOf({ metadata, spec, status }: Pod & KubeObject): string {
  const { resourceClaimStatuses: claims, extendedResourceClaimStatus: extended } = status ?? {}
  const own = `${metadata.uid ?? ''}/${spec?.ephemeralContainers?.length ?? 0}`
  return claims || extended ? `${own}/${JSON.stringify([claims, extended])}` : own
}

class Graph implements NodeGraph {
  /** Object key -> node name -> number of references from that node's Pods. */
  readonly #nodes = new Map<string, Map<string, number>>()
  readonly #pods = new Map<string, BoundPod>()
  readonly #removedPods = new Set<string>()
  /** Secret key -> keys of the claims whose volumes reference it. #volumes records each volume's entries, to remove them later. */
  readonly #claims = new Map<string, Set<string>>()
  readonly #volumes = new Map<string, { readonly claim: string; readonly secrets: readonly string[] }>()

  needs(node: string, kind: ReferencedResource, namespace: string, name: string): boolean {
    const key = keyOf(kind, namespace, name)
    if (this.#nodes.get(key)?.has(node)) return true
    for (const claim of this.#claims.get(key) ?? []) if (this.#nodes.get(claim)?.has(node)) return true
    return false
  }

  had(node: string, namespace: string, name: string): boolean {
    return this.#removedPods.has(`${node}/${namespace}/${name}`)
  }

  onPod({ type, object }: Change): void {
    const { namespace = '', name = '' } = object.metadata
    const id = `${namespace}/${name}`
    const known = this.#pods.get(id)
    const pod = object as Pod & KubeObject
    const node = pod.spec?.nodeName
    const version = versionOf(pod)
    if (known && type !== 'DELETED' && known.node === node && known.version === version) return
    if (known) for (const key of known.keys) this.#removeReference(key, known.node)
    this.#pods.delete(id)
    if (known && (type === 'DELETED' || node !== known.node)) this.#recordRemoved(`${known.node}/${id}`)
    if (type === 'DELETED' || !node) return
    const keys = referencesOf(pod, (kind, named) => keyOf(kind, namespace, named))
    for (const key of keys) this.#addReference(key, node)
    this.#pods.set(id, { node, version, keys })
  }

  onVolume({ type, object }: Change): void {
    const name = object.metadata.name ?? ''
    const known = this.#volumes.get(name)
    for (const secret of known?.secrets ?? []) {
      const claims = this.#claims.get(secret)
      claims?.delete(known?.claim ?? '')
      if (claims?.size === 0) this.#claims.delete(secret)
    }
    this.#volumes.delete(name)
    const volume = object as PersistentVolume & KubeObject
    const reference = volume.spec?.claimRef
    if (type === 'DELETED' || !reference?.name) return
    const claim = keyOf('persistentvolumeclaims', reference.namespace ?? '', reference.name)
    const secrets = secretsOf(volume, reference.namespace ?? '')
    for (const secret of secrets) this.#claims.set(secret, (this.#claims.get(secret) ?? new Set()).add(claim))
    this.#volumes.set(name, { claim, secrets })
  }

  #recordRemoved(removedPod: string): void {
    this.#removedPods.delete(removedPod)
    this.#removedPods.add(removedPod)
    for (const oldest of this.#removedPods) {
      if (this.#removedPods.size <= maxRemovedPods) break
      this.#removedPods.delete(oldest)
    }
  }

  #addReference(key: string, node: string): void {
    const nodes = this.#nodes.get(key) ?? new Map<string, number>()
    nodes.set(node, (nodes.get(node) ?? 0) + 1)
    this.#nodes.set(key, nodes)
  }

  #removeReference(key: string, node: string): void {
    const nodes = this.#nodes.get(key)
    const left = (nodes?.get(node) ?? 0) - 1
    if (left > 0) nodes?.set(node, left)
    else nodes?.delete(node)
    if (nodes?.size === 0) this.#nodes.delete(key)
  }
}

/** Returns the keys of the volume's Secrets that a kubelet needs. The namespace defaults to the claim's. */
function secretsOf({ spec = {} }: PersistentVolume, claimNamespace: string): string[] {
  const references: readonly ({ readonly name?: string | undefined; readonly namespace?: string | undefined } | undefined)[] = [
    spec.azureFile && { name: spec.azureFile.secretName, namespace: spec.azureFile.secretNamespace },
    spec.cephfs?.secretRef,
    spec.cinder?.secretRef,
    spec.flexVolume?.secretRef,
    spec.rbd?.secretRef,
    spec.scaleIO?.secretRef,
    spec.iscsi?.secretRef,
    spec.storageos?.secretRef,
    spec.csi?.nodePublishSecretRef,
    spec.csi?.nodeStageSecretRef,
    spec.csi?.nodeExpandSecretRef,
  ]
  return references.flatMap((reference) =>
    reference?.name ? [keyOf('secrets', reference.namespace || claimNamespace, reference.name)] : [],
  )
}
