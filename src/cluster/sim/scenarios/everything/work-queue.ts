/** Makes random calls of the controllers' work queue, on a clock of its own, and compares each result with a naive model. */

import { createRandom, type Random } from '../../../../base/random.js'
import { ranks } from '../../../../kubernetes/client/causes.js'
import type { createWorkQueue, WorkQueue } from '../../../../kubernetes/client/workqueue.js'
import { createTimeline, type Timeline } from '../../timeline.js'
import { must } from '../must.js'

const calls = 600
const keys = ['a', 'b', 'c']
/** Upstream's backoff, with a token bucket that is small enough to run out. */
const limits = { itemDelayMsMin: 5, itemDelayMsMax: 1_000, overallPerSecond: 4, overallBurst: 4 }

interface KeyModel {
  isWanted: boolean
  isTaken: boolean
  failures: number
  /** When its only timer fires, and when its postponement ends. */
  timerAt?: number | undefined
  postponedAt?: number | undefined
  /** The earliest delay since it was last taken, which the barrier must learn of. */
  reported?: { readonly at: number; readonly kind: string } | undefined
}

class QueueCheck {
  readonly #random: Random
  readonly #timeline: Timeline
  readonly #queue: WorkQueue
  readonly #keys = new Map(keys.map((key): [string, KeyModel] => [key, { isWanted: false, isTaken: false, failures: 0 }]))
  #bucket = { tokens: limits.overallBurst, at: 0 }

  constructor(seed: string, create: typeof createWorkQueue) {
    this.#random = createRandom(seed)
    // The queue's timers start no promises, so an event need not wait for any.
    this.#timeline = createTimeline({ seed, turn: (run) => run() })
    this.#queue = create(this.#timeline.clock, limits)
  }

  #now(): number {
    return this.#timeline.clock.monotonic()
  }

  /** Virtual time moves only from one event to the next, so this adds one at the end. */
  async #advance(virtualMs: number): Promise<void> {
    this.#timeline.clock.after(virtualMs, () => {})
    await this.#timeline.run(() => false, { virtualMs })
  }

  async run(): Promise<void> {
    await this.#checkTriggers()
    for (let left = calls; left > 0; left--) {
      if (this.#queue.size > 0 && this.#random.chance(0.3)) await this.#take()
      else await this.#call(...this.#random.pick([...this.#keys]))
      this.#compare()
    }
    this.#queue.shutDown()
    this.#queue.add('a')
    must((await this.#queue.next()) === undefined, 'must hand out no key after its shutdown')
  }

  /** A key that comes back keeps the cause of its reconcile. A deadline explains it better than a poll does. */
  async #checkTriggers(): Promise<void> {
    const queue = this.#queue
    const source = { group: '', kind: 'Pod', namespace: '', name: 'cause', resourceVersion: '1', change: 'added' } as const
    const ways = {
      deadline: (key: string) => queue.addAfter(key, 70),
      poll: (key: string) => queue.postpone(key, 70),
      retry: (key: string) => queue.addRateLimited(key),
    }
    for (const [key, comeBack] of Object.entries(ways)) {
      queue.add(key, { trigger: { type: 'event', source }, rank: ranks.otherStatus })
      await queue.next()
      comeBack(key)
      queue.done(key)
      await this.#advance(1_000)
      must(queue.size === 1 && (await queue.next()) === key, `must hand out a key again after a ${key}`)
      const { trigger, rank } = queue.triggerOf(key) ?? {}
      const type = { deadline: 'timer', retry: 'retry' }[key] ?? 'event'
      must(
        trigger?.source === source && trigger.type === type && (rank === ranks.deadline) === (key === 'deadline'),
        `must explain a ${key}`,
      )
      queue.done(key)
    }
  }

  async #take(): Promise<void> {
    const model = this.#keys.get((await this.#queue.next()) ?? '')
    must(model?.isWanted && !model.isTaken, 'must hand out only a key that was added and has no worker')
    Object.assign(model, { isWanted: false, isTaken: true, postponedAt: undefined, reported: undefined })
  }

  async #call(key: string, model: KeyModel): Promise<void> {
    const queue = this.#queue
    const delayMs = this.#random.pick([0, 3, 50, 700, 45_000, 70_000])
    const ways = model.isTaken ? ['add', 'delay', 'wait', 'retry', 'retry', 'retry', 'postpone', 'done'] : ['add', 'add', 'delay', 'wait']
    const way = this.#random.chance(0.03) ? 'forget' : this.#random.pick(ways)
    if (way === 'add') {
      queue.add(key)
      model.isWanted = true
    } else if (way === 'delay') {
      queue.addAfter(key, delayMs)
      this.#delay(model, delayMs, 'timer')
    } else if (way === 'wait') await this.#wait(this.#random.pick([1, 3, 50, 700, 31_000]))
    else if (way === 'forget') {
      queue.forget(key)
      model.failures = 0
    } else this.#finish(key, model, way)
  }

  #finish(key: string, model: KeyModel, way: string): void {
    const now = this.#now()
    if (way === 'postpone') {
      this.#queue.postpone(key, 50)
      model.postponedAt = now + 50
    } else if (way === 'retry') {
      this.#queue.addRateLimited(key)
      const { tokens, at } = this.#bucket
      this.#bucket = { tokens: Math.min(limits.overallBurst, tokens + ((now - at) / 1000) * limits.overallPerSecond) - 1, at: now }
      const backoffMs = Math.min(limits.itemDelayMsMax, limits.itemDelayMsMin * 2 ** model.failures++)
      const delayMs = Math.max(backoffMs, (-this.#bucket.tokens / limits.overallPerSecond) * 1000)
      this.#delay(model, delayMs, delayMs <= 100 ? 'work' : 'timer')
    }
    this.#queue.done(key)
    model.isTaken = false
  }

  #delay(model: KeyModel, delayMs: number, kind: string): void {
    const at = this.#now() + delayMs
    if (delayMs === 0) model.isWanted = true
    else model.timerAt = Math.min(at, model.timerAt ?? at)
    if (delayMs > 0 && at < (model.reported?.at ?? at + 1)) model.reported = { at, kind }
  }

  async #wait(ms: number): Promise<void> {
    await this.#advance(ms)
    const isDue = (at: number | undefined): boolean => at !== undefined && at <= this.#now()
    for (const model of this.#keys.values()) {
      model.isWanted ||= isDue(model.timerAt) || isDue(model.postponedAt)
      if (isDue(model.timerAt)) Object.assign(model, { timerAt: undefined, reported: undefined })
    }
  }

  #compare(): void {
    const models = [...this.#keys]
    must(this.#queue.size === models.filter(([, one]) => one.isWanted && !one.isTaken).length, 'must hold exactly the keys that are due')
    must(
      models.every(([key, { failures }]) => this.#queue.failures(key) === failures),
      'must count the failures of each key',
    )
    const kinds = models.flatMap(([, { isTaken, postponedAt, reported }]) => [
      ...(isTaken || postponedAt !== undefined ? ['work'] : []),
      ...(reported ? [reported.kind] : []),
    ])
    const tasks = this.#queue.tasks().map(({ kind }) => kind)
    must(tasks.sort().join() === kinds.sort().join(), `must report the tasks [${kinds}] to the barrier, not [${tasks}]`)
  }
}

/** Rejects at the first wrong result. */
export const fuzzWorkQueue = (seed: string, create: typeof createWorkQueue): Promise<void> => new QueueCheck(seed, create).run()
