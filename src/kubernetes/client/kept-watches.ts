/**
 * Watches that stay open while a reset starts their component again (component.ts). The new informers take them over with their objects,
 * which saves more than a hundred lists for each reset. Only the API's objects and the watch's interest pass to the new component.
 */

import { onAbort } from '../../base/abort.js'
import { assert, defined } from '../../base/assert.js'
import type { Context } from '../../kernel/context.js'
import { resourceKeyOf } from '../api/meta/object.js'
import type { Client } from './client.js'
import { createReflector, type Reflector, type ReflectorOptions, type ReflectorSink, reflectorEnvironment } from './reflector.js'
import { type ApiObject, keyOf } from './resources.js'

/** An informer, as its watch sees it. */
export interface WatchReader<T extends ApiObject>
  extends Pick<ReflectorOptions<T>, 'resource' | 'select' | 'interest' | 'sink' | 'signal'> {
  cached(): readonly T[]
  /** Like the sink's replace(). The objects in `trimmed` come from the previous informer's cache. */
  inherit(items: readonly T[], resourceVersion: string, trimmed: ReadonlySet<T>): void
}

/** Passes events to its reader, or keeps the objects itself while it has none. */
class KeptWatch implements ReflectorSink<ApiObject> {
  readonly id: string
  readonly reflector: Reflector
  readonly stop = new AbortController()
  reader: WatchReader<ApiObject> | undefined
  /** The latest reader's interest. The reflector also lists while there is no reader. */
  #wanted: WatchReader<ApiObject>['interest']
  #objects = new Map<string, ApiObject>()
  #trimmed = new Set<ApiObject>()

  constructor(context: Context, client: Client, first: WatchReader<ApiObject>) {
    const { resource, select = {} } = first
    this.#wanted = first.interest
    const { signal } = this.stop
    const interest = first.interest && (() => this.#wanted?.() ?? [])
    this.id = idOf(first)
    this.reflector = createReflector({ ...reflectorEnvironment(context), client, resource, select, interest, sink: this, signal })
    onAbort(context.signal, () => this.stop.abort(context.signal.reason), signal)
    context.spawn(`watch ${resource.resource}`, () => this.reflector.run())
  }

  attach(reader: WatchReader<ApiObject>): void {
    assert(!this.reader, 'a watch has at most one reader')
    assert(idOf(reader) === this.id, 'a reader takes over only a watch of its own collection')
    const position = this.reflector.position()
    this.reader = reader
    this.#wanted = reader.interest
    reader.sink.listing()
    const items = [...this.#objects].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, object]) => object)
    assert(position !== '' || items.length === 0, 'no object arrives before the first list')
    if (position !== '') reader.inherit(items, position, this.#trimmed)
    this.#objects.clear()
    this.#trimmed.clear()
  }

  detach(): void {
    const cached = this.reader?.cached()
    if (!cached) return
    this.reader = undefined
    this.#trimmed = new Set(cached)
    this.#keep(cached)
  }

  listing(): void {
    this.reader?.sink.listing()
  }

  replace(items: readonly ApiObject[], resourceVersion: string, isWidening: boolean): void {
    if (this.reader) this.reader.sink.replace(items, resourceVersion, isWidening)
    else this.#keep(items)
  }

  apply(type: 'ADDED' | 'MODIFIED' | 'DELETED', object: ApiObject, resourceVersion: string): void {
    if (this.reader) this.reader.sink.apply(type, object, resourceVersion)
    else if (type === 'DELETED') this.#objects.delete(keyOf(object))
    else this.#objects.set(keyOf(object), object)
  }

  bookmark(resourceVersion: string): void {
    this.reader?.sink.bookmark(resourceVersion)
  }

  leave(object: ApiObject, resourceVersion: string): void {
    if (this.reader) this.reader.sink.leave?.(object, resourceVersion)
    else this.#objects.delete(keyOf(object))
  }

  #keep(items: readonly ApiObject[]): void {
    this.#objects = new Map(items.map((object) => [keyOf(object), object]))
  }
}

function idOf({ resource, select = {}, interest }: WatchReader<ApiObject>): string {
  return `${resourceKeyOf(resource)} ${resource.kind} ${resource.namespaced} ${JSON.stringify(select)} ${interest !== undefined}`
}

export class KeptWatches {
  readonly #context: Context
  readonly #client: Client
  /** Oldest first. A component creates its informers in the same order each time, so those with the same id get their own watch back. */
  readonly #all = new Set<KeptWatch>()

  /** The context and the client must outlive the component. */
  constructor(context: Context, client: Client) {
    this.#context = context
    this.#client = client
  }

  reflectorFor(reader: WatchReader<ApiObject>): Omit<Reflector, 'position'> {
    let watch: KeptWatch | undefined
    const run = async (): Promise<void> => {
      // As after a list, objects arrive only when the component has finished setting itself up.
      await Promise.resolve()
      if (reader.signal.aborted) return
      const id = idOf(reader)
      watch = [...this.#all].find((one) => !one.reader && one.id === id) ?? new KeptWatch(this.#context, this.#client, reader)
      this.#all.add(watch)
      watch.attach(reader)
      await new Promise<void>((resolve) => reader.signal.addEventListener('abort', () => resolve(), { once: true }))
      if (watch.reader === reader) this.#close(watch)
      assert(watch.reader !== reader || watch.stop.signal.aborted, 'a watch ends with its reader, unless it was kept')
    }
    return {
      run,
      relist: () => watch?.reflector.relist(),
      cover: (term) => defined(watch, 'an informer syncs before it is asked to cover a term').reflector.cover(term),
      excludes: (object) => watch?.reflector.excludes(object) ?? false,
    }
  }

  detachAll(): void {
    for (const watch of this.#all) watch.detach()
  }

  closeUnused(): void {
    for (const watch of this.#all) if (!watch.reader) this.#close(watch)
    for (const watch of this.#all) assert(watch.reader, 'every watch that stays open has a reader')
  }

  #close(watch: KeptWatch): void {
    assert(!watch.reader || watch.reader.signal.aborted, 'a watch stays open while its reader runs')
    this.#all.delete(watch)
    watch.stop.abort()
  }
}
