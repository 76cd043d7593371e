/** `troupe search`. */
import type { CollectedLog, LogQuery } from '../../library/index.js'
import { exitCodes } from '../exit-codes.js'
import { registrationOf } from '../local-clusters/registry.js'
import { callWithin } from '../local-clusters/socket/call.js'

const timeoutMs = 300_000

export async function search({ name, json, ...query }: LogQuery & { readonly name: string; readonly json?: boolean }): Promise<number> {
  const { socket } = await registrationOf(name)
  const { records, truncated } = await callWithin(socket, 'logs.search', query, timeoutMs)
  for (const record of records) process.stdout.write(`${json ? JSON.stringify(record) : format(record)}\n`)
  if (truncated) process.stderr.write(`Showing the newest ${records.length} matches. Use --limit or --until for older ones.\n`)
  if (records.length === 0) process.stderr.write('No matching log lines\n')
  return exitCodes.ok
}

function format({ at, source, namespace, pod, container, actor, level, message }: CollectedLog): string {
  const origin = source === 'pod' ? `${namespace}/${pod}/${container}` : `${actor} ${level}`
  // A pod's output must not control the terminal.
  return `${new Date(at).toISOString()} ${origin}: ${message.replace(/(?!\t)\p{Cc}/gu, ' ')}`
}
