/** A plain model of an API server's lists and watches of ConfigMaps, in virtual time. It shares no code with Troupe's server. */

import { type Clock, sleep } from '../../../src/base/clock.js'
import type { Interest, InterestTerm } from '../../../src/kubernetes/api/meta/interest.js'
import { ApiError } from '../../../src/kubernetes/api/meta/status.js'
import { type Client, interestOption } from '../../../src/kubernetes/client/client.js'
import type { ApiObject } from '../../../src/kubernetes/client/resources.js'

interface Change {
  readonly before: ApiObject | undefined
  readonly after: ApiObject | undefined
}

interface ListRequest {
  readonly namespace?: string
  readonly continue?: string
  readonly [interestOption]: Interest
}

interface WatchRequest {
  readonly resourceVersion: string
  readonly signal: AbortSignal
  readonly [interestOption]: Interest
}

const pageItems = 2
const pollMs = 5

export const expired = (): Error => new ApiError(410, 'Expired', 'too old resource version')

export function matches({ namespace, labels = {} }: InterestTerm, { metadata }: ApiObject): boolean {
  if (namespace !== undefined && namespace !== metadata.namespace) return false
  return Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value)
}

export class ModelServer {
  /** The time that a list's request takes, and again its response. */
  listDelayMs = 1
  /** The time that each event takes. */
  eventDelayMs = 1
  /** The next pages of lists fail with these errors. */
  readonly listErrors: Error[] = []
  /** The number of lists that were requested. */
  lists = 0
  readonly #clock: Clock
  readonly #isFiltering: boolean
  /** The objects at each revision, by key. The first revision is 1. */
  readonly #states: ReadonlyMap<string, ApiObject>[] = [new Map(), new Map()]
  /** The change that made each revision. */
  readonly #changes = new Map<number, Change>()
  #compacted = 0
  #breaks = 0

  /** Without `isFiltering` it ignores interests, as upstream's server does. */
  constructor(clock: Clock, isFiltering: boolean) {
    this.#clock = clock
    this.#isFiltering = isFiltering
  }

  get revision(): number {
    return this.#states.length - 1
  }

  get client(): Client {
    return {
      list: (_resource: unknown, request: ListRequest) => this.#list(request),
      watch: async (_resource: unknown, request: WatchRequest) => this.#watch(request),
    } as unknown as Client
  }

  objectsAt(revision: number): ApiObject[] {
    return [...this.#states[revision].values()]
  }

  /** Creates or relabels an object. Without labels, deletes it. */
  write(namespace: string, name: string, labels: Record<string, string> | undefined): void {
    const key = `${namespace}/${name}`
    const state = new Map(this.#states[this.revision])
    const before = state.get(key)
    if (!before && !labels) return
    const resourceVersion = String(this.revision + 1)
    const uid = before?.metadata.uid ?? resourceVersion
    const after = labels && { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name, uid, resourceVersion, labels } }
    if (after) state.set(key, after)
    else state.delete(key)
    this.#states.push(state)
    this.#changes.set(this.revision, { before, after })
  }

  breakWatches(): void {
    this.#breaks++
  }

  /** Watches and later pages that need an earlier revision than the current one get 410. */
  compact(): void {
    this.#compacted = this.revision
  }

  #isSent(interest: Interest, object: ApiObject | undefined): boolean {
    return object !== undefined && (!this.#isFiltering || interest.some((term) => matches(term, object)))
  }

  async #list({ namespace, continue: token, [interestOption]: interest }: ListRequest): Promise<object> {
    if (!token) this.lists++
    await sleep(this.#clock, this.listDelayMs)
    const [revision, start] = token ? token.split(' ').map(Number) : [this.revision, 0]
    const error = revision < this.#compacted ? expired() : this.listErrors.shift()
    if (error) throw error
    const all = this.objectsAt(revision).filter((object) => matches({ namespace }, object) && this.#isSent(interest, object))
    const end = start + pageItems
    await sleep(this.#clock, this.listDelayMs)
    return { items: all.slice(start, end), resourceVersion: String(revision), continue: end < all.length ? `${revision} ${end}` : '' }
  }

  async *#watch({ resourceVersion, signal, [interestOption]: interest }: WatchRequest): AsyncGenerator<object> {
    const breaksAtStart = this.#breaks
    for (let position = Number(resourceVersion); ;) {
      if (this.#breaks !== breaksAtStart) throw new Error('connection lost')
      if (position < this.#compacted) throw expired()
      if (position === this.revision) {
        await sleep(this.#clock, pollMs, signal)
        continue
      }
      const { before, after } = this.#changes.get(++position)
      if (!this.#isSent(interest, before) && !this.#isSent(interest, after)) continue
      await sleep(this.#clock, this.eventDelayMs, signal)
      if (after) yield { type: before ? 'MODIFIED' : 'ADDED', object: after }
      else yield { type: 'DELETED', object: { ...before, metadata: { ...before.metadata, resourceVersion: String(position) } } }
    }
  }
}
