/**
 * Records events.k8s.io/v1 Events, like client-go's tools/events package, which the scheduler uses. They have an `eventTime` and an
 * `action`, and no `count` or `lastTimestamp`. Events that differ only in their note form a series, whose count is written at the second
 * event, every half hour, and when the series ends. There is no rate limit.
 */

import { asCheck, type Timer } from '../../base/clock.js'
import type { Context } from '../../kernel/context.js'
import { forgetful } from '../../kernel/resets.js'
import { formatMicroTime } from '../api/meta/time.js'
import type { Event } from '../api/types/events-v1.js'
import type { Client } from './client.js'
import { createEventSender, remember } from './event-sender.js'
import { referenceTo } from './events.js'
import { type ApiObject, keyOf, resourceType } from './resources.js'

const events = resourceType<Event>('events.k8s.io/v1', 'events', 'Event')
/** A series ends after this long without an event. */
const finishMs = 360_000
const refreshMs = 1_800_000

export interface Occurrence {
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly action: string
  readonly note: string
  /** A second object that was involved, such as the pod that preempted this one. */
  readonly related?: ApiObject
}

export interface SeriesRecorder {
  event(regarding: ApiObject, occurrence: Occurrence): void
}

interface Series {
  readonly event: Event
  count: number
  lastAt: number
  writtenAt: number
  /** Pending while the stored count is behind. */
  flush?: Timer | undefined
}

export function createSeriesRecorder(context: Context, client: Client, controller: string, skipsNormal = false): SeriesRecorder {
  const { clock, signal } = context
  const sender = createEventSender(context, controller)
  const known = forgetful(context.resets, () => new Map<string, Series>())

  function write(one: Series): void {
    const { event, count } = one
    const { name = '', namespace = '' } = event.metadata
    const repeats = count > 1 ? { series: { count, lastObservedTime: formatMicroTime(one.lastAt) } } : undefined
    one.writtenAt = clock.now()
    sender.send({
      name,
      patch: repeats && (() => client.patch(events, name, 'strategic', repeats, { namespace, signal })),
      create: () => client.create(events, { ...event, ...repeats }, { signal }),
    })
  }
  function writeLater(one: Series): void {
    const all = known()
    const flush = (): void => {
      if (!signal.aborted && known() === all) write(one)
    }
    one.flush?.cancel()
    one.flush = clock.after(
      Math.min(finishMs, one.writtenAt + refreshMs - clock.now()),
      flush,
      asCheck(`updating the count of Event ${keyOf(one.event)}`),
    )
  }
  return {
    event(object, { related: other, ...occurrence }) {
      if (!sender.isOpen() || (skipsNormal && occurrence.type === 'Normal')) return
      const now = clock.now()
      const regarding = referenceTo(object)
      const related = other && referenceTo(other)
      const key = [occurrence.type, occurrence.reason, occurrence.action, regarding.uid, regarding.resourceVersion, related?.uid].join('/')
      let one = known().get(key)
      if (!one || now - one.lastAt > finishMs) {
        const event: Event = {
          apiVersion: 'events.k8s.io/v1',
          kind: 'Event',
          metadata: sender.metadataFor(regarding),
          eventTime: formatMicroTime(now),
          reportingController: controller,
          // Upstream appends the name of its host.
          reportingInstance: `${controller}-troupe`,
          regarding,
          ...(related ? { related } : {}),
          ...occurrence,
        }
        one = { event, count: 0, lastAt: now, writtenAt: now }
      }
      one.count++
      one.lastAt = now
      remember(known(), key, one)
      if (one.count <= 2) write(one)
      else writeLater(one)
    },
  }
}
