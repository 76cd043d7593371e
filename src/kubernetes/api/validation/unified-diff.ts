/**
 * Produces the unified diff of two values' JSON that ends an error about a forbidden change (k8s.io/apimachinery/pkg/util/diff). To give
 * identical text, it matches lines as upstream's library does: it finds the longest common block, then recurses on both sides (Ratcliff and
 * Obershelp).
 */
import { goJson } from './go-text.js'

const contextLines = 3
/** In inputs of at least this many lines, the block search ignores lines that make up more than 1% of the input. */
const popularFrom = 200
/** The search is quadratic, so it ends after this many steps. What it has not matched by then is shown as changed. */
const stepsMax = 1_000_000

/** A match: old lines [a, a+size) equal new lines [b, b+size). */
interface Block {
  readonly a: number
  readonly b: number
  readonly size: number
}

/** A range of old lines and the corresponding range of new lines. */
interface Change {
  readonly equal: boolean
  readonly a: readonly [from: number, to: number]
  readonly b: readonly [from: number, to: number]
}

/** Returns '' if the values are equal. */
export function unifiedDiff(old: unknown, now: unknown): string {
  const a = linesOf(old)
  const b = linesOf(now)
  const changes = changesOf(a, b)
  if (!changes.some(({ equal }) => !equal)) return ''
  return `${hunksOf(changes)
    .map((hunk) => textOf(hunk, a, b))
    .join('\n')}\n`
}

const linesOf = (value: unknown): string[] => goJson(value, 1).split('\n')

function textOf(hunk: readonly Change[], a: readonly string[], b: readonly string[]): string {
  const first = hunk[0]
  const last = hunk.at(-1)
  const header = `@@ -${rangeText(first?.a[0] ?? 0, last?.a[1] ?? 0)} +${rangeText(first?.b[0] ?? 0, last?.b[1] ?? 0)} @@`
  const lines = hunk.flatMap(({ equal, a: old, b: now }) =>
    equal
      ? a.slice(...old).map((line) => ` ${line}`)
      : [...a.slice(...old).map((line) => `-${line}`), ...b.slice(...now).map((line) => `+${line}`)],
  )
  return [header, ...lines].join('\n')
}

function rangeText(from: number, to: number): string {
  const length = to - from
  if (length === 1) return String(from + 1)
  return `${length === 0 ? from : from + 1},${length}`
}

/** Groups changes into hunks with context lines. Nearby changes share a hunk. */
function hunksOf(changes: readonly Change[]): Change[][] {
  const hunks: Change[][] = []
  let hunk: Change[] = []
  changes.forEach((change, i) => {
    const { equal, a, b } = change
    if (!equal) {
      hunk.push(change)
      return
    }
    const length = a[1] - a[0]
    const before = (n: number): Change => ({ equal, a: [Math.max(a[0], a[1] - n), a[1]], b: [Math.max(b[0], b[1] - n), b[1]] })
    const after = (n: number): Change => ({ equal, a: [a[0], Math.min(a[1], a[0] + n)], b: [b[0], Math.min(b[1], b[0] + n)] })
    if (i === 0) hunk.push(before(contextLines))
    else if (i === changes.length - 1) hunk.push(after(contextLines))
    else if (length > 2 * contextLines) {
      hunks.push([...hunk, after(contextLines)])
      hunk = [before(contextLines)]
    } else hunk.push(change)
  })
  if (hunk.some(({ equal }) => !equal)) hunks.push(hunk)
  return hunks
}

function changesOf(a: readonly string[], b: readonly string[]): Change[] {
  const changes: Change[] = []
  let i = 0
  let j = 0
  for (const block of [...blocksOf(a, b), { a: a.length, b: b.length, size: 0 }]) {
    if (i < block.a || j < block.b) changes.push({ equal: false, a: [i, block.a], b: [j, block.b] })
    i = block.a + block.size
    j = block.b + block.size
    if (block.size > 0) changes.push({ equal: true, a: [block.a, i], b: [block.b, j] })
  }
  return changes
}

/** Returns the matching blocks in order, merging adjacent ones. */
function blocksOf(a: readonly string[], b: readonly string[]): Block[] {
  const lineIndexes = indexLines(b)
  const found: Block[] = []
  const budget = { steps: stepsMax }
  const search = (aFrom: number, aTo: number, bFrom: number, bTo: number): void => {
    const block = longestBlock(a, b, { lineIndexes, budget }, [aFrom, aTo, bFrom, bTo])
    if (block.size === 0) return
    if (aFrom < block.a && bFrom < block.b) search(aFrom, block.a, bFrom, block.b)
    const last = found.at(-1)
    if (last && last.a + last.size === block.a && last.b + last.size === block.b)
      found[found.length - 1] = { ...last, size: last.size + block.size }
    else found.push(block)
    if (block.a + block.size < aTo && block.b + block.size < bTo) search(block.a + block.size, aTo, block.b + block.size, bTo)
  }
  search(0, a.length, 0, b.length)
  return found
}

/** Maps each line to its indexes, leaving out very frequent lines. */
function indexLines(lines: readonly string[]): ReadonlyMap<string, readonly number[]> {
  const lineIndexes = new Map<string, number[]>()
  for (const [i, line] of lines.entries()) {
    const at = lineIndexes.get(line)
    if (at) at.push(i)
    else lineIndexes.set(line, [i])
  }
  const most = Math.floor(lines.length / 100) + 1
  if (lines.length >= popularFrom) for (const [line, at] of lineIndexes) if (at.length > most) lineIndexes.delete(line)
  return lineIndexes
}

/** Finds the longest match within the bounds. Ties go to the earliest in the old text, then to the earliest in the new. */
function longestBlock(
  a: readonly string[],
  b: readonly string[],
  { lineIndexes, budget }: { readonly lineIndexes: ReadonlyMap<string, readonly number[]>; readonly budget: { steps: number } },
  [aFrom, aTo, bFrom, bTo]: readonly [number, number, number, number],
): Block {
  let best: Block = { a: aFrom, b: bFrom, size: 0 }
  let lengths = new Map<number, number>()
  for (let i = aFrom; i < aTo && budget.steps > 0; i++) {
    const next = new Map<number, number>()
    const candidates = lineIndexes.get(a[i] ?? '') ?? []
    budget.steps -= 1 + candidates.length
    for (const j of candidates) {
      if (j < bFrom) continue
      if (j >= bTo) break
      const size = (lengths.get(j - 1) ?? 0) + 1
      next.set(j, size)
      if (size > best.size) best = { a: i - size + 1, b: j - size + 1, size }
    }
    lengths = next
  }
  let { a: i, b: j, size } = best
  for (; i > aFrom && j > bFrom && a[i - 1] === b[j - 1]; i--, j--) size++
  while (i + size < aTo && j + size < bTo && a[i + size] === b[j + size]) size++
  return { a: i, b: j, size }
}
