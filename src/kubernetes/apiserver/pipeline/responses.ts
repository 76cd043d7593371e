/** Turns a handler's result or error into an HTTP response. */

import { InvariantError, unreachable } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { bugFieldOf } from '../../../base/programming-error.js'
import type { Context } from '../../../kernel/context.js'
import { toYaml } from '../../api/codec/yaml-text.js'
import { isGateOn } from '../../api/gates/history.js'
import { ApiError, internalError } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import { ignoreInput } from '../../http/upgrade.js'
import { ForbiddenRequest } from '../authz/forbidden.js'
import { type Encoded, type Encoding, encodeList, encodeObject, encodeStatus, streamList } from '../response/encoding.js'
import { isLarge } from '../response/list-stream.js'
import { negotiateError } from '../response/negotiation.js'
import { EncodedWatch, messagesOf, watchContentType } from '../response/watch-encoding.js'
import type { Headers, PipelineOptions, RequestContext } from './options.js'
import { PlainError } from './plain-error.js'
import type { HandlerResult } from './request.js'
import { warningHeaders } from './warnings.js'

export function jsonEncoding({ context: { clock }, protobuf }: PipelineOptions): Encoding {
  return { format: 'json', pretty: false, include: 'Metadata', builtIn: true, clock, toYaml, protobuf, failed: () => {} }
}

export function finish(
  result: HandlerResult,
  encoding: Encoding,
  { incoming, headers, auditContext }: RequestContext,
  warnings: ReadonlySet<string>,
): HttpResponse {
  auditContext?.responded(result)
  if (warnings.size > 0) headers.warning = warningHeaders(warnings)
  switch (result.type) {
    case 'object':
      return wholeResponse(encodeObject(result, encoding), headers)
    case 'list':
      return listResponse(result, encoding, headers)
    case 'status':
      return wholeResponse(encodeStatus(result.status, encoding), headers)
    case 'watch':
      return watchResponse(result, encoding, incoming, headers)
    case 'bytes':
      return { type: 'whole', status: result.code, headers: Object.assign(headers, result.headers), body: result.body }
    case 'stream':
      return withHeaders({ type: 'stream', status: result.code, headers: { ...result.headers }, chunks: result.chunks }, headers)
    default:
      return unreachable(result)
  }
}

function wholeResponse({ status, contentType, body }: Encoded, headers: Headers): HttpResponse {
  headers['content-type'] = contentType
  return { type: 'whole', status, headers, body }
}

function listResponse(result: Extract<HandlerResult, { type: 'list' }>, encoding: Encoding, headers: Headers): HttpResponse {
  if (!isLarge(result.items)) return wholeResponse(encodeList(result, encoding), headers)
  const { contentType, chunks } = streamList(result, encoding)
  return { type: 'stream', status: 200, headers: { ...headers, 'content-type': contentType }, chunks }
}

/** Streams a watch. If the client requested a WebSocket upgrade, each event is one message. */
function watchResponse(
  result: Extract<HandlerResult, { type: 'watch' }>,
  encoding: Encoding,
  incoming: HttpRequest,
  headers: Headers,
): HttpResponse {
  const chunks = new EncodedWatch(result, encoding)
  headers['content-type'] = watchContentType(encoding)
  if (incoming.upgrade !== 'websocket')
    return { type: 'stream', status: 200, headers, chunks, isResumable: true, isCompressible: result.isCompressible === true }
  return {
    type: 'websocket',
    protocol: '',
    headers: {},
    async run(socket) {
      ignoreInput(socket, incoming)
      for await (const chunk of chunks) for (const message of messagesOf(chunk, encoding)) await socket.send(message)
    },
  }
}

export function withHeaders(response: HttpResponse, headers: Headers): HttpResponse {
  return response.type === 'cut' ? response : { ...response, headers: { ...headers, ...response.headers } }
}

export function errorResponse(
  { registry, context, protobuf }: PipelineOptions,
  error: unknown,
  { incoming, query, headers }: Pick<RequestContext, 'incoming' | 'query' | 'headers'>,
): HttpResponse {
  if (error instanceof PlainError)
    return {
      type: 'whole',
      status: 500,
      headers: { ...headers, 'content-type': 'text/plain; charset=utf-8' },
      body: `Internal Server Error: ${JSON.stringify(incoming.url)}: ${error.message}\n`,
    }
  const known = error instanceof ApiError
  if (!known && !(error instanceof InvariantError) && incoming.signal.aborted) return { type: 'whole', status: 499, headers, body: '' }
  if (!known) logBug(context, incoming, error)
  const { status } = known ? error : internalError(messageOf(error))
  if (status.code === 401 && closesConnection(registry, incoming)) headers['connection'] = 'close'
  const wait = status.details?.retryAfterSeconds
  if (wait) headers['retry-after'] = String(wait)
  if (error instanceof ForbiddenRequest) headers['x-content-type-options'] = 'nosniff'
  return wholeResponse(encodeStatus(status, { ...negotiateError(incoming.headers, query.get('pretty')), toYaml, protobuf }), headers)
}

/** A failed assertion also crashes the server, because its cache or its reservations may be wrong. */
export function logBug(context: Context, { method, url }: HttpRequest, error: unknown): void {
  const stack = error instanceof Error ? error.stack : undefined
  context.log.error('a request failed', { method, url, error: messageOf(error), stack, ...bugFieldOf(error) })
  if (error instanceof InvariantError) context.crash(error)
}

/** Whether a 401 response closes the connection, which limits an unauthenticated client to one request per HTTP/2 connection. */
export const closesConnection = ({ gates }: Registry, { isHttp2 }: HttpRequest): boolean =>
  isHttp2 === true && isGateOn('UnauthenticatedHTTP2DOSMitigation', gates)
