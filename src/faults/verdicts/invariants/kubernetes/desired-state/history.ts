/** The cluster's state together with every earlier version of its objects, for the rules that look back. */
import type { ApiObject, KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import type { Event } from '../../../../../kubernetes/api/types/core-v1.js'
import { ClusterState, groupKindOf, uidOf } from '../../cluster-state.js'
import type { Observed } from '../../observed.js'

/** The versions of one object, oldest first. A deletion adds the last version once more. */
export class Life<T extends ApiObject = KubeObject> {
  readonly versions: T[] = []
  /** When each version was written. */
  readonly timesMs: number[] = []
  goneMs = Number.POSITIVE_INFINITY

  get first(): T {
    return this.versions[0] as T
  }

  get last(): T {
    return this.versions.at(-1) as T
  }

  get createdMs(): number {
    return this.timesMs[0] ?? 0
  }

  /** When the object first met the condition, or infinity if it never has. */
  firstMs(condition: (version: T) => unknown): number {
    return this.timesMs[this.versions.findIndex(condition)] ?? Number.POSITIVE_INFINITY
  }

  /** The versions that were current at that time or later. */
  since(timeMs: number): T[] {
    return this.versions.filter((_, at) => (this.timesMs[at + 1] ?? this.goneMs) >= timeMs)
  }

  /** Whether the value is the same in all versions. */
  keeps(value: (version: T) => unknown): boolean {
    return new Set(this.versions.map((version) => JSON.stringify(value(version)))).size === 1
  }
}

/** Without faults, every component has seen a write after this time. */
export const lagMsMax = 250

export class History extends ClusterState {
  /** When the faults had ended, and all caches had caught up. */
  recoveredMs = Number.POSITIVE_INFINITY
  /** False if a fault may have left a component's clock ahead. */
  hasTrueClocks = true
  /** False if something else stands in for the kubelets. */
  hasKubelets = true
  readonly #events = new Map<string | undefined, Life<Event>[]>()
  readonly #lives = new Map<string, Life>()
  readonly #livesByKind = new Map<string, Life[]>()

  override apply(event: Observed): KubeObject | undefined {
    if ('object' in event) {
      const life = this.#lives.get(uidOf(event.object)) ?? this.#begin(event.object)
      life.versions.push(event.object)
      life.timesMs.push(event.timeMs)
      if (event.type === 'DELETED') life.goneMs = event.timeMs
    }
    return super.apply(event)
  }

  /** The object must have been applied. */
  lifeOf<T extends ApiObject>(object: T): Life<T> {
    return this.#lives.get(object.metadata.uid ?? '') as unknown as Life<T>
  }

  lifeByUid<T extends ApiObject>(uid = ''): Life<T> | undefined {
    return this.#lives.get(uid) as Life<T> | undefined
  }

  /** Includes the objects that are gone. */
  lives<T extends ApiObject>(groupKind: string): readonly Life<T>[] {
    return (this.#livesByKind.get(groupKind) ?? []) as unknown as Life<T>[]
  }

  /** The objects that had this controller when they were created. */
  createdBy<T extends ApiObject>({ metadata }: ApiObject, groupKind: string): Life<T>[] {
    return this.lives<T>(groupKind).filter(({ first }) => controllerOf(first)?.uid === metadata.uid)
  }

  eventsAbout({ metadata }: ApiObject): Event[] {
    return this.#events.get(metadata.uid)?.map(({ last }) => last) ?? []
  }

  /** Whether no fault has touched the object, because it was created after the recovery. Many rules are exact only then. */
  isCalm(object: ApiObject): boolean {
    return this.lifeOf(object).createdMs > this.recoveredMs
  }

  #begin(object: KubeObject): Life {
    const life = new Life()
    const ofKind = this.#livesByKind.get(groupKindOf(object)) ?? []
    ofKind.push(life)
    this.#livesByKind.set(groupKindOf(object), ofKind)
    this.#lives.set(uidOf(object), life)
    const about = (object as Partial<Event>).involvedObject?.uid
    if (about) this.#events.set(about, [...(this.#events.get(about) ?? []), life as unknown as Life<Event>])
    return life
  }
}
