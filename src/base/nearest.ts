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
