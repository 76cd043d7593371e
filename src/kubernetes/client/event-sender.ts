/** What both event recorders share: names, bounded memory, and a queue that sends in the background and is emptied by a reset. */

import { asTimer, sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { createRandom } from '../../base/random.js'
import type { Context } from '../../kernel/context.js'
import { forgetful } from '../../kernel/resets.js'
import type { ObjectReference } from '../api/types/core-v1.js'
import { isNamespaceTerminating, isNotFound, reasonOf } from './status-error.js'

/** The size of each of client-go's LRU caches. */
const rememberedMax = 4096
/** The maximum number of unsent events. Further ones are dropped. */
const queueEventsMax = 1000
const attemptsMax = 12
const retryDelayMs = 10_000
const ordinalsPerMs = 1_000_000
const subdomain = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/

interface EventWrite {
  readonly name: string
  /** Set if the Event was sent before. `create` is then called only if it is gone. */
  readonly patch: (() => Promise<unknown>) | undefined
  readonly create: () => Promise<unknown>
}

export interface EventSender {
  /** False during a reset, when no event is recorded. */
  isOpen(): boolean
  /** Returns the name and namespace for a new Event about the object. */
  metadataFor(reference: ObjectReference): { name: string; namespace: string }
  send(write: EventWrite): void
}

/** `source` identifies the recorder among those of the cluster. */
export function createEventSender(context: Context, source: string): EventSender {
  const { clock, log, signal, resets } = context
  const queue: EventWrite[] = []
  let dropped = 0
  let wake: (() => void) | undefined
  // Two components can record an event for one object in the same millisecond, so they must not count from the same number.
  const ordinals = forgetful(resets, () => ({ next: createRandom(source).below(ordinalsPerMs) }))
  /** Ends the wait before a retry. */
  let giveUp: AbortController | undefined
  const dropAll = (): void => {
    queue.length = 0
    giveUp?.abort()
    wake?.()
  }
  resets.onPhase(dropAll, signal)

  async function write({ name, patch, create }: EventWrite): Promise<void> {
    const began = resets.state.resets
    const isObsolete = (): boolean => signal.aborted || resets.state.resets !== began
    for (let attempt = 1; attempt <= attemptsMax && !isObsolete(); attempt++)
      try {
        if (patch)
          try {
            await patch()
            return
          } catch (error) {
            if (!isNotFound(error)) throw error
          }
        if (!isObsolete()) await create()
        return
      } catch (error) {
        if (isObsolete()) return
        // A Status means that the server rejected the event. Retry only if there was no response.
        if (reasonOf(error) !== undefined) {
          if (!isNamespaceTerminating(error)) log.debug('event refused', { event: name, error: messageOf(error) })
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
      if (next) await write(next)
      else
        await new Promise<void>((resolve) => {
          wake = resolve
        })
    }
  })
  return {
    isOpen: () => !resets || resets.state.phase === 'running',
    metadataFor(reference) {
      // As in client-go: the object's name and the time in hexadecimal nanoseconds. The ordinal keeps names unique.
      const nanoseconds = BigInt(clock.now()) * 1_000_000n + BigInt(ordinals().next++ % ordinalsPerMs)
      const name = `${reference.name}.${nanoseconds.toString(16)}`
      return { name: subdomain.test(name) ? name : context.ids.uid(), namespace: reference.namespace || 'default' }
    },
    send(event) {
      if (queue.length >= queueEventsMax) {
        dropped++
        return
      }
      queue.push(event)
      wake?.()
    },
  }
}

/** Inserts `value` as the most recent entry, and evicts the oldest beyond the limit. */
export function remember<V>(map: Map<string, V>, key: string, value: V): void {
  map.delete(key)
  map.set(key, value)
  for (const oldest of map.keys()) {
    if (map.size <= rememberedMax) break
    map.delete(oldest)
  }
}
