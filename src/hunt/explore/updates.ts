/** Checks that the operator survives a change, and that an update ends like a creation with the same spec. */
import { isCreateOnly } from './changes.js'
import { symptomsOf } from './compare.js'
import { dotted } from './edits.js'
import type { Experiment, Round, Stage } from './experiment.js'
import { isPause, isReference } from './field.js'
import { type ExploreOutcome, failed, fieldProblem, type Problem } from './outcome.js'
import type { Snapshot } from './trial.js'

type Update = Exclude<Stage, 'a' | 'b'>

/** Undefined if nothing is wrong, or if more time or what further rounds show to be random explains it. */
export async function checkUpdates(experiment: Experiment, first: Round): Promise<ExploreOutcome | undefined> {
  const crash = crashIn(experiment, first)
  if (crash) {
    const again = crashIn(experiment, await experiment.round())
    return again ? failed(again) : { outcome: 'unconfirmed', symptoms: crash.symptoms }
  }
  for (const stage of ['ab', 'ba', 'aba'] as const) {
    if (!problemAt(experiment, first, stage)) continue
    // The creation gets as much time as the update, to rule out what time alone changes.
    const second = await experiment.round([stage, modelOf(stage)])
    const problem = crashIn(experiment, second) ?? problemAt(experiment, second, stage)
    if (!problem) continue
    const earlier = problemAt(experiment, first, stage)?.symptoms ?? []
    return problem.symptoms.some((symptom) => earlier.includes(symptom))
      ? failed(problem)
      : { outcome: 'unconfirmed', symptoms: problem.symptoms }
  }
  return undefined
}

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
  const { at } = round
  const [reached, trial] = [at[stage], stage === 'ba' ? round.backward : round.forward]
  const check = checkAt(experiment, round, stage)
  if (!reached || !trial || !check) return undefined
  const differences = experiment.bench.baseline.comparer.traces(experiment.created(modelOf(stage)), reached, stage === 'ab' ? at.a : at.b)
  if (differences.length === 0) return undefined
  const message = {
    UpdateDiffers: `An update of ${experiment.name} does not end like a creation with the new value`,
    NotReverted: `Changing ${experiment.name} back does not end like a creation with the old value`,
    NotRecovered: `The operator does not recover when the bad value of ${experiment.name} is rolled back`,
  }[check]
  return { failure: { check, message }, differences, symptoms: symptomsOf(differences), trial }
}

/** Undefined where a correct operator need not end like a creation. */
function checkAt(experiment: Experiment, { at }: Round, stage: Update): 'UpdateDiffers' | 'NotReverted' | 'NotRecovered' | undefined {
  const { baseline } = experiment.bench
  const [before, after] = [{ ab: at.a, ba: at.b, aba: at.ab }[stage], at[stage]]
  if (!at.a || !before || !after || !baseline.isWorking(at.a)) return undefined
  // An operator can refuse the way back from a version that works, as with a scale-down. It must leave one that does not work.
  const refusal = baseline.refusal(after, before)
  if (stage === 'aba' && !baseline.isWorking(before) && (!refusal || experiment.point.check === 'rollback')) return 'NotRecovered'
  if (stage !== 'aba' && !(at.b && baseline.isWorking(at.b) && !isStalled(experiment, at.a, at.b))) return undefined
  if (refusal) experiment.notes.add(`The operator refused a change of ${experiment.name}: ${refusal.slice(0, 200)}`)
  if (refusal || isCreateOnly(experiment.field)) return undefined
  return stage === 'ab' ? 'UpdateDiffers' : 'NotReverted'
}

/** A paused operator, or one that waits for a missing object, rightly creates less than an update leaves in place. */
function isStalled({ field, point, bench }: Experiment, a: Snapshot, b: Snapshot): boolean {
  if (isPause(field)) return true
  const isNewReference = isReference(field) && typeof point.value !== 'boolean' && point.otherValues !== undefined
  return isNewReference && bench.baseline.comparer.effects([a], b, point).some(({ type }) => type === 'missing')
}
