/** Streams a trace of the running cluster as NDJSON. */
import type { ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { CodedError } from '../../../base/errors.js'
import { formatHeader, formatRecord } from '../../../kernel/trace/file.js'
import type { Cluster } from '../../../library/index.js'
import { untilClosed } from './handler.js'

/** Records for `ms` milliseconds, or until the client disconnects. */
export async function streamTrace(cluster: Cluster, ms: number, response: ServerResponse): Promise<void> {
  const over = untilClosed(response)
  const recording = cluster.trace({ signal: over.signal })
  const timer = setTimeout(() => over.abort(), ms)
  async function* lines(): AsyncGenerator<string> {
    yield `${formatHeader(recording.header)}\n`
    for await (const record of recording) yield `${formatRecord(record)}\n`
    if (!over.signal.aborted) throw new CodedError('NotRunning', 'The cluster stopped during the recording')
  }
  await pipeline(lines, response.writeHead(200, { 'content-type': 'application/x-ndjson' })).finally(() => clearTimeout(timer))
}
