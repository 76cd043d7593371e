/** Sends pod faults and node power-offs to the oci runtime server. */

import { CodedError } from '../../../base/errors.js'
import { postRequest } from '../../../kernel/drivers/socket-request.js'
import type { FaultRequests, Lapse } from '../../../node/faults/protocol.js'
import type { NetworkRequests } from '../../../node/network/protocol.js'

type Requests = FaultRequests & Pick<NetworkRequests, 'nodeDown'>

const timeoutMs = 60_000

/** Rejects with code 'InjectionFailed' after healing a fault that had been interrupted. */
export async function sendFaultRequest<Name extends keyof Requests>(
  socketPath: string,
  name: Name,
  params: Requests[Name],
): Promise<boolean> {
  const response = await postRequest<boolean | Partial<Lapse>>(socketPath, name, params, AbortSignal.timeout(timeoutMs))
  if (typeof response === 'object' && response.lapse) throw new CodedError('InjectionFailed', response.lapse)
  return response === true
}
