/** Makes random calls of the controllers' work queue, on a clock of its own, and compares each result with a naive model. */
import type { Clock, Timer } from '../../../../base/clock.js'
import { createRandom, type Random } from '../../../../base/random.js'
import { ranks } from '../../../../kubernetes/client/causes.js'
import type { createWorkQueue, WorkQueue } from '../../../../kubernetes/client/workqueue.js'

const calls = 600
const keys = ['a', 'b', 'c']
/** Upstream's backoff, with a token bucket that is small enough to run out. */
const limits = { itemDelayMsMin: 5, itemDelayMsMax: 1_000, overallPerSecond: 4, overallBurst: 4 }

class SteppedClock implements Clock {
  #now = 0
  readonly #timers = new Set<{ readonly at: number; readonly run: () => void }>()
  readonly now = (): number => this.#now
  readonly monotonic = this.now
  readonly every = (): Timer => ({ cancel() {} })

  after(delayMs: number, run: () => void): Timer {
    const timer = { at: this.#now + delayMs, run }
    this.#timers.add(timer)
    return { cancel: () => void this.#timers.delete(timer) }
  }

  advance(ms: number): void {
    const end = this.#now + ms
    for (;;) {
      const [next] = [...this.#timers].filter(({ at }) => at <= end).sort((a, b) => a.at - b.at)
      this.#now = next?.at ?? end
      if (!next) return
      this.#timers.delete(next)
      next.run()
    }
  }
}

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
  readonly #clock = new SteppedClock()
  readonly #queue: WorkQueue
  readonly #keys = new Map(keys.map((key): [string, KeyModel] => [key, { isWanted: false, isTaken: false, failures: 0 }]))
  #bucket = { tokens: limits.overallBurst, at: 0 }

  constructor(random: Random, create: typeof createWorkQueue) {
    this.#random = random
    this.#queue = create(this.#clock, limits)
  }

  async run(): Promise<void> {
    await this.#checkTriggers()
    for (let left = calls; left > 0; left--) {
      if (this.#queue.size > 0 && this.#random.chance(0.3)) await this.#take()
      else this.#call(...this.#random.pick([...this.#keys]))
      this.#compare()
    }
    this.#queue.shutDown()
    this.#queue.add('a')
    must((await this.#queue.next()) === undefined, 'hand out no key after its shutdown')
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
      this.#clock.advance(1_000)
      must(queue.size === 1 && (await queue.next()) === key, `hand out a key again after a ${key}`)
      const { trigger, rank } = queue.triggerOf(key) ?? {}
      const type = { deadline: 'timer', retry: 'retry' }[key] ?? 'event'
      must(trigger?.source === source && trigger.type === type && (rank === ranks.deadline) === (key === 'deadline'), `explain a ${key}`)
      queue.done(key)
    }
  }

  async #take(): Promise<void> {
    const model = this.#keys.get((await this.#queue.next()) ?? '')
    must(model?.isWanted && !model.isTaken, 'hand out only a key that was added and has no worker')
    Object.assign(model, { isWanted: false, isTaken: true, postponedAt: undefined, reported: undefined })
  }

  #call(key: string, model: KeyModel): void {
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
    } else if (way === 'wait') this.#wait(this.#random.pick([1, 3, 50, 700, 31_000]))
    else if (way === 'forget') {
      queue.forget(key)
      model.failures = 0
    } else this.#finish(key, model, way)
  }

  #finish(key: string, model: KeyModel, way: string): void {
    const now = this.#clock.now()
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
    const at = this.#clock.now() + delayMs
    if (delayMs === 0) model.isWanted = true
    else model.timerAt = Math.min(at, model.timerAt ?? at)
    if (delayMs > 0 && at < (model.reported?.at ?? at + 1)) model.reported = { at, kind }
  }

  #wait(ms: number): void {
    this.#clock.advance(ms)
    const isDue = (at: number | undefined): boolean => at !== undefined && at <= this.#clock.now()
    for (const model of this.#keys.values()) {
      model.isWanted ||= isDue(model.timerAt) || isDue(model.postponedAt)
      if (isDue(model.timerAt)) Object.assign(model, { timerAt: undefined, reported: undefined })
    }
  }

  #compare(): void {
    const models = [...this.#keys]
    must(this.#queue.size === models.filter(([, one]) => one.isWanted && !one.isTaken).length, 'hold exactly the keys that are due')
    must(
      models.every(([key, { failures }]) => this.#queue.failures(key) === failures),
      'count the failures of each key',
    )
    const kinds = models.flatMap(([, { isTaken, postponedAt, reported }]) => [
      ...(isTaken || postponedAt !== undefined ? ['work'] : []),
      ...(reported ? [reported.kind] : []),
    ])
    const tasks = this.#queue.tasks().map(({ kind }) => kind)
    must(tasks.sort().join() === kinds.sort().join(), `report the tasks [${kinds}] to the barrier, not [${tasks}]`)
  }
}

function must(condition: unknown, duty: string): asserts condition {
  if (!condition) throw new Error(`must ${duty}`)
}

/** Rejects at the first wrong result. */
export const fuzzWorkQueue = (seed: string, create: typeof createWorkQueue): Promise<void> =>
  new QueueCheck(createRandom(seed), create).run()
