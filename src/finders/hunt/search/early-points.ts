/**
 * Tests points while the runs without faults are still going on, if cores are idle. The changes that all of those runs have finished form
 * a shorter workload with a baseline of its own. The saved runs of an earlier hunt form one for the whole workload.
 * A result counts only if the whole baseline later bears it out.
 */

import { sleep } from '../../../base/clock.js'
import type { Settings } from '../options.js'
import type { Run } from '../run.js'
import { keyOf, rootsOf } from '../symptoms.js'
import type { HuntFault } from '../types.js'
import { stepsThrough } from '../workload.js'
import { Baseline, type Reference, referenceRuns } from './baseline.js'
import type { Job } from './job.js'
import type { HuntJobs } from './jobs.js'
import { type Learning, restore, teach } from './learning.js'
import { type AnyPlan, isInShard, titleOf } from './plans.js'
import { planOfAll } from './random.js'
import { allowsShortRuns } from './short-runs.js'
import type { TestContext, Tested } from './tested.js'

/** The points of these faults do not depend on later changes, and they show most bugs. */
const earlyFaults: readonly HuntFault[] = ['crash-after', 'stale-view']
/** A shorter learning is over before another cluster has started. */
const delayMs = 15_000
const pollMs = 500

interface Prefix {
  /** Undefined for the whole workload. */
  readonly changes: number | undefined
  readonly runs: readonly Reference[]
  readonly baseline: Baseline
  readonly plans: readonly AnyPlan[]
}

interface Next {
  readonly plan: AnyPlan
  readonly prefix: Prefix
}

function prefixOf({ requests, writes, calls, changes, events, states, testbed, checker, workload }: Run, count: number): Reference {
  const isEarly = ({ change }: { readonly change: number }): boolean => change <= count
  return {
    ...{ testbed, checker, workload, failures: [] },
    requests: requests.filter(isEarly),
    writes: writes.filter(isEarly),
    calls: calls.filter(isEarly),
    changes: changes.slice(0, count),
    events: events.slice(0, changes[count]?.offset),
    states: states.slice(0, count + 1),
  }
}

/** What remains of a result, now that the whole baseline is known. */
function review(result: Tested, prefix: Prefix, baseline: Baseline): Tested | undefined {
  if (!prefix.runs.every((run) => baseline.references.includes(run))) return undefined
  const variesLater = (key: string): boolean => baseline.oracle.varying.has(key) && !prefix.baseline.oracle.varying.has(key)
  const isExplained = rootsOf(result.symptoms ?? []).some((one) => variesLater(keyOf(one)) || baseline.broken.has(one.detail))
  if (isExplained || result.needsNetwork) return result.symptoms && { outcome: 'unconfirmed', symptoms: result.symptoms }
  if (prefix.changes !== undefined) return { ...result, isShort: result.outcome === 'passed' }
  // Fields that varied in the saved runs were not compared, so the result must list them.
  const learned = [...prefix.baseline.oracle.varying].filter((key) => !baseline.oracle.varying.has(key))
  if (learned.length > 0) baseline.addVarying(learned)
  return result
}

export class EarlyPoints {
  readonly #jobs: HuntJobs
  readonly #settings: Settings
  readonly #contextOf: (plan: AnyPlan) => TestContext
  /** By the point's id. */
  readonly #begun = new Map<string, { readonly plan: AnyPlan; readonly prefix: Prefix; readonly tested: Promise<Tested | undefined> }>()
  #prefix: Prefix | undefined

  constructor(jobs: HuntJobs, settings: Settings, contextOf: (plan: AnyPlan) => TestContext) {
    this.#jobs = jobs
    this.#settings = settings
    this.#contextOf = contextOf
  }

  /** Rejects when `learned` aborts. The points that have begun go on. */
  async run(learned: AbortSignal): Promise<void> {
    const { testbed } = this.#jobs.first.runner
    if (!allowsShortRuns(testbed) || this.#settings.resume) return
    for (await sleep(testbed.clock, delayMs, learned); ; await sleep(testbed.clock, pollMs, learned))
      if (this.#next()) await this.#jobs.lend((job) => this.#work(job, () => this.#next(), learned))
  }

  /** Starts on the points of saved runs that `choose` returns, until `learned` aborts. `onBegin` gets each, with its place among them. */
  runSaved(
    saved: Learning,
    choose: (plans: readonly AnyPlan[]) => AnyPlan[],
    onBegin: (plan: AnyPlan, position: number, total: number) => void,
    learned: AbortSignal,
  ): void {
    const { first } = this.#jobs
    const baseline = restore(saved, new Baseline(first.runner.testbed, first.runner.baseline))
    const plans = choose(this.#shortened(first, { changes: undefined, baseline }).faultPlans(() => {}).plans)
    const prefix = { changes: undefined, runs: saved.runs, baseline, plans }
    const next = (): Next | undefined => {
      const found = this.#nextOf(prefix)
      if (found) onBegin(found.plan, this.#begun.size, plans.length)
      return found
    }
    const isWanted = (): boolean => !learned.aborted && this.#begun.size < plans.length
    void this.#jobs.lendAll(isWanted, (job) => {
      teach(job.runner.testbed, saved)
      return this.#work(job, next, learned)
    })
  }

  /** The points that have begun. One that neither passes, fails nor waits for another must be tested again. */
  results(baseline: Baseline): { readonly plan: AnyPlan; readonly result: Promise<Tested | undefined> }[] {
    return [...this.#begun.values()].map(({ plan, prefix, tested }) => ({
      plan,
      result: tested.then((result) => result && review(result, prefix, baseline)),
    }))
  }

  async #work(job: Job, take: () => Next | undefined, learned: AbortSignal): Promise<void> {
    for (let next = !learned.aborted && take(); next; next = !learned.aborted && take()) {
      const { plan, prefix } = next
      const context = { ...this.#contextOf(plan), ...(prefix.changes !== undefined && { begun: new Set(earlyFaults) }) }
      if (context.budgetLeftMs() <= 0) return
      // This job is closed if the operator turns out to need a single one. Any other error returns when the point is tested again.
      const tested = this.#shortened(job, prefix)
        .test(plan, context)
        .then((result) => (this.#jobs.isUsable(job) && !job.runner.testbed.system.signal.aborted ? result : undefined))
        .catch(() => undefined)
      this.#begun.set(titleOf(plan).id, { plan, prefix, tested })
      if (!(await tested)) return
    }
  }

  #shortened(job: Job, { changes, baseline }: Pick<Prefix, 'changes' | 'baseline'>): Job {
    const { workload } = job.runner.testbed
    const isWhole = changes === undefined || !('steps' in workload)
    return job.withPrefix(isWhole ? workload : { ...workload, steps: stepsThrough(workload.steps, changes) }, baseline)
  }

  #next(): Next | undefined {
    return this.#nextOf(this.#learned())
  }

  #nextOf(prefix: Prefix | undefined): Next | undefined {
    const plan = prefix?.plans.find((one) => !this.#begun.has(titleOf(one).id))
    return prefix && plan && { plan, prefix }
  }

  #learned(): Prefix | undefined {
    const { faults, shard } = this.#settings
    const { first } = this.#jobs
    const runs = this.#jobs.all.flatMap(({ runner }) => runner.reference ?? [])
    const changes = Math.min(...runs.map((run) => run.changes.length - 1))
    if (runs.length < referenceRuns || changes <= (this.#prefix?.changes ?? 0)) return this.#prefix
    const baseline = new Baseline(first.runner.testbed, first.runner.baseline)
    for (const run of runs) baseline.add(prefixOf(run, changes))
    const plans = this.#shortened(first, { changes, baseline })
      .candidates(
        faults.filter((fault) => earlyFaults.includes(fault)),
        () => {},
      )
      .filter(({ point }) => point.change > 0 && (point.fault !== 'stale-view' || point.through !== undefined))
      .map((candidate): AnyPlan => planOfAll([candidate]))
      .filter((plan) => !shard || isInShard(plan, shard))
    this.#prefix = { changes, runs, baseline, plans }
    return this.#prefix
  }
}
