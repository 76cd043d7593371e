/** Derives a trace's object keys, RESOURCE/NAMESPACE/NAME or RESOURCE/NAME, from API paths and store keys. */

/** The target of an API path. */
export interface PathTarget {
  readonly resource: string
  readonly namespace?: string
  readonly name?: string
}

/** Parses a path such as `/api/v1/namespaces/default/pods/web-1/status?x=y`. Returns undefined for a non-resource path. */
export function resourceOfPath(path: string): PathTarget | undefined {
  const parts = (path.split('?')[0] ?? '').split('/').filter((part) => part !== '')
  const rest = parts[0] === 'api' ? parts.slice(2) : parts[0] === 'apis' ? parts.slice(3) : []
  const [first, second, third, fourth] = rest
  if (first === undefined) return undefined
  const namespaced = first === 'namespaces' && third !== undefined && !namespaceSubresources.has(third)
  if (namespaced) return target(third, second, fourth)
  return target(first, undefined, second)
}

const namespaceSubresources: ReadonlySet<string> = new Set(['status', 'finalize'])

function target(resource: string, namespace?: string, name?: string): PathTarget {
  return { resource, ...(namespace === undefined ? {} : { namespace }), ...(name === undefined ? {} : { name }) }
}

/** Returns the key of the single object that a path names, or undefined for a collection or a non-resource path. */
export function objectOfPath(path: string): string[] | undefined {
  const found = resourceOfPath(path)
  if (found?.name === undefined) return undefined
  return [[found.resource, found.namespace, found.name].filter((part) => part !== undefined).join('/')]
}

/** The storage prefixes that differ from the API's resource names (pkg/registry/core/rest/storage_core.go). */
const storageNames: readonly (readonly [string, string])[] = [
  ['services/specs/', 'services/'],
  ['services/endpoints/', 'endpoints/'],
  ['minions/', 'nodes/'],
  ['controllers/', 'replicationcontrollers/'],
  ['ingress/', 'ingresses/'],
]

/** Returns the object key for a store key such as `/registry/pods/default/web-1`, or undefined for a prefix or another key. */
export function objectOfKey(key: string): string | undefined {
  if (!key.startsWith('/registry/') || key.endsWith('/')) return undefined
  let rest = key.slice('/registry/'.length)
  for (const [stored, served] of storageNames) if (rest.startsWith(stored)) rest = served + rest.slice(stored.length)
  const parts = rest.split('/')
  // A custom resource is stored under its group.
  if (parts[0]?.includes('.') && parts.length > 2) parts.shift()
  return parts.length === 2 || parts.length === 3 ? parts.join('/') : undefined
}

export const isHealthPath = (path: string): boolean => /^\/(healthz|livez|readyz)($|[/?])/.test(path)
