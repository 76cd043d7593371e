/** Implements Lookup on the watch cache. */

import { prefixEnd } from '../../../store/client.js'
import type { Kind } from '../../api/kind.js'
import type { ApiObject, KubeObject } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { keyOf, prefixOf } from '../resource/keys.js'
import type { Reader } from '../resource/read.js'
import type { Lookup } from './lookup.js'
import { refuseRead } from './unreadable.js'
import type { WatchCache } from './watch-cache.js'

interface LookupOptions {
  readonly watchCache: WatchCache
  readonly reader: Reader
  readonly registry: Registry
  /** Throw 500 for an object that has no readable version, instead of leaving it out. */
  readonly isStrict?: boolean
}

/** For a kind that is not served, get() returns undefined and list() returns an empty array. */
export function createLookup({ watchCache, reader, registry, isStrict }: LookupOptions): Lookup {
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
      if (!kind) return undefined
      const key = keyOf(kind, namespace, name)
      const item = watchCache.resource(kind).get(key)
      if (isStrict && !item) refuseRead(watchCache.resource(kind).unreadable.get(key))
      return item?.object as T | undefined
    },
    list<T extends ApiObject>(resource: GroupResource, namespace = '') {
      const kind = kindOf(resource)
      if (!kind) return []
      const prefix = prefixOf(kind, namespace)
      const resourceCache = watchCache.resource(kind)
      if (isStrict) refuseRead(resourceCache.unreadableIn(prefix, prefixEnd(prefix)).find(({ key }) => !resourceCache.get(key)))
      return resourceCache.range(prefix, prefixEnd(prefix)).map(({ object }) => object as KubeObject & T)
    },
    changedAt(resource) {
      const kind = kindOf(resource)
      return kind ? watchCache.resource(kind).changedAt : 0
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
