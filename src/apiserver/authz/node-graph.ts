/**
 * Which node needs which object: what the Pods bound to it name, and what their volumes name in turn. Kept up to date by
 * the changes of Pods and PersistentVolumes (plugin/pkg/auth/authorizer/node graph.go). Next: node-authorizer.ts.
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { PersistentVolume, Pod } from '../../api/types/core-v1.js'
import type { Change, Lookup } from '../watch-cache/lookup.js'
import { type Named, referencesOf } from './pod-references.js'

export interface NodeGraph {
  /** Whether a Pod on the node names the object, itself or by a volume of its claims. */
  needs(node: string, kind: Named, namespace: string, name: string): boolean
  /** Whether a Pod of this name was bound to the node not long ago: its kubelet may ask what became of it. */
  had(node: string, namespace: string, name: string): boolean
}

/** Pods that are remembered after they are gone. */
const ghostsMax = 4096

const keyOf = (kind: Named, namespace: string, name: string): string => `${kind}/${namespace}/${name}`

export function createNodeGraph(lookup: Pick<Lookup, 'subscribe'>): NodeGraph {
  const graph = new Graph()
  lookup.subscribe({ group: '', resource: 'pods' }, (change) => graph.onPod(change))
  lookup.subscribe({ group: '', resource: 'persistentvolumes' }, (change) => graph.onVolume(change))
  return graph
}

/** A Pod that is bound, and what it names. */
interface Known {
  readonly node: string
  readonly version: string
  readonly keys: readonly string[]
}

/** What of a bound Pod may change that names objects: all else of its spec stays. */
function versionOf({ metadata, spec, status }: Pod & KubeObject): string {
  const { resourceClaimStatuses: claims, extendedResourceClaimStatus: extended } = status ?? {}
  const own = `${metadata.uid ?? ''}/${spec?.ephemeralContainers?.length ?? 0}`
  return claims || extended ? `${own}/${JSON.stringify([claims, extended])}` : own
}

class Graph implements NodeGraph {
  /** Of each object how many Pods of each node name it. */
  readonly #nodes = new Map<string, Map<string, number>>()
  readonly #pods = new Map<string, Known>()
  readonly #ghosts = new Set<string>()
  /** Of each secret the claims whose volumes name it, and of each volume what it added. */
  readonly #claims = new Map<string, Set<string>>()
  readonly #volumes = new Map<string, { readonly claim: string; readonly secrets: readonly string[] }>()

  needs(node: string, kind: Named, namespace: string, name: string): boolean {
    const key = keyOf(kind, namespace, name)
    if (this.#nodes.get(key)?.has(node)) return true
    for (const claim of this.#claims.get(key) ?? []) if (this.#nodes.get(claim)?.has(node)) return true
    return false
  }

  had(node: string, namespace: string, name: string): boolean {
    return this.#ghosts.has(`${node}/${namespace}/${name}`)
  }

  onPod({ type, object }: Change): void {
    const { namespace = '', name = '' } = object.metadata
    const id = `${namespace}/${name}`
    const known = this.#pods.get(id)
    const pod = object as Pod & KubeObject
    const node = pod.spec?.nodeName
    const version = versionOf(pod)
    if (known && type !== 'DELETED' && known.node === node && known.version === version) return
    if (known) for (const key of known.keys) this.#forget(key, known.node)
    this.#pods.delete(id)
    if (known && (type === 'DELETED' || node !== known.node)) this.#remember(`${known.node}/${id}`)
    if (type === 'DELETED' || !node) return
    const keys = referencesOf(pod, (kind, named) => keyOf(kind, namespace, named))
    for (const key of keys) this.#note(key, node)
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

  #remember(ghost: string): void {
    this.#ghosts.delete(ghost)
    this.#ghosts.add(ghost)
    for (const oldest of this.#ghosts) {
      if (this.#ghosts.size <= ghostsMax) break
      this.#ghosts.delete(oldest)
    }
  }

  #note(key: string, node: string): void {
    const nodes = this.#nodes.get(key) ?? new Map<string, number>()
    nodes.set(node, (nodes.get(node) ?? 0) + 1)
    this.#nodes.set(key, nodes)
  }

  #forget(key: string, node: string): void {
    const nodes = this.#nodes.get(key)
    const left = (nodes?.get(node) ?? 0) - 1
    if (left > 0) nodes?.set(node, left)
    else nodes?.delete(node)
    if (nodes?.size === 0) this.#nodes.delete(key)
  }
}

/** The secrets of a volume that a kubelet must see; without a namespace of their own they are in the claim's. */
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
