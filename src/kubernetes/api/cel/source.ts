/** Formats compilation errors as cel-go does: the message, the source line, and a caret under the position. */

/** A compilation error. `offset` is in code points, or -1 if the error has no position. */
export interface Issue {
  readonly offset: number
  readonly message: string
}

const maxSnippetLength = 16_384
const maxIssues = 100

export function formatIssues(text: string, issues: readonly Issue[]): string {
  // For an empty expression, errors are on line 1 with no column and no source snippet.
  const isEmpty = text === ''
  const lines = text.split('\n').map((line) => [...line])
  const starts = [0]
  for (const line of lines) starts.push((starts.at(-1) ?? 0) + line.length + 1)
  const placed = issues.slice(0, maxIssues).map((issue) => {
    const line = issue.offset < 0 ? -1 : starts.findLastIndex((start) => start <= issue.offset)
    return { ...issue, line, column: line < 0 || isEmpty ? -1 : issue.offset - (starts[line] ?? 0) }
  })
  const sorted = placed.sort((a, b) => a.line - b.line || a.column - b.column)
  const texts = sorted.map(({ message, line, column }) => formatOne(isEmpty ? undefined : lines[line], message, line, column))
  const more = issues.length - maxIssues
  return [...texts, ...(more > 0 ? [`${more} more errors were truncated`] : [])].join('\n')
}

function formatOne(line: readonly string[] | undefined, message: string, row: number, column: number): string {
  const head = `ERROR: <input>:${row < 0 ? -1 : row + 1}:${column + 1}: ${message}`
  if (!line || line.join('').length > maxSnippetLength) return head
  const dots = line.slice(0, column).map((char) => (isWide(char) ? '\uff0e' : '.'))
  return `${head}\n | ${line.join('').replaceAll('\t', ' ')}\n | ${dots.join('')}${isWide(line[column] ?? '') ? '\uff3e' : '^'}`
}

const isWide = (char: string): boolean => (char.codePointAt(0) ?? 0) >= 0x80
