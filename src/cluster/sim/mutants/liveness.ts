/** Bugs that only leave something undone: an event that queues no work, or a watch that does not end. The check at rest finds them. */
import type { MutantTable } from './patch.js'

export const livenessMutants: MutantTable = {
  'endpoints-ignore-pods': {
    about: "a pod's changes do not queue the Endpoints of its Service",
    patches: [{ file: 'src/kubernetes/controllers/endpoints/controller.ts', find: 'pods.addHandler($handler)', replace: 'undefined' }],
  },
  'budget-ignores-deletion': {
    about: "a pod's removal does not queue its PodDisruptionBudget",
    patches: [
      {
        file: 'src/kubernetes/controllers/disruption/controller.ts',
        find: 'caches.pods.addHandler($handler)',
        replace: "caches.pods.addHandler({ ...$handler, 'delete': undefined })",
      },
    ],
  },
  'protection-ignores-updates': {
    about: "a volume's changes do not queue the removal of its finalizer",
    patches: [
      {
        file: 'src/kubernetes/controllers/persistentvolume-protection/controller.ts',
        find: 'volumes.addHandler($handler)',
        replace: "volumes.addHandler({ ...$handler, 'update': undefined })",
      },
    ],
  },
  'watch-outlives-client': {
    about: 'an API server keeps a watch in its cache after the watch has ended',
    patches: [{ file: 'src/kubernetes/apiserver/resource/watch.ts', find: 'following.cancel()', replace: 'undefined' }],
  },
  'store-watch-outlives-client': {
    about: 'a replica keeps a watch after its stream has closed',
    patches: [{ file: 'src/store/mvcc/watch-hub.ts', find: 'watchers.delete(watcher)', replace: 'false' }],
  },
  'earlier-timer-ignored': {
    about: 'a key that already has a timer does not get an earlier one',
    patches: [{ file: 'src/kubernetes/client/key-timers.ts', find: 'known && known.at <= at', replace: 'known' }],
  },
  'stopped-informer-watches': {
    about: 'an informer that is stopped leaves its watch open',
    patches: [{ file: 'src/kubernetes/client/reflector.ts', find: 'this.#watching?.abort(signal.reason)', replace: 'undefined' }],
  },
}
