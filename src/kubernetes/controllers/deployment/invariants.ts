/** Asserts what every step of a Deployment promises. The sizes and statuses of its ReplicaSets may be anything that a user can write. */
import { assert } from '../../../base/assert.js'
import { areDistinct } from '../../../base/lists.js'
import type { ReplicaSet } from '../../api/types/apps-v1.js'
import type { Action, Observed } from './plan.js'
import { maxRevision, revisionOf, templateKey } from './revision.js'
import { isRollingUpdate, replicasOf } from './rollout.js'

/** `newSet` and `old` are the ReplicaSets as they are after the actions. */
export function assertActions(
  { deployment, replicaSets, hasRunningPods }: Observed,
  actions: readonly Action[],
  { newSet, old }: { readonly newSet: ReplicaSet | undefined; readonly old: readonly ReplicaSet[] },
): void {
  const { metadata, spec } = deployment
  const changed = new Set(actions.map(({ replicaSet }) => replicaSet))
  const sizes = new Map(replicaSets.map((one) => [one.metadata.uid, replicasOf(one)]))
  assert(areDistinct(actions.map(({ replicaSet }) => replicaSet)), 'a ReplicaSet gets one action in a step')
  assert(!newSet || revisionOf(newSet) > maxRevision(old), 'the current template has the highest revision')
  for (const one of newSet ? [newSet, ...old] : old)
    assert(changed.has(one) || replicasOf(one) === sizes.get(one.metadata.uid), 'every new size is written')
  for (const action of actions) {
    const { type, replicaSet } = action
    const isIdle = (one: ReplicaSet): boolean => replicasOf(one) === 0 && !one.status?.replicas
    if (metadata.deletionTimestamp)
      assert(type === 'update' && action.from === replicasOf(replicaSet), 'a deleted Deployment does not scale')
    if (type === 'delete') assert(replicaSet !== newSet && isIdle(replicaSet), 'only old ReplicaSets without pods are deleted')
    if (type !== 'create') continue
    assert(!spec?.paused, 'a paused Deployment starts no rollout')
    assert(templateKey(replicaSet.spec?.template) === templateKey(spec?.template), 'the next step recognizes a new ReplicaSet')
    if (!isRollingUpdate(deployment))
      assert(
        old.every((one) => isIdle(one) && !hasRunningPods(one.metadata.uid ?? '')),
        'Recreate waits until the old pods are gone',
      )
  }
  const deleted = actions.filter(({ type }) => type === 'delete').length
  assert(deleted === 0 || old.length - deleted >= (spec?.revisionHistoryLimit ?? old.length), 'the history keeps revisionHistoryLimit')
}
