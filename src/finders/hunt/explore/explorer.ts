/** --explore: tests changes to a sample that are generated from its CRD's schema. See docs/reference/hunt.md. */

import type { RepairTimer } from '../search/repair-timer.js'
import type { Symptom } from '../symptoms.js'
import type { Testbed } from '../testbed.js'
import type { Evidence } from '../types.js'
import { configChangedInPlace } from './application.js'
import type { SharedBaseline } from './baseline.js'
import { checkEffect } from './effect.js'
import { Experiment, type Stages } from './experiment.js'
import { type ExploreOutcome, notReached } from './outcome.js'
import { type ExplorePlans, isIgnored, planPoints } from './plans.js'
import type { ExplorePoint } from './point.js'
import { checkExplorable, type Sample } from './sample.js'
import { findSubject, type Subject } from './subject.js'
import { checkUpdates } from './updates.js'

/** What all jobs of a hunt have learned. */
interface Shared {
  readonly settleMs: number
  readonly timer: RepairTimer
  readonly ofSample: SharedBaseline
}

export class Explorer {
  readonly #testbed: Testbed
  readonly #sample: Sample
  readonly #shared: Shared
  #subject: Subject | undefined

  constructor(testbed: Testbed, sample: Sample, shared: Shared) {
    checkExplorable(sample)
    this.#testbed = testbed
    this.#sample = sample
    this.#shared = shared
  }

  /** Lists the points to test, the most promising first. The same sample and CRD always give the same list. */
  async plans(): Promise<ExplorePlans> {
    return planPoints(await this.#findSubject(), this.#testbed.settings)
  }

  /** Tests one point, and confirms a failure with further runs. Rejects with 'WorkloadFailed' if the unchanged sample does not work. */
  async test(
    point: ExplorePoint,
    isKnown: (symptoms: readonly Symptom[]) => boolean = () => false,
    onSuspect: (symptoms: readonly Symptom[], evidence: Evidence) => void = () => {},
  ): Promise<ExploreOutcome> {
    const subject = await this.#findSubject()
    const { settleMs, timer, ofSample } = this.#shared
    const baseline = await ofSample.get(this.#testbed, subject, settleMs)
    const experiment = new Experiment({ testbed: this.#testbed, subject, baseline, settleMs, timer, isKnown, onSuspect }, point)
    const result = await decide(experiment)
    return { ...result, notes: [...(result.notes ?? []), ...experiment.notes] }
  }

  async #findSubject(): Promise<Subject> {
    const { cluster, checkpoint, settings } = this.#testbed
    if (!this.#subject) await cluster.reset(checkpoint, { timeoutMs: settings.resetTimeoutMs })
    this.#subject ??= await findSubject(this.#sample.objects, cluster)
    return this.#subject
  }
}

/** Checks first that the updates end correctly, and then that the field has an effect. */
async function decide(experiment: Experiment): Promise<ExploreOutcome> {
  const { bench, field, name } = experiment
  if (isIgnored(bench.subject, field, bench.testbed.settings.ignore)) return notReached(name, 'it is ignored')
  const first = await experiment.round()
  const outcome = await checkUpdates(experiment, first)
  if (outcome) return outcome
  const latest = experiment.rounds.at(-1) ?? first
  const { forward, backward, at } = latest
  const [stopped] = [forward, backward].flatMap((trial) => trial?.error ?? [])
  if (stopped) return notReached(name, stopped)
  const isWorking = ({ a }: Stages): boolean => a !== undefined && bench.baseline.isWorking(a)
  if (!isWorking(at)) {
    // The operator may only have been slower than with the unchanged sample.
    const again = await experiment.round({ stages: ['a'], isEnough: isWorking })
    if (!isWorking(again.at)) return notReached(name, 'the fields around it do not work with generated values; set them in the sample')
    return (await checkUpdates(experiment, again)) ?? checkEffect(experiment, again)
  }
  if (experiment.point.otherValues && at.b && !bench.baseline.isWorking(at.b))
    experiment.notes.add(`The generated value of ${name} does not work, so only the recovery from it was checked.`)
  for (const config of at.a && at.ab ? configChangedInPlace(at.a, at.ab) : [])
    experiment.notes.add(`An update changed ${config}, and its pods were not restarted. Check that the application reloads it.`)
  if (!at.ab && !at.b) experiment.notes.add(`A change of ${name} was rejected: ${forward.rejection?.slice(0, 200)}`)
  return checkEffect(experiment, latest)
}
