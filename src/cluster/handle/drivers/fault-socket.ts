/** Sends pod faults and node power-offs to the oci runtime server. */

import { postRequest } from '../../../kernel/drivers/socket-request.js'
import type { FaultRequests } from '../../../node/faults/protocol.js'
import type { NetworkRequests } from '../../../node/network/protocol.js'

type Requests = FaultRequests & Pick<NetworkRequests, 'nodeDown'>

const timeoutMs = 60_000

export async function sendFaultRequest<Name extends keyof Requests>(
  socketPath: string,
  name: Name,
  params: Requests[Name],
): Promise<boolean> {
  return (await postRequest(socketPath, name, params, AbortSignal.timeout(timeoutMs))) === true
}
