/** Decides what happens to a request that matched a route, or none. */
import { cidrContains, parseIp } from '../../api/validation/ip.js'
import type { Backends } from './backends.js'
import type { Route, RoutingTable } from './routing-table.js'
import type { Forward, Reply, RequestTarget } from './server.js'

export function routeRequest(table: RoutingTable, backends: Backends, httpsPort: number, request: RequestTarget): Forward | Reply {
  const { scheme, host, path, query, clientIp } = request
  const route = table.match(host, path)
  if (!route) return { status: 404, message: 'No Ingress matches this host and path' }
  // A backend may read /%61dmin or //admin as /admin, so the restrictions of that path apply too.
  const alias = /[%\\]|\/\//.test(path) ? table.match(host, normalize(path)) : undefined
  const refusal = checkAccess(route, clientIp) ?? (alias && checkAccess(alias, clientIp))
  if (refusal) return refusal
  const { sslRedirect, forceSslRedirect, backendScheme } = route.annotations
  if (scheme === 'http' && (forceSslRedirect || (sslRedirect && table.hasTls(host))))
    return { status: 308, message: 'Use HTTPS', location: `https://${host}${httpsPort === 443 ? '' : `:${httpsPort}`}${path}${query}` }
  return { scheme: backendScheme, url: rewrite(route, request), pick: (failed) => backends.pick(route.backend, failed) }
}

function checkAccess({ ingress, annotations: { isClosed, sourceRanges } }: Route, clientIp: string): Reply | undefined {
  if (isClosed) return { status: 503, message: `The access control of Ingress ${ingress} cannot be enforced. See its events` }
  if (!sourceRanges) return undefined
  const client = parseIp(clientIp)
  if (client && sourceRanges.some((range) => cidrContains(range, client))) return undefined
  return { status: 403, message: `${clientIp} is not in the allowed source ranges` }
}

/** Decodes ASCII escapes, merges slashes and resolves dot segments. */
function normalize(path: string): string {
  const decoded = path.replace(/%([0-7][\da-f])/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
  const segments: string[] = []
  for (const segment of decoded.split(/[/\\]+/).slice(1))
    if (segment === '..') segments.pop()
    else if (segment !== '.') segments.push(segment)
  return `/${segments.join('/')}`
}

/** As in ingress-nginx, the target replaces the whole path, unless it equals the rule's path. */
function rewrite(route: Route, { path, query }: RequestTarget): string {
  const target = route.annotations.rewriteTarget
  if (target === undefined || target === route.path || route.type === 'default') return path + query
  const matcher = route.regex?.matcher(path)
  const groups = matcher?.lookingAt() ? matcher.groupCount() : 0
  const rewritten = target.replace(/\$(\d)/g, (_, digit) => (Number(digit) <= groups && matcher?.group(Number(digit))) || '')
  return rewritten + (rewritten.includes('?') ? query.replace('?', '&') : query)
}
