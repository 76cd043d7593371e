/**
 * Serves `kubectl logs` for a system pod that represents one or more actors. The lines are those actors' log records and supervision
 * events, from the cluster's journal. An incarnation is the number of an actor's run, and corresponds to one run of a container.
 */

import { CodedError } from '../../../base/errors.js'
import type { Stream } from '../../../kernel/stream.js'
import { parseTime } from '../../../kubernetes/api/meta/time.js'
import type { LogsParams } from '../../../kubernetes/kubelet-api/protocol.js'
import { type Journal, type JournalEntry, textOfEntry } from '../handle/journal.js'

interface LoggedActor {
  readonly name: string
  readonly incarnation: number
  /** The actor's most recent run that has ended. */
  readonly last: { readonly incarnation: number; readonly finishedAt: number } | undefined
}

interface Source {
  readonly journal: Journal
  readonly actors: readonly LoggedActor[]
  readonly now: number
}

/** Returns, by actor name, the incarnation whose lines are wanted. With --previous and several actors, only the run that ended last. */
function selectRuns(actors: readonly LoggedActor[], { pod, container, previous }: LogsParams): Map<string, number> {
  if (actors.length === 0)
    throw new CodedError('BadRequest', `pod "${pod}" stands for the actor ${container}, which this host does not run`)
  if (!previous) return new Map(actors.map(({ name, incarnation }) => [name, incarnation]))
  const [latest] = actors.flatMap(({ name, last }) => (last ? { name, ...last } : [])).sort((a, b) => b.finishedAt - a.finishedAt)
  if (!latest) throw new CodedError('BadRequest', `previous terminated container in pod "${pod}" not found`)
  return new Map([[latest.name, latest.incarnation]])
}

const incarnationOf = ({ kind, fields }: JournalEntry): number | undefined =>
  kind === 'event' ? (fields?.['incarnation'] as number | undefined) : undefined

/** Returns the entries of one incarnation of an actor. A log record names no incarnation, so it takes that of the event before it. */
function linesOfRun(entries: readonly JournalEntry[], name: string, wanted: number): JournalEntry[] {
  const own = entries.filter(({ actor }) => actor === name)
  const first = own.find((entry) => incarnationOf(entry) !== undefined)
  // The journal may have dropped earlier events, so the incarnation of the first records is inferred from the first event that remains.
  let current = first ? (incarnationOf(first) ?? 0) - Number(first.type === 'starting') : wanted
  return own.filter((entry) => {
    current = incarnationOf(entry) ?? current
    return current === wanted
  })
}

export async function serveActorLog(
  { journal, actors, now }: Source,
  params: LogsParams,
  stream: Stream<never, { readonly bytes: Uint8Array }>,
): Promise<void> {
  const { follow, previous, timestamps, sinceTime, sinceSeconds, tailLines = Number.POSITIVE_INFINITY } = params
  const runs = selectRuns(actors, params)
  const since = sinceTime ? (parseTime(sinceTime) ?? 0) : now - 1000 * (sinceSeconds ?? Number.POSITIVE_INFINITY)
  let bytesLeft = params.limitBytes ?? Number.POSITIVE_INFINITY
  function linesOf(entry: JournalEntry): string[] {
    if (entry.at < since) return []
    const time = new Date(entry.at).toISOString()
    const text = `${time} ${entry.level.toUpperCase()} ${entry.actor} ${textOfEntry(entry)}`
    return text.split('\n').map((line) => `${timestamps ? `${time.replace('Z', '000000Z')} ` : ''}${line}\n`)
  }
  async function send(lines: readonly string[]): Promise<void> {
    for (const line of lines) {
      const bytes = new TextEncoder().encode(line).slice(0, bytesLeft)
      bytesLeft -= bytes.length
      if (bytes.length > 0) await stream.send({ bytes })
    }
  }

  const { past, live } = journal.open(({ actor }) => runs.has(actor))
  void stream.closed.then(() => live.return?.())
  try {
    const selected = new Set([...runs].flatMap(([name, incarnation]) => linesOfRun(past, name, incarnation)))
    const lines = past.filter((entry) => selected.has(entry)).flatMap(linesOf)
    await send(lines.slice(Math.max(0, lines.length - tailLines)))
    // As with a container, --follow ends when the run ends. A pod of several actors, such as all controllers, outlasts their restarts.
    const [only] = actors.length === 1 ? actors : []
    const hasEnded = previous || (only && only.last?.incarnation === only.incarnation)
    if (follow && !hasEnded && bytesLeft > 0)
      for await (const entry of { [Symbol.asyncIterator]: () => live }) {
        if (entry.type !== 'dropped' && !runs.has(entry.actor)) continue
        await send(linesOf(entry))
        if (bytesLeft === 0 || (only && entry.type === 'ended')) break
      }
    stream.end()
  } finally {
    void live.return?.()
  }
}
