/**
 * Handles get and list. resourceVersion has the semantics of apiserver/pkg/storage/cacher:
 *
 *   unset        Most recent: read the store's revision, wait for the watch cache to reach it, and serve from the cache.
 *   0            Any: serve whatever the watch cache has.
 *   N            Not older than N: wait for the watch cache. 504 if the store itself does not have N after 3 s.
 *   N, Exact     The state at N: from the watch cache if its history reaches back to N, or else from the store.
 *                This also applies to N with a limit and no resourceVersionMatch, and to the later pages of a list.
 */

import { assert } from '../../../base/assert.js'
import type { Clock } from '../../../base/clock.js'
import { CodedError, codeOf } from '../../../base/errors.js'
import type { StoreClient } from '../../../store/client.js'
import { prefixEnd } from '../../../store/client.js'
import type { KeyValue } from '../../../store/protocol.js'
import type { Gates } from '../../api/gates/history.js'
import type { Kind } from '../../api/kind.js'
import type { LeaseTerm } from '../../api/meta/lease-term.js'
import { type ApiError, badRequest, expired, type GroupResource, notFound, timeout } from '../../api/meta/status.js'
import { isPathSegmentName } from '../../api/validation/names.js'
import type { Converter } from '../custom-resources/converter.js'
import type { Attempt, HandlerResult, ResourceTarget, Served } from '../pipeline/request.js'
import { createPacer } from '../watch-cache/pacer.js'
import { StoredItem } from '../watch-cache/stored-item.js'
import { findUnreadable, refuseList, refuseRead } from '../watch-cache/unreadable.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import { decodeContinue, encodeContinue } from './continue-token.js'
import { keyOf, prefixOf, registryPrefix, splitKey } from './keys.js'
import { type ListOptions, parseListOptions, parseResourceVersion } from './list-options.js'
import { present } from './present.js'
import { narrowed, type Selection, selectionOf } from './selection.js'

/** How long a read waits for the watch cache to reach a revision (cacher's blockTimeout). */
const freshnessTimeoutMs = 3_000
/** The same wait for a request without a resourceVersion. It equals the default request timeout. */
const catchUpTimeoutMs = 60_000
/** Written only to raise the store's revision. It is outside the key prefix of every resource. */
const fillerKey = '/troupe/filler'
const storePageKeysMin = 100
const storePageKeysMax = 10_000

/** The parts of a request that reads and commits need. Read `signal` only before a wait: it is created lazily and is costly. */
export interface Caller {
  readonly signal: AbortSignal
  readonly pageBytesMax?: number | undefined
  readonly fence?: LeaseTerm | undefined
  readonly attempt?: Attempt | undefined
}

export interface Selected {
  readonly items: readonly StoredItem[]
  readonly metadata: Extract<HandlerResult, { type: 'list' }>['metadata']
}

/** Throws 400 for a name that is not a valid path segment, such as `..` or `a%b`. */
export function checkNameParameter({ name }: Pick<ResourceTarget, 'name'>): void {
  const wrong = isPathSegmentName(name)
  if (wrong.length > 0) throw badRequest(`Name parameter invalid: ${JSON.stringify(name)}: ${wrong.join(';')}`)
}

/** The GroupResource that error messages use for a kind. */
export function resourceOf({ group, plural }: Pick<Kind, 'group' | 'plural'>): GroupResource {
  return { group, resource: plural }
}

/** The range of keys that a list has to read. */
export function keyRange({ kind, namespace }: ResourceTarget, { name }: Selection): [from: string, to: string] {
  const prefix = prefixOf(kind, namespace)
  const isOne = name !== undefined && (namespace !== '' || !kind.namespaced)
  return isOne ? [`${prefix}${name}`, `${prefix}${name}\0`] : [prefix, prefixEnd(prefix)]
}

/** One page of a list. */
interface Page {
  readonly items: readonly StoredItem[]
  readonly revision: number
  /** The last key examined. Set only if more keys follow. */
  readonly last?: string
  /** The number of keys after `last`, whether or not they match the selectors. */
  readonly remaining: number
}

export interface ReaderOptions {
  readonly watchCache: WatchCache
  readonly store: StoreClient
  readonly clock: Clock
  readonly gates: Gates
  readonly converter: Pick<Converter, 'prepare'>
}

interface ListRequest {
  readonly target: ResourceTarget
  readonly options: ListOptions
  readonly selection: Selection
  readonly prefix: string
  readonly caller: Caller | undefined
}

export class Reader {
  readonly #watchCache: WatchCache
  readonly #store: StoreClient
  readonly #clock: Clock
  readonly #gates: Gates
  readonly #converter: Pick<Converter, 'prepare'>

  constructor({ watchCache, store, clock, gates, converter }: ReaderOptions) {
    this.#watchCache = watchCache
    this.#store = store
    this.#clock = clock
    this.#gates = gates
    this.#converter = converter
  }

  /** Waits until the watch cache satisfies `resourceVersion`. Throws 504 on timeout. */
  async fresh(resourceVersion: string, caller?: Caller): Promise<void> {
    if (resourceVersion === '') return this.#waitForLatest(caller)
    if (resourceVersion === '0') return
    const revision = parseResourceVersion(resourceVersion)
    await this.#waitForRevision(revision, caller)
    assert(this.#watchCache.revision >= revision, 'a read is not older than its resourceVersion')
  }

  /** Waits until the watch cache has this revision, unless the store itself does not have it. */
  async follow(revision: number, caller: Caller): Promise<void> {
    if (!this.#watchCache.has(revision) && (await this.#watchCache.storeRevision()) >= revision) await this.#waitFor(revision, caller)
  }

  /**
   * No watch can start at a revision that several objects share (watch.ts). If the latest revision is one, this adds another, so that a
   * client can watch from the list that it is about to get. If the store cannot be written, the list is still served.
   */
  leaveSharedRevision(kind: Kind, caller: Caller | undefined): Promise<unknown> | undefined {
    if (!this.#watchCache.resource(kind).mayBeShared(this.#watchCache.revision)) return undefined
    const put = { type: 'put', key: fillerKey, value: new Uint8Array() } as const
    return this.#store.txn({ compare: [], success: [put], failure: [] }, { timeoutMs: freshnessTimeoutMs }).then(
      ({ revision }) => this.#watchCache.reached(revision, freshnessTimeoutMs, caller?.signal),
      (error: unknown) => {
        if (!(error instanceof CodedError)) throw error
      },
    )
  }

  async get({ kind, namespace, name }: ResourceTarget, query: URLSearchParams, caller?: Caller): Promise<StoredItem> {
    checkNameParameter({ name })
    const resourceVersion = query.get('resourceVersion') ?? ''
    await this.fresh(resourceVersion, caller)
    const resourceCache = this.#watchCache.resource(kind)
    const key = keyOf(kind, namespace, name)
    // With a resourceVersion the client accepts a stale object. Before returning 404, catch up in case the object was just created.
    if (resourceVersion !== '' && !resourceCache.get(key)) await this.#waitForLatest(caller)
    refuseRead(resourceCache.unreadable.get(key))
    const item = resourceCache.get(key)
    if (!item) throw notFound(resourceOf(kind), name)
    await this.#converter.prepare(kind, [item])
    return item
  }

  /** Like list(), but returns the stored items. Used by deletecollection. */
  async select(target: ResourceTarget, query: URLSearchParams, caller?: Caller, interest?: Selection['matches']): Promise<Selected> {
    const options = parseListOptions(query, false)
    const selection = narrowed(selectionOf(target.kind, options.labelSelector, options.fieldSelector), interest)
    const prefix = prefixOf(target.kind, target.namespace)
    const page = await this.#page({ target, options, selection, prefix, caller })
    await this.#converter.prepare(target.kind, page.items)
    const more = page.last !== undefined
    const isPaged = options.limit > 0 && (options.resourceVersion !== '0' || options.continue !== '')
    assert(isPaged ? page.items.length <= options.limit : !more, 'a list is paged exactly as its limit says')
    assert(more === page.remaining > 0, 'a list continues exactly if keys remain')
    assert(!more || page.last?.startsWith(prefix), 'a list continues within its collection')
    return {
      items: page.items,
      metadata: {
        resourceVersion: String(page.revision),
        ...(more
          ? { continue: encodeContinue({ revision: page.revision, start: `${(page.last as string).slice(prefix.length)}\0` }) }
          : {}),
        ...(more && selection.everything ? { remainingItemCount: page.remaining } : {}),
      },
    }
  }

  async list(target: ResourceTarget, query: URLSearchParams, caller?: Caller, interest?: Selection['matches']): Promise<HandlerResult> {
    const { items, metadata } = await this.select(target, query, caller, interest)
    const { kind } = target
    return { type: 'list', kind, items: items.map((item): Served => present(kind, item)), metadata }
  }

  /** Throws 500 if the watch cache has an unreadable value with a key in [from, to). */
  checkReadable(kind: Kind, from: string, to: string): void {
    refuseList(this.#watchCache.resource(kind).unreadableIn(from, to), resourceOf(kind), this.#gates)
  }

  async #waitForRevision(revision: number, caller: Caller | undefined): Promise<void> {
    if (this.#watchCache.has(revision)) return
    if (await this.#watchCache.reached(revision, freshnessTimeoutMs, caller?.signal)) return
    // For a client, keep waiting if the store has the revision. Internal calls have no `caller`: they get the error and retry.
    if (caller) await this.follow(revision, caller)
    if (!this.#watchCache.has(revision)) throw tooLarge(revision, this.#watchCache.revision)
  }

  /** Upstream serves these requests from etcd, so a slow watch cache must not fail them. */
  async #waitForLatest(caller: Caller | undefined): Promise<void> {
    const revision = await this.#watchCache.storeRevision()
    if (!this.#watchCache.has(revision)) await this.#waitFor(revision, caller)
    if (caller?.attempt) caller.attempt.isCaughtUp = true
  }

  /** Waits for a revision that the store is known to have. */
  async #waitFor(revision: number, caller: Caller | undefined): Promise<void> {
    let wanted = revision
    for (let waitedMs = 0; waitedMs < catchUpTimeoutMs; waitedMs += freshnessTimeoutMs) {
      // The store may have become unavailable, or have been rolled back, during the wait.
      if (waitedMs > 0) wanted = Math.min(wanted, await this.#watchCache.storeRevision())
      if (await this.#watchCache.reached(wanted, freshnessTimeoutMs, caller?.signal)) return
    }
    throw timeout(`the watch cache did not catch up with the store: it is at revision ${this.#watchCache.revision} of ${wanted}`, 1)
  }

  async #page(request: ListRequest): Promise<Page> {
    const { target, options, prefix, caller } = request
    const resourceCache = this.#watchCache.resource(target.kind)
    let from = prefix
    let revision = 0
    let { limit } = options
    if (options.continue !== '') {
      const token = decodeContinue(options.continue)
      if (options.resourceVersion !== '' && options.resourceVersion !== '0')
        throw badRequest('specifying resource version is not allowed when using continue')
      from = `${prefix}${token.start}`
      if (token.revision > 0) revision = token.revision
      else await this.#waitForLatest(caller)
    } else if (isExact(options)) {
      revision = parseResourceVersion(options.resourceVersion)
    } else {
      await this.fresh(options.resourceVersion, caller)
      if (options.resourceVersion === '0') limit = 0
    }
    if (revision === 0) {
      const leaving = target.verb === 'list' && this.leaveSharedRevision(target.kind, caller)
      if (leaving) await leaving
      return this.#pageFromCache(request, from, this.#watchCache.revision, limit)
    }
    await this.#waitForRevision(revision, caller)
    assert(this.#watchCache.revision >= revision, 'the cache has reached the revision of an exact list')
    const isReadable = revision === this.#watchCache.revision || !(await isCompacted(this.#store, revision))
    if (isReadable && revision >= Math.max(resourceCache.start, this.#watchCache.compacted))
      return this.#pageFromCache(request, from, revision, limit)
    return this.#pageFromStore(request, from, revision, limit)
  }

  async #pageFromCache({ target, selection, prefix, caller }: ListRequest, from: string, revision: number, limit: number): Promise<Page> {
    const [first, end] = from === prefix ? keyRange(target, selection) : [from, prefixEnd(prefix)]
    this.checkReadable(target.kind, first, end)
    const all = this.#watchCache.resource(target.kind).rangeAt(first, end, revision)
    if (limit === 0 && selection.everything) return { items: all, revision, remaining: 0 }
    if (selection.readsObject) await this.#converter.prepare(target.kind, all)
    const pace = createPacer(this.#clock)
    const items: StoredItem[] = []
    let bytes = 0
    for (let at = 0; at < all.length; at++) {
      const item = all[at] as StoredItem
      const pause = pace(item.size)
      if (pause) await pause
      if (!selection.matches(item)) continue
      items.push(item)
      bytes += item.size
      const remaining = all.length - at - 1
      if (remaining > 0 && isFull(items.length, bytes, limit, caller)) return { items, revision, last: item.key, remaining }
    }
    return { items, revision, remaining: 0 }
  }

  /** Reads a page from the store at a past revision. Throws 410 if that revision is compacted. */
  async #pageFromStore(request: ListRequest, from: string, revision: number, limit: number): Promise<Page> {
    const { target, selection, prefix, options } = request
    const resourceCache = this.#watchCache.resource(target.kind)
    const items: StoredItem[] = []
    let bytes = 0
    let key = from
    let size = limit > 0 ? Math.max(limit, selection.everything ? limit : storePageKeysMin) : storePageKeysMax
    for (;;) {
      const result = await this.#store
        .range(
          { key, end: prefixEnd(prefix), revision, limit: size },
          { onePage: true, ...(request.caller ? { signal: request.caller.signal } : {}) },
        )
        .catch((error: unknown) => {
          throw codeOf(error) === 'Compacted' ? compacted(options, from.slice(prefix.length)) : error
        })
      const unreadable = result.items.flatMap((one) => findUnreadable(one, resourceCache.form) ?? [])
      refuseList(unreadable, resourceOf(target.kind), this.#gates)
      for (const [i, keyValue] of result.items.entries()) {
        const item = this.#itemOf(target.kind, keyValue, resourceCache.get(keyValue.key))
        if (item && selection.readsObject) await this.#converter.prepare(target.kind, [item])
        if (item && selection.matches(item)) {
          items.push(item)
          bytes += item.size
        }
        const remaining = result.count - i - 1
        if (isFull(items.length, bytes, limit, request.caller) && remaining > 0) return { items, revision, last: keyValue.key, remaining }
      }
      const last = result.items.at(-1)
      if (!result.more || !last) return { items, revision, remaining: 0 }
      key = `${last.key}\0`
      size = Math.min(size * 2, storePageKeysMax)
    }
  }

  /** Reuses the watch cache's item if it has the same revision, so that the object is not encoded twice. */
  #itemOf(kind: Kind, { key, value, modRevision }: KeyValue, known: StoredItem | undefined): StoredItem | undefined {
    if (known?.revision === modRevision) return known
    const location = splitKey(key.slice(prefixOf(kind).length), kind.namespaced)
    return location && new StoredItem({ key, ...location }, modRevision, new Uint8Array(value), this.#watchCache.resource(kind).form)
  }
}

/** Another server, or etcdctl, may have compacted the store. */
function isCompacted(store: StoreClient, revision: number): Promise<boolean> {
  return store.range({ key: registryPrefix, revision, countOnly: true }).then(
    () => false,
    (error: unknown) => codeOf(error) === 'Compacted',
  )
}

/** A page may be shorter than its limit, but a list without a limit is never paged. */
function isFull(count: number, bytes: number, limit: number, caller: Caller | undefined): boolean {
  return limit > 0 && (count >= limit || bytes >= (caller?.pageBytesMax ?? Number.POSITIVE_INFINITY))
}

/**
 * Whether the list is for an exact revision. A limit together with a resourceVersion also means that, for clients that predate
 * resourceVersionMatch.
 */
function isExact({ resourceVersion, resourceVersionMatch, limit }: ListOptions): boolean {
  return resourceVersionMatch === 'Exact' || (resourceVersionMatch === '' && limit > 0 && resourceVersion !== '' && resourceVersion !== '0')
}

/** storage.NewTooLargeResourceVersionError. */
function tooLarge(wanted: number, current: number): ApiError {
  return timeout(`Too large resource version: ${wanted}, current: ${current}`, 1, [
    { reason: 'ResourceVersionTooLarge', message: 'Too large resource version' },
  ])
}

const inconsistentHelp =
  'The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use ' +
  'the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent ' +
  'list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.'

/** The 410 for a list whose revision has been compacted (etcd3 interpretListError). */
function compacted(options: ListOptions, start: string): ApiError {
  if (options.continue === '') return expired('The resourceVersion for the provided list is too old.')
  return expired(inconsistentHelp, { continue: encodeContinue({ revision: -1, start }) })
}
