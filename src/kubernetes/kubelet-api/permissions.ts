/** The permission on a Node that a request to its kubelet needs (upstream's pkg/kubelet/server/auth.go). */
import { type Gates, isGateOn } from '../api/gates/history.js'

const subresources = new Map<string, readonly string[]>([
  ['pods', ['pods', 'proxy']],
  ['runningpods', ['pods', 'proxy']],
  ['healthz', ['healthz', 'proxy']],
  ['configz', ['configz', 'proxy']],
  ['flagz', ['configz']],
  ['statusz', ['statusz']],
  ['stats', ['stats']],
  ['metrics', ['metrics']],
  ['logs', ['log']],
  ['checkpoint', ['checkpoint']],
])

const verbs = new Map(Object.entries({ GET: 'get', POST: 'create', PUT: 'update', PATCH: 'patch', DELETE: 'delete' }))

export interface Permission {
  readonly verb: string
  /** Any one of them is enough. The narrowest comes first. */
  readonly subresources: readonly string[]
}

export function permissionFor({ method, url }: { readonly method: string; readonly url: string }, gates: Gates = {}): Permission {
  const route = url.split('?', 1)[0]?.split('/')[1] ?? ''
  const all = subresources.get(route) ?? ['proxy']
  return { verb: verbs.get(method) ?? '', subresources: isGateOn('KubeletFineGrainedAuthz', gates) ? all : all.slice(-1) }
}
