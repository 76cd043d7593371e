/**
 * Routes a request in two steps, as upstream does. requestInfo() derives the verb, resource and name from the method and URL alone;
 * authorization uses that, even for unknown resources. resolve() then finds the kind and rejects what it does not support. See
 * apiserver/pkg/endpoints/request/requestinfo.go and endpoints/installer.go.
 */
import type { Kind, Subresource } from '../../api/kind.js'
import { ApiError, badRequest, methodNotAllowed, notFound } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { PlainError } from './plain-error.js'
import type { PathTarget, ResourceTarget, Verb } from './request.js'

export interface RequestInfo {
  readonly type: 'resource' | 'path'
  /** For a resource, a Verb, or '' for an unknown method. For a path, the lower-case method. */
  readonly verb: string
  readonly path: string
  readonly group: string
  readonly version: string
  readonly resource: string
  readonly subresource: string
  readonly namespace: string
  /** Also set for a list or watch that selects on metadata.name, so that RBAC's resourceNames apply. */
  readonly name: string
  /** The path after the subresource, without the leading slash. */
  readonly rest: string
  /** The number of segments from the resource on: 1 for a collection, 2 for an object, more for a subresource. */
  readonly depth: number
}

const verbOfMethod: Readonly<Record<string, string>> = {
  POST: 'create',
  GET: 'get',
  HEAD: 'get',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
}
const namespaceSubresources: ReadonlySet<string> = new Set(['status', 'finalize'])
/** Subresources that upgrade or proxy the connection. */
const connectSubresources: ReadonlySet<string> = new Set(['exec', 'attach', 'portforward', 'proxy'])
/** The verbs that work across all namespaces. */
const allNamespacesVerbs: ReadonlySet<string> = new Set(['list', 'watch'])
const longRunningSubresources: ReadonlySet<string> = new Set([...connectSubresources, 'log'])

/** `path` is still percent-encoded. Throws ApiError 400 if it cannot be decoded. */
export function requestInfo(method: string, path: string, query: URLSearchParams): RequestInfo {
  const segments = segmentsOf(path)
  const grouped = segments[0] === 'apis'
  if (segments.length < (grouped ? 4 : 3) || !(grouped || segments[0] === 'api')) return pathInfo(method, path)
  const group = grouped ? (segments[1] as string) : ''
  const version = segments[grouped ? 2 : 1] as string
  let parts = segments.slice(grouped ? 3 : 2)

  let verb = verbOfMethod[method] ?? ''
  if (parts[0] === 'watch' || parts[0] === 'proxy') {
    verb = parts[0]
    parts = parts.slice(1)
    if (parts.length === 0) throw new PlainError(`failed to create RequestInfo: unable to determine kind and namespace from url, ${path}`)
  }

  let namespace = ''
  if (parts[0] === 'namespaces' && parts.length > 1) {
    namespace = parts[1] as string
    if (parts.length > 2 && !namespaceSubresources.has(parts[2] as string)) parts = parts.slice(2)
  }
  let name = parts[1] ?? ''
  if (name === '' && verb === 'get') {
    verb = isWatch(query) ? 'watch' : 'list'
    name = nameSelected(query)
  }
  if (name === '' && verb === 'delete') verb = 'deletecollection'
  return {
    type: 'resource',
    verb,
    path,
    group,
    version,
    resource: parts[0] as string,
    subresource: verb === 'proxy' ? '' : (parts[2] ?? ''),
    namespace,
    name,
    rest: parts.length > 3 ? restOf(path, segments.length - parts.length + 3) : '',
    depth: parts.length,
  }
}

/** Long-running requests are exempt from the request timeout (apiserver config BasicLongRunningRequestCheck). */
export function isLongRunning({ verb, subresource }: RequestInfo): boolean {
  return verb === 'watch' || verb === 'proxy' || longRunningSubresources.has(subresource)
}

/**
 * Resolves a request's target. Throws 404 for an unknown resource and 405 for an unsupported method. Returns undefined for a custom
 * resource in the wrong scope, which upstream rejects with a plain-text 404.
 */
export function resolve(info: RequestInfo, method: string, registry: Registry): ResourceTarget | PathTarget | undefined {
  if (info.type === 'path') return { type: 'path', verb: info.verb, path: info.path }
  const kind = registry.findResource(info)
  if (!kind || info.verb === 'proxy') throw noSuchResource()
  const item = info.depth > 1
  const inNamespace = kind.namespaced && info.namespace !== ''
  const across = kind.namespaced && !inNamespace
  if (kind.versions && (across ? !allNamespacesVerbs.has(info.verb) : !kind.namespaced && info.namespace !== '')) return undefined
  // A cluster-scoped path has no namespace, except that a Namespace's is its own name.
  if (!kind.namespaced && info.namespace !== '' && !(info.resource === 'namespaces' && info.name === info.namespace)) throw noSuchResource()
  if (kind.namespaced && !inNamespace && item) throw noSuchResource()
  const base = { type: 'resource' as const, kind, namespace: inNamespace ? info.namespace : '', rest: info.rest }
  if (info.depth > 2) return subresourceTarget(info, method, kind, base)
  const verb = info.verb as Verb
  if (!isServed(verb, method, kind, item, across)) throw hasRoute(kind, item, across) ? noSuchMethod(kind, verb) : noSuchResource()
  return { ...base, verb, name: item ? info.name : '' }
}

function subresourceTarget(info: RequestInfo, method: string, kind: Kind, base: Omit<ResourceTarget, 'verb' | 'name'>): ResourceTarget {
  const subresource = kind.subresources.find(({ name }) => name === info.subresource)
  const connects = subresource !== undefined && connectSubresources.has(subresource.name)
  if (!subresource && kind.versions) throw notFound({ group: kind.group, resource: kind.plural }, info.name)
  if (!subresource || (info.depth > 3 && subresource.name !== 'proxy')) throw noSuchResource()
  if (
    connects
      ? !connectMethods(subresource).includes(method)
      : !subresource.verbs.includes(info.verb) || (method === 'HEAD' && !kind.versions)
  )
    throw noSuchMethod(kind, info.verb)
  return { ...base, verb: connects ? 'connect' : (info.verb as Verb), name: info.name, subresource }
}

function connectMethods({ name }: Subresource): readonly string[] {
  return name === 'proxy' ? ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'] : ['GET', 'POST']
}

/** Whether the kind supports the verb at this path. `across` means a namespaced kind in all namespaces, which is read-only. */
function isServed(verb: Verb | '', method: string, kind: Kind, item: boolean, across: boolean): boolean {
  if (verb === '' || (method === 'HEAD' && !kind.versions)) return false
  // A terminating CRD advertises fewer verbs, but its requests must reach the handler, which explains the rejection.
  const supports = (name: string): boolean => kind.versions !== undefined || kind.verbs.includes(name)
  if (verb === 'watch') return method === 'GET' && supports('watch')
  if (across) return verb === 'list' && supports('list')
  return (item ? itemVerbs : collectionVerbs).includes(verb) && supports(verb)
}

const itemVerbs = ['get', 'update', 'patch', 'delete']
const collectionVerbs = ['list', 'create', 'deletecollection']

/** Whether the kind supports any method at this path. */
function hasRoute({ verbs, versions }: Kind, item: boolean, across: boolean): boolean {
  const possible = item ? itemVerbs : across ? ['list'] : collectionVerbs
  return versions !== undefined || possible.some((verb) => verbs.includes(verb))
}

/** Upstream's error for a path under a known prefix that has no handler. */
export function noSuchResource(): ApiError {
  return new ApiError(404, 'NotFound', 'the server could not find the requested resource', {})
}

/** The error for a custom resource names the resource and the verb. Built-in kinds get the router's generic text. */
export function noSuchMethod(kind?: Kind, verb = ''): ApiError {
  if (kind?.versions) return methodNotAllowed({ group: kind.group, resource: kind.plural }, verb)
  return new ApiError(405, 'MethodNotAllowed', 'the server does not allow this method on the requested resource', {})
}

function pathInfo(method: string, path: string): RequestInfo {
  const none = { group: '', version: '', resource: '', subresource: '', namespace: '', name: '', rest: '', depth: 0 }
  return { type: 'path', verb: method.toLowerCase(), path, ...none }
}

function segmentsOf(path: string): string[] {
  const segments = path.split('/')
  segments.shift()
  if (segments.at(-1) === '') segments.pop()
  if (!path.includes('%')) return segments
  try {
    // Like upstream's router, treat an encoded slash as a separator.
    return segments.flatMap((segment) => decodeURIComponent(segment).split('/'))
  } catch {
    throw badRequest(`invalid URL escape in path "${path}"`)
  }
}

/** Returns the raw path from segment `from` on. A proxy must preserve its encoding and trailing slash. */
function restOf(path: string, from: number): string {
  let at = 0
  for (let i = 0; i <= from; i++) at = path.indexOf('/', at) + 1
  return path.slice(at)
}

function isWatch(query: URLSearchParams): boolean {
  const value = query.get('watch')
  return value !== null && value !== '0' && value.toLowerCase() !== 'false'
}

function nameSelected(query: URLSearchParams): string {
  const selector = query.get('fieldSelector')
  if (!selector) return ''
  for (const term of selector.split(',')) {
    const found = /^\s*metadata\.name\s*==?\s*([^=!]+?)\s*$/.exec(term)?.[1]
    if (found && !found.includes('/') && !found.includes('%') && found !== '.' && found !== '..') return found
  }
  return ''
}
