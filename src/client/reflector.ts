/**
 * A reflector keeps a sink in sync with a collection: it lists, then watches from the list's resourceVersion, indefinitely. Modelled on
 * client-go's tools/cache/reflector.go. Its position is the resourceVersion up to which the sink is complete.
 *
 * Invariants:
 * 1. Between two lists, the position never decreases (checkReflector).
 * 2. Every list is linearizable, so it includes all writes that completed before it started.
 * 3. No event is applied before the first list.
 *
 * Events and bookmarks advance the position. A watch that ends or breaks is resumed from the position. 410 Gone means that the server has
 * discarded the changes after it, and causes a relist. Every failure is followed by a jittered backoff, because many clients fail at the
 * same moment.
 */

import { assert } from '../base/assert.js'
import { type Clock, sleep } from '../base/clock.js'
import { messageOf } from '../base/errors.js'
import type { Logger } from '../base/log.js'
import type { Random } from '../base/random.js'
import { createBackoff } from './backoff.js'
import type { Client, ListOptions } from './client.js'
import { type ApiObject, compareResourceVersions, type ResourceType } from './resources.js'
import { isExpired } from './status-error.js'
import { createStuckReport } from './stuck-report.js'

/** The page size of a list. For actors, the server also limits a page's bytes. */
const pageItems = 500
/** A watch's timeout is between this many seconds and twice as many (minWatchTimeout in reflector.go). */
const watchSecondsMin = 300

export interface ReflectorSink<T extends ApiObject> {
  /** Called before each list request. */
  listing(): void
  /** Replaces the contents with the complete collection at `resourceVersion`. */
  replace(items: readonly T[], resourceVersion: string): void
  apply(type: 'ADDED' | 'MODIFIED' | 'DELETED', object: T, resourceVersion: string): void
  bookmark(resourceVersion: string): void
}

export interface ReflectorOptions<T extends ApiObject> {
  readonly client: Client
  readonly resource: ResourceType<T>
  readonly select?: Pick<ListOptions, 'namespace' | 'labelSelector' | 'fieldSelector' | 'metadataOnly'>
  readonly sink: ReflectorSink<T>
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
  /** Context.problem: called while listing or watching keeps failing, and with undefined afterwards. */
  readonly problem?: ((key: string, message: string | undefined) => void) | undefined
  /** Stops the reflector. */
  readonly signal: AbortSignal
}

export interface Reflector {
  /** Lists and watches. Resolves after the signal is aborted. */
  run(): Promise<void>
  /** Starts a new list, even if one is already in progress. */
  relist(): void
  /** Returns the position, or '' before the first list. */
  position(): string
}

export function createReflector<T extends ApiObject>(options: ReflectorOptions<T>): Reflector {
  const { client, resource, select = {}, sink, clock, random, log, signal } = options
  // With jitter, a server that has returned is found within 30 s.
  const backoff = createBackoff(random, { firstMs: 20, maxMs: 15_000 })
  const name = [resource.resource, resource.group].filter(Boolean).join('.')
  const key = ['informer', name, select.namespace, select.labelSelector, select.fieldSelector].filter(Boolean).join(' ')
  const stuck = createStuckReport(clock, (cause) => options.problem?.(key, cause && `Cannot list and watch ${name}: ${cause}`))
  let position = ''
  let watching: AbortController | undefined
  let relistWanted = true

  function advance(resourceVersion: string): void {
    checkReflector(position, resourceVersion)
    position = resourceVersion
  }
  async function list(): Promise<void> {
    relistWanted = false
    try {
      sink.listing()
      const items: T[] = []
      let token = ''
      let resourceVersion = ''
      do {
        const page = await client.list(resource, { ...select, limit: pageItems, ...(token ? { continue: token } : {}), signal })
        for (const item of page.items) {
          delete item.metadata.managedFields
          items.push(item)
        }
        resourceVersion = page.resourceVersion
        token = page.continue
      } while (token !== '')
      position = resourceVersion
      sink.replace(items, resourceVersion)
    } catch (error) {
      // The list failed, so there is no position to watch from.
      relistWanted = true
      throw error
    }
  }
  async function watch(): Promise<void> {
    if (relistWanted) return
    watching = new AbortController()
    const events = await client.watch(resource, {
      ...select,
      resourceVersion: position,
      allowWatchBookmarks: true,
      omitManagedFields: true,
      timeoutSeconds: watchSecondsMin + random.below(watchSecondsMin),
      signal: AbortSignal.any([signal, watching.signal]),
    })
    stuck.watchOpened()
    const openedAt = clock.monotonic()
    let seen = 0
    for await (const { type, object } of events) {
      if (watching.signal.aborted) return
      const resourceVersion = object.metadata.resourceVersion ?? position
      advance(resourceVersion)
      if (type === 'BOOKMARK') sink.bookmark(resourceVersion)
      else sink.apply(type, object, resourceVersion)
      if (++seen > 1) continue
      backoff.reset()
      stuck.clear()
    }
    if (watching.signal.aborted) return
    // Back off if the server ends watches immediately after accepting them.
    if (seen === 0 && clock.monotonic() - openedAt < 1000) await sleep(clock, backoff.next(), signal)
    else backoff.reset()
  }

  return {
    async run() {
      while (!signal.aborted)
        try {
          if (relistWanted) await list()
          await watch()
        } catch (error) {
          if (signal.aborted) break
          const wasInterrupted = watching?.signal.aborted && relistWanted
          watching = undefined
          if (wasInterrupted) continue
          stuck.failed(error)
          if (isExpired(error)) relistWanted = true
          else log.debug('watch broken', { resource: resource.resource, position, error: messageOf(error) })
          await sleep(clock, backoff.next(), signal).catch(() => undefined)
        }
      stuck.clear()
    },
    relist() {
      relistWanted = true
      watching?.abort(new Error('relist'))
    },
    position: () => position,
  }
}

/** Asserts invariant 1 for a step from one position to the next. */
function checkReflector(position: string, next: string): void {
  assert(compareResourceVersions(position, next) <= 0, `a watch never goes back: from ${position} to ${next}`)
}
