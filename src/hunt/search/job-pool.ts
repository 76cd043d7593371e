/** The jobs of a hunt, which learn one baseline together. */
import type { Job } from './job.js'

export const referenceRuns = 3

export class JobPool {
  readonly jobs: readonly [Job, ...Job[]]

  constructor(jobs: readonly [Job, ...Job[]]) {
    this.jobs = jobs
  }

  /** The runs are spread over the clusters, so what differs between clusters, such as certificates, is known to vary. */
  async learn(onRun: (done: number) => void): Promise<void> {
    let begun = 0
    await this.each(async ({ runner }) => {
      while (begun < referenceRuns) {
        onRun(begun++)
        runner.baseline.add(await runner.record())
      }
    })
  }

  /** Rejects at the first error. The other jobs go on until their clusters are stopped. */
  async each(work: (job: Job) => Promise<void>): Promise<void> {
    await Promise.all(this.jobs.map(work))
  }
}
