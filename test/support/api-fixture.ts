/**
 * An API server for tests of a single component, built from the real resource handlers. The component uses `transport`, which can delay and
 * lose messages. The test arranges and reads objects with direct methods such as put() and get(), which take no time on the clock. A
 * collection has a name like 'pods' or 'deployments.apps', and an object has a key like 'default/web'.
 */

import { type Clock, sleep } from '../../src/base/clock.js'
import { CodedError } from '../../src/base/errors.js'
import type { Random } from '../../src/base/random.js'
import { aggregatedDiscovery, apiGroupList, apiResourceList, apiVersions } from '../../src/kubernetes/api/discovery/documents.js'
import type { Kind } from '../../src/kubernetes/api/kind.js'
import { ApiError } from '../../src/kubernetes/api/meta/status.js'
import { builtinRegistry, type Registry, type ServedApis } from '../../src/kubernetes/api/registry.js'
import type { User } from '../../src/kubernetes/apiserver/pipeline/request.js'
import type { ResourceSettings, ResourcesOptions } from '../../src/kubernetes/apiserver/resource/resources.js'
import { pathOf } from '../../src/kubernetes/client/resources.js'
import type { ApiRequest, ApiResponse, Transport } from '../../src/kubernetes/client/transport.js'
import { createMemoryStore } from './memory-store.js'
import { assembleResources, type Loose } from './resource-harness.js'
import { jsonResponse, transportTo } from './resource-transport.js'
import { testedVersion } from './version.js'

interface Change {
  readonly collection: string
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: Loose
}

/**
 * What happens to a request:
 * - 'answer': it is handled normally.
 * - 'lose-request': it is not applied, and the client cannot know that.
 * - 'lose-answer': it is applied, but the client gets the same error as for 'lose-request'.
 * - 'refuse': it is not delivered, and the client knows that.
 * - 'time-out': it is applied, but gets a 504.
 * - 'arrive-late': the client gives up at once, and the request is delivered 5 s later.
 */
type Fate = 'answer' | 'lose-request' | 'lose-answer' | 'refuse' | 'time-out' | 'arrive-late'

export interface ApiFixtureOptions extends Pick<ResourcesOptions, 'settings' | 'signToken'> {
  /** The version, APIs and feature gates. Default: those of the tested version. */
  readonly served?: ServedApis
  /** Maximum delay of each request and each response, in milliseconds. Default: 2. */
  readonly delayMs?: number
  /** Delay of watch events, in milliseconds. Default: 1. */
  readonly watchDelayMs?: () => number
  readonly fate?: (request: ApiRequest) => Fate
}

/** As in upstream's integration tests, the admission plugins that rely on another component are off. */
const defaultSettings: ResourceSettings = {
  admissionPluginsOff: [
    'ServiceAccount',
    'Priority',
    'DefaultTolerationSeconds',
    'TaintNodesByCondition',
    'StorageObjectInUseProtection',
    'PodGroupProtection',
    'PodGroupWorkloadExists',
  ],
  // Without a Service range, the server maintains no Service or Lease of its own. It then creates no namespaces either, so they are listed.
  serviceCidrs: [],
  bootstrapObjects: ['default', 'kube-system', 'kube-public', 'kube-node-lease'].map((name) => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name },
  })),
  compactionMs: 0,
}

const collectionOf = ({ plural, group }: Kind): string => (group ? `${plural}.${group}` : plural)
const keyOf = ({ metadata: { namespace, name } }: Loose): string => (namespace ? `${namespace}/${name}` : name)
const peerDied = (): Error => new CodedError('ActorDown', 'Cannot call "apiserver": it died')
const notRunning = (): Error => new CodedError('ActorNotRunning', 'Cannot call "apiserver": it does not run')

export class ApiFixture {
  /** For the component under test. */
  readonly transport: Transport = {
    request: (request, { signal } = {}) => this.#request(request, this.#fateOf(request), signal),
    open: (request, { signal } = {}) => this.#open(request, signal),
  }
  /** The transport's write requests, such as 'PATCH /api/v1/nodes/n1/status'. */
  readonly writes: string[] = []
  /** Errors of the server's background loops, and of the listeners of onChange(). */
  readonly crashes: unknown[] = []
  readonly #clock: Clock
  readonly #random: Random
  readonly #options: ApiFixtureOptions
  readonly #store = createMemoryStore()
  readonly #listeners: ((change: Change) => void)[] = []
  readonly #watches = new Set<AbortController>()
  /** The revision at which each uid was created. */
  readonly #created = new Map<string, number>()
  #server: ReturnType<typeof assembleResources> | undefined
  #starting: Promise<Transport> | undefined
  #starts = 0

  constructor(clock: Clock, random: Random, options: ApiFixtureOptions = {}) {
    this.#clock = clock
    this.#random = random
    this.#options = options
  }

  /** Returns frozen objects in their storage version, oldest first. */
  all(collection: string): Loose[] {
    const [resource = '', ...group] = collection.split('.')
    const createdAt = ({ metadata }: Loose): number => this.#created.get(metadata.uid) ?? 0
    const objects = this.#server?.resources.lookup.list({ resource, group: group.join('.') }) ?? []
    return objects.toSorted((a, b) => createdAt(a) - createdAt(b))
  }

  get(collection: string, key: string): Loose {
    const [resource = '', ...group] = collection.split('.')
    const [name = '', namespace = ''] = key.split('/').reverse()
    return this.#server?.resources.lookup.get({ resource, group: group.join('.') }, namespace, name)
  }

  /** Creates the object, or replaces it whatever its current version. Like the other direct methods, it throws if the server refuses. */
  async put(collection: string, object: Loose, user?: User): Promise<Loose> {
    await this.#started()
    const key = keyOf(object)
    const old = this.get(collection, key)?.metadata
    const body = { ...object, metadata: { ...object.metadata, resourceVersion: old?.resourceVersion, uid: old?.uid } }
    if (old) return this.#send('PUT', collection, key, { body, user })
    return this.#send('POST', collection, keyOf({ metadata: { ...object.metadata, name: '' } }), { body, user })
  }

  /** Replaces the status of an existing object. */
  putStatus(collection: string, object: Loose, subresource = 'status'): Promise<Loose> {
    const body = { ...this.get(collection, keyOf(object)), status: object.status }
    return this.#send('PUT', collection, keyOf(object), { body, subresource })
  }

  bind(pod: Loose, node: string): Promise<Loose> {
    const body = { metadata: { name: pod.metadata.name }, target: { kind: 'Node', name: node } }
    return this.#send('POST', 'pods', keyOf(pod), { body, subresource: 'binding' })
  }

  /** Deletes the object, if it exists, without a grace period. */
  async remove(collection: string, key: string): Promise<void> {
    const body = { gracePeriodSeconds: 0, propagationPolicy: 'Background' }
    if (this.get(collection, key)) await this.#send('DELETE', collection, key, { body })
  }

  revision(): number {
    return this.#store.revision
  }

  /** Calls `listener` after each change of an object of a built-in kind. */
  onChange(listener: (change: Change) => void): void {
    this.#listeners.push(listener)
  }

  /** Breaks all watches, which lose the events that they have not delivered. */
  cutWatches(): void {
    for (const watch of this.#watches) watch.abort(peerDied())
  }

  /** Compacts the store and restarts the server, so that a watch from an earlier revision gets 410. */
  async compact(): Promise<void> {
    await this.#started()
    this.cutWatches()
    this.stop()
    await this.#store.compact(this.#store.revision)
    await (this.#starting = this.#start())
  }

  stop(): void {
    this.#server?.stop()
  }

  #started(): Promise<Transport> {
    return (this.#starting ??= this.#start())
  }

  async #start(): Promise<Transport> {
    const { served, settings, signToken } = this.#options
    const registry = builtinRegistry({ kubernetesVersion: testedVersion, ...served })
    const server = assembleResources(
      { clock: this.#clock, random: this.#random.fork(`server ${this.#starts++}`) },
      { registry, memory: this.#store, signToken, settings: { ...defaultSettings, ...settings }, crashes: this.crashes },
    )
    await server.resources.start()
    this.#server = server
    const stored = new Map<string, Kind>()
    for (const kind of registry.kinds()) if (!stored.has(kind.storage)) stored.set(kind.storage, kind)
    for (const kind of stored.values())
      server.resources.lookup.subscribe({ group: kind.group, resource: kind.plural }, ({ type, object }) => {
        if (type === 'ADDED') this.#created.set(object.metadata.uid ?? '', Number(object.metadata.resourceVersion))
        for (const listener of this.#listeners) listener({ collection: collectionOf(kind), type, object })
      })
    return transportTo(server, { role: 'controller', name: 'under-test', incarnation: 1 }, (request) => discovery(registry, request))
  }

  async #send(method: string, collection: string, key: string, { body, subresource, user }: Loose): Promise<Loose> {
    await this.#started()
    const { registry, resources, call } = this.#server as ReturnType<typeof assembleResources>
    const kind = [...registry.kinds()].find((one) => collectionOf(one) === collection)
    if (!kind) throw new Error(`${collection} is not served`)
    const [name, namespace] = key.split('/').reverse()
    const path = pathOf({ ...kind, resource: kind.plural }, namespace, name, subresource)
    const result = await resources.handler(call(method, path, body, { user }))
    await resources.lookup.refresh()
    return result.type === 'object' ? JSON.parse(result.served.json()) : undefined
  }

  #fateOf(request: ApiRequest): Fate {
    return this.#options.fate?.(request) ?? 'answer'
  }

  #travel(signal: AbortSignal | undefined): Promise<void> {
    return sleep(this.#clock, this.#random.between(0, this.#options.delayMs ?? 2), signal)
  }

  async #request(request: ApiRequest, fate: Fate, signal?: AbortSignal): Promise<ApiResponse> {
    if (fate === 'arrive-late') {
      this.#clock.after(5_000, () => void this.#request(request, 'answer'))
      throw new CodedError('DeadlineExceeded', 'Cannot call "apiserver": it did not respond in time')
    }
    if (fate === 'refuse') throw notRunning()
    await this.#travel(signal)
    if (fate === 'lose-request') throw peerDied()
    if (request.method !== 'GET') this.writes.push(`${request.method} ${request.path.split('?')[0]}`)
    const response = await (await this.#started()).request(request)
    await this.#travel(signal)
    if (fate === 'lose-answer') throw peerDied()
    if (fate !== 'time-out') return response
    return jsonResponse(504, JSON.stringify(new ApiError(504, 'Timeout', 'request did not complete within the allotted timeout').status))
  }

  async #open(request: ApiRequest, signal: AbortSignal | undefined): ReturnType<Transport['open']> {
    await this.#travel(signal)
    if (this.#fateOf(request) === 'refuse') throw notRunning()
    const watch = new AbortController()
    const ended = signal ? AbortSignal.any([signal, watch.signal]) : watch.signal
    const { chunks, ...head } = await (await this.#started()).open(request, { signal: ended })
    this.#watches.add(watch)
    return { ...head, chunks: this.#delayed(chunks, watch, ended) }
  }

  /** Reads ahead, so that each chunk's delay counts from its event. The chunks stay in order. */
  async *#delayed(chunks: AsyncIterable<Uint8Array>, watch: AbortController, ended: AbortSignal): AsyncGenerator<Uint8Array> {
    const source = chunks[Symbol.asyncIterator]()
    const readAhead = (): Promise<Delayed> => {
      const reading = source.next().then(({ done, value }) => ({
        chunk: value,
        dueMs: this.#clock.monotonic() + (this.#options.watchDelayMs?.() ?? 1),
        next: done ? undefined : readAhead(),
      }))
      reading.catch(() => {})
      return reading
    }
    try {
      for (let { chunk, dueMs, next } = await readAhead(); next; { chunk, dueMs, next } = await next) {
        if (dueMs > this.#clock.monotonic()) await sleep(this.#clock, dueMs - this.#clock.monotonic(), ended)
        ended.throwIfAborted()
        yield chunk
      }
      ended.throwIfAborted()
    } finally {
      this.#watches.delete(watch)
      watch.abort()
    }
  }
}

interface Delayed {
  readonly chunk: Uint8Array
  readonly dueMs: number
  /** The following chunk. It is undefined in the last entry, which marks the end of the watch and has no chunk. */
  readonly next: Promise<Delayed> | undefined
}

export function discovery(registry: Registry, { path, headers }: ApiRequest): unknown {
  const isAggregated = headers?.accept?.includes('APIGroupDiscoveryList')
  if (path === '/api') return isAggregated ? aggregatedDiscovery(registry, 'api') : apiVersions(registry, '')
  if (path === '/apis') return isAggregated ? aggregatedDiscovery(registry, 'apis') : apiGroupList(registry)
  const [, group = '', version] = /^\/(?:api|apis\/([^/]+))\/([^/?]+)$/.exec(path) ?? []
  return version && apiResourceList(registry, group, version)
}
