/** Connects to a CRI runtime's streaming server. */
import { type OutgoingHttpHeaders, request } from 'node:http'
import { addAbortSignal } from 'node:stream'
import { CodedError } from '../../../../base/errors.js'
import { ApiError } from '../../../api/meta/status.js'
import { duplexOf } from '../../../http/drivers/byte-duplex.js'
import type { RelayedRequest, Upgraded } from '../../../kubelet-api/relay.js'

export function upgrade(url: string, { method, headers, signal }: RelayedRequest): Promise<Upgraded> {
  return new Promise((resolve, reject) => {
    if (!url.startsWith('http:')) throw new CodedError('NotSupported', "the container runtime's streaming server must not use TLS")
    request(url, { method, headers: headers as OutgoingHttpHeaders, signal, agent: false })
      .on('error', reject)
      .once('response', (response) => {
        const { statusCode = 0 } = response.resume()
        const offered = headers['sec-websocket-protocol'] ?? headers['x-stream-protocol-version']
        reject(
          new ApiError(
            statusCode >= 400 ? statusCode : 502,
            '',
            `the container runtime refused the protocols [${offered}] with status ${statusCode}`,
          ),
        )
      })
      .once('upgrade', (response, socket, head) => {
        if (head.length > 0) socket.unshift(head)
        resolve({ headers: response.headers as Upgraded['headers'], connection: duplexOf(addAbortSignal(signal, socket.setNoDelay())) })
      })
      .end()
  })
}
