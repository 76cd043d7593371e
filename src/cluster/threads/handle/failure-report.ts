/** The report on a cluster that follows the error of a failed test. */
import { messageOf } from '../../../base/errors.js'
import { withoutWorkflowCommands } from '../../../base/platform/workflow-commands.js'
import type { Cluster } from '../types.js'

/** The cluster's diagnostics, without what the test's own errors say already, as that of a `waitFor()` does. */
export async function failureReport(cluster: Pick<Cluster, 'name' | 'diagnostics'>, errors: readonly unknown[] = []): Promise<string> {
  // An error may come from a sandbox or be a plain copy, and node:test wraps it in another.
  const messages = errors.flatMap((error) => [Object(error).message, Object(error).cause?.message])
  const report = withoutRepeats(await cluster.diagnostics().catch(messageOf), messages.filter((one) => typeof one === 'string').join('\n'))
  return `Cluster "${cluster.name}" when the test failed:\n${withoutWorkflowCommands(report)}`
}

/**
 * Removes from an indented report the entries that the text `earlier` already contains. An entry is a line together with the more deeply
 * indented lines below it, and is removed only if all of its lines are in `earlier`.
 */
function withoutRepeats(report: string, earlier: string): string {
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
