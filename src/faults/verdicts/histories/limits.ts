/**
 * The limits on the size of a history. The marks (lines that a chaos run adds) do not count, so that a history at a limit can be saved and
 * read again.
 */

const mebibyte = 2 ** 20
const linesMax = 400_000
const lineMiBMax = 16
export const historyMiBMax = 32

/** Returns the problem if a line is too long. Like all problems in this file, the text is meant to follow a prefix such as "line 7". */
export const checkLineLength = (line: string): string | undefined =>
  line.length > lineMiBMax * mebibyte ? `is longer than ${lineMiBMax} MiB` : undefined

/** The size of a client's lines so far. */
export class HistorySize {
  #lines = 0
  #characters = 0

  /** Counts a line. Returns the problem if the history is now too large. */
  add(line: string): string | undefined {
    this.#lines++
    this.#characters += line.length
    if (this.#characters > historyMiBMax * mebibyte) return `exceeds the limit of ${historyMiBMax} MiB for a history`
    if (this.#lines > linesMax) return `exceeds the limit of ${linesMax} lines for a history`
    return undefined
  }
}

/** Checks a saved history without parsing it. Returns the first problem, such as "line 7 is longer than 16 MiB". */
export function checkLimits(text: string): string | undefined {
  const size = new HistorySize()
  for (let start = 0, number = 1; start < text.length; number++) {
    const newline = text.indexOf('\n', start)
    const line = text.slice(start, newline === -1 ? text.length : newline)
    // This test only guesses that a line is a mark. If it is wrong, HistoryReader counts the line when it parses the history.
    const looksLikeMark = line.includes('nemesis') && /"troupe"\s*:\s*true/.test(line)
    const problem = checkLineLength(line) ?? (looksLikeMark ? undefined : size.add(line))
    if (problem) return `line ${number} ${problem}`
    start += line.length + 1
  }
  return undefined
}
