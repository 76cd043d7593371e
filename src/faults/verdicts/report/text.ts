/** Writes a report for a terminal or an assertion message. */
import { printable } from '../../../kubernetes/why/format.js'
import { type Block, isOpenProblem, type Report, type ReportProblem } from './model.js'

export interface TextOptions {
  /** Shows every line of the report. */
  readonly verbose?: boolean | undefined
  /** The terminal's columns. By default, no line is wrapped. */
  readonly width?: number | undefined
  /** Ends the remark on what was left out, such as 'Add --verbose to see all'. */
  readonly hint?: string | undefined
  /** Follow the report's own sections, such as the path of the HTML report. */
  readonly more?: readonly Block[]
}

/** Outside the verbose text: the characters of "Checked", the lines of "Not checked", and the number of notes. */
const checkedLengthMax = 300
const notCheckedMax = 4
const notesMax = 5
const labelWidthMax = 13
const widthMin = 40

const reasonTitles = { passed: 'Also', failed: 'Also', inconclusive: 'Inconclusive', aborted: 'Aborted' } as const
const labels = { failed: '', unconfirmed: 'Unconfirmed: ', excused: '', note: 'Note: ' } as const

export function textOf(report: Report, options: TextOptions = {}): string {
  const { verbose = false, hint, more = [] } = options
  const { problems, reasons, outcome, summary, producer, sections = [] } = report
  const inFull = problems.filter((one) => verbose || isOpenProblem(one))
  const brief = problems.filter((one) => !inFull.includes(one)).map((one) => one.brief ?? headlineOf(one))
  const isFailed = outcome === 'failed' && !verbose
  const scope: Block[] = [
    { title: reasonTitles[outcome], lines: reasons },
    ...sections,
    { title: 'Checked', lines: verbose ? report.checked : isFailed ? [] : firstOf(report.checked) },
    { title: 'Not checked', lines: verbose ? report.notChecked : isFailed ? [] : folded(report.notChecked, notCheckedMax, 0) },
    // A seed replays only in the version that printed it.
    { title: 'Version', lines: verbose || outcome !== 'passed' ? [producer] : [] },
    ...more,
  ]
  return [
    ...inFull.flatMap((one) => [...problemLines(one, options), '']),
    ...folded(brief, notesMax, 0).flatMap((line) => wrapped('', line, options.width, 2)),
    ...blockLines(scope, '', options),
    ...wrapped('', `Outcome: ${outcome} (${summary.replace(/\.$/, '')})${hint && !verbose ? `. ${hint}` : ''}`, options.width, 2),
  ].join('\n')
}

const headlineOf = ({ status, place, headline }: ReportProblem): string => `${labels[status]}${place ? `${place}: ` : ''}${headline}`

export function problemLines(problem: ReportProblem, options: TextOptions = {}): string[] {
  return [...wrapped('', headlineOf(problem), options.width, 2), ...blockLines(problem.blocks, '  ', options)]
}

/** Each block's title stands before its first line, and all lines start in one column. */
export function blockLines(blocks: readonly Block[], indent: string, { verbose, width }: TextOptions): string[] {
  const shown = blocks.flatMap(({ lines = [], linesMax = lines.length, ...block }) => {
    const kept = verbose ? lines : folded(lines, linesMax)
    return kept.length > 0 ? { ...block, lines: kept } : []
  })
  const column = Math.min(labelWidthMax, Math.max(0, ...shown.map(({ title }) => title.length + 1))) + 1
  return shown.flatMap(({ title, lines, form }, n) =>
    lines.flatMap((line, i) =>
      wrapped(
        indent + (i === 0 && title !== shown[n - 1]?.title ? `${title}: ` : '').padEnd(column),
        line,
        form === 'verbatim' ? undefined : width,
      ),
    ),
  )
}

/** As many items as fit in about three lines, joined into one. */
function firstOf(items: readonly string[]): string[] {
  let length = 0
  const kept = items.filter((item, i) => (length += item.length) <= checkedLengthMax || i === 0)
  const rest = items.length - kept.length
  return kept.length > 0 ? [[...kept, ...(rest > 0 ? [`and ${rest} more`] : [])].join('; ')] : []
}

/** Cuts a list to `most` lines. It keeps the first lines and `last` lines from the end, with a count of the others between them. */
export function folded(lines: readonly string[], most: number, last: number = Math.floor((most - 1) / 2)): string[] {
  if (lines.length <= most || most === 0) return lines.slice(0, most)
  return [...lines.slice(0, most - last - 1), `(${lines.length - most + 1} more lines)`, ...lines.slice(lines.length - last)]
}

/** Breaks a line between words. Its further lines start `hanging` columns to the right of its own start. A longer word stays whole. */
function wrapped(label: string, given: string, width: number | undefined, hanging = 0): string[] {
  const line = printable(given.replace(/[\t\r\n]+/g, ' '))
  if (width === undefined) return [label + line]
  const indent = ' '.repeat(label.length + line.search(/\S|$/) + hanging)
  const lines: string[] = []
  let current = label
  for (const [i, word] of (line.match(/\s*\S+/g) ?? []).entries()) {
    const fits = i === 0 || current.length + word.length <= Math.max(width, widthMin)
    if (!fits) lines.push(current)
    current = fits ? current + word : indent + word.trimStart()
  }
  return [...lines, current]
}
