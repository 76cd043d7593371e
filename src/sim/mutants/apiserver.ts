/** Planted bugs in the API server. */
import type { MutantTable } from './patch.js'

export const apiServerMutants = {
  'conflict-check-left-out': {
    about: 'updates skip the resourceVersion check and overwrite concurrent writes',
    patches: [{ file: 'src/apiserver/resource/update.ts', find: 'checkRevision($request, $object, $old)', replace: 'undefined' }],
  },
  'delete-preconditions-ignored': {
    about: 'deletes ignore their uid and resourceVersion preconditions',
    patches: [{ file: 'src/apiserver/resource/delete.ts', find: 'checkPreconditions($target, $options, $old)', replace: 'undefined' }],
  },
  'deletion-taken-back': {
    about: "an update clears an object's deletionTimestamp",
    patches: [
      {
        file: 'src/apiserver/resource/update.ts',
        find: 'prepareForUpdate($kind, $rules, $update)',
        replace: '$0, delete object.metadata.deletionTimestamp',
      },
    ],
  },
  'status-raises-generation': {
    about: 'a status change increments generation',
    patches: [
      {
        file: 'src/apiserver/resource/update.ts',
        find: 'prepareForUpdate($kind, $rules, $update)',
        replace: `$0, target.subresource?.name === 'status' && old.metadata.generation && (object.metadata.generation = old.metadata.generation + 1)`,
      },
    ],
  },
  'finalizers-not-awaited': {
    about: 'an object with finalizers is deleted at once',
    patches: [{ file: 'src/apiserver/resource/delete.ts', find: '(metadata.finalizers?.length ?? 0) > 0', replace: 'false' }],
  },
  'binding-overwrites': {
    about: 'a pod that is bound can be bound again, to another node',
    patches: [
      {
        file: 'src/apiserver/subresources/binding.ts',
        find: 'bound($target, $pod, $binding)',
        replace: "bound($target, { ...$pod, spec: { ...$pod?.spec, nodeName: '' } }, $binding)",
      },
    ],
  },
  'grace-ignored': {
    about: 'a deleted pod is removed immediately, while its containers still run',
    patches: [
      {
        file: 'src/apiserver/resource/delete.ts',
        find: 'applyGracePeriod($kind, $object, $options, $now)',
        replace: 'applyGracePeriod($kind, $object, { ...$options, gracePeriodSeconds: 0 }, $now)',
      },
    ],
  },
  'eviction-uncharged': {
    about: 'an eviction does not decrement the disruption budget',
    patches: [{ file: 'src/apiserver/subresources/eviction.ts', find: 'budget && !$mayEvict(budget, pod)', replace: 'false' }],
  },
  'watch-from-now': {
    about: 'a watch ignores its resourceVersion and starts at the latest revision',
    patches: [{ file: 'src/apiserver/resource/watch.ts', find: 'this.#after === 0', replace: 'true' }],
  },
  'watch-before-its-list': {
    about: 'a watch repeats changes that its list already included',
    patches: [
      {
        file: 'src/apiserver/resource/watch.ts',
        find: 'parseResourceVersion($version)',
        replace: '$0 > 0 ? Math.max(1, this.#resourceCache.start, $0 - 30) : 0',
      },
    ],
  },
  'watch-modified-as-added': {
    about: 'a watch reports every change as ADDED',
    patches: [{ file: 'src/apiserver/resource/watch.ts', find: "$before ? 'MODIFIED' : 'ADDED'", replace: "'ADDED'" }],
  },
  'watch-goes-back': {
    about: 'an idle watch resumes two events too early',
    patches: [
      { file: 'src/apiserver/resource/watch.ts', find: 'this.#wake = once', replace: '(this.hasWaited = true), $0' },
      {
        file: 'src/apiserver/resource/watch.ts',
        find: '!beginning.done',
        replace: `$0 || (this.hasWaited && (follower.cursor = Math.max(this.#begin.position ?? this.#startPosition(), follower.cursor - 2)), (this.hasWaited = false))`,
      },
    ],
  },
} satisfies MutantTable
