/** Planted bugs in the API server. */
import type { MutantTable } from './patch.js'

export const apiServerMutants = {
  'conflict-check-left-out': {
    about: 'updates skip the resourceVersion check and overwrite concurrent writes',
    patches: [
      { file: 'src/kubernetes/apiserver/resource/update.ts', find: 'checkRevision($request, $object, $old)', replace: 'undefined' },
    ],
  },
  'write-known-by-content': {
    about: 'after a lost response, any stored write with the same content counts as the own one',
    patches: [
      {
        file: 'src/kubernetes/apiserver/resource/commit.ts',
        find: 'store.txn($transaction, $options)',
        replace: `(async (before) => {
          const text = write.value && new TextDecoder().decode(write.value)
          const cache = write.resourceCache
          for (let sent = 1; sent <= attemptsMax; sent++) {
            const response = await store.txn($transaction).catch((error) => (sent > 1 || isUnknown(error.code) ? undefined : Promise.reject(error)))
            if (response && (sent === 1 || response.succeeded)) return response
            if (!(await store.readRevision().then((now) => watchCache.reached(now, 3000), () => false)) || before < cache.start) break
            for (let at = cache.positionAfter(before); at < cache.end; at++) {
              const event = cache.event(at)
              const isSame = event.type === 'DELETED' ? !text && event.previous?.revision === write.expected : event.item.text === text
              if (isSame && event.item.key === write.key) return { succeeded: true, revision: event.revision }
            }
            if (response && refusal(write, response).type === 'conflict') return response
            if (response) break
          }
          throw new CodedError('LeaderChanged', 'The outcome is unknown')
        })(watchCache.revision)`,
      },
    ],
  },
  'unknown-write-repeated': {
    about: 'a write whose response was lost is sent again, so it can conflict with itself or apply twice',
    patches: [{ file: 'src/store/client-session.ts', find: 'this.#resolve($id, $error)', replace: 'send(undefined)' }],
  },
  'quota-charge-unguarded': {
    about: "concurrent creates overwrite each other's charges to a quota",
    patches: [
      { file: 'src/kubernetes/apiserver/admission/resource-quota.ts', find: '$companions.compare.push($guard)', replace: 'undefined' },
    ],
  },
  'allocation-unguarded': {
    about: "a node port or a cluster address is checked only against one API server's cache",
    patches: [
      { file: 'src/kubernetes/apiserver/allocation/service-allocation.ts', find: 'this.#compare.push($guard)', replace: 'undefined' },
    ],
  },
  'stale-cache-refuses': {
    about: 'an API server that lags refuses a request by what its cache holds, such as a node port that has been freed',
    patches: [
      {
        file: 'src/kubernetes/apiserver/pipeline/attempts.ts',
        find: 'mayBeOutdated(lookup, decidedAt, refusal)',
        replace: 'Promise.resolve(false)',
      },
    ],
  },
  'refusal-is-conflict': {
    about: 'a write that the store could not take is reported as a conflict',
    patches: [
      {
        file: 'src/kubernetes/apiserver/resource/commit.ts',
        find: 'serverTimeout($resource, $action, 1)',
        replace: "new ApiError(409, 'Conflict', 'modified')",
      },
    ],
  },
  'read-joins-earlier-read': {
    about: "a read uses the store's revision from a request that was sent before the read began",
    patches: [
      {
        file: 'src/kubernetes/apiserver/watch-cache/watch-cache.ts',
        find: 'this.#store.readRevision()',
        replace: '(this.shared ??= $0.finally(() => (this.shared = undefined)))',
      },
    ],
  },
  'stalled-cache-serves': {
    about: 'an API server that has waited in vain for its cache serves the old state',
    patches: [
      {
        file: 'src/kubernetes/apiserver/resource/read.ts',
        find: 'await this.#watchCache.reached(wanted, $timeoutMs, $signal)',
        replace: '$0, true',
      },
    ],
  },
  'rebuild-keeps-old-state': {
    about: 'a watch cache that lists the store again keeps its old objects',
    patches: [
      {
        file: 'src/kubernetes/apiserver/watch-cache/watch-cache.ts',
        find: 'resourceCache.replace($own, $at)',
        replace: 'this.#rebuilds > 1 ? [] : $0',
      },
    ],
  },
  'cache-reads-first-page': {
    about: "a watch cache reads only the first page of the store's list",
    patches: [{ file: 'src/kubernetes/apiserver/watch-cache/watch-cache.ts', find: '!page.more || !last', replace: 'true' }],
  },
  'bookmark-goes-back': {
    about: "an API server that lags sends a bookmark that is older than the client's resourceVersion",
    patches: [
      { file: 'src/kubernetes/apiserver/resource/watch.ts', find: 'scope.reader.follow($revision, $caller)', replace: 'undefined' },
      { file: 'src/kubernetes/apiserver/resource/watch.ts', find: 'this.#after > this.#begin.revision', replace: 'false' },
    ],
  },
  'node-port-leaks': {
    about: 'a node port stays reserved when its Service no longer uses it',
    patches: [
      {
        file: 'src/kubernetes/apiserver/allocation/service-allocation.ts',
        find: "this.#operations.push({ type: 'delete', key: portKey(port) })",
        replace: 'undefined',
      },
    ],
  },
  'later-page-is-newest': {
    about: 'the later pages of a list show the latest state instead of that of the first page',
    patches: [{ file: 'src/kubernetes/apiserver/watch-cache/resource-cache.ts', find: 'then.size === 0', replace: 'true' }],
  },
  'delete-preconditions-ignored': {
    about: 'deletes ignore their uid and resourceVersion preconditions',
    patches: [
      { file: 'src/kubernetes/apiserver/resource/delete.ts', find: 'checkPreconditions($target, $options, $old)', replace: 'undefined' },
    ],
  },
  'deletion-taken-back': {
    about: "an update clears an object's deletionTimestamp",
    patches: [
      {
        file: 'src/kubernetes/apiserver/resource/update.ts',
        find: 'prepareForUpdate($kind, $rules, $update)',
        replace: '$0, delete object.metadata.deletionTimestamp',
      },
    ],
  },
  'status-raises-generation': {
    about: 'a status change increments generation',
    patches: [
      {
        file: 'src/kubernetes/apiserver/resource/update.ts',
        find: 'prepareForUpdate($kind, $rules, $update)',
        replace: `$0, target.subresource?.name === 'status' && old.metadata.generation && (object.metadata.generation = old.metadata.generation + 1)`,
      },
    ],
  },
  'finalizers-not-awaited': {
    about: 'an object with finalizers is deleted at once',
    patches: [{ file: 'src/kubernetes/apiserver/resource/delete.ts', find: '(metadata.finalizers?.length ?? 0) > 0', replace: 'false' }],
  },
  'binding-overwrites': {
    about: 'a pod that is bound can be bound again, to another node',
    patches: [
      {
        file: 'src/kubernetes/apiserver/subresources/binding.ts',
        find: 'bound($target, $pod, $binding)',
        replace: "bound($target, { ...$pod, spec: { ...$pod?.spec, nodeName: '' } }, $binding)",
      },
    ],
  },
  'grace-ignored': {
    about: 'a deleted pod is removed immediately, while its containers still run',
    patches: [
      {
        file: 'src/kubernetes/apiserver/resource/delete.ts',
        find: 'applyGracePeriod($kind, $object, $options, $now)',
        replace: 'applyGracePeriod($kind, $object, { ...$options, gracePeriodSeconds: 0 }, $now)',
      },
    ],
  },
  'eviction-uncharged': {
    about: 'an eviction does not decrement the disruption budget',
    patches: [{ file: 'src/kubernetes/apiserver/subresources/eviction.ts', find: 'budget && !$mayEvict(budget, pod)', replace: 'false' }],
  },
  'watch-from-now': {
    about: 'a watch ignores its resourceVersion and starts at the latest revision',
    patches: [{ file: 'src/kubernetes/apiserver/resource/watch.ts', find: 'this.#after === 0', replace: 'true' }],
  },
  'watch-before-its-list': {
    about: 'a watch repeats changes that its list already included',
    patches: [
      {
        file: 'src/kubernetes/apiserver/resource/watch.ts',
        find: 'parseResourceVersion(settings.options.resourceVersion)',
        replace: '$0 > 0 ? Math.max(1, this.#resourceCache.start, $0 - 30) : 0',
      },
    ],
  },
  'watch-modified-as-added': {
    about: 'a watch reports every change as ADDED',
    patches: [{ file: 'src/kubernetes/apiserver/resource/watch.ts', find: "$before ? 'MODIFIED' : 'ADDED'", replace: "'ADDED'" }],
  },
  'watch-goes-back': {
    about: 'an idle watch resumes two events too early',
    patches: [
      { file: 'src/kubernetes/apiserver/resource/watch.ts', find: 'this.#wake = once', replace: '(this.hasWaited = true), $0' },
      {
        file: 'src/kubernetes/apiserver/resource/watch.ts',
        find: '!beginning.done',
        replace: `$0 || (this.hasWaited && (follower.cursor = Math.max(this.#begin.position ?? this.#startPosition(), follower.cursor - 2)), (this.hasWaited = false))`,
      },
    ],
  },
} satisfies MutantTable
