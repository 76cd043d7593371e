/**
 * The check adapts objects to the simulated cluster, and how it does so depends on the rest of the release. An upgrade must not differ in
 * an immutable field only for that reason, so what the user has not changed keeps its earlier adaptation.
 */

import { isRecord } from '../../../base/records.js'
import { isSame } from '../../../faults/verdicts/invariants/kubernetes/same.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { identityOf, isKind } from '../objects.js'
import type { Entry } from './entries.js'

export interface Adaptation<T = KubeObject> {
  /** A copy from before the adaptation. */
  readonly given: T
  readonly object: T
}

const withImmutableFields = ['Pod', 'batch/Job', 'apps/StatefulSet', 'PersistentVolumeClaim', 'storage.k8s.io/StorageClass']

/** Call it before the entries' objects are adapted. */
export const adaptationsOf = (entries: readonly Entry[]): Adaptation[] =>
  entries.flatMap(({ object }) => (isKind(object, ...withImmutableFields) ? { given: structuredClone(object), object } : []))

/** Changes the objects of `current` in place. */
export function keepAdaptations(earlier: readonly Adaptation[], current: readonly Adaptation[]): void {
  const latest = new Map(earlier.map((one) => [identityOf(one.object), one]))
  for (const one of current) {
    const before = latest.get(identityOf(one.object))
    if (before) keepUnchanged(before, one)
  }
}

function keepUnchanged(before: Adaptation<unknown>, now: Adaptation<unknown>): void {
  if (!isRecord(before.given) || !isRecord(before.object) || !isRecord(now.given) || !isRecord(now.object)) return
  for (const key of Object.keys({ ...before.object, ...now.object })) {
    const old = { given: before.given[key], object: before.object[key] }
    if (!isSame(old.given, now.given[key])) keepUnchanged(old, { given: now.given[key], object: now.object[key] })
    else if (old.object === undefined) delete now.object[key]
    else now.object[key] = structuredClone(old.object)
  }
}
