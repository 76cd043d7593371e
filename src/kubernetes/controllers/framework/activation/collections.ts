/** The activator's watches. Triggers with the same resource and selectors share one, which keeps only the objects' keys. */

import type { Context } from '../../../../kernel/context.js'
import type { Client } from '../../../client/client.js'
import { createReflector, reflectorEnvironment } from '../../../client/reflector.js'
import { type ApiObject, keyOf } from '../../../client/resources.js'
import type { Watched } from './trigger.js'

interface Observer {
  readonly needsWholeObjects?: boolean
  listed(items: readonly ApiObject[]): void
  /** `object` is undefined after a deletion. */
  changed(key: string, object: ApiObject | undefined): void
}

export interface Collection extends Watched {
  /** Undefined before the first list. */
  keys?: Set<string>
  readonly observers: Observer[]
}

export class Collections {
  readonly #all = new Map<string, Collection>()

  /** Call it before start(). */
  observe({ resource, select = {} }: Watched, observer: Observer): Collection {
    const id = JSON.stringify([resource, select])
    const collection = this.#all.get(id) ?? { resource, select, observers: [] }
    this.#all.set(id, collection)
    collection.observers.push(observer)
    return collection
  }

  /** Returns the number of watches. */
  start(context: Context, client: Client): number {
    for (const collection of this.#all.values()) watch(context, client, collection)
    return this.#all.size
  }
}

function watch(context: Context, client: Client, collection: Collection): void {
  const { resource, select, observers } = collection
  const reflector = createReflector({
    client,
    resource,
    select: { ...select, metadataOnly: !observers.some(({ needsWholeObjects }) => needsWholeObjects) },
    ...reflectorEnvironment(context),
    sink: {
      listing() {},
      bookmark() {},
      replace(items) {
        collection.keys = new Set(items.map(keyOf))
        for (const observer of observers) observer.listed(items)
      },
      apply(type, object) {
        const key = keyOf(object)
        if (type === 'DELETED') collection.keys?.delete(key)
        else collection.keys?.add(key)
        for (const observer of observers) observer.changed(key, type === 'DELETED' ? undefined : object)
      },
    },
  })
  context.spawn(`watch ${resource.resource}`, () => reflector.run())
}
