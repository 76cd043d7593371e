/** The API server's part of the barrier (client/barrier.ts). */

import { CodedError, messageOf } from '../../../base/errors.js'
import type { Task } from '../../../kernel/activity.js'
import { resourceKeyOf } from '../../api/meta/object.js'
import type { WriteProgress } from '../protocol.js'
import type { RequestScope } from './request-scope.js'

/** Throws 'Unavailable' if the store does not respond. */
export async function writeProgress(
  { reader, registry, watchCache, committer }: RequestScope,
  atLeast: number | undefined,
): Promise<WriteProgress> {
  await reader
    .fresh(atLeast === undefined ? '' : String(Math.max(atLeast, committer.lastOwnWrite?.revision ?? 1)))
    .catch((error: unknown) => {
      throw new CodedError('Unavailable', messageOf(error))
    })
  const goals: Record<string, number> = {}
  let watchedRevision = 0
  for (const kind of registry.kinds()) {
    if (!kind.verbs.includes('watch')) continue
    const cache = watchCache.resource(kind)
    goals[resourceKeyOf({ group: kind.group, version: kind.version, resource: kind.plural })] = cache.changedAt
    for (const { confirm } of cache.followers)
      if (!confirm) watchedRevision = Math.max(watchedRevision, cache.changedAt)
      else confirm()
  }
  const { lastOwnWrite } = committer
  return { revision: watchCache.revision, goals, watchedRevision, ...(lastOwnWrite && { lastOwnWrite }) }
}

/** For the check at rest: a task for each informer's watch, with the name of its actor, and one without a name if the client has left. */
export function heldWatches({ registry, watchCache }: RequestScope): Task[] {
  const caches = new Set([...registry.kinds()].filter(({ verbs }) => verbs.includes('watch')).map((kind) => watchCache.resource(kind)))
  const clients = [...caches].flatMap(({ followers }) =>
    [...followers].flatMap(({ informer, signal }) => (signal?.aborted ? '' : (informer ?? []))),
  )
  return clients.map((what) => ({ kind: 'watch', what }))
}
