/**
 * Records core/v1 Events, like client-go's record package. Identical events increment a count, many similar ones are merged into "(combined
 * from similar events)", and each object's events are rate limited. Recording never blocks or fails, because events are only informational.
 */
import type { Event, ObjectReference } from '../api/types/core-v1.js'
import { asTimer, sleep } from '../base/clock.js'
import { messageOf } from '../base/errors.js'
import { createRandom } from '../base/random.js'
import type { Context } from '../kernel/context.js'
import { forgetful } from '../kernel/resets.js'
import type { Client } from './client.js'
import { type ApiObject, events } from './resources.js'
import { isNamespaceTerminating, isNotFound, reasonOf } from './status-error.js'
import { formatTime } from './time.js'

/** The defaults of client-go's correlator (tools/record/events_cache.go). */
const similarEventsMax = 10
const similarWindowMs = 600_000
const spamBurst = 25
const spamRefillMs = 300_000
/** The size of each of the correlator's LRU caches. */
const rememberedMax = 4096
/** The maximum number of unsent events. Further ones are dropped. */
const queueEventsMax = 1000
const attemptsMax = 12
const retryDelayMs = 10_000

export interface EventRecorder {
  /** Records an event about `object`. */
  event(object: ApiObject | ObjectReference, type: 'Normal' | 'Warning', reason: string, message: string): void
}

interface Series {
  readonly name: string
  readonly namespace: string
  count: number
  readonly first: number
}

interface Correlator {
  /** Returns the event's series and final message, or undefined if it is rate limited. */
  correlate(
    reference: ObjectReference,
    type: string,
    reason: string,
    message: string,
    now: number,
  ): { series: Series; message: string } | undefined
}

const ordinalsPerMs = 1_000_000

export interface RecorderOptions {
  readonly context: Context
  readonly client: Client
  /** The events' source.component. */
  readonly component: string
  /** The events' source.host, which kubelets set. */
  readonly host?: string
}

export function createEventRecorder({ context, client, component, host }: RecorderOptions): EventRecorder {
  const { clock, log, signal, resets } = context
  const queue: (() => Promise<void>)[] = []
  let dropped = 0
  let wake: (() => void) | undefined
  // Two components can record an event for one object in the same millisecond, so they must not count from the same number.
  const firstOrdinal = createRandom(`${component}/${host}`).below(ordinalsPerMs)
  const correlator = forgetful(resets, () => createCorrelator(firstOrdinal))
  /** Ends the wait before a retry. */
  let giveUp: AbortController | undefined
  const dropAll = (): void => {
    queue.length = 0
    giveUp?.abort()
    wake?.()
  }
  resets?.onPhase(dropAll, signal)

  async function send(event: Event, series: Series): Promise<void> {
    const began = resets?.state.resets
    const isObsolete = (): boolean => signal.aborted || resets?.state.resets !== began
    for (let attempt = 1; attempt <= attemptsMax && !isObsolete(); attempt++)
      try {
        if (series.count > 1)
          try {
            const { count, lastTimestamp, message } = event
            await client.patch(events, series.name, 'strategic', { count, lastTimestamp, message }, { namespace: series.namespace, signal })
            return
          } catch (error) {
            if (!isNotFound(error)) throw error
          }
        if (!isObsolete()) await client.create(events, event, { signal })
        return
      } catch (error) {
        if (isObsolete()) return
        // A Status means that the server rejected the event. Retry only if there was no response.
        if (reasonOf(error) !== undefined) {
          if (!isNamespaceTerminating(error)) log.debug('event refused', { event: event.metadata.name, error: messageOf(error) })
          return
        }
        giveUp = new AbortController()
        await sleep(clock, retryDelayMs, giveUp.signal, asTimer('retrying to send an Event')).catch(() => undefined)
      }
  }
  signal.addEventListener('abort', dropAll, { once: true })
  context.spawn('events', async () => {
    while (!signal.aborted) {
      if (dropped > 0 && queue.length < queueEventsMax / 2) {
        log.warn('Events were dropped because their queue was full', { count: dropped })
        dropped = 0
      }
      const next = queue.shift()
      if (next) await next()
      else
        await new Promise<void>((resolve) => {
          wake = resolve
        })
    }
  })
  return {
    event(object, type, reason, message) {
      if (resets && resets.state.phase !== 'running') return
      const now = clock.now()
      const reference = 'metadata' in object ? referenceTo(object) : object
      const found = correlator().correlate(reference, type, reason, message, now)
      if (!found) return
      if (queue.length >= queueEventsMax) return void dropped++
      const { series } = found
      const event: Event = {
        apiVersion: 'v1',
        kind: 'Event',
        metadata: { name: series.name, namespace: series.namespace },
        involvedObject: reference,
        reason,
        message: found.message,
        source: { component, ...(host === undefined ? {} : { host }) },
        firstTimestamp: formatTime(series.first),
        lastTimestamp: formatTime(now),
        count: series.count,
        type,
        reportingComponent: component,
        reportingInstance: host ?? '',
      }
      const at = { ...series }
      queue.push(() => send(event, at))
      wake?.()
    },
  }
}

/** Returns an ObjectReference to `object`, for events and targetRefs. */
export function referenceTo({ apiVersion, kind, metadata }: ApiObject): ObjectReference {
  return {
    kind,
    ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
    name: metadata.name,
    ...(metadata.uid === undefined ? {} : { uid: metadata.uid }),
    apiVersion,
    ...(metadata.resourceVersion === undefined ? {} : { resourceVersion: metadata.resourceVersion }),
  }
}

function createCorrelator(firstOrdinal: number): Correlator {
  const series = new Map<string, Series>()
  const similar = new Map<string, { messages: Set<string>; at: number }>()
  const buckets = new Map<string, { tokens: number; at: number }>()
  let ordinal = firstOrdinal

  const muted = (object: string, now: number): boolean => {
    const bucket = buckets.get(object) ?? { tokens: spamBurst, at: now }
    bucket.tokens = Math.min(spamBurst, bucket.tokens + (now - bucket.at) / spamRefillMs)
    bucket.at = now
    remember(buckets, object, bucket)
    if (bucket.tokens < 1) return true
    bucket.tokens--
    return false
  }
  return {
    correlate(reference, type, reason, message, now) {
      const object = [reference.kind, reference.namespace, reference.name, reference.uid, reference.apiVersion, reference.fieldPath].join(
        '/',
      )
      const alike = [object, type, reason].join('/')
      const group = similar.get(alike)
      const messages = group && now - group.at <= similarWindowMs ? group.messages : new Set<string>()
      messages.add(message)
      remember(similar, alike, { messages, at: now })
      const combined = messages.size >= similarEventsMax
      if (combined) for (const oldest of messages) if (messages.size > similarEventsMax) messages.delete(oldest)
      const text = combined ? `(combined from similar events): ${message}` : message
      const key = combined ? alike : `${alike}/${message}`
      const known = series.get(key)
      const one: Series = known ?? {
        // As in client-go: the object's name and the time in hexadecimal nanoseconds. The ordinal keeps names unique.
        name: `${reference.name}.${(BigInt(now) * 1_000_000n + BigInt(ordinal++ % ordinalsPerMs)).toString(16)}`,
        namespace: reference.namespace || 'default',
        count: 0,
        first: now,
      }
      one.count++
      remember(series, key, one)
      return muted(object, now) ? undefined : { series: one, message: text }
    },
  }
}

/** Inserts `value` as the most recent entry, and evicts the oldest beyond the limit. */
function remember<V>(map: Map<string, V>, key: string, value: V): void {
  map.delete(key)
  map.set(key, value)
  for (const oldest of map.keys()) {
    if (map.size <= rememberedMax) break
    map.delete(oldest)
  }
}
