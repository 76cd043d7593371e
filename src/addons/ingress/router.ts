/** Decides what happens to a request that matched a route, or none. */
import { cidrContains, parseIp } from '../../api/validation/ip.js'
import type { Backends } from './backends.js'
import type { Route, RoutingTable } from './routing-table.js'
import type { Forward, Reply, RequestTarget } from './server.js'

export function routeRequest(table: RoutingTable, backends: Backends, httpsPort: number, request: RequestTarget): Forward | Reply {
  const { scheme, host, path, query, clientIp } = request
  const route = table.match(host, path)
  if (!route) return { status: 404, message: 'No Ingress matches this host and path' }
  const { sourceRanges, sslRedirect, forceSslRedirect, backendScheme } = route.annotations
  if (sourceRanges) {
    const client = parseIp(clientIp)
    if (!client || !sourceRanges.some((range) => cidrContains(range, client)))
      return { status: 403, message: `${clientIp} is not in the allowed source ranges` }
  }
  if (scheme === 'http' && (forceSslRedirect || (sslRedirect && table.hasTls(host))))
    return { status: 308, message: 'Use HTTPS', location: `https://${host}${httpsPort === 443 ? '' : `:${httpsPort}`}${path}${query}` }
  return { scheme: backendScheme, url: rewrite(route, request), pick: (failed) => backends.pick(route.backend, failed) }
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
