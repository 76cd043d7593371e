/** One cluster of a hunt. */
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { Explorer } from '../explore/explorer.js'
import { endsAtRefusal } from '../explore/refused-changes.js'
import type { Sample } from '../explore/sample.js'
import { candidatesOf } from '../faults/catalog.js'
import type { Testbed } from '../testbed.js'
import type { PointKind } from '../types.js'
import type { Baseline } from './baseline.js'
import { type AnyPlan, isExplorePlan } from './plans.js'
import { planOfAll, randomPlans } from './random.js'
import { Runner } from './runner.js'
import { type TestContext, type Tested, Tester } from './tester.js'

/** With these, a run says nothing about the operator. */
const obstacles = ['ResetFailed', 'CheckFailed', 'InjectionFailed', 'DeadlineExceeded']

export class Job {
  readonly runner: Runner
  /** The kind of each point that plans() derived, before any were combined or sharded. */
  derived: readonly PointKind[] = []
  readonly #sample: Sample | undefined
  #explorer: Explorer | undefined

  constructor(testbed: Testbed, baseline: Baseline, sample: Sample | undefined) {
    this.runner = new Runner(testbed, baseline)
    this.#sample = sample
  }

  get #explore(): Explorer {
    if (!this.#sample) throw new CodedError('InvalidOption', 'Cannot start the hunt: a plan from --explore needs the same --sample')
    this.#explorer ??= new Explorer(this.runner.testbed, this.#sample, this.runner.baseline)
    return this.#explorer
  }

  /** Explored changes and faults take turns, so that a short budget covers both. */
  async plans(note: (text: string) => void): Promise<AnyPlan[]> {
    const { testbed, baseline } = this.runner
    const { references, oracle } = baseline
    const { faults, random, seed, explore } = testbed.settings
    const [first, ...others] = references
    const all = first ? candidatesOf(faults, { testbed, runs: [first, ...others], varying: oracle.varying, note }) : []
    const candidates = all.filter(({ point }) => !endsAtRefusal(testbed.workload, first?.states ?? [], point))
    const withFaults = random ? randomPlans(candidates, random, seed) : candidates.map((one) => planOfAll([one]))
    if (random) note(`${withFaults.length} random runs from ${candidates.length} points, with seed ${seed}.`)
    const { plans = [], notes = [] } = explore ? await this.#explore.plans() : {}
    for (const text of notes) note(text)
    this.derived = [...candidates, ...plans].map(({ point }) => point.fault)
    const explored = plans.map((plan): AnyPlan => ({ kind: 'HuntPlan', ...plan }))
    return Array.from({ length: Math.max(explored.length, withFaults.length) }, (_, i) => [explored[i] ?? [], withFaults[i] ?? []]).flat(2)
  }

  /** An obstacle costs only this point. */
  async test(plan: AnyPlan, context: TestContext): Promise<Tested> {
    const { secrets } = this.runner.testbed.observer
    try {
      const tested = await (isExplorePlan(plan)
        ? this.#explore.test(plan.point, context.isKnown)
        : new Tester(this.runner, plan, context).test())
      return {
        ...tested,
        notes: (tested.notes ?? []).map((note) => secrets.mask(note)),
        ...(tested.evidence && { evidence: secrets.maskEvidence(tested.evidence) }),
      }
    } catch (error) {
      if (!isObstacle(error)) throw error
      return { outcome: 'not-reached', symptoms: [secrets.mask(messageOf(error))] }
    }
  }
}

export const isObstacle = (error: unknown): boolean => obstacles.includes(codeOf(error) ?? '')
