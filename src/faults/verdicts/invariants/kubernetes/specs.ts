/**
 * Tracks the versions of a spec that a controller may be acting on: all that are no older than status.observedGeneration. A checker must
 * allow whatever the most lenient of them allows.
 */

import type { ApiObject, KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { valueAt } from '../../../../kubernetes/why/links/sites.js'
import { uidOf } from '../cluster-state.js'
import { type Kinds, ofKind } from '../kinds.js'

/** How many outdated versions of one object are remembered. */
const outdatedMax = 10

export class Specs<K extends keyof Kinds> {
  readonly #groupKind: K
  readonly #versions = new Map<string, (KubeObject & Kinds[K])[]>()
  /** `until` is the resourceVersion at which the controller reported that it had seen a later generation. */
  readonly #outdated = new Map<string, { readonly version: KubeObject & Kinds[K]; readonly until: number }[]>()

  constructor(groupKind: K) {
    this.#groupKind = groupKind
  }

  /** Records a version of an object. Returns false if the object is of another kind. */
  see(object: KubeObject): boolean {
    const version = ofKind(this.#groupKind, object)
    if (!version) return false
    const versions = this.#versions.get(uidOf(object)) ?? []
    const observed = observedGenerationOf(object)
    const relevant = versions.filter(
      ({ metadata }) => (metadata.generation ?? 0) >= observed && metadata.generation !== object.metadata.generation,
    )
    this.#versions.set(uidOf(object), [...relevant, version])
    const until = Number(object.metadata.resourceVersion)
    const outdated = versions.filter(({ metadata }) => (metadata.generation ?? 0) < observed).map((old) => ({ version: old, until }))
    if (outdated.length > 0)
      this.#outdated.set(uidOf(object), [...(this.#outdated.get(uidOf(object)) ?? []), ...outdated].slice(-outdatedMax))
    return true
  }

  forget(object: KubeObject): void {
    this.#versions.delete(uidOf(object))
    this.#outdated.delete(uidOf(object))
  }

  /** Returns one version for each generation that the controller may be acting on, oldest first. */
  of(uid: string): readonly Kinds[K][] {
    return this.#versions.get(uid) ?? []
  }

  /** Returns the versions that the controller has moved on from after that resourceVersion. */
  outdatedAfter(uid: string, resourceVersion: number): readonly Kinds[K][] {
    return (this.#outdated.get(uid) ?? []).filter(({ until }) => until > resourceVersion).map(({ version }) => version)
  }
}

/** Returns status.observedGeneration, or 0 if it is unset. */
export function observedGenerationOf(object: KubeObject): number {
  const status = object['status'] as { readonly observedGeneration?: number } | undefined
  return status?.observedGeneration ?? 0
}

/** Whether the field's value comes from a client other than the built-in controllers. */
export function isSetByUser({ metadata }: ApiObject, ...path: readonly string[]): boolean {
  const steps = path.map((name) => `f:${name}`)
  return metadata.managedFields?.some(({ manager, fieldsV1 }) => manager !== 'kube-controller-manager' && valueAt(fieldsV1, steps)) ?? false
}
