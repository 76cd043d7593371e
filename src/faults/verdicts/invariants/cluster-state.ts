/** The cluster state that checkers query: the current objects, rebuilt from events, and the run's time and active faults. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../kubernetes/api/meta/owner-references.js'
import type { ObjectEvent, Observed } from './observed.js'

/** Returns a kind with its group and without its version, such as `Pod` or `apps/Deployment`. */
export function groupKindOf({ apiVersion, kind }: { readonly apiVersion: string; readonly kind: string }): string {
  const slash = apiVersion.indexOf('/')
  return slash < 0 ? kind : `${apiVersion.slice(0, slash)}/${kind}`
}

/** Formats an object's identity, such as `Pod default/web-0` or `Node n1`. */
export function describeObject({ kind, metadata }: Pick<KubeObject, 'kind' | 'metadata'>): string {
  return `${kind} ${metadata.namespace ? `${metadata.namespace}/` : ''}${metadata.name}`
}

const idOf = (namespace: string | undefined, name: string): string => `${namespace ?? ''}/${name}`

/** The id of the fault that lasts from an actor's exit until it runs again. */
export const downtimeOf = (actor: string): string => `down/${actor}`

/** The time for which one fault was active. */
interface FaultPeriod {
  /** The fault's id, or `down/NAME` for the time from an actor's exit until it runs again. */
  readonly id: string
  /** When it began, on the scale of `timeMs`. */
  readonly beganMs: number
  /** When it ended, on the scale of `timeMs`. */
  readonly endedMs: number
}

export class ClusterState {
  readonly #kinds = new Map<string, Map<string, KubeObject>>()
  readonly #byUid = new Map<string, KubeObject>()
  readonly #dependents = new Map<string, Map<string, KubeObject>>()
  readonly #gone = new Map<string, number>()
  /** When each active fault began. */
  readonly #faults = new Map<string, number>()
  readonly #endedFaults = new Map<string, FaultPeriod>()
  /** The time of the latest event, in milliseconds on the run's clock. */
  timeMs = Number.NEGATIVE_INFINITY
  /** The time of the last fault event, or of the first event if there was no fault. */
  calmSinceMs = Number.NEGATIVE_INFINITY
  /** The time of the QUIET event, if there has been one. */
  quietSinceMs: number | undefined

  /** The number of active faults. */
  get faults(): number {
    return this.#faults.size
  }

  /** Each fault's last completed period, and a period up to now for each active fault. */
  faultPeriods(): FaultPeriod[] {
    return [...this.#endedFaults.values(), ...[...this.#faults].map(([id, beganMs]) => ({ id, beganMs, endedMs: this.timeMs }))]
  }

  /** Looks an object up by its kind, namespace and name. */
  get<T = KubeObject>(groupKind: string, namespace: string | undefined, name: string): T | undefined {
    return this.#kinds.get(groupKind)?.get(idOf(namespace, name)) as T | undefined
  }

  /** Returns all objects of a kind, in the order first seen. */
  all<T = KubeObject>(groupKind: string): T[] {
    return [...(this.#kinds.get(groupKind)?.values() ?? [])] as T[]
  }

  /** All existing objects, of every kind. */
  everything(): KubeObject[] {
    return [...this.#byUid.values()]
  }

  /** Looks an existing object up by its uid. */
  byUid<T = KubeObject>(uid: string): T | undefined {
    return this.#byUid.get(uid) as T | undefined
  }

  /** Returns the objects that have an ownerReference to this uid, optionally of one kind. */
  dependents<T = KubeObject>(uid: string, groupKind?: string): T[] {
    const all = [...(this.#dependents.get(uid)?.values() ?? [])]
    return (groupKind === undefined ? all : all.filter((object) => groupKindOf(object) === groupKind)) as T[]
  }

  /** Returns the dependents of one kind whose controller has this uid. */
  controlledBy<T = KubeObject>(uid: string, groupKind: string): T[] {
    return this.dependents(uid, groupKind).filter((object) => controllerOf(object)?.uid === uid) as T[]
  }

  /** Returns when the deletion of the object with this uid was observed, if it was. */
  goneAtMs(uid: string): number | undefined {
    return this.#gone.get(uid)
  }

  /** @internal Applies an event, and returns the object's previous version. */
  apply(event: Observed): KubeObject | undefined {
    this.timeMs = Math.max(this.timeMs, event.timeMs)
    if (this.calmSinceMs === Number.NEGATIVE_INFINITY) this.calmSinceMs = event.timeMs
    switch (event.type) {
      case 'TIME':
        return undefined
      case 'QUIET':
        this.quietSinceMs = event.timeMs
        return undefined
      case 'FAULT':
        this.#faultChanged(event.id, event.phase)
        this.calmSinceMs = event.timeMs
        return undefined
      default:
        return this.#change(event)
    }
  }

  #faultChanged(id: string, phase: 'begin' | 'end'): void {
    const beganMs = this.#faults.get(id)
    if (phase === 'begin') this.#faults.set(id, beganMs ?? this.timeMs)
    else if (beganMs !== undefined) {
      this.#faults.delete(id)
      this.#endedFaults.set(id, { id, beganMs, endedMs: this.timeMs })
    }
  }

  #change({ type, object }: ObjectEvent): KubeObject | undefined {
    const groupKind = groupKindOf(object)
    const id = idOf(object.metadata.namespace, object.metadata.name)
    let objects = this.#kinds.get(groupKind)
    if (!objects) this.#kinds.set(groupKind, (objects = new Map()))
    const previous = objects.get(id)
    if (previous) this.#forget(previous)
    if (type === 'DELETED') {
      objects.delete(id)
      this.#gone.set(uidOf(object), this.timeMs)
      return previous
    }
    objects.set(id, object)
    this.#byUid.set(uidOf(object), object)
    for (const { uid } of object.metadata.ownerReferences ?? []) {
      const known = this.#dependents.get(uid)
      if (known) known.set(uidOf(object), object)
      else this.#dependents.set(uid, new Map([[uidOf(object), object]]))
    }
    return previous
  }

  #forget(object: KubeObject): void {
    this.#byUid.delete(uidOf(object))
    for (const { uid } of object.metadata.ownerReferences ?? []) {
      const known = this.#dependents.get(uid)
      known?.delete(uidOf(object))
      if (known?.size === 0) this.#dependents.delete(uid)
    }
  }
}

/** Returns an object's uid. A test fixture without one is identified by its name. */
export function uidOf({ kind, metadata }: Pick<KubeObject, 'kind' | 'metadata'>): string {
  return metadata.uid ?? `${kind} ${idOf(metadata.namespace, metadata.name)}`
}
