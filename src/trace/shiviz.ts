/**
 * Exports a run as a ShiViz log (Beschastnikh et al., "Visualizing Distributed System Executions", TOSEM 2020), with two lines per event.
 * ShiViz requires each host's own clock entries to be 1, 2, 3 and so on, which holds for a Run's renumbered clocks.
 */
import { titleOf } from './event.js'
import { clockOf, type Run } from './run.js'

/** The value for ShiViz's "log parsing regular expression" field. Use it with the flags `gm`. */
export const shivizRegex = '(?<host>\\S+) (?<clock>\\{.*\\})\\n(?<event>.*)'

/** Formats a run. The log starts with the regular expression and an empty line, which ShiViz accepts in an uploaded file. */
export function formatShiviz(run: Run): string {
  const lines = [shivizRegex, '']
  for (const [i, record] of run.records.entries()) {
    lines.push(`${record.actor} ${JSON.stringify(clockOf(run, i))}`)
    const detail = record.detail && (record.kind === 'sent' || record.kind === 'received') ? ` (${record.detail})` : ''
    lines.push(`${record.at.toFixed(3)} ms ${titleOf(record)}${detail}`.replace(/\s+/g, ' '))
  }
  return `${lines.join('\n')}\n`
}
