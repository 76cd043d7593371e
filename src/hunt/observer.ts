/** Follows every object through one watch of the store, which the API faults do not affect. */
import type { KubeObject } from '../api/meta/object.js'
import { type Clock, sleep } from '../base/clock.js'
import type { ObjectEvent } from '../chaos/invariants/observed.js'
import { registryEvents, registryWatch } from '../chaos/invariants/registry-events.js'
import type { Started } from '../cluster/lifecycle.js'
import { replicaNames } from '../cluster/topology.js'
import { createStoreClient, type StoreClient } from '../store/client.js'
import type { FieldReader, Fields } from './fields.js'
import type { ClientRequest } from './requests.js'

export interface StoredEvent extends ObjectEvent {
  readonly key: string
}

export class Observer {
  /** Since the last clear(). */
  events: StoredEvent[] = []
  /** The last event that changed a compared field. */
  lastChange: StoredEvent | undefined
  readonly #objects = new Map<string, StoredEvent>()
  readonly #store: StoreClient
  readonly #clock: Clock
  readonly #signal: AbortSignal
  #revision = 0
  #error: unknown

  constructor({ context, settings, signal }: Started, clock: Clock, read: FieldReader) {
    this.#store = createStoreClient(context, replicaNames(settings.replicas))
    this.#clock = clock
    this.#signal = signal
    this.#follow(read).catch((error: unknown) => {
      this.#error = error
    })
  }

  /** Watches more than the registry, so that every revision arrives. */
  async #follow(read: FieldReader): Promise<void> {
    for await (const item of this.#store.watch({ ...registryWatch, key: ' ', end: '~', startRevision: 1 }, { signal: this.#signal }))
      for (const stored of item.events) {
        const { key, modRevision } = stored.item
        this.#revision = modRevision
        const [decoded] = registryEvents({ ...item, events: [stored] }, this.#clock.monotonic())
        if (!decoded) continue
        const event = { ...decoded, key }
        const [previous, fields] = [this.#objects.get(key), read(event.object)]
        if (fields && (event.type === 'DELETED' || !previous || !isEqual(fields, read(previous.object)))) this.lastChange = event
        if (event.type === 'DELETED') this.#objects.delete(key)
        else this.#objects.set(key, event)
        this.events.push(event)
      }
  }

  objects(): KubeObject[] {
    return [...this.#objects.values()].map(({ object }) => object)
  }

  clear(): void {
    this.events = []
  }

  /** Resolves with the store's revision, once all writes up to it have been observed. */
  async catchUp(): Promise<number> {
    const revision = await this.#store.readRevision({ signal: this.#signal })
    while (this.#revision < revision) {
      if (this.#error) throw this.#error
      await sleep(this.#clock, 1, this.#signal)
    }
    return revision
  }

  /** Gives the request's object a new resourceVersion and changes nothing else. */
  async touch(request: ClientRequest): Promise<void> {
    const key = [...this.#objects.values()].find((event) => concerns(request, event))?.key
    const [item] = key ? (await this.#store.range({ key })).items : []
    if (!item) return
    await this.#store.txn({
      compare: [{ key: item.key, target: 'modRevision', is: '=', value: item.modRevision }],
      success: [{ type: 'put', key: item.key, value: item.value }],
      failure: [],
    })
  }
}

const storedAs: Readonly<Record<string, string>> = {
  nodes: 'minions',
  ingresses: 'ingress',
  replicationcontrollers: 'controllers',
  services: 'services/specs',
}

/** Whether the event is about an object that the request addresses. */
export function concerns({ group, resource, namespace, name }: ClientRequest, { key, object: { metadata } }: StoredEvent): boolean {
  return (
    key.includes(`/${group.includes('.') && key.includes(`/${group}/`) ? resource : (storedAs[resource] ?? resource)}/`) &&
    (!name || name === metadata.name) &&
    (!metadata.namespace || namespace === metadata.namespace)
  )
}

function isEqual(a: Fields, b: Fields | undefined): boolean {
  return a.size === b?.size && [...a].every(([path, value]) => b.get(path) === value)
}
