/** Keeps the report of a failed test from repeating the test's error. */

/** An indented report without the entries that `earlier` has already, each with all the lines below it. */
export function withoutRepeats(report: string, earlier: string): string {
  const known = new Set(earlier.split('\n').map((line) => line.trim()))
  const lines = report.split('\n')
  const depthOf = (line: string): number => line.length - line.trimStart().length
  const isRepeated = (line: string, at: number): boolean => {
    const end = lines.findIndex((next, i) => i > at && depthOf(next) <= depthOf(line))
    const below = lines.slice(at + 1, end < 0 ? undefined : end)
    // A section's title may differ from that of the same lines in an error.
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
