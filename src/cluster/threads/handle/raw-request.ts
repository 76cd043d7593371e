/** cluster.client.raw(), the counterpart of `kubectl get --raw`. */

import { CodedError } from '../../../base/errors.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import type { ApiRequest } from '../../../kubernetes/client/transport.js'
import type { CallOptions } from './options.js'

export interface RawOptions extends CallOptions {
  /** The HTTP method. Default 'GET'. */
  readonly method?: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** Text and bytes are sent as they are, and any other value as JSON. */
  readonly body?: string | object
  /** The default Content-Type is JSON. For PATCH it is a JSON patch if the body is an array, otherwise a merge patch. */
  readonly headers?: Readonly<Record<string, string>>
}

const invalid = (message: string): CodedError => new CodedError('InvalidOption', message)

/** Throws 'InvalidOption'. */
export function rawRequest(path: string, options: RawOptions): ApiRequest {
  const method = options.method ?? 'GET'
  const body = options.body ?? undefined
  if (typeof path !== 'string' || !/^\/(?!\/)[!-~]*$/.test(path))
    throw invalid("expected a URL-encoded path, such as '/apis/apps/v1?limit=1'")
  const query = new URLSearchParams(path.split('?').slice(1).join('?'))
  for (const name of ['watch', 'follow'])
    if (!/^(0|false)$/i.test(query.get(name) ?? 'false'))
      throw invalid(`with "${name}" the response is a stream; use client.watch() or client.logs()`)
  if (Symbol.iterator in Object(options.headers)) throw invalid('headers must be a plain object')
  const headers = Object.fromEntries(Object.entries(options.headers ?? {}).map(([name, value]) => [name.toLowerCase(), value]))
  for (const [name, value] of Object.entries(headers)) if (typeof value !== 'string') throw invalid(`the header "${name}" must be a string`)
  if (/protobuf|cbor/.test(headers['accept'] ?? '')) throw invalid('the response must be JSON or text')
  if (headers['authorization']) throw invalid('it always authenticates as the administrator; use Impersonate-User or kubeconfigFor()')
  if (body === undefined) return { method, path, headers }
  if (method === 'GET') throw invalid('a GET request has no body; set method')
  if (typeof body === 'object' && !ArrayBuffer.isView(body) && Symbol.toStringTag in body)
    throw invalid('the body must be a string, a Uint8Array, a plain object or an array')
  const type = method !== 'PATCH' ? 'application/json' : `application/${Array.isArray(body) ? 'json' : 'merge'}-patch+json`
  const bytes = ArrayBuffer.isView(body)
    ? new Uint8Array(body.buffer, body.byteOffset, body.byteLength).slice()
    : new TextEncoder().encode(typeof body === 'string' ? body : exactJson(body))
  return { method, path, headers: { 'content-type': type, ...headers }, body: bytes }
}
