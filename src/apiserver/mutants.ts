/**
 * Bugs on purpose in the API server, switched on by name so that tests can show that they would be found
 * (docs/internals/mutants.md). A server has them only if its settings list them.
 */

/** The mutants by name, with what each does wrong. */
export const apiServerMutants = {
  'conflict-check-left-out': 'updates skip the resourceVersion check and overwrite concurrent writes',
  'delete-preconditions-ignored': 'deletes ignore their uid and resourceVersion preconditions',
  'deletion-taken-back': "an update clears an object's deletionTimestamp",
  'status-raises-generation': 'a status change increments generation',
  'finalizers-not-awaited': 'an object with finalizers is deleted at once',
  'binding-overwrites': 'a pod that is bound can be bound again, to another node',
  'grace-ignored': 'a deleted pod is removed immediately, while its containers still run',
  'eviction-uncharged': 'an eviction does not decrement the disruption budget',
  'watch-from-now': 'a watch ignores its resourceVersion and starts at the latest revision',
  'watch-before-its-list': 'a watch repeats changes that its list already included',
  'watch-modified-as-added': 'a watch reports every change as ADDED',
  'watch-goes-back': 'an idle watch resumes two events too early',
} as const

export type ApiServerMutant = keyof typeof apiServerMutants

/** Whether this bug is switched on. */
export function mutated(mutants: readonly ApiServerMutant[] | undefined, name: ApiServerMutant): boolean {
  return mutants?.includes(name) ?? false
}
