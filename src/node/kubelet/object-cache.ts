/**
 * Objects that pods refer to, read when they are needed and kept for a few seconds, so that fifty pods with the same
 * ConfigMap cost one request. Upstream watches each of them; here a change shows at the next refresh of the volumes.
 */
import type { Clock } from '../../base/clock.js'
import type { Client } from '../../client/client.js'
import type { ApiObject, ResourceType } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'

const freshMs = 3_000
const entriesMax = 1_024

export interface ObjectCache {
  /** The object, at most a few seconds old; undefined when there is none. `since` is a monotonic time that the read must not precede. */
  get<T extends ApiObject>(resource: ResourceType<T>, namespace: string, name: string, since?: number): Promise<T | undefined>
  /** All objects of a resource that has few, at most a few seconds old; undefined when it is not served. */
  list<T extends ApiObject>(resource: ResourceType<T>): Promise<readonly T[] | undefined>
}

export function createObjectCache(client: Client, clock: Clock): ObjectCache {
  const entries = new Map<string, { at: number; answer: Promise<unknown> }>()
  function once<R>(key: string, ask: () => Promise<R>, since = 0): Promise<R | undefined> {
    const known = entries.get(key)
    if (known && known.at >= since && clock.monotonic() - known.at < freshMs) return known.answer as Promise<R | undefined>
    const answer = ask().catch((error: unknown) => {
      entries.delete(key)
      if (isNotFound(error)) return undefined
      throw error
    })
    entries.delete(key)
    entries.set(key, { at: clock.monotonic(), answer })
    for (const oldest of entries.keys()) {
      if (entries.size <= entriesMax) break
      entries.delete(oldest)
    }
    return answer
  }
  return {
    get: (resource, namespace, name, since) =>
      once(`${resource.resource}/${namespace}/${name}`, () => client.get(resource, name, namespace ? { namespace } : {}), since),
    list: (resource) => once(`${resource.version}/${resource.resource}`, async () => (await client.list(resource)).items),
  }
}
