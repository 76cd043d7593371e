/**
 * get and list. What resourceVersion asks for, after apiserver/pkg/storage/cacher:
 *
 *   unset        the newest state: the store tells its revision, the watch cache answers when it is there
 *   0            whatever the watch cache has
 *   N            as N or newer; waits up to 3 s
 *   N, Exact     as it was at N, also with a limit and no match; and the later pages of a list: the watch cache while its
 *                history reaches back to N, else the store
 */

import type { Kind } from '../../api/kind.js'
import type { LeaseTerm } from '../../api/meta/lease-term.js'
import { type ApiError, badRequest, expired, type GroupResource, notFound, timeout } from '../../api/meta/status.js'
import { isPathSegmentName } from '../../api/validation/names.js'
import type { Clock } from '../../base/clock.js'
import { codeOf } from '../../base/errors.js'
import type { StoreClient } from '../../store/client.js'
import { prefixEnd } from '../../store/client.js'
import type { KeyValue } from '../../store/protocol.js'
import type { Converter } from '../custom-resources/converter.js'
import type { Answer, ResourceTarget, Served } from '../pipeline/request.js'
import { createPacer } from '../watch-cache/pacer.js'
import { StoredItem } from '../watch-cache/stored-item.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import { decodeContinue, encodeContinue } from './continue-token.js'
import { keyOf, prefixOf, registryPrefix, splitKey } from './keys.js'
import { type ListOptions, parseListOptions, parseResourceVersion } from './list-options.js'
import { present } from './present.js'
import { type Selection, selectionOf } from './selection.js'

/** How long a read waits for the watch cache to reach a revision (cacher's blockTimeout). */
export const freshnessTimeoutMs = 3_000
/** The same for a request that names no revision: the default request timeout. */
const catchUpTimeoutMs = 60_000
const storePageKeysMin = 100
const storePageKeysMax = 10_000

/** Who asks; the signal is looked at only when there is something to wait for, because making one costs. */
export interface Caller {
  readonly signal: AbortSignal
  readonly pageBytesMax?: number | undefined
  readonly fence?: LeaseTerm | undefined
}

export interface Selected {
  readonly items: readonly StoredItem[]
  readonly metadata: Extract<Answer, { type: 'list' }>['metadata']
}

export interface Reader {
  /** Waits until the watch cache is as new as asked for. Throws 504 when it is not in time. */
  fresh(resourceVersion: string, caller?: Caller): Promise<void>
  get(target: ResourceTarget, query: URLSearchParams, caller?: Caller): Promise<StoredItem>
  list(target: ResourceTarget, query: URLSearchParams, caller?: Caller): Promise<Answer>
  /** The items of a list and its metadata; for deletecollection. */
  select(target: ResourceTarget, query: URLSearchParams, caller?: Caller): Promise<Selected>
}

/** Throws the 400 for a name that can be no part of a key: `..`, `a%b`. */
export function checkNameParameter({ name }: Pick<ResourceTarget, 'name'>): void {
  const wrong = isPathSegmentName(name)
  if (wrong.length > 0) throw badRequest(`Name parameter invalid: ${JSON.stringify(name)}: ${wrong.join(';')}`)
}

/** A kind as errors name it. */
export function resourceOf({ group, plural }: Pick<Kind, 'group' | 'plural'>): GroupResource {
  return { group, resource: plural }
}

/** A page of a list: what it shows and where the next begins. */
interface Page {
  readonly items: readonly StoredItem[]
  readonly revision: number
  /** Key of the last item looked at, when there are more behind it. */
  readonly last?: string
  /** Keys behind the last one, selected or not. */
  readonly remaining: number
}

export interface ReaderOptions {
  readonly watchCache: WatchCache
  readonly store: StoreClient
  readonly clock: Clock
  readonly converter: Pick<Converter, 'prepare'>
}

export function createReader({ watchCache, store, converter, clock }: ReaderOptions): Reader {
  const until = async (revision: number, caller: Caller | undefined): Promise<void> => {
    if (watchCache.has(revision)) return
    if (!(await watchCache.reached(revision, freshnessTimeoutMs, caller?.signal))) throw tooLarge(revision, watchCache.revision)
  }

  /** Upstream serves these requests from etcd, so a slow watch cache must not fail them. */
  const newest = async (caller: Caller | undefined): Promise<void> => {
    let wanted = Number.POSITIVE_INFINITY
    for (let waitedMs = 0; waitedMs < catchUpTimeoutMs; waitedMs += freshnessTimeoutMs) {
      // The store may have become unavailable, or have been rolled back, during the wait.
      wanted = Math.min(wanted, await watchCache.storeRevision())
      if (watchCache.has(wanted) || (await watchCache.reached(wanted, freshnessTimeoutMs, caller?.signal))) return
    }
    throw timeout(`the watch cache did not catch up with the store: it is at revision ${watchCache.revision} of ${wanted}`, 1)
  }

  const fresh = async (resourceVersion: string, caller?: Caller): Promise<void> => {
    if (resourceVersion === '') return newest(caller)
    if (resourceVersion !== '0') await until(parseResourceVersion(resourceVersion), caller)
  }

  const get = async ({ kind, namespace, name }: ResourceTarget, query: URLSearchParams, caller?: Caller): Promise<StoredItem> => {
    checkNameParameter({ name })
    await fresh(query.get('resourceVersion') ?? '', caller)
    const item = watchCache.resource(kind).get(keyOf(kind, namespace, name))
    if (!item) throw notFound(resourceOf(kind), name)
    await converter.prepare(kind, [item])
    return item
  }

  const select = async (target: ResourceTarget, query: URLSearchParams, caller?: Caller): Promise<Selected> => {
    const options = parseListOptions(query, false)
    const selection = selectionOf(target.kind, options.labelSelector, options.fieldSelector)
    const prefix = prefixOf(target.kind, target.namespace)
    const page = await pageOf({ target, options, selection, prefix, caller })
    await converter.prepare(target.kind, page.items)
    const more = page.last !== undefined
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

  const list = async (target: ResourceTarget, query: URLSearchParams, caller?: Caller): Promise<Answer> => {
    const { items, metadata } = await select(target, query, caller)
    const { kind } = target
    return { type: 'list', kind, items: items.map((item): Served => present(kind, item)), metadata }
  }

  interface Request {
    readonly target: ResourceTarget
    readonly options: ListOptions
    readonly selection: Selection
    readonly prefix: string
    readonly caller: Caller | undefined
  }

  const pageOf = async (request: Request): Promise<Page> => {
    const { target, options, prefix, caller } = request
    const resourceCache = watchCache.resource(target.kind)
    let from = prefix
    let revision = 0
    let { limit } = options
    if (options.continue !== '') {
      const token = decodeContinue(options.continue)
      if (options.resourceVersion !== '' && options.resourceVersion !== '0')
        throw badRequest('specifying resource version is not allowed when using continue')
      from = `${prefix}${token.start}`
      if (token.revision > 0) revision = token.revision
      else await newest(caller)
    } else if (isExact(options)) {
      revision = parseResourceVersion(options.resourceVersion)
    } else {
      await fresh(options.resourceVersion, caller)
      if (options.resourceVersion === '0') limit = 0
    }
    if (revision === 0) return cachePage(request, from, watchCache.revision, limit)
    await until(revision, caller)
    const isReadable = revision === watchCache.revision || !(await isCompacted(store, revision))
    if (isReadable && revision >= Math.max(resourceCache.start, watchCache.compacted)) return cachePage(request, from, revision, limit)
    return storePage(request, from, revision, limit)
  }

  const cachePage = async (
    { target, selection, prefix, caller }: Request,
    from: string,
    revision: number,
    limit: number,
  ): Promise<Page> => {
    const isOne = selection.name !== undefined && from === prefix && (target.namespace !== '' || !target.kind.namespaced)
    const [first, end] = isOne ? [`${prefix}${selection.name}`, `${prefix}${selection.name}\0`] : [from, prefixEnd(prefix)]
    const all = watchCache.resource(target.kind).rangeAt(first, end, revision)
    if (limit === 0 && selection.everything) return { items: all, revision, remaining: 0 }
    if (selection.readsObject) await converter.prepare(target.kind, all)
    const pace = createPacer(clock)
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

  /** From the store's past. Throws 410 when it is compacted. */
  const storePage = async (request: Request, from: string, revision: number, limit: number): Promise<Page> => {
    const { target, selection, prefix, options } = request
    const resourceCache = watchCache.resource(target.kind)
    const items: StoredItem[] = []
    let bytes = 0
    let key = from
    let size = limit > 0 ? Math.max(limit, selection.everything ? limit : storePageKeysMin) : storePageKeysMax
    for (;;) {
      const result = await store
        .range(
          { key, end: prefixEnd(prefix), revision, limit: size },
          { onePage: true, ...(request.caller ? { signal: request.caller.signal } : {}) },
        )
        .catch((error: unknown) => {
          throw codeOf(error) === 'Compacted' ? compacted(options, from.slice(prefix.length)) : error
        })
      for (const [i, keyValue] of result.items.entries()) {
        const item = itemOf(target.kind, keyValue, resourceCache.get(keyValue.key))
        if (item && selection.readsObject) await converter.prepare(target.kind, [item])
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

  /** The item of a stored value; the watch cache's own when it is the same revision, so that nothing is encoded twice. */
  const itemOf = (kind: Kind, { key, value, modRevision }: KeyValue, known: StoredItem | undefined): StoredItem | undefined => {
    if (known?.revision === modRevision) return known
    const place = splitKey(key.slice(prefixOf(kind).length), kind.namespaced)
    return place && new StoredItem({ key, ...place }, modRevision, new Uint8Array(value), watchCache.resource(kind).form)
  }

  return { fresh, get, list, select }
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

/** Whether the state at that revision is wanted: also what a limit means beside a resourceVersion, from before there was a match to say it. */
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

/** What to say when the revision of a list is no longer there (etcd3 interpretListError). */
function compacted(options: ListOptions, start: string): ApiError {
  if (options.continue === '') return expired('The resourceVersion for the provided list is too old.')
  return expired(inconsistentHelp, { continue: encodeContinue({ revision: -1, start }) })
}
