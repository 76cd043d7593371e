/** One HTTP or HTTPS request, with limits on its duration and on the size of its response. */
import { request as httpRequest } from 'node:http'
import { request as httpsRequest, type RequestOptions } from 'node:https'
import { readAtMost } from '../../bytes.js'
import { failOnAbort } from './http-agents.js'

interface BoundedRequest extends RequestOptions {
  readonly body: string | undefined
  /** Covers the whole exchange, not only idle time. */
  readonly timeoutMs: number
  readonly responseBytesMax: number
}

interface BoundedResponse {
  readonly status: number
  /** Undefined if the body is larger than `responseBytesMax`. */
  readonly body: Uint8Array | undefined
}

export class RequestTimeout extends Error {}

/** Resolves with the response, whatever its status. Rejects with a RequestTimeout or with Node's error. */
export function boundedRequest(url: URL, { body, timeoutMs, responseBytesMax, ...options }: BoundedRequest): Promise<BoundedResponse> {
  return new Promise((resolve, reject) => {
    const send = url.protocol === 'https:' ? httpsRequest : httpRequest
    const request = send(url, options, (response) => {
      readAtMost(response, responseBytesMax).then((bytes) => resolve({ status: response.statusCode ?? 0, body: bytes }), reject)
    })
    const timer = setTimeout(() => {
      const error = new RequestTimeout(`no response within ${timeoutMs} ms`)
      // A request that is still waiting for its socket emits nothing when destroyed.
      reject(error)
      request.destroy(error)
    }, timeoutMs)
    request.once('close', () => clearTimeout(timer))
    failOnAbort(request, options.signal).on('error', reject).end(body)
  })
}
