/**
 * The scheduling queue (kube-scheduler backend/queue/scheduling_queue.go). Each pod is in exactly one of these states:
 *
 * - active: ready to be popped, in QueueSort order.
 * - backoff: waiting to be retried. The delay doubles, by default from 1 s to 10 s. While the active queue is empty, a pod that was
 *   rejected without an error is popped early (KEP-5142).
 * - unschedulable: rejected, or gated by PreEnqueue, and waiting for a cluster event.
 * - in-flight: in a scheduling cycle or waiting at Permit. Events are recorded for it, because its cycle did not see them.
 *
 * A failed pod becomes unschedulable, or goes to backoff after an error or a relevant in-flight event. An event moves an unschedulable pod
 * if a plugin that rejected it accepts the queueing hint: to active if its backoff is over or the plugin returned Pending, and otherwise to
 * backoff. After five minutes an unschedulable pod is retried without an event.
 */

import { assert } from '../../base/assert.js'
import { asTimer, type Clock, type Timer } from '../../base/clock.js'
import { Heap } from '../../base/heap.js'
import type { Task } from '../../kernel/activity.js'
import type { PodInfo } from '../api/scheduling/pod-info.js'
import type { Pod } from '../api/types/core-v1.js'
import { currentTrigger } from '../client/causes.js'
import type { Trigger } from '../why/explanation.js'
import { type ClusterEvent, podChanges } from './framework/events.js'
import type { Queued } from './framework/plugin.js'
import type { Framework } from './framework/runtime.js'

/** --pod-max-in-unschedulable-pods-duration */
const unschedulableMsMax = 5 * 60_000
const flushPeriodMs = 30_000

/** A pod in the queue. Only the queue changes it. */
export interface QueuedPod extends Queued {
  pod: PodInfo
  queuedAt: number
  ordinal: number
  state: 'active' | 'backoff' | 'unschedulable' | 'in-flight' | 'gone'
  attempts: number
  /** The monotonic times at which the last attempt began, and at which the pod first passed its gates. */
  attemptedAt: number
  firstActiveAt?: number
  /** The informer event that last made the pod ready for an attempt, if it was one. */
  trigger?: Trigger | undefined
  /** The consecutive rejections and errors, which determine the backoff. */
  rejections: number
  failures: number
  /** The monotonic time, in milliseconds, at which the backoff ends. */
  backoffUntil: number
  /** The plugins whose events can requeue the pod. If empty, any event does. */
  rejectors: ReadonlySet<string>
  pending: ReadonlySet<string>
  /** The plugin whose PreEnqueue gates the pod. */
  gate?: string | undefined
  /** That plugin's reason. */
  gateMessage?: string | undefined
  unschedulableSince: number
  /** Incremented on each move, which invalidates the pod's older heap items. */
  moves: number
}

interface FailedAttempt {
  readonly rejectors: ReadonlySet<string>
  readonly pending: ReadonlySet<string>
  /** True for an error, and false for a rejection. */
  readonly failure: boolean
}

export interface SchedulingQueue {
  add(pod: PodInfo): void
  /** Records a new version of a queued pod. */
  update(old: Pod, pod: PodInfo): void
  delete(uid: string): void
  /** Returns the next pod to schedule, or undefined if none is ready. */
  pop(): QueuedPod | undefined
  /** Pops a specific pod regardless of its backoff, unless it is gated or already in flight. */
  take(uid: string): QueuedPod | undefined
  /** Resolves when pop() may return a pod. */
  ready(): Promise<void>
  /** Requeues a pod after a failed attempt. */
  requeue(entry: QueuedPod, attempt: FailedAttempt): void
  /** Removes a pod that has passed Permit, and stops recording events for it. */
  done(entry: QueuedPod): void
  /** Requeues the pods that the event may make schedulable, except the pod with the UID `except`. */
  move(event: ClusterEvent, except?: string): void
  activate(key: string): void
  has(uid: string): boolean
  sizes(): { active: number; backoff: number; unschedulable: number; gated: number; inFlight: number }
  /** The next periodic attempt at an unschedulable pod, for Activity.declare(). It writes an Event, and may change the pod's status. */
  tasks(): Task[]
  shutDown(): void
  /** Asserts that each pod is in exactly one state. */
  check(): void
}

export interface QueueOptions {
  readonly clock: Clock
  /** Returns the framework of the pod's profile. */
  readonly framework: (pod: PodInfo) => Framework
  /** Never pop a pod before its backoff ends, even if no other pod is ready. */
  readonly waitsOutBackoff?: boolean
  readonly initialBackoffMs: number
  readonly maxBackoffMs: number
  /** Called when a PreEnqueue plugin starts to gate a pod. */
  readonly gated?: (pod: PodInfo, plugin: string, message: string) => void
}

export function createSchedulingQueue(options: QueueOptions): SchedulingQueue {
  return new PriorityQueue(options)
}

/** A snapshot of an entry for a heap, whose sort keys must not change. */
interface HeapItem extends Queued {
  readonly entry: QueuedPod
  readonly until: number
  readonly move: number
}

interface MissedEvent {
  readonly event: ClusterEvent
  readonly except: string | undefined
  readonly trigger?: Trigger | undefined
}

class PriorityQueue implements SchedulingQueue {
  readonly #options: QueueOptions
  readonly #entries = new Map<string, QueuedPod>()
  readonly #active: Heap<HeapItem>
  readonly #backoff = new Heap<HeapItem>((a, b) => a.until < b.until || (a.until === b.until && a.ordinal < b.ordinal))
  readonly #unschedulable = new Set<QueuedPod>()
  /** The events since each in-flight pod was popped. */
  readonly #inFlight = new Map<QueuedPod, MissedEvent[]>()
  readonly #counts = { active: 0, backoff: 0 }
  readonly #flush: Timer
  #flushedAt: number
  #wake: Timer | undefined
  #waiters: (() => void)[] = []
  #ordinals = 0
  #isShutDown = false

  constructor(options: QueueOptions) {
    this.#options = options
    // All profiles use the same QueueSort, so any of them can compare.
    this.#active = new Heap((a, b) => options.framework(a.pod).before(a, b))
    this.#flushedAt = options.clock.monotonic()
    this.#flush = options.clock.every(flushPeriodMs, () => this.#flushUnschedulable())
  }

  add(pod: PodInfo): void {
    if (this.#isShutDown || this.#entries.has(pod.uid)) return
    const now = this.#options.clock.monotonic()
    const entry: QueuedPod = {
      pod,
      queuedAt: now,
      ordinal: this.#ordinals++,
      state: 'gone',
      attempts: 0,
      attemptedAt: now,
      rejections: 0,
      failures: 0,
      backoffUntil: now,
      rejectors: new Set(),
      pending: new Set(),
      unschedulableSince: now,
      moves: 0,
    }
    this.#entries.set(pod.uid, entry)
    this.#enter(entry, 'active')
    this.#assertCounts()
  }

  update(old: Pod, pod: PodInfo): void {
    const entry = this.#entries.get(pod.uid)
    if (!entry) return this.add(pod)
    entry.pod = pod
    if (entry.state === 'active') return this.#put(entry, 'active')
    if (entry.state === 'gone' || entry.state === 'backoff') return
    const changes = podChanges(old, pod.pod)
    for (const action of changes) {
      const event: ClusterEvent = { type: 'UnscheduledPod', action, old, pod: pod.pod }
      this.#inFlight.get(entry)?.push({ event, except: undefined, trigger: currentTrigger(pod.key)?.trigger })
      this.#requeueIfHinted(entry, event)
    }
  }

  delete(uid: string): void {
    const entry = this.#entries.get(uid)
    if (!entry) return
    this.#entries.delete(uid)
    this.#leave(entry)
    entry.state = 'gone'
    this.#assertCounts()
  }

  pop(): QueuedPod | undefined {
    this.#flushBackoff()
    const item = this.#take(this.#active, 'active') ?? this.#takeEarly()
    assert(item || this.#counts.active === 0, 'every active pod is in the heap')
    if (!item) return undefined
    return this.#markInFlight(item.entry)
  }

  take(uid: string): QueuedPod | undefined {
    const entry = this.#entries.get(uid)
    if (entry?.state === 'unschedulable') this.#enter(entry, 'active')
    return entry?.state === 'active' || entry?.state === 'backoff' ? this.#markInFlight(entry) : undefined
  }

  #markInFlight(entry: QueuedPod): QueuedPod {
    assert(this.#entries.get(entry.pod.uid) === entry, 'a deleted pod is not scheduled')
    assert(entry.state !== 'in-flight' && entry.gate === undefined, 'a pod is in one cycle at a time, and in none while it is gated')
    this.#leave(entry)
    entry.state = 'in-flight'
    entry.attempts++
    entry.attemptedAt = this.#options.clock.monotonic()
    this.#inFlight.set(entry, [])
    this.#assertCounts()
    return entry
  }

  ready(): Promise<void> {
    if (this.#isShutDown || this.#counts.active > 0 || this.#peekEarly()) return Promise.resolve()
    return new Promise((resolve) => {
      this.#waiters.push(resolve)
      this.#schedule()
    })
  }

  requeue(entry: QueuedPod, { rejectors, pending, failure }: FailedAttempt): void {
    const events = this.#inFlight.get(entry) ?? []
    this.#inFlight.delete(entry)
    if (entry.state === 'gone' || this.#isShutDown) return
    if (this.#entries.get(entry.pod.uid) !== entry) {
      // done() removed the pod, and then its binding failed.
      if (this.#entries.has(entry.pod.uid)) return
      this.#entries.set(entry.pod.uid, entry)
    }
    const now = this.#options.clock.monotonic()
    entry.queuedAt = now
    entry.rejectors = rejectors
    entry.pending = pending
    const isError = failure || rejectors.size === 0
    entry.rejections = isError ? entry.rejections : entry.rejections + 1
    entry.failures = isError ? entry.failures + 1 : 0
    entry.backoffUntil = now + this.#backoffOf(entry)
    entry.unschedulableSince = now
    if (rejectors.size === 0) this.#enter(entry, 'backoff')
    else this.#setAside(entry, events)
    assert(this.#entries.get(entry.pod.uid) === entry && entry.state !== 'in-flight', 'a pod that was not bound waits in the queue')
    this.#assertCounts()
  }

  /** Makes a rejected pod unschedulable, and replays the events that its cycle did not see. */
  #setAside(entry: QueuedPod, events: readonly MissedEvent[]): void {
    this.#put(entry, 'unschedulable')
    for (const { event, except, trigger } of events) {
      if (except !== entry.pod.uid) this.#requeueIfHinted(entry, event)
      if (this.#unschedulable.has(entry)) continue
      entry.trigger = trigger
      break
    }
  }

  done(entry: QueuedPod): void {
    this.#inFlight.delete(entry)
    if (this.#entries.get(entry.pod.uid) !== entry || entry.state !== 'in-flight') return
    this.#entries.delete(entry.pod.uid)
    this.#assertCounts()
  }

  move(event: ClusterEvent, except?: string): void {
    const trigger = this.#inFlight.size > 0 ? currentTrigger('')?.trigger : undefined
    for (const events of this.#inFlight.values()) events.push({ event, except, trigger })
    for (const entry of [...this.#unschedulable]) if (entry.pod.uid !== except) this.#requeueIfHinted(entry, event)
    this.#assertCounts()
  }

  activate(key: string): void {
    for (const entry of [...this.#entries.values()]) {
      if (entry.pod.key !== key) continue
      if (entry.state === 'unschedulable' || entry.state === 'backoff') this.#enter(entry, 'active')
      else if (entry.state === 'in-flight') this.#inFlight.get(entry)?.push({ event: { type: 'Wildcard' }, except: undefined })
    }
  }

  has(uid: string): boolean {
    return this.#entries.has(uid)
  }

  sizes() {
    const gated = [...this.#unschedulable].filter(({ gate }) => gate !== undefined).length
    return { ...this.#counts, unschedulable: this.#unschedulable.size - gated, gated, inFlight: this.#inFlight.size }
  }

  shutDown(): void {
    this.#isShutDown = true
    this.#flush.cancel()
    this.#wake?.cancel()
    for (const resolve of this.#waiters.splice(0)) resolve()
  }

  check(): void {
    const counts = { active: 0, backoff: 0, unschedulable: 0, 'in-flight': 0, gone: 0 }
    for (const entry of this.#entries.values()) counts[entry.state]++
    assert(counts.gone === 0, 'every queued pod has a state')
    assert(counts.active === this.#counts.active && counts.backoff === this.#counts.backoff, 'active and backoff are counted')
    assert(counts.unschedulable === this.#unschedulable.size, 'unschedulable pods are in their set')
  }

  /** The part of check() whose cost does not depend on the number of pods. */
  #assertCounts(): void {
    if (this.#isShutDown) return
    const { active, backoff } = this.#counts
    assert(active + backoff + this.#unschedulable.size + this.#inFlight.size === this.#entries.size, 'each queued pod is in one state')
    if (this.#waiters.length > 0) assert(active === 0 && (backoff === 0 || this.#wake), 'the loop sleeps only until a pod is ready')
  }

  /** Requeues an unschedulable pod if the queueing hint of a plugin that rejected it accepts the event. */
  #requeueIfHinted(entry: QueuedPod, event: ClusterEvent): void {
    if (entry.state !== 'unschedulable') return
    const framework = this.#options.framework(entry.pod)
    let shouldRequeue = event.type === 'Wildcard' || entry.rejectors.size === 0
    let skipsBackoff = false
    for (const plugin of entry.rejectors) {
      if (skipsBackoff) break
      const matches = framework.registrations(plugin, event).some(({ hint }) => hint === undefined || hint(entry.pod, event))
      shouldRequeue ||= matches
      skipsBackoff = matches && entry.pending.has(plugin)
    }
    if (!shouldRequeue) return
    this.#enter(entry, !skipsBackoff && entry.backoffUntil > this.#options.clock.monotonic() ? 'backoff' : 'active')
  }

  /** Moves an entry to the active or backoff queue, unless PreEnqueue gates it. */
  #enter(entry: QueuedPod, state: 'active' | 'backoff'): void {
    const status = this.#options.framework(entry.pod).preEnqueue(entry.pod)
    if (status.code === 'Success') {
      // The end of a backoff, and a retry after an error, keep the event that led to them.
      entry.trigger = currentTrigger(entry.pod.key)?.trigger ?? (entry.state === 'unschedulable' ? undefined : entry.trigger)
      entry.firstActiveAt ??= this.#options.clock.monotonic()
      entry.gate = undefined
      entry.gateMessage = undefined
      return this.#put(entry, state)
    }
    const plugin = status.plugin ?? ''
    const before = entry.gate
    entry.gate = plugin
    entry.gateMessage = status.reasons.join(', ')
    entry.rejectors = new Set([...entry.rejectors, plugin])
    this.#put(entry, 'unschedulable')
    if (before !== plugin) this.#options.gated?.(entry.pod, plugin, entry.gateMessage)
  }

  #put(entry: QueuedPod, state: 'active' | 'backoff' | 'unschedulable'): void {
    this.#leave(entry)
    entry.state = state
    entry.moves++
    if (state === 'unschedulable') {
      assert(entry.rejectors.size > 0, "an unschedulable pod waits for some plugin's events")
      this.#unschedulable.add(entry)
      return
    }
    this.#counts[state]++
    ;(state === 'active' ? this.#active : this.#backoff).push({
      entry,
      pod: entry.pod,
      queuedAt: entry.queuedAt,
      ordinal: entry.ordinal,
      until: entry.backoffUntil,
      move: entry.moves,
    })
    if (this.#waiters.length > 0) this.#schedule()
  }

  #leave(entry: QueuedPod): void {
    if (entry.state === 'active' || entry.state === 'backoff') this.#counts[entry.state]--
    this.#unschedulable.delete(entry)
    this.#inFlight.delete(entry)
  }

  #valid({ entry, move }: HeapItem, state: QueuedPod['state']): boolean {
    return entry.state === state && entry.moves === move
  }

  #peek(heap: Heap<HeapItem>, state: 'active' | 'backoff'): HeapItem | undefined {
    for (;;) {
      const item = heap.peek()
      if (!item || this.#valid(item, state)) return item
      heap.pop()
    }
  }

  #take(heap: Heap<HeapItem>, state: 'active' | 'backoff'): HeapItem | undefined {
    const item = this.#peek(heap, state)
    if (item) heap.pop()
    return item
  }

  /** Returns the first pod in backoff, to be popped early, unless its last attempt ended in an error. */
  #peekEarly(): HeapItem | undefined {
    if (this.#options.waitsOutBackoff) return undefined
    const item = this.#peek(this.#backoff, 'backoff')
    return item && item.entry.failures === 0 ? item : undefined
  }

  #takeEarly(): HeapItem | undefined {
    return this.#peekEarly() ? this.#take(this.#backoff, 'backoff') : undefined
  }

  /** Moves the pods whose backoff has ended to the active queue. */
  #flushBackoff(): void {
    const now = this.#options.clock.monotonic()
    for (
      let item = this.#peek(this.#backoff, 'backoff');
      item && item.entry.backoffUntil <= now;
      item = this.#peek(this.#backoff, 'backoff')
    )
      this.#enter(item.entry, 'active')
  }

  /** Resolves the callers of ready(), now or when the next backoff ends. */
  #schedule(): void {
    this.#wake?.cancel()
    this.#wake = undefined
    const next = this.#peek(this.#backoff, 'backoff')
    if (this.#counts.active > 0 || this.#peekEarly()) {
      for (const resolve of this.#waiters.splice(0)) resolve()
    } else if (next) {
      const { clock } = this.#options
      const retry = (): void => {
        this.#flushBackoff()
        this.#schedule()
      }
      this.#wake = clock.after(Math.max(0, next.entry.backoffUntil - clock.monotonic()), retry, asTimer(`scheduling ${next.entry.pod.key}`))
    }
  }

  #backoffOf({ rejections, failures }: QueuedPod): number {
    const times = failures > 0 ? failures : rejections
    return Math.min(this.#options.maxBackoffMs, this.#options.initialBackoffMs * 2 ** Math.max(0, times - 1))
  }

  tasks(): Task[] {
    let first: QueuedPod | undefined
    for (const entry of this.#unschedulable)
      if (!entry.gate && (!first || entry.unschedulableSince < first.unschedulableSince)) first = entry
    if (!first) return []
    const flushes = Math.floor((first.unschedulableSince + unschedulableMsMax - this.#flushedAt) / flushPeriodMs) + 1
    const inMs = Math.max(0, Math.ceil(this.#flushedAt + flushes * flushPeriodMs - this.#options.clock.monotonic()))
    return [{ kind: 'check', what: `scheduling ${first.pod.key}`, inMs }]
  }

  #flushUnschedulable(): void {
    this.#flushedAt = this.#options.clock.monotonic()
    const since = this.#flushedAt - unschedulableMsMax
    for (const entry of [...this.#unschedulable])
      if (entry.unschedulableSince < since) {
        entry.unschedulableSince = this.#options.clock.monotonic()
        this.#requeueIfHinted(entry, { type: 'Wildcard' })
      }
  }
}
