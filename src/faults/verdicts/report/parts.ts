/** Helpers that the report's sections share. */

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const row = (cells: readonly string[], tag: string) => `<tr>${cells.map((cell) => `<${tag}>${text(cell)}</${tag}>`).join('')}</tr>`
  return `<div class="scroll"><table><thead>${row(head, 'th')}</thead><tbody>${rows.map((cells) => row(cells, 'td')).join('')}</tbody></table></div>`
}

/** Returns the percentile for `share`, which is between 0 and 1. */
export function percentile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0
}

/** Escapes text for HTML elements and double-quoted attributes. */
export function text(value: string): string {
  return value.replace(/[&<>"]/g, (sign) => ({ '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' })[sign] ?? sign)
}

export const count = (n: number, noun: string): string => `${n} ${noun}${n === 1 ? '' : 's'}`

const namesShown = 5

/** Lists the first few names. */
export const some = (names: readonly string[], separator = ', '): string =>
  names.slice(0, namesShown).join(separator) + (names.length > namesShown ? ` and ${names.length - namesShown} more` : '')

/** Leaves out the lines that a report has already shown. */
export const without = (lines: readonly string[] | undefined, shown: readonly string[]): string[] =>
  (lines ?? []).filter((line) => !shown.includes(line))

/** A longer table is summarized, and its rows are collapsed. */
export const rowsShown = 24

/** `alarming` has the labels of the cards to show in red. */
export function cards(facts: Readonly<Record<string, string>>, alarming: readonly string[] = []): string {
  const all = Object.entries(facts).map(
    ([label, value]) => `<div${alarming.includes(label) ? ' class="alarm"' : ''}><b>${text(value)}</b><span>${text(label)}</span></div>`,
  )
  return all.length > 0 ? `<div class="cards">${all.join('')}</div>` : ''
}

/** A table for a terminal. */
export function alignedLines(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((cells) => cells[i]?.length ?? 0)))
  return rows.map((cells) =>
    cells
      .map((cell, i) => cell.padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

/** A value as JSON, cut to a length that fits in a message. */
export function show(value: unknown): string {
  const text = JSON.stringify(value) ?? String(value)
  return text.length > 60 ? `${text.slice(0, 57)}...` : text
}

export function formatSections(sections: Readonly<Record<string, readonly string[] | undefined>>): string {
  return Object.entries(sections)
    .flatMap(([title, lines = []]) => lines.map((line, i) => (i === 0 ? title : '').padEnd(12) + line))
    .join('\n')
}
