/**
 * Clients that list in pages and then watch. After a disconnect, they resume from the last version that they saw. All events since one list
 * are checked as a single watch, so that a gap or a duplicate between two connections is found.
 */
import { sleep } from '../../base/clock.js'
import type { Random } from '../../base/random.js'
import type { Client } from '../../kubernetes/client/client.js'
import type { ApiObject } from '../../kubernetes/client/resources.js'
import { isExpired } from '../../kubernetes/client/status-error.js'
import type { WatchBatch } from '../verdicts/history.js'
import {
  checkObjectWatches,
  type ObjectChange,
  type ObjectVersion,
  type ObjectWatch,
  type ObjectWatchEvent,
} from '../verdicts/invariants/object-watch.js'
import type { Violation } from '../verdicts/invariants/violation.js'
import type { Arena } from './arena.js'
import type { ContestedKind } from './kinds.js'
import { listPages, requestTimeoutMs } from './requests.js'

interface Watcher {
  readonly name: string
  connect(): Client
  /** Chooses the pause before the next connection, and its duration. Without `forMs`, a connection lasts until the server ends it. */
  nextConnection(): Connection
}

interface Connection {
  readonly afterMs: number
  readonly forMs?: number
  readonly timeoutSeconds?: number
}

/** A connection that ends just after a bookmark, which the server sends two seconds before the watch's timeout. */
const untilBookmark = { timeoutSeconds: 3, forMs: 1_300 }

/** A watcher lists again after this many connections or events. */
const perList = { connections: 8, events: 10_000 }
/**
 * How many recent changes and finished watches are kept, which bounds the memory of a long run. A watch is checked before it is dropped.
 */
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
  /** The version of each watcher's last event. A list or a bookmark does not count, because it does not show that events arrive. */
  readonly #lastEvents = new Map<string, number>()

  constructor(arena: Arena, kind: ContestedKind) {
    this.#arena = arena
    this.#kind = kind
  }

  /** The watchers that have had no event with this version or a later one. */
  silentSince(version: number): string[] {
    return [...this.#lastEvents].filter(([, last]) => last < version).map(([name]) => name)
  }

  /** Records a change. Every watch that advances past the change's resourceVersion must have delivered it. */
  changed(change: ObjectChange): void {
    if (this.#changes.push(change) > 2 * keptMax.changes) this.#changes.splice(0, keptMax.changes)
  }

  versionOf(object: ApiObject): ObjectVersion {
    const { namespace = '', name, uid = '', resourceVersion = '' } = object.metadata
    return { namespace, name, uid, resourceVersion, value: this.#kind.readValue(object) }
  }

  violations(): Violation[] {
    return [...this.#violations, ...this.#check([...this.#watches, ...this.#open])]
  }

  /** Runs a watcher that often disconnects, and resumes on any API server. */
  run(name: string, random: Random): Promise<void> {
    const { connect, pauseMs } = this.#arena
    const nextConnection = () => ({
      afterMs: random.between(1, pauseMs),
      ...(random.chance(0.25) ? untilBookmark : { forMs: random.between(pauseMs, 6 * pauseMs) }),
    })
    return this.#run({ name, connect, nextConnection })
  }

  /** Runs a watcher that stays connected, as an informer does. Only this kind of watcher exposes a connection that has gone silent. */
  runSteadily(name: string, connect: () => Client): Promise<void> {
    return this.#run({ name, connect, nextConnection: () => ({ afterMs: this.#arena.pauseMs }) })
  }

  /** Resolves when the arena's signal aborts. */
  async #run(watcher: Watcher): Promise<void> {
    const { clock, signal, pauseMs } = this.#arena
    this.#lastEvents.set(watcher.name, 0)
    // A list fails while the API server is down, and a watch expires when the server has restarted.
    while (!signal.aborted) await this.#listAndWatch(watcher).catch(() => sleep(clock, pauseMs))
  }

  async #listAndWatch(watcher: Watcher): Promise<void> {
    const { clock, namespace, signal } = this.#arena
    const { resource } = this.#kind
    const { items, resourceVersion } = await listPages(this.#arena, resource, { namespace, signal, timeoutMs: requestTimeoutMs, limit: 4 })
    const list = { resourceVersion, items: items.map((item) => this.versionOf(item)) }
    const batches: WatchBatch<ObjectWatchEvent>[] = []
    const watch = { client: watcher.name, request: { resource: resource.resource, namespace, list }, opened: clock.monotonic(), batches }
    this.#open.add(watch)
    try {
      for (let connection = 0; connection < perList.connections; connection++) {
        const next = watcher.nextConnection()
        await sleep(clock, next.afterMs, signal)
        for await (const event of this.#connect(watcher, batches.at(-1)?.revision ?? Number(resourceVersion), next)) {
          const revision = Number(event.resourceVersion)
          batches.push({ instant: clock.monotonic(), revision, events: [event] })
          if (event.type === 'BOOKMARK') continue
          this.#lastEvents.set(watcher.name, revision)
          this.changed(event)
          if (connection > 0) this.resumedEvents++
          if (batches.length >= perList.events) return
        }
      }
    } finally {
      this.#open.delete(watch)
      if (this.#watches.push(watch) > keptMax.watches) this.#violations.push(...this.#check(this.#watches.splice(0, 1)))
    }
  }

  /** The events of one connection. Throws only if the version has expired. */
  async *#connect({ connect }: Watcher, after: number, { forMs, timeoutSeconds }: Connection): AsyncGenerator<ObjectWatchEvent> {
    const { clock, namespace } = this.#arena
    const disconnect = new AbortController()
    const timer = forMs === undefined ? undefined : clock.after(forMs, () => disconnect.abort())
    const signal = AbortSignal.any([this.#arena.signal, disconnect.signal])
    try {
      const options = {
        namespace,
        signal,
        resourceVersion: String(after),
        allowWatchBookmarks: true,
        ...(timeoutSeconds && { timeoutSeconds }),
      }
      for await (const { type, object } of await connect().watch(this.#kind.resource, options))
        yield type === 'BOOKMARK' ? { type, resourceVersion: object.metadata.resourceVersion ?? '' } : { type, ...this.versionOf(object) }
    } catch (error) {
      if (isExpired(error)) throw error
    } finally {
      timer?.cancel()
    }
  }

  #check(watches: readonly ObjectWatch[]): Violation[] {
    return checkObjectWatches(watches, new Map([[this.#kind.resource.resource, this.#changes]]))
  }
}
