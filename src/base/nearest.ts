/** Suggests a known name for a misspelled one. */

/** The name that is most like this one, if any is. */
export function nearest(name: string, names: readonly string[]): string | undefined {
  const farthest = Math.max(2, Math.floor(name.length / 4))
  const [best] = names.map((one) => ({ one, far: distance(name, one) })).sort((a, b) => a.far - b.far)
  return best && best.far <= farthest ? best.one : undefined
}

/** Edits of one letter between two words (Levenshtein). */
export function distance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i)
  for (let i = 1; i <= a.length; i++) {
    const next = [i]
    for (let j = 1; j <= b.length; j++) {
      const change = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1)
      next.push(Math.min(change, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1))
    }
    row = next
  }
  return row[b.length] ?? 0
}

export const wordsOf = (name: string): string[] => name.toLowerCase().split(/[-._]/)

/**
 * Whether two names differ only in punctuation or by one typing error, as app-config and app-conifg do. Numbers and short words do not
 * count, because db-1 and db-2, or db-ro and db-rw, are different objects.
 */
export function isMisspelling(a: string, b: string): boolean {
  const left = wordsOf(a)
  const right = wordsOf(b)
  if (left.join('') === right.join('')) return true
  const [pair, another] = left.map((word, i) => [word, right[i] ?? ''] as const).filter(([one, other]) => one !== other)
  if (!pair || another || left.length !== right.length) return false
  const [one = '', other = ''] = pair.map((word) => word.replace(/\d/g, ''))
  const isSwap = distance(one, other) === 2 && [...one].sort().join() === [...other].sort().join()
  return Math.max(one.length, other.length) >= 4 && (distance(one, other) === 1 || isSwap)
}
