/**
 * Sends a write's watch events before its response. Kubernetes promises no order, but kube-apiserver usually has this one, and test suites
 * rely on it: they create an object, and at once a second one whose webhook looks up the first in an informer.
 *
 * A response waits for this server's watch cache, for a limited time, and never for a watcher. Troupe's own actors do not wait, because
 * they never act on a cache that is older than their last write.
 */
import type { ApiCall, Handler } from '../pipeline/request.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import { actsForUser } from './writer.js'

/** The store's replicas send an event together with the write's result. An external etcd sends it separately, a moment before or after. */
const cacheWaitMsMax = 100

const mayWriteForUser = ({ method, sender }: ApiCall): boolean => method !== 'GET' && (!sender || actsForUser(sender))

/** `afterStreams` is that of the HTTP listener. The simulator has none. */
export function withEventsFirst(handler: Handler, watchCache: WatchCache, afterStreams: (() => Promise<void>) | undefined): Handler {
  /** The last revision for which a response waited in vain. Until the cache has it, no other response waits. */
  let overdue = 0

  async function sendEvents(revision: number): Promise<void> {
    if (!watchCache.has(revision)) {
      // After a rollback of the store, `overdue` can be ahead of all writes.
      const isCacheLagging = overdue < revision && !watchCache.has(overdue)
      if (isCacheLagging) return
      if (!(await watchCache.reached(revision, cacheWaitMsMax))) overdue = revision
    }
    await afterStreams?.()
  }

  return (call) => {
    if (!mayWriteForUser(call)) return handler(call)
    return handler(call).then(async (result) => {
      const revision = call.attempt?.committedRevision
      if (revision !== undefined) await sendEvents(revision)
      return result
    })
  }
}
