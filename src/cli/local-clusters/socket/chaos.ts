/** The cluster's end of `troupe chaos run` on the command socket. */
import { randomUUID } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { CodedError, messageOf } from '../../../base/errors.js'
import type { ChaosEvent, ChaosResult } from '../../../faults/result.js'
import type { Cluster } from '../../../library/index.js'
import { untilClosed } from './handler.js'

/** One line of the response. `run` is the id for POST /chaos/cancel/ID. */
export type ChaosLine =
  | { readonly event: ChaosEvent; readonly run?: string }
  | { readonly result: ChaosResult }
  | { readonly code: string; readonly message: string }

const runs = new Map<string, AbortController>()

/** Runs the plan in the request's body. If the client disconnects, the plan is cancelled and its faults are healed. */
export async function streamChaos(
  cluster: Cluster,
  request: IncomingMessage,
  response: ServerResponse,
  query: URLSearchParams,
): Promise<void> {
  const id = randomUUID()
  const cancel = untilClosed(response)
  const body = await text(request)
  const send = (line: ChaosLine) => void response.write(`${JSON.stringify(line)}\n`)
  response.writeHead(200, { 'content-type': 'application/x-ndjson' })
  runs.set(id, cancel)
  try {
    const run = cluster.chaos.run(JSON.parse(body), {
      signal: cancel.signal,
      mayIdle: query.has('mayIdle'),
      ...(query.has('noWorkload') && { workload: false }),
    })
    for await (const event of run) send(event.type === 'begun' ? { event, run: id } : { event })
    send({ result: await run.result })
  } catch (error) {
    send({ code: error instanceof CodedError ? error.code : 'Internal', message: messageOf(error) })
  }
  runs.delete(id)
  response.end()
}

/** The run still sends its result. An unknown id is a run that has ended. */
export function cancelChaos(id: string): void {
  runs.get(id)?.abort()
}
