/**
 * Tells a replica that takes its time from one that is silent: that hangs, stands still or is cut off, while its actor lives on. A replica
 * of which nothing was heard for a while, though something waits for it, is asked how it is, which each answers at once; when it does not,
 * all that waits for it is given up, to be asked of another one.
 *
 * What is given up rejects with code 'DeadlineExceeded': whether it was done is unknown. What a replica that answers still works on is waited for.
 */
import { type Clock, sleep } from '../base/clock.js'
import { CodedError } from '../base/errors.js'

export interface Hearing {
  /** What `answer` resolves or rejects with; rejects with code 'DeadlineExceeded' when the replica falls silent. */
  answer<T>(answer: Promise<T>): Promise<T>
  /** The items of a stream, in the same way. */
  items<T>(stream: AsyncIterable<T>): AsyncGenerator<T, void, void>
}

/** Watches tell of their progress every second: who is well is seldom asked. */
const quietMs = 1_500
/** How long an answer to that question may take, at least and at most: as much again as the last one took, as the machine may be busy. */
const patienceMsMin = 1_000
const patienceMsMax = 8_000
/** What has come while this actor stood still itself is read before anybody is called silent. */
const readMs = 50

/** `ask` asks the replica how it is; it may reject, and take its time. */
export function createHearing({ name, clock }: { readonly name: string; readonly clock: Clock }, ask: () => Promise<unknown>): Hearing {
  const waiting = new Set<(error: CodedError) => void>()
  let heardAt = 0
  let patienceMs = patienceMsMin
  let looking = false

  const heard = (): void => {
    heardAt = clock.monotonic()
  }

  function lookAfter(delayMs: number): void {
    looking = true
    clock.after(delayMs, () => {
      looking = false
      if (waiting.size === 0) return
      const quiet = clock.monotonic() - heardAt
      // Whole milliseconds: a smaller rest may be lost in the clock's precision, and time would stand still.
      if (quiet < quietMs) return lookAfter(Math.ceil(quietMs - quiet))
      looking = true
      void listen().then(() => lookAfter(quietMs))
    })
  }

  async function listen(): Promise<void> {
    const before = heardAt
    const askedAt = clock.monotonic()
    const answered = ask().then(() => {
      heard()
      patienceMs = Math.min(patienceMsMax, Math.max(patienceMsMin, 2 * (heardAt - askedAt)))
    })
    // Who has died, or cannot be asked, is the kernel's to tell of.
    const settled = answered.then(
      () => true,
      () => true,
    )
    if (await Promise.race([settled, sleep(clock, patienceMs).then(() => false)])) return
    await sleep(clock, readMs)
    if (heardAt !== before) return
    const silent = new CodedError('DeadlineExceeded', `The request's outcome is unknown: "${name}" is not responding`)
    for (const giveUp of [...waiting]) giveUp(silent)
    waiting.clear()
  }

  function answer<T>(answered: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      // Nobody is silent before he is asked.
      if (waiting.size === 0) heard()
      waiting.add(reject)
      if (!looking) lookAfter(quietMs)
      answered.then(
        (value) => {
          waiting.delete(reject)
          heard()
          resolve(value)
        },
        (error) => {
          waiting.delete(reject)
          reject(error)
        },
      )
    })
  }

  return {
    answer,
    async *items(stream) {
      const items = stream[Symbol.asyncIterator]()
      try {
        for (let next = await answer(items.next()); !next.done; next = await answer(items.next())) yield next.value
      } finally {
        await items.return?.()
      }
    },
  }
}
