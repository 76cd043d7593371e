/** POST /journal on the command socket: takes a JournalQuery and responds with one line of JSON for each entry. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { json } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import type { Cluster, JournalQuery } from '../../../library/index.js'
import { untilClosed } from './handler.js'

export async function streamJournal(cluster: Pick<Cluster, 'journal'>, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const left = untilClosed(response)
  const query = (await json(request)) as JournalQuery
  response.writeHead(200, { 'content-type': 'application/x-ndjson' }).flushHeaders()
  async function* lines(): AsyncGenerator<string> {
    for await (const entry of cluster.journal({ ...query, signal: left.signal }))
      yield `${JSON.stringify(entry, (_, value) => (typeof value === 'bigint' ? String(value) : value))}\n`
  }
  await pipeline(lines, response)
}
