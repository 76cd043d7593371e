/** Connects to a CRI runtime's streaming server. */

import type { OutgoingHttpHeaders } from 'node:http'
import { addAbortSignal } from 'node:stream'
import { CodedError } from '../../../../base/errors.js'
import { sendUpgrade } from '../../../../base/machine/http-request.js'
import { ApiError } from '../../../api/meta/status.js'
import { duplexOf } from '../../../http/drivers/byte-duplex.js'
import type { RelayedRequest, Upgraded } from '../../../kubelet-api/relay.js'

export async function upgrade(url: string, { method, headers, signal }: RelayedRequest): Promise<Upgraded> {
  if (!url.startsWith('http:')) throw new CodedError('NotSupported', "the container runtime's streaming server must not use TLS")
  const { response, socket } = await sendUpgrade({
    url: new URL(url),
    method,
    headers: headers as OutgoingHttpHeaders,
    signal,
    agent: false,
  })
  if (socket) return { headers: response.headers as Upgraded['headers'], connection: duplexOf(addAbortSignal(signal, socket.setNoDelay())) }
  const { statusCode = 0 } = response.resume()
  const offered = headers['sec-websocket-protocol'] ?? headers['x-stream-protocol-version']
  const message = `the container runtime refused the protocols [${offered}] with status ${statusCode}`
  throw new ApiError(statusCode >= 400 ? statusCode : 502, '', message)
}
