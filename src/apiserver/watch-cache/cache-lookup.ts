/** Implements Lookup on the watch cache. */
import type { Kind } from '../../api/kind.js'
import type { ApiObject, KubeObject } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { prefixEnd } from '../../store/client.js'
import { keyOf, prefixOf } from '../resource/keys.js'
import type { Reader } from '../resource/read.js'
import type { Lookup } from './lookup.js'
import type { WatchCache } from './watch-cache.js'

/** For a kind that is not served, get() returns undefined and list() returns an empty array. */
export function createLookup({ watchCache, reader, registry }: { watchCache: WatchCache; reader: Reader; registry: Registry }): Lookup {
  const known = new Map<string, Kind>()
  const kindOf = ({ group, resource }: GroupResource): Kind | undefined => {
    const name = `${group}/${resource}`
    const found = known.get(name)
    if (found && registry.findKind(found) === found) return found
    for (const kind of registry.kinds())
      if (kind.group === group && kind.plural === resource) {
        known.set(name, kind)
        return kind
      }
    known.delete(name)
    return undefined
  }
  return {
    get revision() {
      return watchCache.revision
    },
    get<T extends ApiObject>(resource: GroupResource, namespace: string, name: string) {
      const kind = kindOf(resource)
      return kind && (watchCache.resource(kind).get(keyOf(kind, namespace, name))?.object as T | undefined)
    },
    list<T extends ApiObject>(resource: GroupResource, namespace = '') {
      const kind = kindOf(resource)
      if (!kind) return []
      const prefix = prefixOf(kind, namespace)
      return watchCache
        .resource(kind)
        .range(prefix, prefixEnd(prefix))
        .map(({ object }) => object as KubeObject & T)
    },
    refresh: () => reader.fresh(''),
    subscribe(resource, listener) {
      const kind = kindOf(resource)
      if (!kind) return { cancel() {} }
      return watchCache
        .resource(kind)
        .listen(({ type, item, previous }) => listener({ type, object: item.object, previous: () => previous?.object }))
    },
  }
}
