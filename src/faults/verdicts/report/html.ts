/** Writes a report as one HTML page, without scripts or external resources. */
import { grouped } from '../../../base/lists.js'
import { type Block, isOpenProblem, leadOf, type Report, type ReportProblem } from './model.js'
import { page, reasonList } from './page.js'
import { count, table, text } from './parts.js'
import { folded } from './text.js'

/** These bound the size of the page. `entries` is for each list. */
const limits = { entries: 200, linesOfProblem: 60, characters: 1_000 }
/** The number of problems that start expanded. */
const problemsOpen = 3

const headings = {
  failed: 'Failures',
  unconfirmed: 'Unconfirmed failures',
  excused: 'Findings that do not fail it',
  note: 'Notes',
} as const

export function htmlOf(report: Report): string {
  const { title, outcome, summary, producer, problems, reasons, sections = [] } = report
  const verdict = [outcome.replace(/^./, (first) => first.toUpperCase()), leadOf(report) ?? []].flat().join(': ')
  const ofProblems = Object.entries(headings).map(([status, heading]) => {
    const all = problems.filter((one) => one.status === status)
    return section(heading, all.slice(0, limits.entries).map(problemHtml).join('\n') + overflow(all))
  })
  const scope = [
    { title: 'Checked', lines: report.checked },
    { title: 'Not checked', lines: report.notChecked },
  ]
  const rank = (block: Block): number => scope.findIndex((one) => one.title === block.title)
  const byTitle = grouped(
    [...sections, ...scope].sort((a, b) => rank(a) - rank(b)),
    (block) => block.title,
  )
  return page(
    `${title}: ${outcome}`,
    `<header><h1>${clipped(title)}</h1><p class="verdict ${outcome}">${clipped(verdict)}</p>${remark(`${summary} · ${producer}`)}</header>
${listHtml(
  reasons.filter((reason) => reason !== leadOf(report)),
  'reasons',
)}${ofProblems.join('')}
${[...byTitle].map(([heading, blocks]) => section(heading, blocks.map(sectionHtml).join(''))).join('\n')}`,
    report.style,
  )
}

const section = (title: string, html: string): string => html && `<section><h2>${text(title)}</h2>${html}</section>`

function problemHtml(problem: ReportProblem, i: number): string {
  const { headline, place, blocks } = problem
  const attributes = isOpenProblem(problem) ? `class="finding failing"${i < problemsOpen ? ' open' : ''}` : 'class="finding"'
  const parts = blocks.map(({ title, html, lines = [], form }) => {
    const content = html?.() ?? linesHtml(form === 'verbatim' ? lines : folded(lines, limits.linesOfProblem), form)
    return content && `<dt>${text(title)}</dt><dd>${content}</dd>`
  })
  return `<details ${attributes}><summary><b>${clipped(headline)}</b>${place ? `<span>${clipped(place)}</span>` : ''}</summary><dl>${parts.join('')}</dl></details>`
}

function sectionHtml({ html, lines = [], form }: Block): string {
  return html?.() ?? (form ? linesHtml(lines.slice(0, limits.entries), form) + overflow(lines) : listHtml(lines, 'plain'))
}

/** An aligned line that wraps keeps its indentation. */
export function linesHtml(lines: readonly string[], form: Block['form']): string {
  if (!form || lines.length === 0) return lines.map(clipped).join('<br>')
  const aligned = (line: string): string => `<span style="--indent:${line.search(/\S|$/) + 2}ch">${clipped(line) || ' '}</span>`
  return `<pre>${form === 'verbatim' ? text(lines.join('\n')) : lines.map(aligned).join('')}</pre>`
}

const listHtml = (items: readonly string[], kind: string): string =>
  reasonList(items.slice(0, limits.entries).map(cut), kind) + overflow(items)

/** Empty if there is no row. */
export const tableHtml = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  rows.length > 0
    ? table(
        head,
        rows.slice(0, limits.entries).map((cells) => cells.map(cut)),
      ) + overflow(rows)
    : ''

export const remark = (sentence: string): string => `<p class="meta">${clipped(sentence)}</p>`

const overflow = ({ length }: readonly unknown[]): string =>
  length > limits.entries ? remark(`Not shown: ${length - limits.entries} more. The JSON result has them all.`) : ''

const cut = (value: string): string =>
  value.length > limits.characters
    ? `${value.slice(0, limits.characters)}… (${count(value.length - limits.characters, 'more character')})`
    : value

/** Cuts and escapes text. */
export const clipped = (value: string): string => text(cut(value))
