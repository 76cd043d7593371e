/**
 * Delta debugging (ddmin; Zeller and Hildebrandt, TSE 2002). Minimizes a list that causes a failure, such as a schedule's deviations or a
 * plan's steps.
 */

export interface ShrinkOptions {
  /** The maximum number of trials, after which the smallest failing list so far is returned. Default: 200. */
  readonly trialsMax?: number
}

/**
 * Returns the smallest failing sublist found, assuming that `items` fails. With enough trials, no single item can be removed from the
 * result.
 */
export async function shrink<T>(
  items: readonly T[],
  fails: (some: readonly T[]) => Promise<boolean>,
  { trialsMax = 200 }: ShrinkOptions = {},
): Promise<T[]> {
  let smallest = [...items]
  let trials = 0
  const stillFails = async (some: readonly T[]): Promise<boolean> => trials++ < trialsMax && (await fails(some))
  // The failure may need none of the items.
  if (smallest.length > 0 && (await stillFails([]))) return []
  for (let parts = 2; smallest.length > 1 && trials < trialsMax;) {
    const size = Math.ceil(smallest.length / parts)
    let smaller: T[] | undefined
    for (let at = 0; at < smallest.length && !smaller; at += size) {
      const rest = [...smallest.slice(0, at), ...smallest.slice(at + size)]
      if (await stillFails(rest)) smaller = rest
    }
    if (smaller) {
      smallest = smaller
      parts = Math.max(2, parts - 1)
    } else if (parts >= smallest.length) break
    else parts = Math.min(smallest.length, parts * 2)
  }
  return smallest
}
