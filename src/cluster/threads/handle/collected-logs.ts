/** The main thread's side of the logs add-on: cluster.logs, and the feed of actors' log records. */

import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { ActorRef, Context } from '../../../kernel/context.js'
import { whenActive } from '../../../kernel/on-demand.js'
import type { Supervisor } from '../../../kernel/supervision/supervisor.js'
import {
  type ActorLine,
  type CollectedLog,
  type LogQuery,
  type LogSearchResult,
  type LogsProtocol,
  lineLengthMax,
  logsActorName,
} from '../../../kubernetes/addons/logs/protocol.js'
import { gapEntry, type Journal, type JournalEntry, textOfEntry } from './journal.js'

export interface LogsHost {
  readonly context: Context
  readonly supervisor: Supervisor
  readonly journal: Journal
}

/** Lines that wait while the add-on is down. Beyond this, new ones are dropped, and a line reports their number. */
const waitingMax = 10_000
const linesPerCall = 50
const retryMs = 1_000

function withAddon<T>(
  { context, supervisor }: LogsHost,
  signal: AbortSignal,
  request: (addon: ActorRef<LogsProtocol>) => Promise<T>,
): Promise<T> {
  const activate = (): void => void supervisor.activate(logsActorName).catch(() => {})
  return whenActive(context.clock, activate, signal, () => request(context.actor(logsActorName)))
}

export async function searchLogs(host: LogsHost, query: LogQuery, signal: AbortSignal): Promise<LogSearchResult> {
  if (!host.supervisor.names().includes(logsActorName))
    throw new CodedError('AddonDisabled', "the logs add-on is not enabled. Start the cluster with --addons logs, or addons: ['logs']")
  return withAddon(host, signal, async (addon) => {
    const records: CollectedLog[] = []
    let truncated = false
    for await (const page of addon.stream('search', query, { signal })) {
      records.push(...page.records)
      truncated = page.truncated
    }
    return { records, truncated }
  })
}

/** Sends log records and crashes to the add-on until the signal is aborted. A line waits here until the add-on has stored it. */
export async function forwardActorLogs(host: LogsHost, signal: AbortSignal): Promise<void> {
  const session = crypto.randomUUID()
  const waiting: ActorLine[] = []
  let sequence = 0
  let dropped = 0
  const enqueue = (entry: JournalEntry): number =>
    waiting.push({
      sequence: sequence++,
      at: entry.at,
      actor: entry.actor,
      level: entry.level,
      message: textOfEntry(entry).slice(0, lineLengthMax),
    })
  const send = async (): Promise<void> => {
    while (waiting.length > 0 && !signal.aborted) {
      const lines = waiting.slice(0, linesPerCall)
      try {
        await withAddon(host, signal, (addon) => addon.call('append', { session, lines }, { signal }))
        waiting.splice(0, lines.length)
        if (dropped > 0) enqueue(gapEntry(dropped, { at: host.context.clock.now() }))
        dropped = 0
      } catch {
        await sleep(host.context.clock, retryMs, signal).catch(() => {})
      }
    }
  }
  for await (const entry of host.journal.read({ follow: true, signal })) {
    if (entry.kind === 'event' && entry.level !== 'error') continue
    if (waiting.length >= waitingMax) dropped++
    else if (enqueue(entry) === 1) void send()
  }
}
