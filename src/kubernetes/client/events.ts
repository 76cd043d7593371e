/**
 * Records core/v1 Events, like client-go's record package. Identical events increment a count, many similar ones are merged into "(combined
 * from similar events)", and each object's events of each type are rate limited. Recording never blocks or fails.
 */

import type { Context } from '../../kernel/context.js'
import { forgetful } from '../../kernel/resets.js'
import { formatTime } from '../api/meta/time.js'
import type { Event, ObjectReference } from '../api/types/core-v1.js'
import type { Client } from './client.js'
import { createEventSender, type EventSender, remember } from './event-sender.js'
import { type ApiObject, events } from './resources.js'

/** The defaults of client-go's correlator (tools/record/events_cache.go). */
const similarEventsMax = 10
const similarWindowMs = 600_000
const spamBurst = 25
const spamRefillMs = 300_000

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

export interface RecorderOptions {
  readonly context: Context
  readonly client: Client
  /** The events' source.component. */
  readonly component: string
  /** The events' source.host, which kubelets set. */
  readonly host?: string
  readonly skipsNormal?: boolean | undefined
}

export function createEventRecorder({ context, client, component, host, skipsNormal }: RecorderOptions): EventRecorder {
  const { clock, signal, resets } = context
  const sender = createEventSender(context, `${component}/${host}`)
  const correlator = forgetful(resets, () => createCorrelator(sender))
  return {
    event(object, type, reason, message) {
      if (!sender.isOpen() || (skipsNormal && type === 'Normal')) return
      const now = clock.now()
      const reference = 'metadata' in object ? referenceTo(object) : object
      const found = correlator().correlate(reference, type, reason, message, now)
      if (!found) return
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
        // client-go leaves these out of a combined event.
        ...(found.message === message && { reportingComponent: component, reportingInstance: host ?? '' }),
      }
      const { name, namespace, count } = series
      const repeat = { count, lastTimestamp: event.lastTimestamp, message: event.message }
      sender.send({
        name,
        patch: count > 1 ? () => client.patch(events, name, 'strategic', repeat, { namespace, signal }) : undefined,
        create: () => client.create(events, event, { signal }),
      })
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

function createCorrelator(sender: EventSender): Correlator {
  const series = new Map<string, Series>()
  const similar = new Map<string, { messages: Set<string>; at: number }>()
  const buckets = new Map<string, { tokens: number; at: number }>()

  const muted = (object: string, now: number): boolean => {
    const bucket = buckets.get(object) ?? { tokens: spamBurst, at: now }
    bucket.tokens = Math.min(spamBurst, bucket.tokens + Math.max(0, now - bucket.at) / spamRefillMs)
    bucket.at = now
    remember(buckets, object, bucket)
    if (bucket.tokens < 1) return true
    bucket.tokens--
    return false
  }
  return {
    correlate(reference, type, reason, message, now) {
      const object = [reference.kind, reference.namespace, reference.name, reference.uid, reference.apiVersion, type].join('/')
      const alike = `${object}/${reason}`
      const group = similar.get(alike)
      const messages = group && now - group.at <= similarWindowMs ? group.messages : new Set<string>()
      messages.add(message)
      remember(similar, alike, { messages, at: now })
      const combined = messages.size >= similarEventsMax
      if (combined) for (const oldest of messages) if (messages.size >= similarEventsMax) messages.delete(oldest)
      const text = combined ? `(combined from similar events): ${message}` : message
      const key = combined ? alike : `${alike}/${reference.fieldPath}/${message}`
      const one: Series = series.get(key) ?? { ...sender.metadataFor(reference), count: 0, first: now }
      one.count++
      remember(series, key, one)
      return muted(object, now) ? undefined : { series: one, message: text }
    },
  }
}
