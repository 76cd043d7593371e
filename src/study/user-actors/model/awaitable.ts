/** Most steps of a model finish at once. An `await` would cost more than such a step, because the checker watches every promise. */
export type Awaitable<T> = T | Promise<T>

/** Like `Promise.then()`, but it calls `use` synchronously if `value` is not a promise. */
export const andThen = <T, U>(value: Awaitable<T>, use: (value: T) => Awaitable<U>): Awaitable<U> =>
  value instanceof Promise ? value.then(use) : use(value)

/** Calls `use` for one item after another, and waits only if it returns a promise. */
export function inSequence<T>(items: readonly T[], use: (item: T) => unknown, start = 0): Awaitable<void> {
  for (let i = start; i < items.length; i++) {
    const result = use(items[i] as T)
    if (result instanceof Promise) return result.then(() => inSequence(items, use, i + 1))
  }
}
