/** --explore: tests changes to a sample that are generated from its CRD's schema. See docs/guides/hunt-explore.md. */
import type { Testbed } from '../testbed.js'
import { Baseline } from './baseline.js'
import { checkEffect } from './effect.js'
import { Experiment } from './experiment.js'
import { type ExploreOutcome, notReached } from './outcome.js'
import { type ExplorePlans, isIgnored, planPoints } from './plans.js'
import type { ExplorePoint } from './point.js'
import type { Sample } from './sample.js'
import { findSubject, type Subject } from './subject.js'
import { checkUpdates } from './updates.js'

export class Explorer {
  readonly #testbed: Testbed
  readonly #sample: Sample
  readonly #settleMs: number
  #subject: Subject | undefined
  #baseline: Baseline | undefined

  constructor(testbed: Testbed, sample: Sample, settleMs: number) {
    this.#testbed = testbed
    this.#sample = sample
    this.#settleMs = settleMs
  }

  /** The same for the same sample and CRD, with the most promising points first. */
  async plans(): Promise<ExplorePlans> {
    return planPoints(await this.#findSubject(), this.#testbed.settings)
  }

  /** A failure is confirmed by further runs. Rejects with 'WorkloadFailed' if the unchanged sample does not work. */
  async test(point: ExplorePoint): Promise<ExploreOutcome> {
    const subject = await this.#findSubject()
    this.#baseline ??= await Baseline.learn(this.#testbed, subject, this.#settleMs)
    const experiment = new Experiment({ testbed: this.#testbed, subject, baseline: this.#baseline, settleMs: this.#settleMs }, point)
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

async function decide(experiment: Experiment): Promise<ExploreOutcome> {
  const { bench, field, name } = experiment
  if (isIgnored(bench.subject, field, bench.testbed.settings.ignore)) return notReached(name, 'it is ignored')
  const first = await experiment.round()
  const outcome = await checkUpdates(experiment, first)
  if (outcome) return outcome
  const { forward, backward, at } = experiment.rounds.at(-1) ?? first
  const [stopped] = [forward, backward].flatMap((trial) => trial?.error ?? [])
  if (stopped) return notReached(name, stopped)
  if (!at.a || !bench.baseline.isWorking(at.a)) {
    // The operator may only have been slower than with the unchanged sample.
    const { a } = (await experiment.round(['a'])).at
    if (!a || !bench.baseline.isWorking(a))
      return notReached(name, 'the fields around it do not work with generated values; set them in the sample')
    return (await checkUpdates(experiment, experiment.rounds.at(-1) ?? first)) ?? checkEffect(experiment)
  }
  if (experiment.point.otherValues && at.b && !bench.baseline.isWorking(at.b))
    experiment.notes.add(`The generated value of ${name} does not work, so only the recovery from it was checked.`)
  if (!at.ab && !at.b) experiment.notes.add(`A change of ${name} was rejected: ${forward.rejection?.slice(0, 200)}`)
  return checkEffect(experiment)
}
