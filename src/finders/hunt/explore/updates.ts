/**
 * Checks that the operator survives a change, and that an update ends like a creation with the same spec. With the stages of experiment.ts:
 *
 *   stage    must end like    or else
 *   ab       b                UpdateDiffers, or UpdateIgnored if it would have to change an immutable field
 *   ba       a                NotReverted
 *   aba      a                NotReverted, or NotRecovered if B did not work
 */

import { newConnectionError } from '../connection-errors.js'
import { isAmong, type Symptom, symptomsOf } from '../symptoms.js'
import { isCreateOnly } from './changes.js'
import { dotted, valueAt } from './edits.js'
import type { Experiment, Round, Stage, Stages } from './experiment.js'
import { ancestorsOf, isPause, isReference } from './field.js'
import { type ExploreOutcome, failed, fieldProblem, notReached, type Problem, unconfirmed } from './outcome.js'
import type { Snapshot } from './trial.js'

type Update = Exclude<Stage, 'a' | 'b'>
type Mismatch = Omit<Problem, 'trial'>

/** Returns undefined if the updates are right. A difference does not count if it goes away with more time, or varies between rounds. */
export async function checkUpdates(experiment: Experiment, first: Round): Promise<ExploreOutcome | undefined> {
  const crash = crashIn(experiment, first)
  if (crash) {
    experiment.suspect(crash)
    const again = crashIn(experiment, await experiment.round())
    return again ? failed(again) : unconfirmed(crash)
  }
  const { comparer } = experiment.bench.baseline
  if ([first.at.a, first.at.b].some((created) => created && comparer.changesVaryingValue(created))) await experiment.round()
  for (const stage of ['ab', 'ba', 'aba'] as const) {
    const outcome = await checkUpdate(experiment, first, stage)
    if (outcome) return outcome
  }
  return undefined
}

/**
 * Confirms a difference at one stage with up to two more rounds. The first waits for the operator's known timer, which explains most
 * differences. Only the last waits for the whole repair timeout.
 */
async function checkUpdate(experiment: Experiment, first: Round, stage: Update): Promise<ExploreOutcome | undefined> {
  const isEnough = (at: Stages): boolean => !mismatchAt(experiment, at, stage)
  let problem = problemAt(experiment, first, stage)
  for (const isFinal of [false, true]) {
    if (!problem) return undefined
    if (experiment.bench.isKnown(problem.symptoms)) return failed(problem)
    experiment.suspect(problem)
    // The creation gets as much time as the update, to rule out what time alone changes.
    const round = await experiment.round({ stages: [stage, modelOf(stage)], isFinal, isEnough })
    const crash = crashIn(experiment, round)
    if (crash) return unconfirmed(crash)
    problem = problemAt(experiment, round, stage)
  }
  if (!problem) return undefined
  const earlier = problemAt(experiment, first, stage)?.symptoms ?? []
  if (!problem.symptoms.some((symptom) => isAmong(symptom, earlier))) return unconfirmed(problem)
  return needsApplication(experiment, stage) ?? failed(problem)
}

/** Returns 'not-reached' if the update made the operator connect to its application, which simulated pods do not run. */
function needsApplication(experiment: Experiment, stage: Update): ExploreOutcome | undefined {
  const { observer } = experiment.bench.testbed
  const updated = experiment.rounds.at(-1)?.at[stage]
  const error = updated && newConnectionError([...experiment.created('a'), ...experiment.created('b')], updated)
  if (!error) return undefined
  const line = observer.secrets.mask(error).trim().slice(0, 400)
  return notReached(`an update of ${experiment.name}`, `it may need real pods, because the operator logged: ${line}`)
}

/** The creation that an update must end like. */
const modelOf = (stage: Update): 'a' | 'b' => (stage === 'ab' ? 'b' : 'a')

function crashIn({ bench, name, point }: Experiment, { forward, backward }: Round): Problem | undefined {
  for (const trial of backward ? [forward, backward] : [forward]) {
    const failure = bench.baseline.crashOf(trial)
    // Points that share a context also share a crash that it causes.
    const context = trial === forward && trial.snapshots.length === 0 ? point.context?.at(-1) : undefined
    if (failure) return fieldProblem(context ? dotted(context.path) : name, failure, trial)
  }
  return undefined
}

function problemAt(experiment: Experiment, round: Round, stage: Update): Problem | undefined {
  const trial = stage === 'ba' ? round.backward : round.forward
  const mismatch = mismatchAt(experiment, round.at, stage)
  return trial && mismatch && { ...mismatch, trial }
}

function mismatchAt(experiment: Experiment, at: Stages, stage: Update): Mismatch | undefined {
  return traceAt(experiment, at, stage) ?? (stage === 'ab' ? ignoredUpdate(experiment, at) : undefined)
}

/** Finds an update that is ignored in silence. An operator need not change what Kubernetes makes immutable, but must report that. */
function ignoredUpdate(experiment: Experiment, { a, ab, b }: Stages): Mismatch | undefined {
  const { bench, field, point, name } = experiment
  const { baseline } = bench
  if (!a || !ab || !b || !point.otherValues || !baseline.isWorking(a) || baseline.refusal(ab, a)) return undefined
  if ([field, ...ancestorsOf(field)].some(isCreateOnly)) return undefined
  const differences = baseline.comparer.unapplied(experiment.created('a'), [...experiment.created('b'), b], ab, point)
  if (differences.length === 0) return undefined
  const message = `${name} acts only at creation, but an update is accepted without a warning. Apply it, report it, or make the field immutable`
  // All fields of a claim template have one cause.
  const symptoms = differences.flatMap(({ object, fields }) =>
    fields.map(
      ({ path }): Symptom => ({ type: 'changed', subject: object, detail: path.split('.', 2).join('.'), harm: 'misconfiguration' }),
    ),
  )
  return { failure: { check: 'UpdateIgnored', message }, differences, symptoms }
}

/** Compares the objects after an update with those after a creation with the same spec. */
function traceAt(experiment: Experiment, at: Stages, stage: Update): Mismatch | undefined {
  const reached = at[stage]
  const model = at[modelOf(stage)]
  const check = checkAt(experiment, at, stage)
  if (!reached || !model || !check) return undefined
  const created = [...experiment.created(modelOf(stage)), model]
  const differences = experiment.bench.baseline.comparer.traces(
    created,
    reached,
    stage === 'ab' ? at.a : at.b,
    experiment.bench.testbed.hidden,
  )
  if (differences.length === 0) return undefined
  const message = {
    UpdateDiffers: `An update of ${experiment.name} does not end like a creation with the new value`,
    NotReverted: `Changing ${experiment.name} back does not end like a creation with the old value`,
    NotRecovered: `The operator does not recover when the bad value of ${experiment.name} is rolled back`,
  }[check]
  return { failure: { check, message }, differences, symptoms: symptomsOf(differences) }
}

/** Returns the check that a difference at this stage would fail, or undefined if a correct operator may differ there too. */
function checkAt(experiment: Experiment, at: Stages, stage: Update): 'UpdateDiffers' | 'NotReverted' | 'NotRecovered' | undefined {
  const { baseline } = experiment.bench
  const before = { ab: at.a, ba: at.b, aba: at.ab }[stage]
  const after = at[stage]
  if (!at.a || !before || !after || !baseline.isWorking(at.a) || isTrigger(experiment, at)) return undefined
  const refusal = baseline.refusal(after, before)
  if (stage === 'aba') {
    // An operator may refuse to revert a spec that works, as with a scale-down. It must recover from a broken one.
    const revertsBrokenSpec = !baseline.isWorking(before)
    const isValidRefusal = refusal && experiment.point.check !== 'rollback'
    if (revertsBrokenSpec && !isValidRefusal) return 'NotRecovered'
  } else {
    const newSpecWorks = at.b && baseline.isWorking(at.b) && !isStalled(experiment, at.a, at.b)
    if (!newSpecWorks) return undefined
  }
  if (refusal) experiment.notes.add(`The operator refused a change of ${experiment.name}: ${refusal.slice(0, 200)}`)
  if (experiment.bench.testbed.hidden.hides('refused-update', experiment.name, Boolean(refusal) || isCreateOnly(experiment.field)))
    return undefined
  return stage === 'ab' ? 'UpdateDiffers' : 'NotReverted'
}

/** Whether the field is a one-time request, such as `restart: true`. The operator clears it after acting, so there is nothing to undo. */
function isTrigger({ point, a: { kind, metadata } }: Experiment, { ab }: Stages): boolean {
  const stored = ab?.objects.find((one) => one.kind === kind && one.metadata.name === metadata.name)
  return point.value === true && stored !== undefined && !valueAt(stored, point.path)
}

/** Whether B pauses the operator, or makes it wait for a missing object. A creation then rightly has less than an update leaves. */
function isStalled({ field, point, bench }: Experiment, a: Snapshot, b: Snapshot): boolean {
  if (isPause(field)) return true
  const isNewReference = isReference(field) && typeof point.value !== 'boolean' && point.otherValues !== undefined
  return isNewReference && bench.baseline.comparer.effects([a], b, point).some(({ type }) => type === 'missing')
}
