/** Groups watchers by the node, name or namespace they select, so that an event is offered only to those that can match it. */
import { assert } from '../../../base/assert.js'
import type { StoredItem } from './stored-item.js'

/** A value that every object of a watch has. */
export interface IndexKey {
  readonly field: 'nodeName' | 'name' | 'namespace'
  readonly value: string
}

export class WatcherIndex<W> {
  readonly all = new Set<W>()
  readonly #unindexed = new Set<W>()
  readonly #indexes = new Map<IndexKey['field'], Map<string, Set<W>>>()

  add(watcher: W, key: IndexKey | undefined): { cancel(): void } {
    assert(!this.all.has(watcher), 'a watcher is added once')
    const group = key ? this.#groupOf(key) : this.#unindexed
    group.add(watcher)
    this.all.add(watcher)
    return {
      cancel: () => {
        this.all.delete(watcher)
        if (group.delete(watcher) && key && group.size === 0) this.#indexes.get(key.field)?.delete(key.value)
      },
    }
  }

  /** Visits the watchers that may select the object before or after a change. */
  forCandidates(item: StoredItem, previous: StoredItem | undefined, visit: (watcher: W) => void): void {
    this.#unindexed.forEach(visit)
    for (const [field, groups] of this.#indexes) {
      groups.get(item[field])?.forEach(visit)
      if (previous && previous[field] !== item[field]) groups.get(previous[field])?.forEach(visit)
    }
  }

  #groupOf({ field, value }: IndexKey): Set<W> {
    const groups = this.#indexes.get(field) ?? new Map<string, Set<W>>()
    const group = groups.get(value) ?? new Set<W>()
    this.#indexes.set(field, groups.set(value, group))
    return group
  }
}
