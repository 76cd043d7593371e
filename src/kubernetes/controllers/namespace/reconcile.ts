/**
 * A pure function that computes the conditions of a terminating namespace (pkg/controller/namespace/deletion/status_condition_utils.go).
 */

import { formatTime } from '../../api/meta/time.js'
import type { NamespaceCondition } from '../../api/types/core-v1.js'
import type { Discovery } from '../../client/discovery.js'

/** The result of one attempt to delete a namespace's content. */
export interface DeletionResult {
  readonly failures: Discovery['failures']
  readonly deletionErrors: readonly string[]
  /** The number of remaining objects by resource, such as 'deployments.apps'. A core resource is 'secrets.', as upstream prints it. */
  readonly remaining: ReadonlyMap<string, number>
  /** The number of remaining objects by finalizer. */
  readonly finalizers: ReadonlyMap<string, number>
}

interface Rule {
  readonly type: string
  readonly ok: readonly [reason: string, message: string]
  readonly problemOf: (result: DeletionResult) => readonly [reason: string, message: string] | undefined
}

const rules: readonly Rule[] = [
  {
    type: 'NamespaceDeletionDiscoveryFailure',
    ok: ['ResourcesDiscovered', 'All resources successfully discovered'],
    problemOf: ({ failures }) => {
      const list = failures
        .map(({ groupVersion, message }) => `${groupVersion}: ${message}`)
        .sort()
        .join(', ')
      return failures.length > 0
        ? [
            'DiscoveryFailed',
            `Discovery failed for some groups, ${failures.length} failing: unable to retrieve the complete list of server APIs: ${list}`,
          ]
        : undefined
    },
  },
  {
    type: 'NamespaceDeletionGroupVersionParsingFailure',
    ok: ['ParsedGroupVersions', 'All legacy kube types successfully parsed'],
    problemOf: () => undefined,
  },
  {
    type: 'NamespaceDeletionContentFailure',
    ok: ['ContentDeleted', 'All content successfully deleted, may be waiting on finalization'],
    problemOf: ({ deletionErrors }) =>
      deletionErrors.length > 0
        ? [
            'ContentDeletionFailed',
            `Failed to delete all resource types, ${deletionErrors.length} remaining: ${deletionErrors.toSorted().join(', ')}`,
          ]
        : undefined,
  },
  {
    type: 'NamespaceContentRemaining',
    ok: ['ContentRemoved', 'All content successfully removed'],
    problemOf: ({ remaining }) => {
      const list = [...remaining].sort(byName).map(([name, count]) => `${name} has ${count} resource instances`)
      return list.length > 0 ? ['SomeResourcesRemain', `Some resources are remaining: ${list.join(', ')}`] : undefined
    },
  },
  {
    type: 'NamespaceFinalizersRemaining',
    ok: ['ContentHasNoFinalizers', 'All content-preserving finalizers finished'],
    problemOf: ({ finalizers }) => {
      const list = [...finalizers].sort(byName).map(([name, count]) => `${name} in ${count} resource instances`)
      return list.length > 0
        ? ['SomeFinalizersRemain', `Some content in the namespace has finalizers remaining: ${list.join(', ')}`]
        : undefined
    },
  },
]

/** Returns the conditions after an attempt. They equal `current` if nothing changed. */
export function deletionConditions(current: readonly NamespaceCondition[], result: DeletionResult, now: number): NamespaceCondition[] {
  const others = current.filter(({ type }) => !rules.some((rule) => rule.type === type))
  const ours = rules.map(({ type, ok, problemOf }) => {
    const problem = problemOf(result)
    const [reason, message] = problem ?? ok
    const status = problem ? 'True' : 'False'
    const known = current.find((one) => one.type === type)
    return { type, status, reason, message, lastTransitionTime: known?.status === status ? known.lastTransitionTime : formatTime(now) }
  })
  return [...others, ...ours]
}

function byName([a]: readonly [string, number], [b]: readonly [string, number]): number {
  return a < b ? -1 : a > b ? 1 : 0
}
