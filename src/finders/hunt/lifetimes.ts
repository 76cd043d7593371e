/** Derives from a recording what its last state does not show: the objects that were deleted, and those that came and went. */

import { Hidden } from '../../faults/verdicts/hidden.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { exceptions } from './exceptions.js'
import { eventsOf, type Recording, type Write } from './recording.js'
import { stableId } from './requests.js'

/** An object that the operator created. */
export interface Creation {
  readonly change: number
  readonly object: KubeObject
}

const uidOf = ({ object }: { readonly object: KubeObject }): string | undefined => object.metadata.uid
/** The same in every run. */
export const nameOf = (object: KubeObject): string => `${object.kind} ${stableId(object)}`
const isCreation = ({ event }: Write): boolean => event.type === 'ADDED'
const creationOf = ({ change, event }: Write): Creation => ({ change, object: event.object })

export const creationsOf = ({ writes }: Recording): Creation[] => writes.filter(isCreation).map(creationOf)

/** The uids of the objects that were created after the fault, and are pods or were gone within the same change. */
function shortLived(run: Recording, faultOffset: number): Set<string | undefined> {
  const added = new Set(run.events.slice(faultOffset).filter(({ type }) => type === 'ADDED'))
  const inChange = (change: number): (string | undefined)[] => {
    const events = eventsOf(run, change)
    const gone = new Set(events.filter(({ type }) => type === 'DELETED').map(uidOf))
    return events.filter((event) => added.has(event) && (event.object.kind === 'Pod' || gone.has(uidOf(event)))).map(uidOf)
  }
  return new Set(Array.from({ length: run.changes.length + 1 }, (_, change) => inChange(change)).flat())
}

/** The deletions that can have lost data. From `rollbackOffset` on, a workload that still exists may roll its pods. */
export function deletionsOf(
  run: Recording,
  faultOffset = run.events.length,
  rollbackOffset = run.events.length,
  hidden = new Hidden(),
): KubeObject[] {
  const brief = shortLived(run, faultOffset)
  const byOperator = new Set(run.writes.filter(({ request }) => request.verb.startsWith('delete')).map(({ event }) => uidOf(event)))
  const gone = new Set<string | undefined>()
  return run.events.flatMap(({ type, object }, i) => {
    const { uid, deletionTimestamp, ownerReferences: [owner] = [] } = object.metadata
    if (type === 'DELETED' || deletionTimestamp) gone.add(uid)
    // A race decides how many of these there are, with or without a fault.
    if (type === 'ADDED' && exceptions['late-dependent'](object, (one) => gone.has(one))) brief.add(uid)
    const isRolled = exceptions['rolled-pod'](object, { operator: byOperator.has(uid), ownersDeletion: gone.has(owner?.uid) })
    return type !== 'DELETED' || brief.has(uid) || hidden.hides('rolled-pod', nameOf(object), isRolled && i >= rollbackOffset)
      ? []
      : [object]
  })
}

/** What the operator created after the fault, and was gone within the same change. */
export function transientsOf(run: Recording, faultOffset = run.events.length, hidden = new Hidden()): Creation[] {
  const brief = shortLived(run, faultOffset)
  const isExcused = ({ event }: Write): boolean => {
    const wasDeleted = (uid: string): boolean =>
      run.events.slice(0, run.events.indexOf(event)).some((one) => one.type === 'DELETED' && uidOf(one) === uid)
    return (
      hidden.hides('repeated-task', nameOf(event.object), exceptions['repeated-task'](event.object)) ||
      hidden.hides('late-dependent', nameOf(event.object), exceptions['late-dependent'](event.object, wasDeleted))
    )
  }
  return run.writes.filter((write) => isCreation(write) && brief.has(uidOf(write.event)) && !isExcused(write)).map(creationOf)
}

/** Whether a run without faults creates such an object in the same change or at its start, so that this one is only a retry. */
export function isRetry({ change, object }: Creation, references: readonly (readonly Creation[])[]): boolean {
  const names = references.map((creations) =>
    creations.filter((one) => [0, change].includes(one.change) && one.object.kind === object.kind).map((one) => describeObject(one.object)),
  )
  const isGenerated = (id: string): boolean => names.some((others) => !others.includes(id))
  return names.flat().some((id) => id === describeObject(object) || isGenerated(id))
}
