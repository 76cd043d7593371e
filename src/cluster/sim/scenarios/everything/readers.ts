/**
 * Clients that list and watch in every way that the API offers, and keep disconnecting and resuming on any API server. Each list and each
 * event is compared with the commit log when it arrives.
 */
import { readAll } from '../../../../base/bytes.js'
import { sleep } from '../../../../base/clock.js'
import { programmingErrorOf } from '../../../../base/programming-error.js'
import type { Random } from '../../../../base/random.js'
import { clientOf } from '../../../../faults/fault-target.js'
import { namesWithRole } from '../../../../faults/plan/random-faults.js'
import type { Client, ListOptions } from '../../../../kubernetes/client/client.js'
import { type ApiObject, keyOf, pathOf } from '../../../../kubernetes/client/resources.js'
import { isExpired, isNotFound } from '../../../../kubernetes/client/status-error.js'
import type { Transport } from '../../../../kubernetes/client/transport.js'
import { decodeWatch, type WatchEvent } from '../../../../kubernetes/client/watch-stream.js'
import { checkedList, type Listing } from './lists.js'
import { probeReads } from './read-probes.js'
import type { Run } from './run.js'
import { contentDifference, describeView, differenceAt, drawView, isCustom, nextEvent, type View, versionOf } from './views.js'

const connectionsPerList = 5
/** How long a reader waits before its next list, if the store has not changed. */
const idleMs = 2_000

/** What one client has learned from a list and the events since. */
interface Cache {
  readonly view: View
  readonly objects: Map<string, ApiObject>
  /** The resourceVersion from which it resumes. */
  revision: number
  /** How often the store had been restored when the list was sent. */
  readonly restores: number
}

export class Readers {
  readonly #run: Run
  readonly #random: Random
  readonly #stopped = new AbortController()
  readonly #reading: Promise<unknown>
  readonly #counts = { lists: 0, events: 0 }
  /** Copies of the caches from earlier in the run, as if their clients had stopped watching then. finish() resumes some of them. */
  readonly #asleep: Cache[] = []

  constructor(run: Run) {
    this.#run = run
    this.#random = run.sim.context.random.fork('readers')
    const readersCount = run.shape.slice?.controllers.length ? 2 : 3
    this.#reading = Promise.all(Array.from({ length: readersCount }, () => this.#read()))
  }

  /** Stops the readers, and resumes watches from some of the `#asleep` caches. Each must get every event that it missed, or 410 Gone. */
  async finish(): Promise<void> {
    const { sim, log, options } = this.#run
    this.#stopped.abort()
    await this.#reading
    const end = log.revision
    const catchUp = (cache: Cache): Promise<void> =>
      sim.until(`a watch of ${describeView(cache.view)} has caught up`, () =>
        this.#watch(cache, { forMs: 1_300, untilRevision: end }, sim.context.signal).then(
          () => cache.revision >= end,
          // The CRD of a custom resource may have been deleted.
          (error: unknown) => isExpired(error) || (isCustom(cache.view.resource) && isNotFound(error)) || Promise.reject(error),
        ),
      )
    // Resume the six oldest copies, which have missed the most events, and four random others.
    await Promise.all([...this.#asleep.splice(0, 6), ...this.#random.shuffle(this.#asleep).slice(0, 4)].map(catchUp))
    const watchList = (view: View): Promise<unknown> => this.#watchList(view, sim.context.signal)
    await probeReads({ ...this.#run, random: this.#random, transport: () => this.#transport(), watchList })
    const { lists, events } = this.#counts
    options.reporter.measured({
      measured: Math.min(lists, events),
      met: `${lists} lists and ${events} watch events, against the store's history`,
      unmet: 'No list or no watch event reached the readers',
    })
  }

  #transport(): Transport {
    const { faultTarget } = this.#run.sim
    const server = this.#random.pick(namesWithRole(faultTarget.actors(), 'apiserver'))
    return faultTarget.transportTo?.(server) ?? faultTarget.transport
  }

  #connect(): Client {
    return clientOf({ clock: this.#run.sim.context.clock, transport: this.#transport() })
  }

  #fail(invariant: string, { view }: Pick<Cache, 'view'>, message: string): void {
    this.#run.fail({ invariant, objects: [describeView(view)], message })
  }

  async #read(): Promise<void> {
    const { sim, log } = this.#run
    const random = this.#random
    const { signal } = this.#stopped
    // Any request may fail under the faults.
    const tolerate = (error: unknown): undefined => void (programmingErrorOf(error) && sim.context.crash(error))
    const pause = (): Promise<void> => sleep(sim.context.clock, random.below(random.pick([10, 300])), signal).catch(tolerate)
    for (; !signal.aborted; await pause()) {
      const { length: changes } = log.objects
      const isIdle = (): boolean => log.objects.length === changes && this.#counts.events > 0 && this.#counts.lists > 0
      const view = drawView(log, random, { hasCustom: true })
      const cache = await (random.chance(0.8) ? this.#list(view) : this.#watchList(view, signal)).catch(tolerate)
      for (let connection = 0; cache && connection < connectionsPerList && !signal.aborted; connection++) {
        const limits = { forMs: random.pick([100, 400, 1_300]), events: random.pick([1, 1, 3, 100]) }
        const before = cache.revision
        if (await this.#watch(cache, limits, signal).then(pause, (error: unknown) => isExpired(error) || tolerate(error))) break
        if (cache.revision > before) this.#asleep.push({ ...cache, objects: new Map(cache.objects) })
        if (isIdle()) break
      }
      if (isIdle()) await sleep(sim.context.clock, idleMs, signal).catch(tolerate)
    }
  }

  async #list(view: View): Promise<Cache> {
    const { log } = this.#run
    const random = this.#random
    const { restores } = log
    const past = random.pick(log.keys.slice(random.pick([-3, -30, -300]))).item.modRevision
    const consistency = random.pick<ListOptions>([
      {},
      {},
      { resourceVersion: '0' },
      { resourceVersion: String(past), resourceVersionMatch: 'NotOlderThan' },
      { resourceVersion: String(past), resourceVersionMatch: 'Exact' },
    ])
    const options = { metadataOnly: random.chance(0.2), signal: this.#stopped.signal, limit: random.pick([0, 0, 2, 7]) }
    const listing: Listing = { view, consistency, options, connect: () => this.#connect(), pauseMs: () => random.below(50) }
    const { revision, items } = await checkedList(this.#run, listing)
    this.#counts.lists++
    return { view, revision, restores, objects: new Map(items.map((item) => [keyOf(item), item])) }
  }

  /** Gets the current objects from a watch with sendInitialEvents, and checks them. The first bookmark marks the end of those objects. */
  async #watchList(view: View, signal: AbortSignal): Promise<Cache | undefined> {
    const { log } = this.#run
    const { restores, revision: latest } = log
    const { namespace, ...selectors } = view.select
    const resourceVersion = this.#random.pick(['', '0', String(latest)])
    const query = { ...selectors, watch: '1', sendInitialEvents: '1', allowWatchBookmarks: '1', resourceVersionMatch: 'NotOlderThan' }
    const path = `${pathOf(view.resource, namespace)}?${new URLSearchParams({ ...query, resourceVersion, timeoutSeconds: '3' })}`
    const { status, chunks } = await this.#transport().open({ method: 'GET', path }, { signal })
    const items: ApiObject[] = []
    if (status !== 200) {
      await readAll(chunks)
      return undefined
    }
    for await (const { type, object } of decodeWatch(chunks)) {
      if (type === 'ADDED') {
        items.push(object)
        continue
      }
      const revision = Number(object.metadata.resourceVersion)
      // A fault may have dropped the bookmark.
      if (!object.metadata.annotations?.['k8s.io/initial-events-end'] || log.restores !== restores) return undefined
      const problem = resourceVersion !== '0' && revision < latest ? `is at revision ${revision}` : differenceAt(log, view, revision, items)
      if (problem) this.#fail('ListMatchesStore', { view }, `a watch's initial state, requested at revision ${latest}, ${problem}`)
      return { view, revision, restores, objects: new Map(items.map((item) => [keyOf(item), item])) }
    }
    return undefined
  }

  /** Runs one watch from the cache's revision, and checks each event. It disconnects when it reaches any of the `limits`. */
  async #watch(cache: Cache, limits: { forMs: number; events?: number; untilRevision?: number }, stopped: AbortSignal): Promise<void> {
    const { events = Number.POSITIVE_INFINITY, untilRevision = Number.POSITIVE_INFINITY } = limits
    const disconnect = new AbortController()
    const timer = this.#run.sim.context.clock.after(limits.forMs, () => disconnect.abort())
    const signal = AbortSignal.any([stopped, disconnect.signal])
    // The server sends a bookmark two seconds before the timeout.
    const options = { ...cache.view.select, signal, resourceVersion: String(cache.revision), allowWatchBookmarks: true, timeoutSeconds: 3 }
    try {
      let count = 0
      for await (const event of await this.#connect().watch(cache.view.resource, { ...options, metadataOnly: this.#random.chance(0.2) })) {
        this.#apply(cache, event)
        if (++count >= events || cache.revision >= untilRevision) return
      }
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      timer.cancel()
      disconnect.abort()
    }
  }

  #apply(cache: Cache, { type, object }: WatchEvent<ApiObject>): void {
    const { log } = this.#run
    const revision = Number(object.metadata.resourceVersion)
    const expected = nextEvent(log, cache.view, cache.revision)
    const text = type === 'BOOKMARK' ? `a bookmark at ${revision}` : `${type} ${versionOf(object)}`
    const isInOrder =
      type === 'BOOKMARK' ? revision >= cache.revision && revision < (expected?.revision ?? log.revision + 1) : text === expected?.text
    if (type === 'DELETED') cache.objects.delete(keyOf(object))
    else if (type !== 'BOOKMARK') cache.objects.set(keyOf(object), object)
    // Events in order keep a correct cache correct, unless a restore has replaced the history that it came from.
    const difference =
      (cache.restores === log.restores ? undefined : differenceAt(log, cache.view, revision, [...cache.objects.values()])) ??
      (expected && type !== 'BOOKMARK' ? contentDifference(cache.view, object, expected.object) : undefined)
    const problem = isInOrder ? difference && `its client then ${difference}` : `the next change was ${expected?.text ?? 'none'}`
    if (problem) this.#fail('WatchMatchesStore', cache, `a watch at revision ${cache.revision} delivered ${text}, but ${problem}`)
    cache.revision = revision
    this.#counts.events++
  }
}
