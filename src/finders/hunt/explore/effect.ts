/**
 * Checks that a field has an effect. It tries the following in turn, and passes at the first change of any object:
 *
 * 1. the point's own value, in the rounds that have already run
 * 2. the point's other values
 * 3. other settings of the neighbouring fields
 * 4. the object's whole life: its creation, changes of other fields, and its deletion
 * 5. a long wait, for an operator that acts on a timer
 *
 * experiment.ts defines the versions A and B, and stages such as `ab`.
 */
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { keyOf, symptomsOf } from '../symptoms.js'
import { whyUnobservable } from './changes.js'
import { widerContexts } from './contexts.js'
import { describeEdit, type Edit, edited, overlap } from './edits.js'
import type { Experiment, Round, Stages } from './experiment.js'
import { effectiveValue, isCount, isNamed } from './field.js'
import { type ExploreOutcome, failed, fieldProblem, notReached, type Problem } from './outcome.js'
import { safeChanges } from './sample-changes.js'
import type { Snapshot } from './trial.js'

const passed: ExploreOutcome = { outcome: 'passed' }

/** `latest` is the experiment's latest round. */
export async function checkEffect(experiment: Experiment, latest: Round): Promise<ExploreOutcome> {
  const { point, field, name, bench } = experiment
  if (!point.otherValues) return checkZero(experiment, latest)
  if (experiment.rounds.some((round) => showsEffect(experiment, round))) return passed
  if (!bench.baseline.makesObjects) return notReached('the effect of some fields', 'the operator creates no objects')
  const edits = [point.value, ...point.otherValues].map((value) => ({ path: point.path, value }))
  if (edits.length > 1 && (await actsOnUpdate(experiment, [], edits.slice(1)))) return passed
  for (const wanted of widerContexts(field)) {
    const context = await validPart(experiment, wanted)
    if (context.length > 0 && (await actsOnUpdate(experiment, context, edits.slice(0, 2)))) return passed
  }
  if (await actsDuringLife(experiment, edits.slice(0, 2))) return passed
  const reason = whyUnobservable(field)
  if (reason) return notReached(`the effect of ${name}`, reason)
  const message = `No value of ${name} changed any object. If that is intended, add --ignore ${bench.subject.object.kind}:${name}`
  const problemIn = ({ forward }: Round): Problem => fieldProblem(name, { check: 'NoEffect', message }, forward)
  experiment.suspect(problemIn(latest))
  const last = await experiment.round({ stages: ['ab'], isFinal: true, isEnough: (at) => hasUpdateActed(experiment, at) })
  if (showsEffect(experiment, last)) return passed
  if (!last.at.b) return notReached(`the effect of ${name}`, 'a run did not finish')
  return failed(problemIn(last))
}

function showsEffect(experiment: Experiment, { at, backward }: Round): boolean {
  const { b } = at
  // A rule or webhook that rejects the value has read the field.
  if (!b && backward?.rejection !== undefined) return true
  if (hasUpdateActed(experiment, at)) return true
  return b !== undefined && differs(experiment, experiment.created('a'), b, experiment.point, false)
}

const hasUpdateActed = (experiment: Experiment, { a, ab }: Stages): boolean =>
  Boolean(a && ab && differs(experiment, [a], ab, experiment.point, true))

/** Whether `after` shows an effect of the edit. A refusal by the operator counts, but a counter that every change moves does not. */
function differs(
  { bench: { baseline }, rounds }: Experiment,
  before: readonly Snapshot[],
  after: Snapshot,
  edit: Edit,
  isSameRun: boolean,
): boolean {
  if (before.every((one) => baseline.refusal(after, one) || (after.hasInvalidWrite && !one.hasInvalidWrite))) return true
  const { a, aba } = rounds[0]?.at ?? {}
  const records = isSameRun && a && aba ? baseline.comparer.records(a, aba) : undefined
  return symptomsOf(baseline.comparer.effects(before, after, edit, isSameRun)).some((symptom) => !records?.has(keyOf(symptom)))
}

/** Creates A in the context, makes each edit in turn, and resolves with whether any has an effect. */
async function actsOnUpdate(experiment: Experiment, context: readonly Edit[], edits: readonly Edit[]): Promise<boolean> {
  const object = edited(experiment.a, context)
  const updates = edits.map((edit) => ({ description: describeEdit(edit), object: edited(object, [edit]) }))
  const [first, ...later] = (await experiment.trial([{ description: 'create', object }, ...updates])).snapshots
  return edits.some((edit, i) => first && later[i] && differs(experiment, [first], later[i], edit, true))
}

/** Compares the object's whole life with and without each edit. Some fields act only at creation, at deletion, or when another changes. */
async function actsDuringLife(experiment: Experiment, edits: readonly Edit[]): Promise<boolean> {
  const { subject, testbed } = experiment.bench
  const others = (await safeChanges(subject, testbed.cluster)).filter((edit) => !overlap(edit, experiment.point))
  async function life(object: Unstructured): Promise<readonly Snapshot[]> {
    const changes = [edited(object, others), object].map((one) => ({ description: 'change other fields', object: one }))
    return (await experiment.trial([{ description: 'create', object }, ...changes, { description: 'delete' }])).snapshots
  }
  const usual = await life(experiment.a)
  for (const edit of edits) {
    const snapshots = await life(edited(experiment.a, [edit]))
    const peers = (i: number): Snapshot[] => (i === 0 ? experiment.created('a') : [])
    if (snapshots.some((snapshot, i) => usual[i] && differs(experiment, [usual[i], ...peers(i)], snapshot, edit, false))) return true
  }
  return false
}

/** The edits that the API server accepts together. */
async function validPart({ bench, b }: Experiment, edits: readonly Edit[]): Promise<Edit[]> {
  const valid: Edit[] = []
  for (const edit of edits) if (await bench.subject.admit(edited(b, [...valid, edit]))) valid.push(edit)
  return valid
}

/** Checks that a count of 0 is obeyed where the schema expressly allows it. In Go, it is easy to mistake 0 for "not set". */
async function checkZero(experiment: Experiment, latest: Round): Promise<ExploreOutcome> {
  const { point, field, name, bench } = experiment
  const { minimum, description = '' } = field.schema
  const allowsZeroPods = minimum === 0 && isCount(field) && !isNamed(field, /^(min|max)/)
  const zeroMeansDefault = /\b(0|zero)\b.*\b(default|auto)/i.test(description)
  if (point.value !== 0 || !allowsZeroPods || zeroMeansDefault) return passed
  const scales = ({ objects }: Snapshot): unknown[] =>
    (objects as Unstructured[]).filter(({ kind }) => kind === 'Deployment' || kind === 'StatefulSet').map(({ spec }) => spec.replicas)
  function isIgnored({ a, b }: Stages): boolean {
    if (!a || !b || bench.baseline.refusal(b, a)) return false
    const setsReplicas = scales(a).includes(effectiveValue(field))
    const hasRemovedWorkload = scales(b).length < scales(a).length
    return setsReplicas && !hasRemovedWorkload && !scales(b).includes(0)
  }
  if (!experiment.rounds.every(({ at }) => isIgnored(at))) return passed
  const message = `The schema allows 0 for ${name}, but with it no Deployment or StatefulSet has 0 replicas`
  const problemIn = ({ forward, backward = forward }: Round): Problem => fieldProblem(name, { check: 'ZeroIgnored', message }, backward)
  experiment.suspect(problemIn(latest))
  const last = await experiment.round({ stages: ['b'], isFinal: true, isEnough: (at) => !isIgnored(at) })
  return isIgnored(last.at) ? failed(problemIn(last)) : passed
}
