/** A copy of the cluster's objects, kept from the store's changes. Reading it sends no message, so it cannot affect the run. */

import type { ObjectEvent } from '../../faults/verdicts/invariants/observed.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Event, Node } from '../../kubernetes/api/types/core-v1.js'
import { keyOf, type ObjectRef } from './actions.js'

export interface Tracked {
  readonly ref: ObjectRef
  /** The latest version, or the last one of a deleted object. */
  readonly object: KubeObject
  readonly isDeleted: boolean
  /** It is part of every new cluster. */
  readonly isBuiltIn: boolean
}

export interface Change extends ObjectEvent {
  readonly ref: ObjectRef
  readonly before: KubeObject | undefined
}

export const isEvent = ({ kind, apiVersion }: ObjectRef): boolean => kind === 'Event' && apiVersion === 'v1'

export class Objects {
  /** The number of existing objects that are neither built in nor Events. */
  added = 0
  /** In the order of creation. */
  readonly #tracked = new Map<string, Tracked>()
  #isStarting = true

  record(event: ObjectEvent): Change {
    const { object, type } = event
    const { name, namespace } = object.metadata
    const ref = { apiVersion: object.apiVersion, kind: object.kind, ...(namespace && { namespace }), name }
    const known = this.get(ref)
    const isBuiltIn = known?.isBuiltIn ?? this.#isStarting
    this.#tracked.set(keyOf(ref), { ref, object, isDeleted: type === 'DELETED', isBuiltIn })
    if (!isBuiltIn && !isEvent(ref)) this.added += { ADDED: 1, MODIFIED: 0, DELETED: -1 }[type]
    return { ...event, ref, before: type === 'ADDED' ? undefined : known?.object }
  }

  endStart(): void {
    this.#isStarting = false
  }

  get(ref: ObjectRef): Tracked | undefined {
    return this.#tracked.get(keyOf(ref))
  }

  existing(): Tracked[] {
    return [...this.#tracked.values()].filter(({ isDeleted }) => !isDeleted)
  }

  eventsOf({ metadata }: KubeObject): Event[] {
    const events = this.existing().flatMap(({ ref, object }) => (isEvent(ref) ? [object as unknown as Event] : []))
    return events.filter(({ involvedObject }) => involvedObject.uid === metadata.uid)
  }

  /** Whether a pod would be admitted and could be scheduled on each of `nodes` nodes. */
  isClusterReady(nodes: number): boolean {
    const isSchedulable = ({ spec, status }: Node) =>
      !spec?.taints?.length && status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
    const ready = this.existing().filter(({ ref, object }) => ref.kind === 'Node' && isSchedulable(object as unknown as Node))
    return (
      ready.length === nodes && this.get({ apiVersion: 'v1', kind: 'ServiceAccount', namespace: 'default', name: 'default' }) !== undefined
    )
  }
}
