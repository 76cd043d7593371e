/** Reads that go past a cache. An object that comes and goes while a watch is broken causes no event, so the reader must check again. */
import type { ApiObject, ResourceType } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import type { ControllerKit } from './controller.js'

export const recheckMs = 5_000

interface Reference {
  readonly namespace: string
  readonly name: string
  /** If set, an object with another uid counts as absent. */
  readonly uid: string | undefined
}

/** Gets an object that the cache lacks. If it exists, `key` is reconciled again later. */
export async function getUncached<T extends ApiObject>(
  { client, queue }: ControllerKit,
  key: string,
  resource: ResourceType<T>,
  { namespace, name, uid }: Reference,
): Promise<T | undefined> {
  const found = await client.get(resource, name, { namespace }).catch(ignoreNotFound)
  if (!found || (uid && found.metadata.uid !== uid)) return undefined
  queue.addAfter(key, recheckMs)
  return found
}
