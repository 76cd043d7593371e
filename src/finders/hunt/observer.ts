/** Follows every object through one watch of the store, which the API faults do not affect. */

import { type Clock, sleep } from '../../base/clock.js'
import type { Started } from '../../cluster/threads/lifecycle.js'
import { replicaNames } from '../../cluster/threads/topology/topology.js'
import { DiagnosticsRecorder, type RecorderOptions } from '../../faults/verdicts/diagnostics/recorder.js'
import type { ObjectEvent } from '../../faults/verdicts/invariants/observed.js'
import { registryEvents, registryWatch } from '../../faults/verdicts/invariants/registry-events.js'
import type { SecretValues } from '../../faults/verdicts/secrets.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { createStoreClient, type StoreClient } from '../../store/client.js'
import type { FieldReader, Fields } from './fields.js'
import type { ClientRequest } from './requests.js'

export interface StoredEvent extends ObjectEvent {
  readonly key: string
  readonly previous: KubeObject | undefined
}

export class Observer {
  /** Since the last clear(). */
  events: StoredEvent[] = []
  /** The last event that changed a compared field. */
  lastChange: (StoredEvent & { readonly path: string | undefined }) | undefined
  /** The values of all Secrets that have existed, in any cluster of the hunt. */
  readonly secrets: SecretValues
  /** Has the logs since the cluster's start, or since the last restartRecorder(). */
  recorder: DiagnosticsRecorder
  readonly #recorderOptions: RecorderOptions
  readonly #objects = new Map<string, StoredEvent>()
  readonly #store: StoreClient
  readonly #clock: Clock
  readonly #signal: AbortSignal
  #revision = 0
  #error: unknown

  constructor({ context, settings, signal, transport, localLogs }: Started, clock: Clock, read: FieldReader, secrets: SecretValues) {
    this.secrets = secrets
    this.#recorderOptions = { transport, clock, localLogs, secrets, followsThroughApi: false }
    this.recorder = new DiagnosticsRecorder(this.#recorderOptions)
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
        const previous = this.#objects.get(key)?.object
        const event = { ...decoded, key, previous }
        const fields = read(event.object)
        const path = fields && previous && changedPath(fields, read(previous))
        this.recorder.observe(event.object)
        if (fields && (event.type !== 'MODIFIED' || path)) this.lastChange = { ...event, path }
        if (event.type === 'DELETED') this.#objects.delete(key)
        else this.#objects.set(key, event)
        this.events.push(event)
      }
  }

  /** That of the last write that was observed. */
  get revision(): number {
    return this.#revision
  }

  objects(): KubeObject[] {
    return [...this.#objects.values()].map(({ object }) => object)
  }

  /** Forgets the logs of earlier runs. */
  restartRecorder(): void {
    this.recorder.stop()
    this.recorder = new DiagnosticsRecorder(this.#recorderOptions)
    for (const object of this.objects()) this.recorder.observe(object)
  }

  clear(earlier: readonly StoredEvent[] = []): void {
    this.events = [...earlier]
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

  /** Gives the request's object a new resourceVersion and changes nothing else. False if there is no such object. */
  async touch(request: ClientRequest): Promise<boolean> {
    const key = [...this.#objects.values()].find((event) => concerns(request, event))?.key
    return key !== undefined && this.touchKey(key)
  }

  async touchKey(key: string): Promise<boolean> {
    const [item] = (await this.#store.range({ key })).items
    if (!item) return false
    await this.#store.txn({
      compare: [{ key: item.key, target: 'modRevision', is: '=', value: item.modRevision }],
      success: [{ type: 'put', key: item.key, value: item.value }],
      failure: [],
    })
    return true
  }
}

const storedAs: Readonly<Record<string, string>> = {
  nodes: 'minions',
  ingresses: 'ingress',
  replicationcontrollers: 'controllers',
  services: 'services/specs',
  endpoints: 'services/endpoints',
}

export function isOfResource({ group, resource }: ClientRequest, { key }: StoredEvent): boolean {
  return key.startsWith(`/registry/${group}/${resource}/`) || key.startsWith(`/registry/${storedAs[resource] ?? resource}/`)
}

/** Whether the event is about an object that the request addresses. */
export function concerns(request: ClientRequest, event: StoredEvent): boolean {
  const { name, namespace } = event.object.metadata
  return isOfResource(request, event) && (!request.name || request.name === name) && (!namespace || request.namespace === namespace)
}

function changedPath(now: Fields, before: Fields = new Map()): string | undefined {
  return [...now.keys(), ...before.keys()].find((path) => now.get(path) !== before.get(path))
}
