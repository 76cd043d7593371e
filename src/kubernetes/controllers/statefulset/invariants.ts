/** Asserts what every step of a StatefulSet promises. */
import { assert } from '../../../base/assert.js'
import { areDistinct } from '../../../base/lists.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Pod } from '../../api/types/core-v1.js'
import { isPodAvailable } from '../framework/pods.js'
import { isInRange, ordinalOf, replicasOf, revisionOf, startOrdinal } from './identity.js'
import type { Observed, Step } from './plan.js'

export function assertSteps({ set, pods, update, now }: Observed, steps: readonly Step[]): void {
  if (steps.length === 0) return
  assert(!set.metadata.deletionTimestamp, 'a deleted StatefulSet changes no pod')
  const { podManagementPolicy, updateStrategy, minReadySeconds = 0 } = set.spec ?? {}
  const start = startOrdinal(set)
  const ordinalsOf = (some: readonly Pod[]): Set<number> => new Set(some.flatMap((pod) => ordinalOf(set, pod) ?? []))
  const existing = ordinalsOf(pods)
  const available = ordinalsOf(pods.filter((pod) => !pod.metadata.deletionTimestamp && isPodAvailable(pod, minReadySeconds, now)))
  let firstUnavailable = start
  while (available.has(firstUnavailable)) firstUnavailable++
  const isInTurn = (ordinal: number): boolean => podManagementPolicy === 'Parallel' || ordinal <= firstUnavailable
  const deleted = steps.flatMap((step) => (step.type === 'delete' ? [step.pod] : []))
  assert(areDistinct(deleted), 'a pod is deleted once')
  for (const step of steps) {
    if (step.type !== 'create') continue
    assert(isInRange(set, step.ordinal) && !existing.has(step.ordinal), 'a pod is created only for a missing ordinal')
    assert(isInTurn(step.ordinal), 'an ordered pod waits for its predecessors')
  }
  for (const pod of deleted) {
    const ordinal = ordinalOf(set, pod)
    assert(ordinal !== undefined && !pod.metadata.deletionTimestamp, 'only live members are deleted')
    if (isInRange(set, ordinal) && isPodTerminal(pod)) continue
    assert(isInTurn(start + replicasOf(set)), 'an ordered set scales down or updates only while its pods are available')
    if (!isInRange(set, ordinal)) continue
    assert(updateStrategy?.type !== 'OnDelete' && revisionOf(pod) !== update.metadata.name, 'a rolling update replaces only outdated pods')
    assert(ordinal >= start + (updateStrategy?.rollingUpdate?.partition ?? 0), 'a rolling update stops at its partition')
  }
}
