/**
 * etcd's Watch service, which multiplexes many watches over one gRPC stream. Each is backed by a store watch, whose items are sent in
 * order. If the client stops reading, all its watches pause, and each later resumes from its own position.
 *
 * A progress request is answered only when every watch on the stream has reached the revision that was current when it arrived. (Before
 * 3.4.25 and 3.5.8, etcd answered too early.)
 */
import type { CodedError } from '../../base/errors.js'
import { keyOfBytes } from '../mvcc/key-order.js'
import type { WatchItem, WatchParams } from '../protocol.js'
import type { EtcdCall, Responses, ServiceApi } from './call.js'
import type { Sent } from './codec.js'
import { status, storeCode, toEtcdError } from './errors.js'
import type { Event, WatchCreateRequest, WatchRequest, WatchResponse } from './generated/messages.js'
import { type EtcdServer, keyValueOf } from './server-context.js'

/** Larger responses are fragmented if the client allows it. (etcd uses its maximum request size plus some overhead.) */
const fragmentBytes = 1024 * 1024
/** Unsent responses without events. At this number, requests wait. Periodic progress notifications may add one for each watch. */
const noticesMax = 128

interface OpenWatch {
  /** The revision up to which all events have been sent. */
  reached: number
  readonly notify: boolean
  close(): void
}

export function createWatch(server: EtcdServer): ServiceApi<'etcdserverpb.Watch'> {
  return {
    async 'etcdserverpb.Watch/Watch'(requests, responses, call) {
      const session = new WatchSession(server, responses, call)
      const receive = async (): Promise<void> => {
        for await (const request of requests) await session.receive(request)
      }
      try {
        await Promise.race([receive(), session.failure])
      } finally {
        session.close()
      }
    },
  }
}

let sessions = 0

class WatchSession {
  readonly #server: EtcdServer
  readonly #responses: Responses<Sent<WatchResponse>>
  readonly #call: EtcdCall
  readonly #watches = new Map<number, OpenWatch>()
  readonly #owner = `etcd-watch-${++sessions}`
  /** The revisions of unanswered progress requests. */
  #progressRequests: number[] = []
  readonly #unsentNotices = new Set<Promise<void>>()
  #nextId = 0
  #isClosed = false
  #fail: (error: unknown) => void = () => {}
  /** Rejects when a watch has failed in a way that ends the whole stream. */
  readonly failure: Promise<never>

  constructor(server: EtcdServer, responses: Responses<Sent<WatchResponse>>, call: EtcdCall) {
    this.#server = server
    this.#responses = responses
    this.#call = call
    this.failure = new Promise((_, reject) => {
      this.#fail = reject
    })
    this.failure.catch(() => {})
  }

  /** Resolves when there is room for another request. */
  async receive({ create_request, cancel_request, progress_request }: WatchRequest): Promise<void> {
    if (this.#isClosed) return
    if (create_request) this.#create(create_request)
    else if (cancel_request) this.#cancel(cancel_request.watch_id)
    else if (progress_request) {
      // The response to a later request also satisfies an earlier one.
      if (this.#progressRequests.length >= noticesMax) this.#progressRequests.pop()
      this.#progressRequests.push(this.#server.store.revision)
      this.#server.store.progress(this.#owner)
      this.#sendProgress()
    }
    if (this.#unsentNotices.size >= noticesMax) await Promise.all(this.#unsentNotices)
  }

  close(): void {
    this.#isClosed = true
    for (const watch of this.#watches.values()) watch.close()
    this.#watches.clear()
  }

  #notify(response: Sent<WatchResponse>): void {
    const sent: Promise<void> = this.#responses.send(response).then(() => void this.#unsentNotices.delete(sent))
    this.#unsentNotices.add(sent)
  }

  /** Rejects a create request as etcd does, with a response that is both `created` and `canceled`. */
  #reject(reason: string): void {
    const header = this.#server.header()
    this.#notify({ header, watch_id: -1, created: true, canceled: true, cancel_reason: reason })
  }

  #create(request: WatchCreateRequest): void {
    // An empty key means the smallest possible key.
    const key = request.key.length === 0 ? '\0' : keyOfBytes(request.key)
    const params: WatchParams = {
      key,
      ...(request.range_end.length === 0 ? {} : { end: keyOfBytes(request.range_end) }),
      previous: request.prev_kv,
      without: request.filters.map((filter) => (filter === 0 ? 'put' : 'delete')),
    }
    try {
      this.#server.access.check(this.#call, [params], [])
    } catch (error) {
      const { message, status: code } = toEtcdError(error)
      const name =
        code === status.permissionDenied ? 'PermissionDenied' : code === status.unauthenticated ? 'Unauthenticated' : 'InvalidArgument'
      return this.#reject(`rpc error: code = ${name} desc = ${message}`)
    }
    if (request.range_end.length > 1 && compare(request.key, request.range_end) >= 0) return this.#reject('mvcc: watcher range is empty')
    let id = request.watch_id
    if (id === 0) {
      while (this.#watches.has(this.#nextId)) this.#nextId++
      id = this.#nextId++
    } else if (this.#watches.has(id)) return this.#reject('mvcc: duplicate watch ID provided on the WatchStream')
    const start = request.start_revision > 0 ? request.start_revision : this.#server.store.revision + 1
    this.#notify({ header: this.#server.header(), watch_id: id, created: true })
    this.#open(id, { ...params, startRevision: start }, request)
  }

  #open(id: number, params: WatchParams & { readonly startRevision: number }, request: WatchCreateRequest): void {
    const { store } = this.#server
    let end: () => void = () => {}
    let closed = false
    const watch: OpenWatch = {
      reached: params.startRevision - 1,
      notify: request.progress_notify,
      close: () => {
        closed = true
        end()
      },
    }
    this.#watches.set(id, watch)
    const stream = {
      closed: new Promise<Record<string, never>>((resolve) => {
        end = () => resolve({})
      }),
      send: async (item: WatchItem): Promise<void> => {
        if (closed) return
        await this.#deliver(id, item, request.fragment)
        watch.reached = Math.max(watch.reached, item.revision)
        this.#sendProgress()
      },
      trySend: (item: WatchItem): boolean => {
        if (closed) return false
        watch.reached = Math.max(watch.reached, item.revision)
        const isDue = watch.notify && item.revision >= params.startRevision
        const isSkipped = isDue && this.#unsentNotices.size >= noticesMax + this.#watches.size
        if (isDue && !isSkipped) this.#notify({ header: this.#server.header(item.revision), watch_id: id })
        this.#sendProgress()
        return !isSkipped
      },
      // The store calls this when it has no leader. Only watches that require one fail, and the others resume later.
      close: (error?: unknown): void => {
        if (this.#call.requireLeader) this.#ended(id, watch, error)
      },
    }
    store.watch(params, stream, this.#owner).catch((error: unknown) => this.#ended(id, watch, error))
  }

  async #deliver(id: number, { revision, events }: WatchItem, fragment: boolean): Promise<void> {
    // Skip the store's initial empty item, because `created` was already sent.
    if (events.length === 0) return
    const header = this.#server.header(revision)
    const all = events.map(
      ({ type, item, previous }): Sent<Event> => ({
        type: type === 'put' ? 0 : 1,
        kv: keyValueOf(item),
        ...(previous ? { prev_kv: keyValueOf(previous) } : {}),
      }),
    )
    const parts = fragment ? fragments(all) : [all]
    for (const [i, part] of parts.entries())
      await this.#responses.send({ header, watch_id: id, events: part, ...(i < parts.length - 1 ? { fragment: true } : {}) })
  }

  #cancel(id: number): void {
    const watch = this.#watches.get(id)
    if (!watch) return
    this.#watches.delete(id)
    watch.close()
    this.#notify({ header: this.#server.header(), watch_id: id, canceled: true })
    this.#sendProgress()
  }

  /** Handles a failed store watch. Compaction cancels only that watch, and any other error ends the stream. */
  #ended(id: number, watch: OpenWatch, error: unknown): void {
    if (this.#watches.get(id) !== watch) return
    if (storeCode(error) === 'Compacted') {
      this.#watches.delete(id)
      const details = (error as CodedError).details as { readonly compactRevision: number }
      this.#notify({ header: this.#server.header(), watch_id: id, canceled: true, compact_revision: details.compactRevision })
      return
    }
    this.#fail(toEtcdError(error))
  }

  #sendProgress(): void {
    if (this.#progressRequests.length === 0) return
    const reached = Math.min(...[...this.#watches.values()].map((watch) => watch.reached))
    const due = this.#progressRequests.filter((revision) => revision <= reached)
    if (due.length === 0) return
    this.#progressRequests = this.#progressRequests.filter((revision) => revision > reached)
    for (const revision of due) this.#notify({ header: this.#server.header(revision), watch_id: -1 })
  }
}

function fragments(events: readonly Sent<Event>[]): Sent<Event>[][] {
  const parts: Sent<Event>[][] = [[]]
  let bytes = 0
  for (const event of events) {
    const size = (event.kv?.value?.length ?? 0) + (event.kv?.key?.length ?? 0) + (event.prev_kv?.value?.length ?? 0) + 64
    if (bytes > 0 && bytes + size > fragmentBytes) {
      parts.push([])
      bytes = 0
    }
    parts.at(-1)?.push(event)
    bytes += size
  }
  return parts
}

function compare(a: Uint8Array, b: Uint8Array): number {
  for (let i = 0; i < Math.min(a.length, b.length); i++) if (a[i] !== b[i]) return (a[i] as number) - (b[i] as number)
  return a.length - b.length
}
