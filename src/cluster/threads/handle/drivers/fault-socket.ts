/** Sends pod faults and node power-offs to the oci runtime server. */

import { postRequest } from '../../../../base/machine/socket-request.js'
import type { FaultRequests, FaultResponses } from '../../../../kubernetes/node/faults/protocol.js'
import type { NetworkRequests } from '../../../../kubernetes/node/network/protocol.js'

type Requests = FaultRequests & Pick<NetworkRequests, 'nodeDown'>
type Response<Name> = Name extends keyof FaultResponses ? FaultResponses[Name] : unknown

const timeoutMs = 60_000

export function sendFaultRequest<Name extends keyof Requests>(
  socketPath: string,
  name: Name,
  params: Requests[Name],
): Promise<Response<Name>> {
  return postRequest(socketPath, name, params, AbortSignal.timeout(timeoutMs))
}
