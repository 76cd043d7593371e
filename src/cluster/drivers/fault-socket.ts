/** Sends pod faults and node power-offs to the oci runtime server. */
import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import type { FaultRequests } from '../../node/faults/protocol.js'
import type { NetworkRequests } from '../../node/network/protocol.js'

type Requests = FaultRequests & Pick<NetworkRequests, 'nodeDown'>

const timeoutMs = 60_000

export async function sendFaultRequest<Name extends keyof Requests>(
  socketPath: string,
  name: Name,
  params: Requests[Name],
): Promise<boolean> {
  const outgoing = request({ socketPath, agent: false, method: 'POST', path: `/${name}`, signal: AbortSignal.timeout(timeoutMs) })
  const [response] = await once(outgoing.on('error', () => {}).end(JSON.stringify(params)), 'response')
  const body = await text(response)
  if (response.statusCode !== 200) throw new Error(body)
  return body === 'true'
}
