/**
 * A reflector keeps a sink in sync with a collection: it lists, then watches from the list's resourceVersion, indefinitely. Modelled on
 * client-go's tools/cache/reflector.go. Its position is the resourceVersion up to which the sink is complete.
 *
 * Invariants:
 * 1. Between two lists, the position never decreases (checkOrder).
 * 2. Every list is linearizable, so it includes all writes that completed before it started.
 * 3. No event is applied before the first list.
 *
 * Events and bookmarks advance the position. A watch that ends or breaks is resumed from the position. 410 Gone means that the server has
 * discarded the changes after it, and causes a relist. Every failure is followed by a jittered backoff, because many clients fail at the
 * same moment.
 *
 * With an interest (listed-interest.ts), the sink holds only the objects that it includes. To cover a new term, the reflector stops its
 * watch and lists again with a wider interest. A watch always has the interest of the list that it continues.
 */

import { assert, InvariantError } from '../../base/assert.js'
import { asHeartbeat, type Clock, sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Logger } from '../../base/log.js'
import { bugFieldOf } from '../../base/programming-error.js'
import type { Random } from '../../base/random.js'
import type { CacheGoals, Task } from '../../kernel/activity.js'
import type { Context } from '../../kernel/context.js'
import { covers, type Interest, type InterestTerm, termOf } from '../api/meta/interest.js'
import { resourceKeyOf } from '../api/meta/object.js'
import { type Backoff, createBackoff } from './backoff.js'
import { type Client, interestOption, type ListOptions } from './client.js'
import { ListedInterest } from './listed-interest.js'
import { type ApiObject, compareResourceVersions, type ResourceType } from './resources.js'
import { isExpired, reasonOf } from './status-error.js'
import { createStuckReport, type StuckReport } from './stuck-report.js'

/** The page size of a list. For actors, the server also limits a page's bytes. */
const pageItems = 500
/** A watch's timeout is between this many seconds and twice as many (minWatchTimeout in reflector.go). */
const watchSecondsMin = 300
/** After this many error responses in a row, the barrier no longer waits for the cache, and reports the next attempt as a timer. */
const refusalsAwaited = 3
/** A watch that stays open for this long has worked, even if it had no event. */
const healthyWatchMs = 1_000

export interface ReflectorSink<T extends ApiObject> {
  /** Called before each list request. */
  listing(): void
  /** Replaces the contents with the complete collection at `resourceVersion`. `isWidening` is set if cover() asked for the list. */
  replace(items: readonly T[], resourceVersion: string, isWidening: boolean): void
  apply(type: 'ADDED' | 'MODIFIED' | 'DELETED', object: T, resourceVersion: string): void
  bookmark(resourceVersion: string): void
  /** Required with an interest. Called in place of apply() when the interest excludes the object's new version. */
  leave?(object: T, resourceVersion: string): void
}

export interface ReflectorOptions<T extends ApiObject> {
  readonly client: Client
  readonly resource: ResourceType<T>
  readonly select?: Pick<ListOptions, 'namespace' | 'labelSelector' | 'fieldSelector' | 'metadataOnly'>
  /** Returns terms to add to the interest. Called before each list. */
  readonly interest?: (() => readonly InterestTerm[]) | undefined
  readonly sink: ReflectorSink<T>
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
  /** Context.problem: called while listing or watching keeps failing, and with undefined afterwards. */
  readonly problem?: ((key: string, message: string | undefined) => void) | undefined
  /** The actor that reports this cache to the barrier. Absent for a cache of another cluster. */
  readonly actor?: Pick<Context, 'activity' | 'resets'> | undefined
  /** Stops the reflector. */
  readonly signal: AbortSignal
}

export interface Reflector {
  /** Lists and watches. Resolves after the signal is aborted. Rejects only if an assertion fails, also one of the sink. */
  run(): Promise<void>
  /** Starts a new list, even if one is already in progress. */
  relist(): void
  /** Returns the position, or '' before the first list. */
  position(): string
  /** Adds a term to the interest. Resolves when the sink has its objects. Returns undefined if it has them already. */
  cover(term: InterestTerm): Promise<void> | undefined
  /** Whether the interest that was listed last excludes this version of an object. */
  excludes(object: Pick<ApiObject, 'metadata'>): boolean
}

export function createReflector<T extends ApiObject>(options: ReflectorOptions<T>): Reflector {
  return new ListWatcher(options)
}

class ListWatcher<T extends ApiObject> implements Reflector {
  readonly #options: ReflectorOptions<T>
  readonly #name: string
  readonly #backoff: Backoff
  readonly #stuck: StuckReport
  readonly #interest: ListedInterest | undefined
  #position = ''
  /** The sink has every event up to this revision. An event does not prove that of its own revision, which may have several. */
  #completeThrough = -1
  #watching: AbortController | undefined
  #relistWanted = true
  #refusals = 0
  /** Set during the backoff after a failure. */
  #retry: { readonly at: number; readonly skip: AbortController } | undefined

  constructor(options: ReflectorOptions<T>) {
    const { resource, select = {}, clock, random } = options
    const name = [resource.resource, resource.group].filter(Boolean).join('.')
    const key = ['informer', name, select.namespace, select.labelSelector, select.fieldSelector].filter(Boolean).join(' ')
    this.#options = options
    this.#name = name
    this.#interest = options.interest && new ListedInterest(options.interest)
    // With jitter, a server that has returned is found within 30 s.
    this.#backoff = createBackoff(random, { firstMs: 20, maxMs: 15_000 })
    this.#stuck = createStuckReport(clock, (cause) => options.problem?.(key, cause && `Cannot list and watch ${name}: ${cause}`))
  }

  async run(): Promise<void> {
    const { resource, signal, actor } = this.#options
    const interrupt = (): void => {
      this.#watching?.abort(signal.reason)
      this.#retry?.skip.abort()
    }
    signal.addEventListener('abort', interrupt, { once: true })
    actor?.activity.declare((goals) => this.#tasks(goals), signal)
    actor?.activity.declare(() => [{ kind: 'watch', what: resourceKeyOf(resource) }], signal)
    // A reset may have removed the cause of the failures.
    actor?.resets.onPhase((phase) => phase !== 'running' && this.#forgetFailures(), signal)
    while (!signal.aborted)
      try {
        assert(!this.#retry, 'no request is sent during a backoff')
        if (this.#needsList) await this.#list()
        else await this.#watch()
      } catch (error) {
        if (signal.aborted) break
        if (error instanceof InvariantError) throw error
        const wasInterrupted = this.#watching?.signal.aborted && this.#needsList
        this.#watching = undefined
        if (wasInterrupted) continue
        this.#stuck.failed(error)
        this.#refusals = reasonOf(error) === undefined ? 0 : this.#refusals + 1
        // A restarted server refuses the old position. The outage is then over, so its backoff must not delay the list.
        if (isExpired(error) && this.#refusals === 1) this.#backoff.reset()
        if (isExpired(error)) this.#relistWanted = true
        else this.#logFailure(error)
        await this.#backOff()
      }
    this.#stuck.clear()
  }

  relist(): void {
    this.#relistWanted = true
    this.#watching?.abort(new Error('relist'))
  }

  position(): string {
    return this.#position
  }

  cover(term: InterestTerm): Promise<void> | undefined {
    const listed = this.#interest?.covering(term)
    if (listed) this.#watching?.abort(new Error('wider interest'))
    return listed
  }

  excludes(object: Pick<ApiObject, 'metadata'>): boolean {
    return this.#interest?.includes(object) === false
  }

  get #needsList(): boolean {
    return this.#relistWanted || this.#interest?.isAwaited === true
  }

  /** A resource without a goal is not in the cluster's store: it is no longer served, or an extension server has it. */
  #tasks(goals: CacheGoals): Task[] {
    const { resource, clock } = this.#options
    if (this.#completeThrough >= (goals[resourceKeyOf(resource)] ?? -1)) return []
    if (!this.#retry || this.#refusals < refusalsAwaited) return [{ kind: 'cache', what: `updating its cache of ${this.#name}` }]
    return [{ kind: 'timer', what: `retrying to watch ${this.#name}`, inMs: Math.max(0, Math.ceil(this.#retry.at - clock.monotonic())) }]
  }

  #logFailure(error: unknown): void {
    const { resource, log } = this.#options
    const bug = bugFieldOf(error)
    const level = bug.programmingError ? 'error' : 'debug'
    log[level]('watch broken', { resource: resource.resource, position: this.#position, error: messageOf(error), ...bug })
  }

  #forgetFailures(): void {
    this.#refusals = 0
    this.#backoff.reset()
    this.#retry?.skip.abort()
  }

  async #backOff(): Promise<void> {
    const { clock } = this.#options
    const delayMs = this.#backoff.next()
    this.#retry = { at: clock.monotonic() + delayMs, skip: new AbortController() }
    // #tasks() reports this wait if the cache is behind.
    await sleep(clock, delayMs, this.#retry.skip.signal, asHeartbeat).catch(() => undefined)
    this.#retry = undefined
  }

  async #list(): Promise<void> {
    const { sink } = this.#options
    this.#relistWanted = false
    try {
      sink.listing()
      const isWidening = this.#interest?.isAwaited === true
      const interest = this.#interest?.next()
      const { items, resourceVersion } = await this.#readPages(interest)
      if (interest) this.#interest?.listed(interest)
      assert(this.#interest?.current === interest, 'a watch continues with the interest of its list')
      this.#position = resourceVersion
      this.#completeThrough = Number(resourceVersion) || 0
      sink.replace(items, resourceVersion, isWidening)
    } catch (error) {
      // The list failed, so there is no position to watch from.
      this.#relistWanted = true
      throw error
    }
  }

  async #readPages(interest: Interest | undefined): Promise<{ items: T[]; resourceVersion: string }> {
    const { client, resource, select, signal } = this.#options
    // If all terms name the same namespace, list only that one, so that the server scans fewer keys.
    const namespace = interest?.every((term) => term.namespace === interest[0]?.namespace) && interest[0]?.namespace
    const options = { ...(namespace && { namespace }), ...select, [interestOption]: interest, limit: pageItems, signal }
    const items: T[] = []
    for (let token = ''; ;) {
      const page = await client.list(resource, token ? { ...options, continue: token } : options)
      for (const item of page.items) {
        delete item.metadata.managedFields
        if (!interest || covers(interest, termOf(item.metadata))) items.push(item)
      }
      token = page.continue
      if (token === '') return { items, resourceVersion: page.resourceVersion }
    }
  }

  #apply(type: 'ADDED' | 'MODIFIED' | 'DELETED', object: T, resourceVersion: string): void {
    const { sink } = this.#options
    if (type !== 'DELETED' && this.excludes(object)) sink.leave?.(object, resourceVersion)
    else sink.apply(type, object, resourceVersion)
  }

  async #watch(): Promise<void> {
    const { client, resource, select, sink, clock, random } = this.#options
    this.#watching = new AbortController()
    const { signal } = this.#watching
    const events = await client.watch(resource, {
      ...select,
      ...(this.#interest && { [interestOption]: this.#interest.current }),
      resourceVersion: this.#position,
      allowWatchBookmarks: true,
      omitManagedFields: true,
      timeoutSeconds: watchSecondsMin + random.below(watchSecondsMin),
      signal,
    })
    this.#stuck.watchOpened()
    const openedAt = clock.monotonic()
    let seen = 0
    const hasLasted = (): boolean => clock.monotonic() - openedAt >= healthyWatchMs
    try {
      for await (const { type, object } of events) {
        if (signal.aborted) return
        const resourceVersion = object.metadata.resourceVersion ?? this.#position
        checkOrder(this.#position, resourceVersion)
        this.#position = resourceVersion
        this.#completeThrough = (Number(resourceVersion) || 0) - (type === 'BOOKMARK' ? 0 : 1)
        if (type === 'BOOKMARK') sink.bookmark(resourceVersion)
        else this.#apply(type, object, resourceVersion)
        if (++seen > 1) continue
        this.#forgetFailures()
        this.#stuck.clear()
      }
    } finally {
      if (hasLasted()) this.#backoff.reset()
    }
    if (signal.aborted) return
    // Back off if the server ends watches immediately after accepting them.
    if (seen === 0 && !hasLasted()) await this.#backOff()
    else this.#forgetFailures()
  }
}

/** Keeps invariant 1. It is no assertion, because the server may be another program. */
function checkOrder(position: string, next: string): void {
  if (compareResourceVersions(position, next) > 0) throw new CodedError('BadMessage', `The watch went back from ${position} to ${next}`)
}

/** The options that a reflector takes from the actor in which it runs. */
export function reflectorEnvironment(context: Context): Omit<ReflectorOptions<ApiObject>, 'client' | 'resource' | 'select' | 'sink'> {
  const { clock, random, log, signal } = context
  return { clock, random, log, signal, actor: context, problem: (key, message) => context.problem(key, message) }
}
