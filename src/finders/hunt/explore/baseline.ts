/** What the operator does with the unchanged sample, and the checks that compare a trial with that. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { operatorError } from '../run-errors.js'
import type { Testbed } from '../testbed.js'
import type { Failure } from '../types.js'
import { Comparer } from './compare.js'
import { complaints, readiness } from './health.js'
import { unreadyPods } from './pods.js'
import type { Subject } from './subject.js'
import { runTrial, type Snapshot, type Trial } from './trial.js'

/** Matches the log line of a panic or exception. Frameworks catch these, so the operator's process survives its bug. */
const caughtCrash = /Observed a panic|\bpanic: |\bpanicked at\b|\b(NullPointerException|(Type|Key|Index|Attribute|ZeroDivision)Error)\b/

export class Baseline {
  readonly comparer: Comparer
  readonly snapshots: readonly Snapshot[]
  readonly #subject: Subject
  readonly #trials: readonly Trial[]
  readonly #start: readonly KubeObject[]

  private constructor(testbed: Testbed, subject: Subject, trials: readonly Trial[]) {
    this.#subject = subject
    this.#trials = trials
    this.#start = trials[0]?.start ?? []
    this.snapshots = trials.flatMap(({ snapshots }) => snapshots)
    this.comparer = new Comparer(testbed.read, subject.object, this.snapshots)
  }

  /** Creates the unchanged sample in two runs. The values that differ between them are random, and are not compared later. */
  static async learn(testbed: Testbed, subject: Subject, settleMs: number): Promise<Baseline> {
    const trials: Trial[] = []
    for (const patienceMs of [settleMs, 0]) {
      const trial = await runTrial(testbed, subject, settleMs, [
        { description: `apply ${subject.ref}`, object: subject.object, patienceMs },
      ])
      const problem = trial.rejection ?? trial.error
      if (trial.snapshots.length === 0) throw operatorError(testbed, 'WorkloadFailed', `The unchanged sample does not work: ${problem}`)
      trials.push(trial)
    }
    return new Baseline(testbed, subject, trials)
  }

  /** Whether the operator creates any object for the sample. One whose work is all outside the API does not. */
  get makesObjects(): boolean {
    return this.snapshots.some((snapshot) => this.#hasDependents(snapshot))
  }

  /** An exit, a caught panic or an endless loop that the unchanged sample does not cause. */
  crashOf({ run, snapshots }: Trial): Failure | undefined {
    const usual = this.#trials.map((trial) => trial.run)
    if (run.exits > 0 && usual.every(({ exits }) => exits === 0)) {
      const exit = run.timeline.find(({ kind }) => kind === 'exit')
      return { check: 'OperatorFailed', message: `The operator crashed: ${exit?.message ?? 'it exited'}` }
    }
    const logged = run.output.find((line) => caughtCrash.test(line))
    const isUsual = usual.some(({ output }) => output.some((line) => caughtCrash.test(line)))
    // An exception that the operator reports in a status or an event is its way to refuse a value. A panic never is.
    const isHandled = !logged?.includes('panic') && snapshots.some((snapshot) => this.refusal(snapshot))
    if (logged && !isUsual && !isHandled)
      return { check: 'OperatorFailed', message: `The operator logged a crash: ${logged.trim().slice(0, 300)}` }
    const loop = run.failures.find(({ check, cause }) => (cause ?? check) === 'NotSettled')
    return loop && { check: 'NotSettled', message: loop.message }
  }

  /** Returns a new problem in the resource's status or events: one that appears neither in `before` nor with the unchanged sample. */
  refusal(snapshot: Snapshot, before?: Snapshot): string | undefined {
    const { object } = this.#subject
    const known = new Set([...this.snapshots, ...(before ? [before] : [])].flatMap((one) => complaints(object, one)))
    return complaints(object, snapshot).find((text) => !known.has(text))
  }

  /** Whether a creation got as far as that of the sample. Otherwise it is no model for how an update should end. */
  isWorking(snapshot: Snapshot): boolean {
    const { object } = this.#subject
    if (this.refusal(snapshot)) return false
    const signs = readiness(object, snapshot)
    return this.snapshots.some((usual) => {
      const hasNewInvalidWrite = snapshot.hasInvalidWrite && !usual.hasInvalidWrite
      const lacksDependents = !this.#hasDependents(snapshot) && this.#hasDependents(usual)
      const hasNewUnreadyPods = unreadyPods(snapshot.objects).length > 0 && unreadyPods(usual.objects).length === 0
      const isAsReady = readiness(object, usual).every((sign) => signs.includes(sign)) || isScaledToZero(snapshot, usual)
      return isAsReady && !hasNewInvalidWrite && !lacksDependents && !hasNewUnreadyPods
    })
  }

  #hasDependents(snapshot: Snapshot): boolean {
    return this.comparer.dependents(this.#start, [this.#subject.object, ...this.#subject.others], snapshot).length > 0
  }
}

/**
 * One baseline for all parallel jobs of a hunt, learned by the first that needs it. The jobs' clusters have different keys and addresses.
 * That does no harm, because each comparison also includes a creation in its own cluster.
 */
export class SharedBaseline {
  #learning: Promise<Baseline> | undefined

  get(testbed: Testbed, subject: Subject, settleMs: number): Promise<Baseline> {
    this.#learning ??= Baseline.learn(testbed, subject, settleMs).catch((error: unknown) => {
      this.#learning = undefined
      throw error
    })
    return this.#learning
  }
}

/** Whether there are the usual workloads but fewer pods. The resource may then be unready although the operator has done its work. */
function isScaledToZero(snapshot: Snapshot, usual: Snapshot): boolean {
  const count = ({ objects }: Snapshot, kinds: readonly string[]): number => objects.filter(({ kind }) => kinds.includes(kind)).length
  const workloads = ['Deployment', 'StatefulSet']
  return count(snapshot, ['Pod']) < count(usual, ['Pod']) && count(snapshot, workloads) === count(usual, workloads)
}
