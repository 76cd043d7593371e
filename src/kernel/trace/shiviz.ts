/**
 * Exports a run as a ShiViz log (Beschastnikh et al., "Visualizing Distributed System Executions", TOSEM 2020), with two lines per event.
 * ShiViz requires each host's own clock entries to be 1, 2, 3 and so on, which holds for a Run's renumbered clocks.
 */
import { lineOf } from './event.js'
import { clockOf, type Run } from './run.js'
import { changesAfter, formatStateChange } from './states.js'

/** The value for ShiViz's "log parsing regular expression" field. Use it with the flags `gm`. */
export const shivizRegex = '(?<host>\\S+) (?<clock>\\{.*\\})\\n(?<event>.*)'

const hostOf = (actor: string): string => actor.replace(/\s/g, '_')

/** Formats a run. The log starts with the regular expression and an empty line, which ShiViz accepts in an uploaded file. */
export function formatShiviz(run: Run): string {
  const lines = [shivizRegex, '']
  const changes = changesAfter(run.states)
  for (const [i, record] of run.records.entries()) {
    const clock = Object.entries(clockOf(run, i)).map(([name, entry]) => [hostOf(name), entry])
    lines.push(`${hostOf(record.actor)} ${JSON.stringify(Object.fromEntries(clock))}`)
    const states = changes(i).map((change) => `; state of ${change.actor}: ${formatStateChange(change)}`)
    lines.push(`${record.at.toFixed(3)} ms ${lineOf(record)}${states.join('')}`.replace(/\s+/g, ' '))
  }
  return `${lines.join('\n')}\n`
}
