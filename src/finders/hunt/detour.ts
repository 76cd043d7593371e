/** Some faults take the operator through other states than the runs without faults. This describes that way, for exceptions.ts. */

import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { exceptions } from './exceptions.js'
import { editedSettings, targetsOf } from './faults/changes.js'
import type { FieldReader } from './fields.js'
import type { Recording } from './recording.js'

/** The operator may have acted on a cache that was behind, never seen the state of the current change, or returned to an earlier state. */
export type DetourKind = 'lag' | 'skip' | 'rollback'

export interface Skip {
  /** The first change whose state the operator never saw. */
  readonly change: number
  /** The last such change. */
  readonly through: number
  /** The objects that were deleted from that change on. */
  readonly deletedSince: ReadonlySet<string>
  /** The skipped changes created their objects or were undone, so the operator had nothing to update. */
  readonly needsNoUpdate: boolean
}

export interface Detour {
  readonly skip?: Skip | undefined
  readonly hasRolledBack?: boolean
}

/** `skipped` has the numbers of the skipped changes. Undefined if there are none. */
export function skipOf(run: Recording, skipped: readonly number[], read: FieldReader): Skip | undefined {
  const [first] = skipped
  if (first === undefined) return undefined
  const deleted = run.events.slice(run.changes[first - 1]?.offset).filter(({ type }) => type === 'DELETED')
  const span = [...skipped, Math.max(...skipped) + 1].flatMap((change) => targetsOf(run, change, read))
  const needsNoUpdate = targetsOf(run, first, read).every((target) => {
    const { object } = span.findLast(({ key }) => key === target.key) ?? target
    const remaining = editedSettings({ ...target, object }, read)
    return !editedSettings(target, read).some((path) => remaining.includes(path))
  })
  return {
    change: first,
    through: Math.max(...skipped),
    deletedSince: new Set(deleted.map(({ object }) => describeObject(object))),
    needsNoUpdate,
  }
}

const claimId = (namespace: string | undefined, name: string): string =>
  describeObject({ kind: 'PersistentVolumeClaim', metadata: { name, ...(namespace && { namespace }) } })

/** The claims that a StatefulSet made for this pod. */
function claimsOf(object: KubeObject): string[] {
  const { name, namespace } = object.metadata
  if (object.kind !== 'Pod') return []
  const volumes: readonly { persistentVolumeClaim?: { claimName: string } }[] = (object as Unstructured).spec?.volumes ?? []
  return volumes.flatMap(({ persistentVolumeClaim: claim }) =>
    claim?.claimName.endsWith(`-${name}`) ? claimId(namespace, claim.claimName) : [],
  )
}

type Objects = { readonly objects: readonly KubeObject[]; readonly deleted: readonly KubeObject[]; readonly detour?: Detour }

/** The claims and volumes that `reference` retains from pods which the `actual` run never had. */
export function leftoversOf(reference: Objects, actual: Objects): KubeObject[] {
  const deleted = actual.detour?.skip?.deletedSince
  if (!deleted) return []
  const mounted = new Set(reference.objects.flatMap(claimsOf))
  const existed = new Set([...actual.objects.map(describeObject), ...deleted])
  const isExcused = (id: string): boolean => exceptions['retained-claim']({ isMounted: mounted.has(id), hasExisted: existed.has(id) })
  const claims = new Set(reference.deleted.flatMap(claimsOf).filter(isExcused))
  return reference.objects.filter((object) => {
    const claim = object.kind === 'PersistentVolume' && (object as Unstructured).spec?.claimRef
    return claims.has(claim ? claimId(claim.namespace, claim.name) : describeObject(object))
  })
}
