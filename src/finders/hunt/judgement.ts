/** Compares a run's state with the oracle's, and uses the run's history to rank and order the differences. */

import { Hidden } from '../../faults/verdicts/hidden.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import { isDeletion, targetsOf } from './faults/changes.js'
import { type FieldReader, literalOf } from './fields.js'
import type { Circumstances } from './harm.js'
import type { StoredEvent } from './observer.js'
import type { Oracle, State } from './oracle.js'
import { eventsOf, type Recording } from './recording.js'
import { rootsOf, type Symptom, symptomsOf, withFormer } from './symptoms.js'
import type { Difference } from './types.js'

/** The workload's own writes, from this change on. */
export const workloadWritesOf = (run: Recording, read: FieldReader, first = 1): StoredEvent[] =>
  run.changes.flatMap((_, i) => (i + 1 < first ? [] : targetsOf(run, i + 1, read)))

/** `id` may end in `*`, which stands for a generated name. */
export const isAbout = (id: string, { object }: StoredEvent): boolean =>
  id.endsWith('*') ? describeObject(object).startsWith(id.slice(0, -1)) : describeObject(object) === id

export interface Judgement {
  readonly differences: Difference[]
  readonly symptoms: Symptom[]
}

export function judge(
  run: Recording & { readonly failures?: readonly unknown[] },
  read: FieldReader,
  oracle: Oracle,
  { stage, state }: { readonly stage: number; readonly state: State },
  hidden?: Hidden,
): Judgement {
  const differences = oracle.compare(stage, state, hidden)
  const sets = ({ object, previous }: StoredEvent, key: string): boolean =>
    [...(read(object) ?? []), ...(read(object)?.literals ?? [])].some(
      ([path]) => path.endsWith(`nnotations.${key}`) && literalOf(read(object), path) !== literalOf(previous && read(previous), path),
    )
  const circumstances: Circumstances = {
    isAskedFor: (annotation) => workloadWritesOf(run, read).some((event) => sets(event, annotation)),
    wasDeleted: (object) => oracle.hasExtraDeletion(stage, { ...state, deleted: [...state.deleted, ...(state.terminating ?? [])] }, object),
    hasConditionLog: (object) => oracle.hasConditionLog(object),
    driftedKinds: state.driftedKinds ?? [],
  }
  const former = differences.length > 0 ? oracle.formerDifferences(stage, state) : []
  const symptoms = withFormer(symptomsOf(differences, circumstances), symptomsOf(former, circumstances))
  // An action that was skipped beside other damage follows from that, and must not change the finding's id.
  const isDamaged = run.failures?.length || symptoms.some(({ harm }) => harm !== 'no-effect')
  const skipped = isDamaged ? [] : oracle.skippedActions(stage, state, hidden ?? new Hidden())
  return { differences: [...differences, ...skipped], symptoms: [...symptoms, ...symptomsOf(skipped)] }
}

/** Puts the root symptoms' objects first, in the order in which they went wrong. */
export function inOrderOfCause(
  differences: readonly Difference[],
  symptoms: readonly Symptom[],
  run: Recording & { readonly faultOffset: number | undefined },
  reference: Recording,
): Difference[] {
  const roots = rootsOf(symptoms)
  const since = run.events.slice(run.faultOffset)
  const usual = eventsOf(reference, run.changes.length)
  function placeOf({ object, type }: Difference): readonly [number, number] {
    const isRoot = roots.some((one) => one.subject === object && (one.type === type || one.isLost))
    const isLoss = type === 'recreated' || type === 'missing'
    const written = since.findIndex((event) => isAbout(object, event) && (!isLoss || isDeletion(event)))
    // An object that lacks a write went wrong at the fault itself, so it comes before those that got a wrong write later.
    return [isRoot ? 0 : 1, written >= 0 ? usual.length + written : usual.findIndex((event) => isAbout(object, event))]
  }
  return differences
    .map((difference) => ({ difference, place: placeOf(difference) }))
    .sort((a, b) => a.place[0] - b.place[0] || a.place[1] - b.place[1])
    .map(({ difference }) => difference)
}
