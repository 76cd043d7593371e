/**
 * The store keys of objects: `/registry/<storage>/[<namespace>/]<name>`. This is kube-apiserver's layout in etcd, so tools that read etcd
 * directly work.
 */
import type { Kind } from '../../api/kind.js'

/** The prefix of every object key. */
export const registryPrefix = '/registry/'

/** The parts of a Kind that determine its keys. `kind` and `storedAs` locate its schema. */
export type StorageOf = Pick<Kind, 'storage' | 'namespaced'> & Partial<Pick<Kind, 'kind' | 'storedAs'>>

/** The prefix of all objects of a kind, or of those in one namespace. */
export function prefixOf({ storage, namespaced }: StorageOf, namespace = ''): string {
  return namespaced && namespace !== '' ? `${registryPrefix}${storage}/${namespace}/` : `${registryPrefix}${storage}/`
}

export function keyOf(kind: StorageOf, namespace: string, name: string): string {
  return `${prefixOf(kind, namespace)}${name}`
}

/** Parses the part of a key after the kind's prefix. Returns undefined if it is not an object's key. */
export function splitKey(rest: string, namespaced: boolean): { namespace: string; name: string } | undefined {
  if (!namespaced) return rest === '' ? undefined : { namespace: '', name: rest }
  const slash = rest.indexOf('/')
  return slash <= 0 || slash === rest.length - 1 ? undefined : { namespace: rest.slice(0, slash), name: rest.slice(slash + 1) }
}
