/** Runs work concurrently, and yields the results in the order of the items. */

/** At most `aheadMax` items are started but not yet yielded at any time. Started work is not cancelled if the caller stops early. */
export async function* inOrder<Item, Result>(
  items: Iterable<Item>,
  aheadMax: number,
  start: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const pending: Promise<Result>[] = []
  for (const item of items) {
    const result = start(item)
    // Only the first rejection is thrown. Later ones must not count as unhandled.
    result.catch(() => {})
    if (pending.push(result) >= aheadMax) yield* pending.splice(0, 1)
  }
  yield* pending
}
