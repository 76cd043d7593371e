/** Planted bugs in the controllers, the scheduler, the kubelet and the tour scenario's own Lease candidates. */
import type { MutantTable } from './patch.js'

/** An updateStatus() call that also sets an annotation. */
const annotated = (key: string, value: string): string => `$kit.client.updateStatus($resource, {
  ...$next,
  metadata: { ...$next.metadata, annotations: { ...$next.metadata.annotations, '${key}': String(${value}) } },
})`

export const controllerMutants = {
  'own-writes-forgotten': {
    about: 'a controller acts on a cache that is older than its own last write',
    patches: [{ file: 'src/kubernetes/controllers/framework/controller.ts', find: 'writes.fresh(key)', replace: '$0, true' }],
  },
  'informer-reads-first-page': {
    about: 'an informer reads only the first page of a list',
    patches: [{ file: 'src/kubernetes/client/reflector.ts', find: "token === ''", replace: 'true' }],
  },
  'ended-watch-not-reopened': {
    about: 'an informer does not open a new watch when the server has ended its last one',
    patches: [{ file: 'src/kubernetes/client/reflector.ts', find: 'seen === 0 && !hasLasted()', replace: 'await new Promise(() => {})' }],
  },
  'late-key-dropped': {
    about: 'a key is dropped if its timer fires late',
    patches: [{ file: 'src/kubernetes/client/key-timers.ts', find: 'fire()', replace: 'clock.monotonic() > at + 10 || $0' }],
  },
  'failed-reconcile-dropped': {
    about: 'a reconcile that fails is not retried',
    patches: [{ file: 'src/kubernetes/controllers/framework/controller.ts', find: 'queue.addRateLimited(key)', replace: 'undefined' }],
  },
  'relist-keeps-deleted': {
    about: "an informer's new list does not remove the objects that were deleted while it was not watching",
    patches: [
      { file: 'src/kubernetes/client/informer.ts', find: '!kept.has(keyOf(object))', replace: 'false' },
      // The informer's own assertion would find it before the invariant that it must prove.
      { file: 'src/kubernetes/client/informer.ts', find: 'cache.size === kept.size', replace: 'true' },
    ],
  },
  'interest-narrows': {
    about: 'an informer promises the pods of a selector while it is listing without that selector, so a Service loses its endpoints',
    patches: [
      { file: 'src/kubernetes/client/listed-interest.ts', within: 'next', find: 'this.#current', replace: '[]' },
      { file: 'src/kubernetes/client/listed-interest.ts', find: 'this.#current.every($isKept)', replace: 'true' },
      // The objects of a dropped term leave without an event, which would make the controller ask for the term again.
      {
        file: 'src/kubernetes/client/informer.ts',
        find: 'remove($key, undefined, list)',
        within: 'replace',
        replace: 'isWidening && reflector.excludes(object) ? cache.delete($key) : $0',
      },
    ],
  },
  'orphans-from-stale-graph': {
    about: 'the garbage collector orphans only the dependents that its caches show, so the others are deleted with their owner',
    patches: [{ file: 'src/kubernetes/controllers/garbage-collector/controller.ts', find: 'dependents.get(uid)', replace: 'undefined' }],
  },
  'rollout-unbounded': {
    about: 'a rolling update ignores maxSurge and maxUnavailable',
    patches: [
      {
        file: 'src/kubernetes/controllers/deployment/controller.ts',
        find: 'planDeployment($input)',
        replace: `planDeployment({ ...$input, deployment: { ...deployment, spec: { ...deployment.spec, strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '100%', maxUnavailable: '100%' } } } } })`,
      },
    ],
  },
  'status-never-settles': {
    about: 'the Deployment controller rewrites the status on every reconcile',
    patches: [
      {
        file: 'src/kubernetes/controllers/deployment/controller.ts',
        find: 'revision === undefined && semanticallyEqual($old, $new)',
        replace: 'false',
      },
      {
        file: 'src/kubernetes/controllers/deployment/controller.ts',
        find: '$kit.client.updateStatus($resource, $next)',
        replace: annotated('looked', '$kit.now()'),
      },
    ],
  },
  'start-leaves-trace': {
    about: 'the Deployment controller writes its restart count into each Deployment',
    patches: [
      {
        file: 'src/kubernetes/controllers/deployment/controller.ts',
        find: 'revision === undefined && semanticallyEqual($old, $new)',
        replace: 'false',
      },
      {
        file: 'src/kubernetes/controllers/deployment/controller.ts',
        find: '$kit.client.updateStatus($resource, $next)',
        replace: annotated('starts', '$kit.context.self.incarnation'),
      },
    ],
  },
  'daemon-pods-doubled': {
    about: 'a DaemonSet keeps two pods on a node',
    patches: [
      { file: 'src/kubernetes/controllers/daemonset/controller.ts', find: 'plan.create.slice(0, $burst)', replace: '[...$0, ...$0]' },
      { file: 'src/kubernetes/controllers/daemonset/controller.ts', find: 'plan.remove.slice(0, $burst)', replace: '[]' },
    ],
  },
  'surplus-kept': {
    about: 'a ReplicaSet with too many pods deletes none',
    patches: [
      {
        file: 'src/kubernetes/controllers/framework/replica-controller.ts',
        find: 'deletePods($kit, $pods, $owner, $surplus)',
        replace: 'deletePods($kit, $pods, $owner, [])',
      },
    ],
  },
  'one-pod-short': {
    about: 'a ReplicaSet creates one pod too few',
    patches: [
      {
        file: 'src/kubernetes/controllers/framework/replica-controller.ts',
        find: 'createPods($kit, $pods, $owner, $count, $podOf)',
        replace: 'createPods($kit, $pods, $owner, Math.max(0, $count - 1), $podOf)',
      },
    ],
  },
  'rewritten-at-start': {
    about: 'the ReplicaSet controller writes to every ReplicaSet on startup',
    patches: [
      { file: 'src/kubernetes/controllers/framework/replica-controller.ts', find: 'semanticallyEqual($old, $new)', replace: 'false' },
      {
        file: 'src/kubernetes/controllers/framework/replica-controller.ts',
        find: '$kit.client.updateStatus($resource, $next)',
        replace: annotated('seen-by', '$kit.context.self.incarnation'),
      },
    ],
  },
  'success-counted-twice': {
    about: 'a Job counts each successful pod twice',
    patches: [
      {
        file: 'src/kubernetes/controllers/job/controller.ts',
        find: '!semanticallyEqual($old, withoutZeroes(status))',
        replace: '(status = { ...status, succeeded: 2 * (status.succeeded ?? 0) }), $0',
      },
    ],
  },
  'endpoints-unready': {
    about: 'an EndpointSlice marks every selected pod as ready',
    patches: [
      {
        file: 'src/kubernetes/controllers/endpointslice/controller.ts',
        find: 'planSlices($input)',
        replace: 'planSlices({ ...$input, service: { ...service, spec: { ...service.spec, publishNotReadyAddresses: true } } })',
      },
    ],
  },
  'orphans-kept': {
    about: 'the garbage collector keeps objects whose owners were deleted',
    patches: [{ file: 'src/kubernetes/controllers/garbage-collector/controller.ts', find: 'decision.type', replace: "'keep'" }],
  },
  'namespace-not-emptied': {
    about: 'a namespace is finalized before its objects are deleted',
    patches: [
      {
        file: 'src/kubernetes/controllers/namespace/controller.ts',
        find: 'await deleteContent($kit, $namespace)',
        replace: '{ failures: [], deletionErrors: [], remaining: new Map(), finalizers: new Map(), awaited: [] }',
      },
    ],
  },
} satisfies MutantTable

export const schedulerMutants = {
  'event-without-node': {
    about: 'the Event of a scheduled pod names its node as "undefined"',
    patches: [{ file: 'src/kubernetes/scheduler/scheduler.ts', find: 'this.#bound($entry, $node)', replace: 'this.#bound($entry)' }],
  },
  'fit-not-checked': {
    about: 'pods are bound to nodes that have no room for them',
    patches: [
      {
        file: 'src/kubernetes/scheduler/scheduler.ts',
        find: "{ schedulerName: 'default-scheduler' }",
        replace: "{ ...$0, disabled: ['NodeResourcesFit'] }",
      },
    ],
  },
} satisfies MutantTable

export const kubeletMutants = {
  'addresses-forgotten': {
    about: "a restarted kubelet forgets its pods' IP addresses",
    patches: [
      { file: 'src/kubernetes/node/kubelet/actor.ts', find: 'createAddressPool($range, $reserved)', replace: '{ ...$0, take: () => {} }' },
    ],
  },
  'clean-up-not-retried': {
    about: "a kubelet tries only once to stop a pod's sandbox",
    patches: [
      {
        file: 'src/kubernetes/node/kubelet/pod-worker.ts',
        find: 'this.#retry(() => cleanUp(parts, state, setup))',
        replace: 'cleanUp(parts, state, setup)',
      },
    ],
  },
  'late-start-hides-exit': {
    about: 'a container that exits before the response to its start counts as running',
    patches: [
      {
        file: 'src/kubernetes/node/kubelet/container-lifecycle.ts',
        find: "record.phase !== 'starting' || record.id !== event.id",
        replace: 'record.id !== event.id',
      },
    ],
  },
  'node-always-full': {
    about: 'a kubelet rejects every pod for lack of room',
    patches: [{ file: 'src/kubernetes/node/kubelet/admission.ts', find: 'others.length + 1', replace: 'Infinity' }],
  },
} satisfies MutantTable

export const scenarioMutants = {
  'lease-taken-early': {
    about: 'a candidate takes a lease that its holder has just renewed',
    patches: [{ file: 'src/cluster/sim/scenarios/tour/lease.ts', find: 'seconds * 1_000 + 200', replace: '500' }],
  },
} satisfies MutantTable
