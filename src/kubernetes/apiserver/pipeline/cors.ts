/**
 * Adds CORS and HSTS headers to HTTPS responses. This filter runs before authentication (apiserver/pkg/server/filters cors.go, hsts.go).
 */

import type { Ids } from '../../../base/ids.js'
import { regexOf } from '../../api/regex.js'
import type { HttpRequest, HttpResponse, Serve } from '../../http/listener.js'

export interface BrowserHeaderSettings {
  /** RE2 patterns of the allowed origins (--cors-allowed-origins). */
  readonly corsOrigins?: readonly string[] | undefined
  /** Directives of the Strict-Transport-Security header. */
  readonly strictTransport?: readonly string[] | undefined
}

const corsHeaders = {
  'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE, PATCH',
  'access-control-allow-headers':
    'Content-Type, Content-Length, Accept-Encoding, X-CSRF-Token, Authorization, X-Requested-With, If-Modified-Since',
  'access-control-expose-headers': 'Date',
  'access-control-allow-credentials': 'true',
}

export function withBrowserHeaders(
  serve: Serve,
  { corsOrigins = [], strictTransport = [] }: BrowserHeaderSettings,
  ids: Pick<Ids, 'uid'>,
): Serve {
  if (corsOrigins.length === 0 && strictTransport.length === 0) return serve
  const secure = strictTransport.length > 0 ? { 'strict-transport-security': strictTransport.join('; ') } : {}
  const isAllowed = (origin: string): boolean =>
    corsOrigins.some((pattern) => {
      const regex = regexOf(pattern)
      return typeof regex !== 'string' && regex.matcher(origin).find()
    })
  return async (incoming) => {
    const { origin } = incoming.headers
    const readable = origin !== undefined && isAllowed(origin) ? { 'access-control-allow-origin': origin, ...corsHeaders } : undefined
    const headers = { ...secure, ...readable }
    if (readable && incoming.method === 'OPTIONS') return preflight(incoming, headers, ids)
    const response = await serve(incoming)
    return response.type === 'cut' ? response : { ...response, headers: { ...headers, ...response.headers } }
  }
}

/** A CORS preflight request needs no authentication. */
function preflight({ headers: requestHeaders }: HttpRequest, headers: Record<string, string>, ids: Pick<Ids, 'uid'>): HttpResponse {
  const own = { 'audit-id': requestHeaders['audit-id'] ?? ids.uid(), 'cache-control': 'no-cache, private' }
  return { type: 'whole', status: 204, headers: { ...own, ...headers }, body: '' }
}
