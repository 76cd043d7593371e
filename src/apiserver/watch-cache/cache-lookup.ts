/** The Lookup that reads a watch cache. */
import type { Kind } from '../../api/kind.js'
import type { GroupResource } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { prefixEnd } from '../../store/client.js'
import { keyOf, prefixOf } from '../resource/keys.js'
import type { Reader } from '../resource/read.js'
import type { Lookup } from './lookup.js'
import type { WatchCache } from './watch-cache.js'

/** A kind that is not served now has nothing: get gives undefined, list nothing. */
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
    get(resource, namespace, name) {
      const kind = kindOf(resource)
      return kind && watchCache.resource(kind).get(keyOf(kind, namespace, name))?.object
    },
    list(resource, namespace = '') {
      const kind = kindOf(resource)
      if (!kind) return []
      const prefix = prefixOf(kind, namespace)
      return watchCache
        .resource(kind)
        .range(prefix, prefixEnd(prefix))
        .map(({ object }) => object)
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
