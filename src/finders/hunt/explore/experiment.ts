/**
 * Runs the trials of one point. A is the sample in the point's context, and B is A with the point's change. For example, A has 3 replicas
 * and B has 4. With a correct operator, an update from A to B ends like a creation of B, and the other way round.
 */

import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { type RepairTimer, repairTimeoutOf } from '../search/repair-timer.js'
import type { Symptom } from '../symptoms.js'
import type { Testbed } from '../testbed.js'
import type { Evidence } from '../types.js'
import type { Baseline } from './baseline.js'
import { describeEdit, dotted, edited } from './edits.js'
import { childOf, type Field } from './field.js'
import { evidenceOf, type Problem } from './outcome.js'
import type { ExplorePoint } from './point.js'
import type { Subject } from './subject.js'
import { runTrial, type Snapshot, type Trial, type Version } from './trial.js'

/** The versions that the object has had: 'ab' was created as A and updated to B. */
export type Stage = 'a' | 'ab' | 'aba' | 'b' | 'ba'
export type Stages = { readonly [stage in Stage]?: Snapshot | undefined }

/**
 * Two trials: `forward` creates A, updates it to B and back, and `backward` creates B and updates it to A. There is no backward trial in a
 * test of a rollback, or after a crash. `at` has the snapshot of each stage.
 */
export interface Round {
  readonly forward: Trial
  readonly backward: Trial | undefined
  readonly at: Stages
}

/** What an experiment needs from the hunt. */
interface Bench {
  readonly testbed: Testbed
  readonly subject: Subject
  readonly baseline: Baseline
  readonly settleMs: number
  readonly timer: RepairTimer
  /** Whether a finding has these symptoms. */
  isKnown(symptoms: readonly Symptom[]): boolean
  /** Called before a problem is confirmed. */
  onSuspect(symptoms: readonly Symptom[], evidence: Evidence): void
}

/** More time at some stages of a round. */
interface Patience {
  readonly stages: readonly Stage[]
  /** Allows the whole repair timeout, instead of the operator's known period. */
  readonly isFinal?: boolean
  /** Whether the wait can end early. For the stages still to come, `at` has the snapshots of the previous round. */
  isEnough(at: Stages): boolean
}

export class Experiment {
  readonly bench: Bench
  readonly point: ExplorePoint
  readonly field: Field
  /** The field's dotted path. */
  readonly name: string
  readonly a: Unstructured
  readonly b: Unstructured
  readonly rounds: Round[] = []
  readonly notes = new Set<string>()

  constructor(bench: Bench, point: ExplorePoint) {
    this.bench = bench
    this.point = point
    this.field = point.path.reduce(childOf, bench.subject.root)
    this.name = dotted(point.path)
    this.a = edited(bench.subject.object, point.context ?? [])
    this.b = edited(this.a, [point])
  }

  /** Runs one more round, and adds it to `rounds`. */
  async round(patience?: Patience): Promise<Round> {
    const { subject, baseline, testbed, timer } = this.bench
    const { recoveryMs } = testbed.settings
    const patienceMs = recoveryMs + (patience?.isFinal ? repairTimeoutOf(testbed.settings) : timer.waitMs)
    const latest = { ...this.rounds.at(-1)?.at }
    const apply = `apply ${subject.ref}`
    const patch = `patch ${subject.ref}`
    const change = describeEdit(this.point)
    const undo = `${patch}: undo the change of ${this.name}`
    const version = (stage: Stage, description: string): Version => ({
      description,
      object: stage.endsWith('a') ? this.a : this.b,
      patienceMs: patience?.stages.includes(stage) ? patienceMs : 0,
      isEnough: (now) => patience?.isEnough(Object.assign(latest, { [stage]: now })) ?? true,
    })
    const forward = await this.trial([version('a', apply), version('ab', `${patch}: ${change}`), version('aba', undo)])
    const isDone = this.point.check === 'rollback' || baseline.crashOf(forward)
    const backward = isDone ? undefined : await this.trial([version('b', `${apply}, and ${change}`), version('ba', undo)])
    const [a, ab, aba] = forward.snapshots
    const [b, ba] = backward?.snapshots ?? []
    const round = { forward, backward, at: { a, ab, aba, b, ba } }
    this.rounds.push(round)
    // An operator that got there only after a wait has a timer. Later rounds allow for its period.
    const lateMs = Math.max(forward.lateMs, backward?.lateMs ?? 0) - recoveryMs
    if (lateMs > 0 && patience?.isEnough(round.at)) timer.observe(lateMs)
    return round
  }

  async trial(versions: readonly Version[]): Promise<Trial> {
    const trial = await runTrial(this.bench.testbed, this.bench.subject, this.bench.settleMs, versions)
    // A finding's evidence comes from a round that confirms it, so the first round needs no diagnostics.
    if (this.rounds.length > 0) trial.run.diagnostics ??= await this.bench.testbed.observer.recorder.collect()
    if (trial.hasForcedRollback)
      this.notes.add("Hunt deleted pods that blocked a StatefulSet's rollback, which Kubernetes leaves to the user.")
    if (trial.isUnfinished) this.notes.add('Some pods were still starting or stopping at the time limit. Raise --timeout.')
    const stale = trial.snapshots.flatMap(({ cutOff = [] }) => cutOff)
    for (const id of stale) this.bench.testbed.hidden.add('status-without-application', `${id}: status`)
    if (stale.length > 0)
      this.notes.add("Where the operator logged failed connections, its resource's status was not compared: simulated pods do not answer.")
    return trial
  }

  /** Reports a problem that is still to be confirmed. */
  suspect(problem: Problem): void {
    this.bench.onSuspect(problem.symptoms, evidenceOf(problem))
  }

  /** All creations of A or B so far. What differs between them is random. */
  created(stage: 'a' | 'b'): Snapshot[] {
    const own = this.rounds.flatMap(({ at }) => at[stage] ?? [])
    return stage === 'a' && !this.point.context ? [...own, ...this.bench.baseline.snapshots] : own
  }
}
