/**
 * A TTL cache of the objects that pods reference, so that fifty pods with the same ConfigMap cost one request. Upstream watches each
 * object. Here a change appears at the next volume refresh.
 */
import type { Clock } from '../../../base/clock.js'
import { forgetful, type Resets } from '../../../kernel/resets.js'
import type { Client } from '../../client/client.js'
import type { ApiObject, ResourceType } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'

const freshMs = 3_000
const entriesMax = 1_024

export interface ObjectCache {
  /**
   * Returns the object, at most a few seconds old, or undefined if it does not exist. Entries read before the monotonic time `since` are
   * not used.
   */
  get<T extends ApiObject>(resource: ResourceType<T>, namespace: string, name: string, since?: number): Promise<T | undefined>
  /** Lists a resource that has few objects, at most a few seconds old. Returns undefined if the resource is not served. */
  list<T extends ApiObject>(resource: ResourceType<T>): Promise<readonly T[] | undefined>
}

export function createObjectCache(client: Client, clock: Clock, resets: Resets): ObjectCache {
  const current = forgetful(resets, () => new Map<string, { at: number; result: Promise<unknown> }>())
  function cached<R>(key: string, load: () => Promise<R>, since = 0): Promise<R | undefined> {
    const entries = current()
    const known = entries.get(key)
    if (known && known.at >= since && clock.monotonic() - known.at < freshMs) return known.result as Promise<R | undefined>
    const result = load().catch((error: unknown) => {
      entries.delete(key)
      if (isNotFound(error)) return undefined
      throw error
    })
    entries.delete(key)
    entries.set(key, { at: clock.monotonic(), result })
    for (const oldest of entries.keys()) {
      if (entries.size <= entriesMax) break
      entries.delete(oldest)
    }
    return result
  }
  return {
    get: (resource, namespace, name, since) =>
      cached(`${resource.resource}/${namespace}/${name}`, () => client.get(resource, name, namespace ? { namespace } : {}), since),
    list: (resource) => cached(`${resource.version}/${resource.resource}`, async () => (await client.list(resource)).items),
  }
}
