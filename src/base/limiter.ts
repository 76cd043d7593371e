/** Limits how many asynchronous tasks run at once. */

/** Runs the task as soon as a slot is free. */
export type Limiter = <T>(task: () => Promise<T>) => Promise<T>

/** At most `concurrency` tasks run at once, in order of arrival. */
export function createLimiter(concurrency: number): Limiter {
  const waiting: (() => void)[] = []
  let free = concurrency
  return async (task) => {
    if (free > 0) free--
    else await new Promise<void>((resolve) => waiting.push(resolve))
    try {
      return await task()
    } finally {
      const next = waiting.shift()
      if (next) next()
      else free++
    }
  }
}

/** Runs `task` for each item, `concurrency` at a time. After a failure it starts no more, waits for the running ones, and throws. */
export async function forEachLimited<T>(items: readonly T[], concurrency: number, task: (item: T) => Promise<void>): Promise<void> {
  const queue = items.values()
  const failures: unknown[] = []
  const worker = async () => {
    for (const item of queue) if (failures.length === 0) await task(item).catch((error: unknown) => failures.push(error))
  }
  await Promise.all(Array.from({ length: concurrency }, worker))
  if (failures.length > 0) throw failures[0]
}
