/**
 * A queue of keys for level-triggered controllers, like client-go's util/workqueue. A key is queued at most once, and is processed by at
 * most one worker at a time. A key that is added during processing is queued again when its worker is done. With one entry per key, the
 * number of objects bounds the queue. Each key keeps the trigger that queued it, for `troupe why` (queue-causes.ts).
 */
import { assert, defined } from '../../base/assert.js'
import { asHeartbeat, asTimer, asWork, type Clock, type Timer, type TimerPurpose } from '../../base/clock.js'
import type { QueueMetrics } from '../../base/queue-metrics.js'
import type { Task } from '../../kernel/activity.js'
import { currentTrigger, type RankedTrigger, type TriggerQueue } from './causes.js'
import { type Delay, KeyTimers } from './key-timers.js'
import { QueueCauses } from './queue-causes.js'

export interface WorkQueueOptions {
  /** A key's first retry delay, which doubles with each failure. Default: 5 ms, as upstream. */
  readonly itemDelayMsMin?: number
  /** The maximum retry delay. Default: 1000 s, as upstream. */
  readonly itemDelayMsMax?: number | undefined
  /** The rate and burst of the token bucket shared by all retries. Defaults: 10 and 100, as upstream. */
  readonly overallPerSecond?: number
  readonly overallBurst?: number
  readonly metrics?: QueueMetrics
}

export interface WorkQueue extends TriggerQueue {
  /** The default trigger is the informer event that is being handled. */
  add(key: string, trigger?: RankedTrigger): void
  /** Without a purpose, the barrier reports a timer. */
  addAfter(key: string, delayMs: number, purpose?: TimerPurpose): void
  /** Requeues a key that its worker could not process yet, with the same trigger. */
  postpone(key: string, delayMs: number): void
  /** Requeues a failed key after its own backoff or the token bucket's delay, whichever is longer. */
  addRateLimited(key: string): void
  /** Says that reconciling the key again may write, so that the barrier also reports a timer that an earlier reconcile left. */
  mayWriteAgain(key: string): void
  /** Resets the key's backoff. */
  forget(key: string): void
  /** The number of failures since the key was last forgotten. */
  failures(key: string): number
  /** Takes the next key, which the caller owns until done(key). Resolves with undefined after shutdown. */
  next(): Promise<string | undefined>
  done(key: string): void
  /** The number of keys that are ready to be processed. */
  readonly size: number
  /** The keys that are with a worker, postponed or delayed, for Activity.declare(). */
  tasks(): Task[]
  shutDown(): void
}

/** The barrier waits for the first retries, which often follow a mere conflict. It reports a longer backoff as a timer. */
const awaitedRetryMsMax = 100

/** The returned function reserves a token, and gives the longer of the wait for it and the backoff, in milliseconds. */
function createRateLimiter(clock: Clock, options: WorkQueueOptions): (earlierFailures: number) => number {
  const { itemDelayMsMin = 5, itemDelayMsMax = 1_000_000, overallPerSecond = 10, overallBurst = 100 } = options
  let tokens = overallBurst
  let refilledAt = clock.monotonic()
  return (earlierFailures) => {
    const now = clock.monotonic()
    tokens = Math.min(overallBurst, tokens + ((now - refilledAt) / 1000) * overallPerSecond) - 1
    refilledAt = now
    return Math.max(Math.min(itemDelayMsMax, itemDelayMsMin * 2 ** earlierFailures), (-tokens / overallPerSecond) * 1000)
  }
}

export function createWorkQueue(clock: Clock, options: WorkQueueOptions = {}): WorkQueue {
  const { metrics } = options
  const waiting = new Set<string>()
  // A new iterator would skip every deleted entry again. This one never ends, because it is advanced only while a key waits.
  const oldestFirst = waiting.values()
  const processing = new Set<string>()
  const causes = new QueueCauses(clock)
  const postponed = new Map<string, Timer>()
  const dirty = new Set<string>()
  const failures = new Map<string, number>()
  const delayed = new KeyTimers(clock)
  const retryDelayMs = createRateLimiter(clock, options)
  const takers: ((key: string | undefined) => void)[] = []
  let isShutDown = false

  function take(key: string): string {
    assert(!processing.has(key), 'a key is with at most one worker')
    assert(!waiting.has(key) && !dirty.has(key), 'a key leaves the queue when a worker takes it')
    processing.add(key)
    metrics?.started(key)
    postponed.get(key)?.cancel()
    postponed.delete(key)
    delayed.supersede(key)
    causes.begin(key)
    return key
  }
  function add(key: string, trigger = currentTrigger(key)): void {
    if (isShutDown) return
    causes.offer(key, trigger)
    const wasProcessing = processing.has(key)
    if (!waiting.has(key)) enqueue(key)
    assert(wasProcessing ? dirty.has(key) : waiting.has(key) !== processing.has(key), 'a key that is added will be processed')
    assert(waiting.size === 0 || takers.length === 0, 'no key waits while a worker is idle')
  }
  function enqueue(key: string): void {
    metrics?.added(key)
    if (processing.has(key)) {
      dirty.add(key)
      return
    }
    const taker = takers.shift()
    if (!taker) {
      waiting.add(key)
      return
    }
    taker(take(key))
  }
  function schedule(key: string, delay: Delay, cause = causes.current(key)): void {
    if (isShutDown) return
    metrics?.delayed()
    if (delay.delayMs <= 0) return add(key, cause)
    delayed.set(key, delay, () => add(key, causes.fired(key, cause)))
    assert(delayed.has(key), 'a delayed key has a timer')
  }
  return {
    add,
    addAfter(key, delayMs, purpose = asTimer(`reconciling ${key}`)) {
      const cause = currentTrigger(key) ?? causes.current(key)
      if (delayMs > 0) causes.setDeadline(key, delayMs, cause)
      schedule(key, { delayMs, purpose }, cause)
    },
    postpone(key, delayMs) {
      causes.repeat(key)
      const cause = causes.current(key)
      // tasks() reports the key. The timer is cancelled if an event brings the key back first.
      if (!isShutDown)
        postponed.set(
          key,
          clock.after(delayMs, () => add(key, causes.fired(key, cause)), asHeartbeat),
        )
    },
    triggerOf: (key) => causes.current(key),
    wrote: (key, resourceVersion) => causes.wrote(key, resourceVersion),
    addRateLimited(key) {
      const before = failures.get(key) ?? 0
      failures.set(key, before + 1)
      causes.repeat(key, 'retry')
      const delayMs = retryDelayMs(before)
      schedule(key, { delayMs, purpose: (delayMs <= awaitedRetryMsMax ? asWork : asTimer)(`retrying ${key}`), isRetry: true })
    },
    mayWriteAgain: (key) => delayed.keepReporting(key),
    forget: (key) => void failures.delete(key),
    failures: (key) => failures.get(key) ?? 0,
    next() {
      if (isShutDown) return Promise.resolve(undefined)
      if (waiting.size === 0) return new Promise((resolve) => takers.push(resolve))
      const key = defined(oldestFirst.next().value, 'the iterator reaches every waiting key')
      waiting.delete(key)
      return Promise.resolve(take(key))
    },
    done(key) {
      assert(processing.delete(key), 'a key that is done was with a worker')
      const isWanted = dirty.has(key)
      metrics?.finished(key)
      causes.end(key)
      if (dirty.delete(key)) add(key)
      assert(isWanted === (waiting.has(key) || processing.has(key)), 'a key returns exactly if it was added while it was processed')
    },
    get size() {
      return waiting.size
    },
    tasks: () => [
      ...[...processing, ...postponed.keys()].map((key): Task => ({ kind: 'work', what: `reconciling ${key}` })),
      ...delayed.tasks(),
    ],
    shutDown() {
      isShutDown = true
      waiting.clear()
      dirty.clear()
      metrics?.clear()
      for (const timer of postponed.values()) timer.cancel()
      delayed.clear()
      for (const taker of takers.splice(0)) taker(undefined)
    },
  }
}
