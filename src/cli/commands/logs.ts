/** `troupe logs` and `troupe events`. */

import { CodedError } from '../../base/errors.js'
import { exactJson } from '../../kubernetes/api/codec/exact-json.js'
import type { JournalEntry, JournalQuery } from '../../library/index.js'
import { exitCodes } from '../exit-codes.js'
import { registrationOf } from '../local-clusters/registry.js'
import { call } from '../local-clusters/socket/call.js'
import { CutOffError } from '../local-clusters/socket/client.js'
import { stream } from '../local-clusters/socket/session.js'

export interface LogsOptions extends JournalQuery {
  readonly name: string
  readonly json?: boolean
}

export async function logs({ name, json, ...query }: LogsOptions): Promise<number> {
  const { socket } = await registrationOf(name)
  if (query.actor !== undefined) await requireActor(socket, query.actor)
  try {
    for await (const entry of readJournal(socket, query))
      await new Promise((written) => process.stdout.write(`${json ? exactJson(entry) : formatEntry(entry)}\n`, written))
  } catch (error) {
    if (!query.follow || !(error instanceof CutOffError)) throw error
    process.stderr.write(`Cluster "${name}" stopped\n`)
  }
  return exitCodes.ok
}

export const readJournal = (socket: string, query: JournalQuery): AsyncIterable<JournalEntry> => stream(socket, 'journal', { ...query })

/** A removed actor still has entries, and a dormant one may have none. */
async function requireActor(socket: string, actor: string): Promise<void> {
  if (actor.includes('*')) return
  for await (const _ of readJournal(socket, { actor, tail: 1 })) return
  const actors = await call(socket, 'actors')
  if (!actors.some(({ name }) => name === actor))
    throw new CodedError('NoSuchActor', `No actor is named "${actor}". Use "troupe ps" to list actors, or "kubectl logs" for a pod`)
}

export function formatEntry({ at, level, actor, message, fields = {}, stack }: JournalEntry): string {
  const details = Object.entries(fields).map(([key, value]) => ` ${key}=${exactJson(value)}`)
  const line = `${new Date(at).toISOString()} ${level.padEnd(5)} ${actor}: ${message}${details.join('')}`
  // Messages can quote API objects, whose text must not control the terminal.
  return [line, ...(stack?.split('\n') ?? [])].map((text) => text.replace(/\p{Cc}/gu, ' ')).join('\n    ')
}
