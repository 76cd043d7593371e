/**
 * Clients that list in pages and then watch. They often disconnect, and resume on any API server from the last version that they saw. The
 * events since one list are checked as one watch, so a gap or a duplicate between two connections is found.
 */
import { sleep } from '../../base/clock.js'
import type { Random } from '../../base/random.js'
import type { ApiObject } from '../../client/resources.js'
import { isExpired } from '../../client/status-error.js'
import type { WatchBatch } from '../history.js'
import {
  checkObjectWatches,
  type ObjectChange,
  type ObjectVersion,
  type ObjectWatch,
  type ObjectWatchEvent,
} from '../invariants/object-watch.js'
import type { Violation } from '../invariants/violation.js'
import type { Arena } from './arena.js'
import type { ContestedKind } from './kinds.js'
import { listPages, requestTimeoutMs } from './requests.js'

const connectionsPerList = 8
/** The newest changes and watches that are kept. Older watches are checked first, so that a long run needs no more memory. */
const keptMax = { changes: 20_000, watches: 8 }

export class Watchers {
  /** The number of events that arrived on a resumed connection. */
  resumedEvents = 0
  readonly #arena: Arena
  readonly #kind: ContestedKind
  readonly #watches: ObjectWatch[] = []
  readonly #open = new Set<ObjectWatch>()
  readonly #changes: ObjectChange[] = []
  readonly #violations: Violation[] = []
  /** The version up to which each watcher knows the objects. */
  readonly #positions = new Map<string, number>()
  #newest = 0

  constructor(arena: Arena, kind: ContestedKind) {
    this.#arena = arena
    this.#kind = kind
  }

  /** Whether every watcher has got as far as the newest known change. */
  get hasCaughtUp(): boolean {
    return [...this.#positions.values()].every((position) => position >= this.#newest)
  }

  /** Records a change that every watch which passes its version must deliver. */
  changed(change: ObjectChange): void {
    this.#newest = Math.max(this.#newest, Number(change.resourceVersion))
    if (this.#changes.push(change) > 2 * keptMax.changes) this.#changes.splice(0, keptMax.changes)
  }

  versionOf(object: ApiObject): ObjectVersion {
    const { namespace = '', name, uid = '', resourceVersion = '' } = object.metadata
    return { namespace, name, uid, resourceVersion, value: this.#kind.readValue(object) }
  }

  violations(): Violation[] {
    return [...this.#violations, ...this.#check([...this.#watches, ...this.#open])]
  }

  /** Runs one watcher until the arena's signal aborts. */
  async run(client: string, random: Random): Promise<void> {
    const { clock, signal, pauseMs } = this.#arena
    this.#positions.set(client, 0)
    // A list fails while the API server is down, and a watch expires when the server has restarted.
    while (!signal.aborted) await this.#listAndWatch(client, random).catch(() => sleep(clock, pauseMs))
  }

  async #listAndWatch(client: string, random: Random): Promise<void> {
    const { clock, namespace, signal, pauseMs } = this.#arena
    const { resource } = this.#kind
    const { items, resourceVersion } = await listPages(this.#arena, resource, { namespace, signal, timeoutMs: requestTimeoutMs, limit: 4 })
    this.#positions.set(client, Number(resourceVersion))
    const list = { resourceVersion, items: items.map((item) => this.versionOf(item)) }
    const batches: WatchBatch<ObjectWatchEvent>[] = []
    const watch = { client, request: { resource: resource.resource, namespace, list }, opened: clock.monotonic(), batches }
    this.#open.add(watch)
    try {
      for (let connection = 0; connection < connectionsPerList; connection++) {
        await sleep(clock, random.between(1, pauseMs), signal)
        for await (const event of this.#connect(this.#positions.get(client) ?? 0, random.between(pauseMs, 6 * pauseMs))) {
          const revision = Number(event.resourceVersion)
          batches.push({ instant: clock.monotonic(), revision, events: [event] })
          this.#positions.set(client, revision)
          if (event.type === 'BOOKMARK') continue
          this.changed(event)
          if (connection > 0) this.resumedEvents++
        }
      }
    } finally {
      this.#open.delete(watch)
      if (this.#watches.push(watch) > keptMax.watches) this.#violations.push(...this.#check(this.#watches.splice(0, 1)))
    }
  }

  /** The events of one connection. Throws only if the version has expired. */
  async *#connect(after: number, forMs: number): AsyncGenerator<ObjectWatchEvent> {
    const { clock, namespace, connect } = this.#arena
    const disconnect = new AbortController()
    const timer = clock.after(forMs, () => disconnect.abort())
    const signal = AbortSignal.any([this.#arena.signal, disconnect.signal])
    try {
      const options = { namespace, signal, resourceVersion: String(after), allowWatchBookmarks: true }
      for await (const { type, object } of await connect().watch(this.#kind.resource, options))
        yield type === 'BOOKMARK' ? { type, resourceVersion: object.metadata.resourceVersion ?? '' } : { type, ...this.versionOf(object) }
    } catch (error) {
      if (isExpired(error)) throw error
    } finally {
      timer.cancel()
    }
  }

  #check(watches: readonly ObjectWatch[]): Violation[] {
    return checkObjectWatches(watches, new Map([[this.#kind.resource.resource, this.#changes]]))
  }
}
