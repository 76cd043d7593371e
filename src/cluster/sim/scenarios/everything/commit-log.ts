/** Records every change that the store has applied, directly from the replicas. The scenario checks what clients see against this log. */

import { bisect } from '../../../../base/lists.js'
import type { ObjectEvent } from '../../../../faults/verdicts/invariants/observed.js'
import { registryEvents, registryWatch } from '../../../../faults/verdicts/invariants/registry-events.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { keyOf } from '../../../../kubernetes/client/resources.js'
import type { StoreEvent, WatchItem } from '../../../../store/protocol.js'
import type { ScenarioContext } from '../../scenario-context.js'

export interface ObjectChange extends ObjectEvent {
  readonly revision: number
  /** The object before the change. */
  readonly previous: KubeObject | undefined
}

export interface KeyChange extends StoreEvent {
  readonly timeMs: number
}

export class CommitLog {
  /** The latest revision. */
  revision = 1
  /** How many times the store has been restored from a backup. */
  restores = 0
  /** The changes of all keys, in order. */
  keys: KeyChange[] = []
  /** The changes of API objects, in order. */
  objects: ObjectChange[] = []
  readonly #sim: ScenarioContext
  readonly #byKind = new Map<string, ObjectChange[]>()
  readonly #latest = new Map<string, KubeObject>()
  #listener: ((event: ObjectEvent) => void) | undefined

  constructor(sim: ScenarioContext) {
    this.#sim = sim
    sim.store.followCommits(this.revision, (item) => this.#add(item))
  }

  /** Calls the listener with all changes so far, and with each later one until stopFollowing(). */
  replayAndFollow(listener: (event: ObjectEvent) => void): void {
    for (const change of this.objects) listener(change)
    this.#listener = listener
  }

  stopFollowing(): void {
    this.#listener = undefined
  }

  /** Forgets everything after the revision of a backup. Call it while the store is stopped. */
  rewindTo(revision: number): void {
    const kept = this.objects.filter((change) => change.revision <= revision)
    this.revision = revision
    this.restores++
    this.keys = this.keys.filter(({ item }) => item.modRevision <= revision)
    this.objects = []
    this.#byKind.clear()
    this.#latest.clear()
    for (const change of kept) this.#addObject(change, change.revision)
    this.#sim.store.followCommits(revision, (item) => this.#add(item))
  }

  /** The changes of one kind after a revision. */
  changesOf(kind: string, after: number): ObjectChange[] {
    const changes = this.#byKind.get(kind) ?? []
    return changes.slice(bisect(0, changes.length, (at) => (changes[at] as ObjectChange).revision > after))
  }

  /** The objects of one kind at a revision. */
  objectsAt(kind: string, revision: number): KubeObject[] {
    const found = new Map<string, KubeObject>()
    for (const change of this.#byKind.get(kind) ?? []) {
      if (change.revision > revision) break
      if (change.type === 'DELETED') found.delete(keyOf(change.object))
      else found.set(keyOf(change.object), change.object)
    }
    return [...found.values()]
  }

  #add({ revision, events }: WatchItem): void {
    const timeMs = this.#sim.context.clock.monotonic()
    this.revision = revision
    for (const event of events) this.keys.push({ ...event, timeMs })
    const ofRegistry = events.filter(({ item }) => item.key.startsWith(registryWatch.key))
    for (const event of registryEvents({ revision, events: ofRegistry }, timeMs)) {
      this.#addObject(event, revision)
      this.#listener?.(event)
    }
  }

  #addObject(event: ObjectEvent, revision: number): void {
    const { kind } = event.object
    const id = `${kind} ${keyOf(event.object)}`
    const change = { ...event, revision, previous: this.#latest.get(id) }
    if (event.type === 'DELETED') this.#latest.delete(id)
    else this.#latest.set(id, event.object)
    this.objects.push(change)
    const ofKind = this.#byKind.get(kind)
    if (ofKind) ofKind.push(change)
    else this.#byKind.set(kind, [change])
  }
}
