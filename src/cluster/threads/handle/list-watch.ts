/** Paged lists, and a watch that survives API server restarts. It reads only as fast as its consumer. */

import { sleep } from '../../../base/clock.js'
import { ApiError } from '../../../kubernetes/api/meta/status.js'
import type { ListOptions, ListResult } from '../../../kubernetes/client/client.js'
import type { ApiObject, ResourceType } from '../../../kubernetes/client/resources.js'
import { isExpired } from '../../../kubernetes/client/status-error.js'
import type { Connection } from './connection.js'

export interface ObjectEvent<T> {
  /** What happened to the object. */
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  /** The new version, or the last one if the object was deleted. */
  readonly object: T
}

type Selection = ListOptions & { readonly signal: AbortSignal }

const pageItems = 500
const retryMs = 100

export async function listAll<T extends ApiObject>(
  { client }: Pick<Connection, 'client'>,
  resource: ResourceType<T>,
  selection: Selection,
  limit = 0,
): Promise<ListResult<T>> {
  const most = limit > 0 ? limit : Number.POSITIVE_INFINITY
  const items: T[] = []
  for (let next = ''; ;) {
    const page = await client.list(resource, { ...selection, limit: Math.min(pageItems, most - items.length), continue: next })
    for (const item of page.items) items.push(item)
    next = page.continue
    if (next === '' || items.length >= most) return { ...page, items: items.slice(0, most) }
  }
}

/**
 * Yields the existing objects as ADDED, then 'SYNCED', then every change. After an expired watch it lists again, and yields the differences
 * and 'SYNCED'. `onList` is called before the events of each list. Throws the signal's reason, or a 4xx ApiError other than 410 and 429.
 */
export async function* listAndWatch<T extends ApiObject>(
  connection: Pick<Connection, 'client' | 'clock'>,
  resource: ResourceType<T>,
  selection: Selection,
  onList?: () => void,
): AsyncGenerator<ObjectEvent<T> | 'SYNCED', never> {
  let known = new Map<string, T>()
  let resourceVersion = ''
  for (;;) {
    try {
      if (resourceVersion === '') {
        const list = await listAll(connection, resource, selection)
        const listed = new Map(list.items.map((object) => [keyOf(object), object]))
        onList?.()
        yield* differences(known, listed)
        known = listed
        resourceVersion = list.resourceVersion
        yield 'SYNCED'
      }
      for await (const { type, object } of await connection.client.watch(resource, { ...selection, resourceVersion })) {
        resourceVersion = object.metadata.resourceVersion ?? resourceVersion
        if (type === 'BOOKMARK') continue
        if (type === 'DELETED') known.delete(keyOf(object))
        else known.set(keyOf(object), object)
        yield { type, object }
      }
    } catch (error) {
      if (isExpired(error)) resourceVersion = ''
      else if (error instanceof ApiError && (error.status.code ?? 500) < 500 && error.status.code !== 429) throw error
    }
    await sleep(connection.clock, retryMs, selection.signal)
  }
}

const keyOf = ({ metadata }: ApiObject): string => `${metadata.namespace}/${metadata.name}`

function* differences<T extends ApiObject>(before: ReadonlyMap<string, T>, after: ReadonlyMap<string, T>): Generator<ObjectEvent<T>> {
  for (const [key, object] of before) if (!after.has(key)) yield { type: 'DELETED', object }
  for (const [key, object] of after) {
    const old = before.get(key)
    if (!old || old.metadata.resourceVersion !== object.metadata.resourceVersion) yield { type: old ? 'MODIFIED' : 'ADDED', object }
  }
}
