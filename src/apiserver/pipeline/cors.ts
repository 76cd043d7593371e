/**
 * What the HTTPS door does with a request before anybody asks who it is from: pages of other origins may read the answer
 * (CORS), and browsers are told to come by HTTPS alone (apiserver/pkg/server/filters cors.go, hsts.go).
 */
import { regexOf } from '../../api/regex.js'
import type { Ids } from '../../base/ids.js'
import type { Incoming, Reply, Serve } from '../../http/listener.js'

export interface DoorSettings {
  /** Regular expressions (RE2) of origins whose pages may read answers. */
  readonly corsOrigins?: readonly string[] | undefined
  /** Directives of the header Strict-Transport-Security. */
  readonly strictTransport?: readonly string[] | undefined
}

const corsHeaders = {
  'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE, PATCH',
  'access-control-allow-headers':
    'Content-Type, Content-Length, Accept-Encoding, X-CSRF-Token, Authorization, X-Requested-With, If-Modified-Since',
  'access-control-expose-headers': 'Date',
  'access-control-allow-credentials': 'true',
}

/** The same server, behind this door. */
export function withBrowserHeaders(serve: Serve, { corsOrigins = [], strictTransport = [] }: DoorSettings, ids: Pick<Ids, 'uid'>): Serve {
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
    const reply = await serve(incoming)
    return reply.type === 'cut' ? reply : { ...reply, headers: { ...headers, ...reply.headers } }
  }
}

/** A browser asks whether it may ask: nobody has to be known for that. */
function preflight({ headers: asked }: Incoming, headers: Record<string, string>, ids: Pick<Ids, 'uid'>): Reply {
  const own = { 'audit-id': asked['audit-id'] ?? ids.uid(), 'cache-control': 'no-cache, private' }
  return { type: 'whole', status: 204, headers: { ...own, ...headers }, body: '' }
}
