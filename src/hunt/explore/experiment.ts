/** Tests one point. A is the sample in the point's context, and B is A with the point's change. */
import type { Unstructured } from '../../cluster/handle/kinds.js'
import type { Testbed } from '../testbed.js'
import type { Difference, Failure, Finding } from '../types.js'
import type { Baseline } from './baseline.js'
import { isCreateOnly, whyUnobservable } from './changes.js'
import { widerContexts } from './contexts.js'
import { describeEdit, dotted, type Edit, edited } from './edits.js'
import { childOf, type Field, isPause, isReference } from './field.js'
import { isIgnored } from './plans.js'
import type { ExplorePoint } from './point.js'
import { safeChanges } from './sample.js'
import type { Subject } from './subject.js'
import { runTrial, type Snapshot, type Trial, type Version } from './trial.js'

export interface ExploreOutcome {
  readonly outcome: 'passed' | 'failed' | 'unconfirmed' | 'not-reached'
  readonly symptoms?: string[]
  readonly evidence?: Pick<Finding, 'differences' | 'failures' | 'timeline' | 'output'>
  readonly notes?: string[]
}

/** The runs A, B, A and B, A. A rollback has only the first. */
interface Round {
  readonly forward: Trial
  readonly backward: Trial | undefined
}

interface Problem {
  readonly failure: Failure
  readonly differences: readonly Difference[]
  readonly symptoms: string[]
  readonly trial: Trial
}

export class Experiment {
  readonly #testbed: Testbed
  readonly #subject: Subject
  readonly #baseline: Baseline
  readonly #settleMs: number
  readonly #point: ExplorePoint
  readonly #field: Field
  readonly #name: string
  readonly #a: Unstructured
  readonly #b: Unstructured
  readonly #rounds: Round[] = []
  readonly #notes = new Set<string>()

  constructor(testbed: Testbed, subject: Subject, baseline: Baseline, settleMs: number, point: ExplorePoint) {
    this.#testbed = testbed
    this.#subject = subject
    this.#baseline = baseline
    this.#settleMs = settleMs
    this.#point = point
    this.#field = point.path.reduce(childOf, subject.root)
    this.#name = dotted(point.path)
    this.#a = edited(subject.object, point.context ?? [])
    this.#b = edited(this.#a, [point])
  }

  async run(): Promise<ExploreOutcome> {
    const outcome = await this.#decide()
    if (this.#rounds.some(({ forward }) => forward.hasForcedRollback))
      this.#notes.add("Hunt deleted pods that blocked a StatefulSet's rollback, which Kubernetes leaves to the user.")
    return { ...outcome, notes: [...this.#notes] }
  }

  async #decide(): Promise<ExploreOutcome> {
    if (isIgnored(this.#subject, this.#field, this.#testbed.settings.ignore)) return this.#notReached('it is ignored')
    const first = await this.#round(0)
    if (this.#problems(first).length > 0) {
      const outcome = await this.#confirm(first)
      if (outcome) return outcome
    }
    const { forward, backward } = this.#rounds.at(-1) ?? first
    const broken = [forward, backward].flatMap((trial) => trial?.run.failures ?? []).find(({ check }) => check === 'WorkloadFailed')
    if (broken) return this.#notReached(broken.message)
    return this.#point.otherValues ? this.#checkEffect() : { outcome: 'passed' }
  }

  /** Runs the point again with time to recover. Undefined if that time, or what the second round shows to be random, explains it. */
  async #confirm(first: Round): Promise<ExploreOutcome | undefined> {
    const isCrash = this.#problems(first).some(({ differences }) => differences.length === 0)
    const second = await this.#round(isCrash ? 0 : this.#testbed.settings.recoveryMs)
    const [earlier, later] = [this.#problems(first).flatMap(({ symptoms }) => symptoms), this.#problems(second)]
    if (later.length === 0) return isCrash ? { outcome: 'unconfirmed', symptoms: earlier } : undefined
    const repeated = later.find(({ symptoms }) => symptoms.some((symptom) => earlier.includes(symptom)))
    const isDoubtful = repeated?.trial.isUnfinished || (repeated?.failure.check === 'NotSettled' && this.#testbed.operator.isStarved())
    if (repeated?.trial.isUnfinished) this.#notes.add('Pods were still starting or stopping at the time limit. Raise --timeout.')
    return repeated && !isDoubtful ? failed(repeated) : { outcome: 'unconfirmed', symptoms: later.flatMap(({ symptoms }) => symptoms) }
  }

  async #round(patienceMs: number): Promise<Round> {
    const { ref } = this.#subject
    const change = describeEdit(this.#point)
    const back = { description: `patch ${ref}: undo the change of ${this.#name}`, object: this.#a, patienceMs }
    const forward = await this.#trial([
      { description: `apply ${ref}`, object: this.#a, patienceMs },
      { description: `patch ${ref}: ${change}`, object: this.#b, patienceMs },
      back,
    ])
    const isDone = this.#point.check === 'rollback' || this.#baseline.crashOf(forward)
    const backward = isDone
      ? undefined
      : await this.#trial([{ description: `apply ${ref}, and ${change}`, object: this.#b, patienceMs }, back])
    this.#rounds.push({ forward, backward })
    return { forward, backward }
  }

  #trial(versions: readonly Version[]): Promise<Trial> {
    return runTrial(this.#testbed, this.#subject, this.#settleMs, versions)
  }

  /** The creations of A or B in all rounds so far. */
  #created(direction: keyof Round): Snapshot[] {
    const own = this.#rounds.flatMap((round) => round[direction]?.snapshots[0] ?? [])
    return direction === 'forward' && !this.#point.context ? [...own, ...this.#baseline.snapshots] : own
  }

  #problems({ forward, backward }: Round): Problem[] {
    for (const trial of backward ? [forward, backward] : [forward]) {
      const failure = this.#baseline.crashOf(trial)
      if (failure) return [{ failure, differences: [], symptoms: [`${this.#name}: ${failure.check}`], trial }]
    }
    const [[a, ab, aba], [b, ba]] = [forward.snapshots, backward?.snapshots ?? []]
    if (!a || !this.#baseline.isWorking(a)) return []
    const isModel = b !== undefined && this.#baseline.isWorking(b) && !this.#isStalled(a, b)
    const name = this.#name
    const problems: (Problem | undefined)[] = []
    if (isModel && backward && !isCreateOnly(this.#field)) {
      if (ab && !this.#isRefused(ab, a))
        problems.push(
          this.#trace(
            forward,
            'backward',
            ab,
            a,
            'UpdateDiffers',
            `Changing ${name} does not end like creating the object with the new value`,
          ),
        )
      if (ba && !this.#isRefused(ba, b))
        problems.push(
          this.#trace(
            backward,
            'forward',
            ba,
            b,
            'NotReverted',
            `Changing ${name} back does not end like creating the object with the old value`,
          ),
        )
    }
    // An operator can refuse the way back from a version that works, as with a scale-down. It must leave one that does not.
    const wasWorking = ab !== undefined && this.#point.check === 'change' && this.#baseline.isWorking(ab)
    if (aba && ab && !(wasWorking && (this.#isRefused(aba, ab) || isCreateOnly(this.#field))))
      problems.push(
        this.#trace(
          forward,
          'forward',
          aba,
          b,
          wasWorking ? 'NotReverted' : 'NotRecovered',
          `Undoing the change of ${name} does not restore the earlier state`,
        ),
      )
    return problems.filter((problem) => problem !== undefined)
  }

  /** A paused operator, or one that waits for a missing object, rightly creates less than an update leaves in place. */
  #isStalled(a: Snapshot, b: Snapshot): boolean {
    if (isPause(this.#field)) return true
    const isNewReference = isReference(this.#field) && typeof this.#point.value !== 'boolean' && this.#point.otherValues !== undefined
    return isNewReference && this.#baseline.comparer.effects([a], b, this.#point).some(({ type }) => type === 'missing')
  }

  #isRefused(after: Snapshot, before: Snapshot): boolean {
    const refusal = this.#baseline.refusal(after, before)
    if (refusal) this.#notes.add(`The operator refused a change of ${this.#name}: ${refusal.slice(0, 200)}`)
    return refusal !== undefined
  }

  #trace(
    trial: Trial,
    model: keyof Round,
    reached: Snapshot,
    origin: Snapshot | undefined,
    check: string,
    message: string,
  ): Problem | undefined {
    const differences = this.#baseline.comparer.traces(this.#created(model), reached, origin)
    const symptoms = differences.flatMap(({ object, type, fields }) =>
      type === 'changed' ? fields.map(({ path }) => `${object}: ${path}`) : `${object}: ${type}`,
    )
    return differences.length > 0 ? { failure: { check, message }, differences, symptoms, trial } : undefined
  }

  /** A field is reported only if no value has an effect, in any context, at any time in the object's life. */
  async #checkEffect(): Promise<ExploreOutcome> {
    if (this.#rounds.some((round) => this.#showsEffect(round))) return { outcome: 'passed' }
    const [a] = this.#created('forward')
    if (!this.#baseline.makesObjects) return this.#notReached('the operator creates no objects', 'a field')
    if (!a || !this.#baseline.isWorking(a))
      return this.#notReached('the fields that it needs do not work with generated values; set them in the sample')
    const values = [this.#point.value, ...(this.#point.otherValues ?? [])]
    if (await this.#actsIn([], values.slice(1))) return { outcome: 'passed' }
    for (const context of widerContexts(this.#field))
      if (await this.#actsIn(await this.#valid(context), values.slice(0, 2), true)) return { outcome: 'passed' }
    if (await this.#actsLater(values.slice(0, 2))) return { outcome: 'passed' }
    const reason = whyUnobservable(this.#field)
    if (reason) return this.#notReached(reason)
    const last = await this.#round(this.#testbed.settings.recoveryMs)
    if (this.#showsEffect(last)) return { outcome: 'passed' }
    if (last.forward.snapshots.length < 2 || last.forward.isUnfinished)
      return { outcome: 'unconfirmed', symptoms: [`${this.#name}: NoEffect`] }
    const message = `No value of ${this.#name} changed any object. If that is intended, add --ignore ${this.#subject.object.kind}:${this.#name}`
    return failed({ failure: { check: 'NoEffect', message }, differences: [], symptoms: [`${this.#name}: NoEffect`], trial: last.forward })
  }

  /** A rejection or a refusal shows that something reads the field. */
  #showsEffect({ forward, backward }: Round): boolean {
    const [[a, ab], [b]] = [forward.snapshots, backward?.snapshots ?? []]
    if (backward?.rejection !== undefined && !b) return true
    if (a && ab && this.#differs(a, ab, this.#point, true)) return true
    return (
      b !== undefined &&
      (!this.#baseline.isWorking(b)
        ? a !== undefined && this.#differs(a, b, this.#point, false)
        : this.#baseline.comparer.effects(this.#created('forward'), b, this.#point).length > 0)
    )
  }

  #differs(before: Snapshot, after: Snapshot, edit: Edit, isSameRun: boolean): boolean {
    if (this.#baseline.refusal(after, before) || (after.hasInvalidWrite && !before.hasInvalidWrite)) return true
    return this.#baseline.comparer.effects([before], after, edit, isSameRun).length > 0
  }

  /** Creates A in the context, and updates the field to each value. */
  async #actsIn(context: readonly Edit[], values: readonly unknown[], needsContext = false): Promise<boolean> {
    if (values.length === 0 || (needsContext && context.length === 0)) return false
    const edits = values.map((value) => ({ path: this.#point.path, value }))
    const object = edited(this.#a, context)
    const versions = edits.map((edit) => ({ description: describeEdit(edit), object: edited(object, [edit]) }))
    const [first, ...later] = (await this.#trial([{ description: `apply ${this.#subject.ref}`, object }, ...versions])).snapshots
    return edits.some((edit, i) => first && later[i] && this.#differs(first, later[i], edit, true))
  }

  /** Some fields act only at creation, when another field changes, or when the object is deleted. */
  async #actsLater(values: readonly unknown[]): Promise<boolean> {
    const others = (await safeChanges(this.#subject, this.#testbed.cluster)).filter(
      ({ path }) => !`${dotted(path)}.`.startsWith(`${this.#name}.`) && !this.#name.startsWith(`${dotted(path)}.`),
    )
    const life = async (object: Unstructured): Promise<readonly Snapshot[]> => {
      const versions = [
        { description: 'create', object },
        { description: 'change', object: edited(object, others) },
        { description: 'change back', object },
        { description: 'delete' },
      ]
      return (await this.#trial(versions)).snapshots
    }
    const usual = await life(this.#a)
    for (const edit of values.map((value) => ({ path: this.#point.path, value }))) {
      const snapshots = await life(edited(this.#a, [edit]))
      const differs = (snapshot: Snapshot, i: number): boolean => {
        const peers = i === 0 ? this.#created('forward') : []
        return usual[i] !== undefined && this.#baseline.comparer.effects([usual[i], ...peers], snapshot, edit).length > 0
      }
      if (snapshots.some(differs)) return true
    }
    return false
  }

  /** The edits that the API server accepts together. */
  async #valid(edits: readonly Edit[]): Promise<Edit[]> {
    const valid: Edit[] = []
    for (const edit of edits) if (await this.#subject.admit(edited(this.#b, [...valid, edit]))) valid.push(edit)
    return valid
  }

  #notReached(reason: string, what = this.#name): ExploreOutcome {
    this.#notes.add(`Could not check the effect of ${what}: ${reason}.`)
    return { outcome: 'not-reached' }
  }
}

function failed({ failure, differences, symptoms, trial: { run } }: Problem): ExploreOutcome {
  return { outcome: 'failed', symptoms, evidence: { differences, failures: [failure], timeline: run.timeline, output: run.output } }
}
