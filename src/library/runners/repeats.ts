/** Keeps the report of a failed test from repeating the test's error. */

/**
 * Removes from an indented report the entries that the text `earlier` already contains. An entry is a line together with the more deeply
 * indented lines below it, and is removed only if all of its lines are in `earlier`.
 */
export function withoutRepeats(report: string, earlier: string): string {
  const known = new Set(earlier.split('\n').map((line) => line.trim()))
  const lines = report.split('\n')
  const depthOf = (line: string): number => line.length - line.trimStart().length
  const isRepeated = (line: string, at: number): boolean => {
    const end = lines.findIndex((next, i) => i > at && depthOf(next) <= depthOf(line))
    const below = lines.slice(at + 1, end < 0 ? undefined : end)
    // A section's title is not compared, because an error can show the same lines under another title.
    const entry = depthOf(line) === 0 && below.length > 0 ? below : [line, ...below]
    return entry.every((one) => known.has(one.trim()))
  }
  // Only entries of the first two levels are dropped. A deeper line is the cause of its parent, and stays as long as the parent does.
  let isDropping = false
  return lines
    .filter((line, at) => {
      if (depthOf(line) <= 2) isDropping = isRepeated(line, at)
      return !isDropping
    })
    .join('\n')
}
