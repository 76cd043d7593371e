/**
 * Deletes Events after --event-ttl, one hour by default. Upstream uses etcd leases. Troupe runs a periodic sweep that deletes expired
 * Events in batches, so the store needs no clock for this.
 */

import { sleep } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import type { Task } from '../../../kernel/activity.js'
import type { Context } from '../../../kernel/context.js'
import type { StoreClient } from '../../../store/client.js'
import type { Compare, Operation } from '../../../store/protocol.js'
import { parseTime } from '../../api/meta/time.js'
import type { StoredItem } from '../watch-cache/stored-item.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import type { StorageOf } from './keys.js'

const events: StorageOf = { storage: 'events', namespaced: true }
const lifetimeMsDefault = 3_600_000
const sweepEveryMs = 60_000
/** Deletes per transaction. etcd allows 128 operations. */
const batchEvents = 100

/** Sweeps until the context's signal is aborted. */
export async function expireEvents(options: {
  readonly context: Context
  readonly store: StoreClient
  readonly watchCache: WatchCache
  readonly lifetimeMs?: number
}): Promise<void> {
  const { context, store, watchCache, lifetimeMs = lifetimeMsDefault } = options
  const { clock, signal, log } = context
  const stored = (): readonly StoredItem[] => watchCache.resource(events).range('', '\uffff')
  const periodMs = Math.min(sweepEveryMs, lifetimeMs)
  let sweepAt = 0
  const nextExpiry = (): Task[] => {
    const oldest = stored().reduce((time, item) => Math.min(time, earliestWriteOf(item)), Number.POSITIVE_INFINITY)
    const inMs = Math.max(0, Math.floor(sweepAt - clock.monotonic()), oldest + lifetimeMs - clock.now())
    return Number.isFinite(inMs) ? [{ kind: 'expiry', what: 'deleting expired Events', inMs }] : []
  }
  context.activity.declare((_, kinds) => (kinds.includes('expiry') ? nextExpiry() : []), signal)
  while (!signal.aborted) {
    sweepAt = clock.monotonic() + periodMs
    await sleep(clock, periodMs, signal).catch(() => {})
    const old = signal.aborted ? [] : stored().filter((item) => isExpired(item, clock.now() - lifetimeMs))
    try {
      for (let i = 0; i < old.length && !signal.aborted; i += batchEvents) await deleteUnchanged(store, old.slice(i, i + batchEvents))
    } catch (error) {
      if (!(error instanceof CodedError)) throw error
      log.warn('Cannot delete expired Events', { message: messageOf(error) })
    }
  }
}

/** The earliest time at which each Event can have been last written. It saves decoding an Event until it is old enough to expire. */
const lastWrites = new WeakMap<StoredItem, number>()
const creationTime = /"metadata":{[^{}]*?"creationTimestamp":"([^"]*)"/

function earliestWriteOf(item: StoredItem): number {
  const time = lastWrites.get(item) ?? parseTime(creationTime.exec(item.text)?.[1] ?? '') ?? 0
  lastWrites.set(item, time)
  return time
}

function isExpired(item: StoredItem, before: number): boolean {
  if (earliestWriteOf(item) > before) return false
  const time = lastWriteOf(item)
  lastWrites.set(item, time)
  return time <= before
}

/** An Event's TTL counts from its latest timestamp, so an ongoing series does not expire. */
function lastWriteOf({ object }: StoredItem): number {
  const { metadata, lastTimestamp, series } = object as typeof object & { lastTimestamp?: string; series?: { lastObservedTime?: string } }
  const times = [metadata.creationTimestamp, lastTimestamp, series?.lastObservedTime].map((text) => (text ? (parseTime(text) ?? 0) : 0))
  return Math.max(...times)
}

/** Deletes the batch, unless one of its Events has changed. In that case the next sweep retries. */
async function deleteUnchanged(store: StoreClient, items: readonly StoredItem[]): Promise<void> {
  await store.txn({
    compare: items.map(({ key, revision }): Compare => ({ key, target: 'modRevision', is: '=', value: revision })),
    success: items.map(({ key }): Operation => ({ type: 'delete', key })),
    failure: [],
  })
}
