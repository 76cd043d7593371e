/** --explore: tests changes to a sample that are generated from its CRD's schema. See docs/guides/hunt-explore.md. */
import type { Testbed } from '../testbed.js'
import { Baseline } from './baseline.js'
import { Experiment, type ExploreOutcome } from './experiment.js'
import { type ExplorePlans, planPoints } from './plans.js'
import type { ExplorePoint } from './point.js'
import type { Sample } from './sample.js'
import { findSubject, type Subject } from './subject.js'

export { type ExplorePoint, explorePointProblem } from './point.js'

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
    return new Experiment(this.#testbed, subject, this.#baseline, this.#settleMs, point).run()
  }

  async #findSubject(): Promise<Subject> {
    const { cluster, checkpoint } = this.#testbed
    if (!this.#subject) await cluster.reset(checkpoint)
    this.#subject ??= await findSubject(this.#sample.objects, cluster)
    return this.#subject
  }
}
