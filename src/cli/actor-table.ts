/** The output of `troupe ps`: every column for scripts, and what fits for a terminal. */
import type { ActorInfo } from '../library/index.js'
import { megabytes, table, wrap } from './output.js'

const columns = {
  ACTOR: ({ name }) => name,
  ROLE: ({ role }) => role,
  SUPERVISOR: ({ path }) => path.slice(1).join('/') || '-',
  STATE: ({ state }) => state,
  INCARNATION: ({ incarnation }) => String(incarnation),
  RESTARTS: ({ restarts }) => String(restarts),
  MAILBOX: ({ mailbox }) => String(mailbox ?? '-'),
  HEAP: ({ heapBytes }) => megabytes(heapBytes),
  CPU: ({ load }) => (load === undefined ? '-' : `${(load * 100).toFixed(1)}%`),
  'LAST EXIT': ({ lastExit }) => lastExit ?? '-',
  NOTES: ({ problems }) => problems?.join('; ') ?? '-',
} satisfies Record<string, (actor: ActorInfo) => string>
type Column = keyof typeof columns

const allColumns = Object.keys(columns) as Column[]
/** The order in which a terminal that is too narrow loses columns. */
const optional: readonly Column[] = ['INCARNATION', 'SUPERVISOR', 'ROLE', 'MAILBOX', 'CPU', 'HEAP']

export function fullTable(actors: readonly ActorInfo[]): string {
  return table(
    allColumns,
    actors.map((actor) => allColumns.map((column) => columns[column](actor))),
  )
}

/** No line is longer than `width`. Exits and problems are printed below their actor. Dormant actors are counted, unless `all` is set. */
export function terminalTable(actors: readonly ActorInfo[], width: number, all: boolean): string {
  const shown = actors.filter((actor) => all || actor.state !== 'dormant' || actor.restarts > 0)
  const [header = '', ...rows] = fittingRows(shown, width)
  const folded = actors.length - shown.length
  return [
    header,
    ...shown.flatMap(({ lastExit, problems = [] }, i) => [
      rows[i],
      ...[...(lastExit ? [`Last exit: ${lastExit}`] : []), ...problems].flatMap((note) => wrap(note, width - 2).map((line) => `  ${line}`)),
    ]),
    ...(folded > 0 ? wrap(`${folded} dormant ${folded === 1 ? 'actor is' : 'actors are'} not shown; use --all.`, width) : []),
  ].join('\n')
}

function fittingRows(actors: readonly ActorInfo[], width: number): string[] {
  for (let dropped = 0; ; dropped++) {
    const kept = allColumns.filter((column) => ![...optional.slice(0, dropped), 'LAST EXIT', 'NOTES'].includes(column))
    const lines = table(
      kept,
      actors.map((actor) => kept.map((column) => columns[column](actor))),
    ).split('\n')
    if (dropped === optional.length || lines.every((line) => line.length <= width)) return lines.map((line) => line.slice(0, width))
  }
}
