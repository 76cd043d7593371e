/**
 * An operator that replaces its pods itself usually asks the application first. With simulated pods, that rollout stalls even without
 * faults. A fault can get the pods past it, and then the runs without faults are no measure of what is right.
 */

import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import { ofKind } from '../../faults/verdicts/invariants/kinds.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { exceptions } from './exceptions.js'
import { rootsOf, type Symptom } from './symptoms.js'

/** Whether the pod has its StatefulSet's latest template. Undefined unless the StatefulSet leaves updates to the operator. */
function isUpdated(id: string, objects: readonly KubeObject[]): boolean | undefined {
  const { labels, ownerReferences: [owner] = [] } = objects.find((one) => one.kind === 'Pod' && describeObject(one) === id)?.metadata ?? {}
  const set = objects.flatMap((one) => ofKind('apps/StatefulSet', one) ?? []).find(({ metadata }) => metadata.uid === owner?.uid)
  return set?.spec?.updateStrategy?.type === 'OnDelete' ? labels?.['controller-revision-hash'] === set.status?.updateRevision : undefined
}

/** Whether all that differs is that pods are up to date in `actual` and outdated in `usual`. */
export function isPastStalledRollout(symptoms: readonly Symptom[], usual: readonly KubeObject[], actual: readonly KubeObject[]): boolean {
  const isAhead = ({ subject }: Symptom): boolean =>
    exceptions['stalled-rollout']({ withoutFaults: isUpdated(subject, usual), withFault: isUpdated(subject, actual) })
  return symptoms.length > 0 && symptoms.every(({ type }) => type === 'changed') && rootsOf(symptoms).every(isAhead)
}
