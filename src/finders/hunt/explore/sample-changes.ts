/** Chooses the changes of a workload that is made from a sample. The same sample and CRD always give the same changes. */

import type { Cluster } from '../../../cluster/threads/types.js'
import { isCustom } from '../../../faults/verdicts/custom-resources.js'
import { builtInChanges, fieldAt } from './built-in-changes.js'
import { fieldsOf, isFixed, safeEdits, whyUnobservable } from './changes.js'
import { basicContext } from './contexts.js'
import { dotted, type Edit, edited, overlap, undoOf } from './edits.js'
import { ancestorsOf, effectiveValue, type Field, isCount, isEmbedded, isNamed, isOnByDefault, isPause, isReference } from './field.js'
import { isIgnored } from './plans.js'
import { shapeValues } from './shapes.js'
import type { Subject } from './subject.js'
import { usualValues } from './values.js'

const switchesMax = 2
const dryRunsMax = 30
/** The change for a sample that has no field which is safe to edit. */
const newLabel: Edit = { path: ['metadata', 'labels', 'example.com/explored'], value: 'one' }

/**
 * Chooses one change that stays, then up to two booleans and one count, each of which is changed and changed back. The count comes last,
 * because an operator that refuses to scale down may do nothing else afterwards.
 */
export async function chooseChanges(subject: Subject, cluster: Cluster, ignore: readonly string[]): Promise<Edit[]> {
  if (!isCustom(subject.object)) return chooseForBuiltIn(subject, cluster, ignore)
  const fields = fieldsOf(subject.root).filter((field) => !isIgnored(subject, field, ignore))
  const free = fields.filter(isFree)
  const counts = scalings(free, subject.scalePath)
  const plain = fields.filter((field) => field.schema.type !== 'boolean' && !counts.some((edit) => overlap(edit, field)))
  const lasting = await firstValid(subject, safeEdits(plain, cluster.runtime.name === 'sim'), 1)
  const undone = [
    ...(await firstValid(subject, toggles(free), switchesMax, () => lasting)),
    ...(await firstValid(subject, counts, 1, () => lasting)),
  ]
  const changes = [...lasting, ...undone.flatMap((edit) => [edit, undoOf(edited(subject.object, lasting), edit)])]
  return changes.length > 0 ? changes : [newLabel]
}

async function chooseForBuiltIn(subject: Subject, cluster: Cluster, ignore: readonly string[]): Promise<Edit[]> {
  const candidates = builtInChanges(subject, cluster.runtime.name === 'sim')
  const isWanted = ({ path }: Edit): boolean => !isIgnored(subject, fieldAt(subject, path), ignore)
  const changes = await firstValid(subject, [...candidates.lasting, newLabel].filter(isWanted), 1)
  for (const [edit, undo] of candidates.undone)
    if (isWanted(edit) && (await subject.admit(edited(subject.object, [...changes, edit])))) changes.push(edit, undo)
  return changes
}

/** Up to two lasting changes. Plans and results without `sampleChanges` refer to these by number. */
export async function safeChanges(subject: Subject, cluster: Cluster): Promise<Edit[]> {
  const chosen = await firstValid(subject, safeEdits(fieldsOf(subject.root), cluster.runtime.name === 'sim'), 2)
  return chosen.length > 0 ? chosen : [newLabel]
}

/**
 * Returns the first `count` edits, each to another field, that pass a dry run. `before` returns the edits that are made ahead of a
 * candidate, which by default are those chosen so far.
 */
async function firstValid(
  { object, admit }: Subject,
  edits: readonly Edit[],
  count: number,
  before = (chosen: Edit[]): Edit[] => chosen,
): Promise<Edit[]> {
  const chosen: Edit[] = []
  for (const edit of edits.slice(0, dryRunsMax)) {
    if (chosen.length === count) break
    if (!chosen.some((one) => overlap(one, edit)) && (await admit(edited(object, [...before(chosen), edit])))) chosen.push(edit)
  }
  return chosen
}

/** Whether a boolean or integer can be changed by itself: it is the operator's own, may be updated, and needs no switch turned on. */
function isFree(field: Field): boolean {
  if (!['boolean', 'integer'].includes(field.schema.type ?? '') || typeof field.path.at(-1) === 'number') return false
  if (isFixed(field) || isEmbedded(field) || whyUnobservable(field) || ancestorsOf(field).some(shapeValues)) return false
  // The dry run shows whether a missing parent has required properties.
  return basicContext(field).every(({ path, value }) => typeof path.at(-1) === 'string' && typeof value !== 'boolean')
}

/** Whether the sample has the field's parent, or the field is directly below `spec`. */
const isInSample = ({ parent }: Field): boolean => parent?.value !== undefined || parent?.path.length === 1
/** Sorts the fields that the sample sets before the others. */
const setFirst = (a: Field, b: Field): number => Number(a.value === undefined) - Number(b.value === undefined)

/** Returns edits that change a number of pods. Each field gets several values, because a rule may allow only odd numbers. */
function scalings(fields: readonly Field[], scalePath: string | undefined): Edit[] {
  const declared = fields.filter(({ path }) => `.${dotted(path)}` === scalePath)
  const named = fields.filter((field) => isCount(field) && isInSample(field) && !isNamed(field, /^(min|max)\b/)).sort(setFirst)
  return [...declared, ...named].flatMap((field) =>
    usualValues({ ...field, name: 'replicas' }).map((value) => ({ path: field.path, value })),
  )
}

/** Returns edits that flip a boolean: first those that the sample sets, then feature switches, then others. */
function toggles(fields: readonly Field[]): Edit[] {
  const isSwitch = (field: Field): boolean => isNamed(field, /\b(enabled?|disabled?)\b/)
  // The operator may clear such a field, or repeat the action for as long as it is set.
  const isAction = (field: Field): boolean => isNamed(field, /^(force|trigger|restart|reset)\b/)
  return fields
    .filter((field) => field.schema.type === 'boolean' && !isPause(field) && !isAction(field))
    .filter((field) => isSwitch(field) || (isInSample(field) && !isReference(field)))
    .sort((a, b) => setFirst(a, b) || Number(isSwitch(b)) - Number(isSwitch(a)))
    .map((field) => ({ path: field.path, value: !(effectiveValue(field) ?? isOnByDefault(field)) }))
}
