/** Sends pod faults to the oci runtime server. */
import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import type { FaultRequests } from '../../node/faults/protocol.js'

const timeoutMs = 60_000

export async function sendFaultRequest<Name extends keyof FaultRequests>(
  socketPath: string,
  name: Name,
  params: FaultRequests[Name],
): Promise<boolean> {
  const outgoing = request({ socketPath, agent: false, method: 'POST', path: `/${name}`, signal: AbortSignal.timeout(timeoutMs) })
  const [response] = await once(outgoing.on('error', () => {}).end(JSON.stringify(params)), 'response')
  const body = await text(response)
  if (response.statusCode !== 200) throw new Error(body)
  return body === 'true'
}
