/**
 * Bugs on purpose in the controllers, switched on by name so that tests can show that they would be found
 * (docs/internals/mutants.md). A controller has them only if its settings list them.
 */

/** The mutants by name, with what each does wrong. */
export const controllerMutants = {
  'own-writes-forgotten': 'a controller acts on a cache that is older than its own last write',
  'rollout-unbounded': 'a rolling update ignores maxSurge and maxUnavailable',
  'status-never-settles': 'the Deployment controller rewrites the status on every reconcile',
  'start-leaves-trace': 'the Deployment controller writes its restart count into each Deployment',
  'daemon-pods-doubled': 'a DaemonSet keeps two pods on a node',
  'surplus-kept': 'a ReplicaSet with too many pods deletes none',
  'one-pod-short': 'a ReplicaSet creates one pod too few',
  'rewritten-at-start': 'the ReplicaSet controller writes to every ReplicaSet on startup',
  'success-counted-twice': 'a Job counts each successful pod twice',
  'endpoints-unready': 'an EndpointSlice marks every selected pod as ready',
  'orphans-kept': 'the garbage collector keeps objects whose owners were deleted',
  'namespace-not-emptied': 'a namespace is finalized before its objects are deleted',
} as const

export type ControllerMutant = keyof typeof controllerMutants

/** Whether this bug is switched on. */
export function mutated(mutants: readonly ControllerMutant[] | undefined, name: ControllerMutant): boolean {
  return mutants?.includes(name) ?? false
}
