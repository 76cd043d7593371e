/**
 * Finds the line of a template that wrote a line of Helm's output. Helm keeps no such map, so this searches for the path through the
 * template's conditions and loops that best matches the rendered document (the Viterbi algorithm).
 *
 * template-outline.ts turns the template into steps. A `text` step writes one row with known literal parts, and a `block` step, such as an
 * `include`, writes any number of unknown rows. A path assigns each row of the document to a step, and is scored by how well they fit.
 */
import { type BlockStep, outlineOf, type Step, type TextStep } from './template-outline.js'

/** A line of the document that is neither empty nor a comment. */
interface Row {
  readonly index: number
  readonly indent: number
  readonly text: string
  readonly words: readonly string[]
}

/** A linked list of the rows that a path has matched, each with its line in the template, latest first. */
interface Trail {
  readonly row: Row
  readonly line: number
  readonly previous: Trail | undefined
}

/** The score and trail of the best path so far to each position. Index `i` is just before step `i`, and the last index is the end. */
interface Paths {
  readonly scores: Float64Array
  readonly trails: (Trail | undefined)[]
}

/** Literal text is the strongest evidence. The small scores only decide among blocks. */
const scores = {
  text: 2,
  perCharacter: 0.05,
  namedByBlock: 0.2,
  blockIndent: 0.01,
  unexplained: -3,
  skippedText: -2,
  skippedBlock: -0.1,
  condition: -0.25,
}
/** Limits the number of rows times the number of steps. In a larger document, such as a CRD, the most indented rows are ignored. */
const workMax = 4_000_000

/**
 * Returns the line in `template`, from 1, that wrote `document[index]`. If that row has no match, it uses the row's nearest matched YAML
 * parent, or else the first matched row of the document.
 */
export function templateLineOf(template: string, document: readonly string[], index: number): number | undefined {
  const steps = outlineOf(template)
  const rows = rowsOf(document)
  const lines = align(shallowest(rows, workMax / steps.length), steps)
  let depth = Number.POSITIVE_INFINITY
  for (const row of rows.filter((one) => one.index <= index).reverse()) {
    // The items of a list may be indented like its key.
    const own = row.indent + (row.text.startsWith('-') ? 0.5 : 0)
    if (own < depth && lines.has(row)) return lines.get(row)
    depth = Math.min(depth, own)
  }
  return rows.map((row) => lines.get(row)).find((line) => line !== undefined)
}

const rowsOf = (document: readonly string[]): Row[] =>
  document.flatMap((line, index) => {
    const text = line.trim()
    if (text === '' || text.startsWith('#')) return []
    return {
      index,
      indent: line.search(/\S/),
      text,
      words:
        text
          .slice(0, 100)
          .toLowerCase()
          .match(/[a-z]{4,}/g) ?? [],
    }
  })

function shallowest(rows: readonly Row[], most: number): readonly Row[] {
  if (rows.length <= most) return rows
  const limit = rows.map(({ indent }) => indent).sort((a, b) => a - b)[Math.floor(most)] ?? 0
  return rows.filter(({ indent }) => indent < limit)
}

function align(rows: readonly Row[], steps: readonly Step[]): Map<Row, number> {
  const isBoundary = (at: number): boolean => steps[at] === undefined || steps[at].kind === 'separator'
  let paths: Paths = { scores: Float64Array.from({ length: steps.length + 1 }, (_, at) => (isBoundary(at - 1) ? 0 : -1e9)), trails: [] }
  paths.trails.length = steps.length + 1
  for (const row of rows) paths = explain(row, advance(paths, steps), steps)
  const { scores: totals, trails } = advance(paths, steps)
  const ends = [...totals.keys()].filter(isBoundary)
  const best = ends.reduce((a, b) => ((totals[b] as number) > (totals[a] as number) ? b : a))
  const lines = new Map<Row, number>()
  for (let trail = trails[best]; trail; trail = trail.previous) lines.set(trail.row, trail.line)
  return lines
}

function offer(paths: Paths, at: number, score: number, trail: Trail | undefined): void {
  if (score <= (paths.scores[at] as number)) return
  paths.scores[at] = score
  paths.trails[at] = trail
}

/** Extends the paths in place by steps that write nothing. The second pass follows the jumps back to the start of a loop. */
function advance(paths: Paths, steps: readonly Step[]): Paths {
  for (let pass = 0; pass < 2; pass++)
    steps.forEach((step, at) => {
      const score = paths.scores[at] as number
      const trail = paths.trails[at]
      if (step.kind === 'branch' || step.kind === 'else') offer(paths, step.to, score, trail)
      if (step.kind === 'branch') offer(paths, at + 1, score + scores.condition, trail)
      if (step.kind === 'text') offer(paths, at + 1, score + scores.skippedText, trail)
      if (step.kind === 'block') offer(paths, at + 1, score + scores.skippedBlock, trail)
    })
  return paths
}

/** Extends the paths by one row. */
function explain(row: Row, before: Paths, steps: readonly Step[]): Paths {
  const after: Paths = { scores: before.scores.map((score) => score + scores.unexplained), trails: [...before.trails] }
  steps.forEach((step, at) => {
    if (step.kind !== 'text' && step.kind !== 'block') return
    const previous = before.trails[at]
    const gain = step.kind === 'text' ? textScore(step, row) : blockScore(step, row, previous?.line === step.line)
    if (gain === undefined) return
    const score = (before.scores[at] as number) + gain
    const trail = { row, line: step.line, previous }
    offer(after, at + 1, score, trail)
    if (step.kind === 'block') offer(after, at, score, trail)
  })
  return after
}

function textScore({ indent, pieces }: TextStep, row: Row): number | undefined {
  const first = pieces[0] ?? ''
  const last = pieces.at(-1) ?? ''
  if (indent !== row.indent || !row.text.startsWith(first) || !row.text.endsWith(last)) return undefined
  if (pieces.length === 1 && row.text !== first) return undefined
  let at = 0
  for (const piece of pieces) {
    at = row.text.indexOf(piece, at)
    if (at < 0) return undefined
    at += piece.length
  }
  const literal = pieces.join('')
  // Punctuation alone, as in `{{ $key }}: {{ $value }}`, is weak evidence, because it fits the rows of most blocks too.
  return (/\w/.test(literal) ? scores.text : 0) + scores.perCharacter * literal.length
}

function blockScore({ indentMin, action }: BlockStep, row: Row, hasBegun: boolean): number | undefined {
  if (row.indent < indentMin) return undefined
  const isNamed = row.words.some((word) => action.includes(word))
  return (isNamed ? scores.namedByBlock : 0) + (hasBegun || row.indent === indentMin ? scores.blockIndent : 0)
}
