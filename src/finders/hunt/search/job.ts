/** One cluster of a hunt. */
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import { Explorer } from '../explore/explorer.js'
import { endsAtRefusal } from '../explore/refused-changes.js'
import type { Sample } from '../explore/sample.js'
import { candidatesOf } from '../faults/catalog.js'
import type { Candidate } from '../faults/fault.js'
import { maskEvidence } from '../mask-evidence.js'
import type { Testbed } from '../testbed.js'
import type { HuntFault, PointKind } from '../types.js'
import type { Workload } from '../workload.js'
import type { Baseline } from './baseline.js'
import { type AnyPlan, isExplorePlan } from './plans.js'
import { planOfAll, randomPlans } from './random.js'
import { Runner, watchOwnCrashes } from './runner.js'
import type { TestContext, Tested } from './tested.js'
import { Tester } from './tester.js'

/** With these, a run says nothing about the operator. */
const obstacles = ['ResetFailed', 'CheckFailed', 'InjectionFailed', 'DeadlineExceeded']
const attemptsMax = 3

export class Job {
  #runner: Runner
  /** The kind of each point that plans() derived, before any were combined or sharded. */
  derived: readonly PointKind[] = []
  readonly #sample: Sample | undefined
  #explorer: Explorer | undefined

  constructor(testbed: Testbed, baseline: Baseline, sample: Sample | undefined, longer?: Job) {
    this.#runner = new Runner(testbed, baseline, longer?.runner)
    this.#sample = sample
  }

  get runner(): Runner {
    return this.#runner
  }

  /** Forgets the checkpoints and all else that this job has kept from its runs. The cluster and the baseline stay. */
  startOver(): void {
    this.#runner = new Runner(this.#runner.testbed, this.#runner.baseline)
    this.#explorer = undefined
  }

  get #explore(): Explorer {
    if (!this.#sample) throw new CodedError('InvalidOption', 'Cannot start the hunt: a plan from --explore needs the same --sample')
    this.#explorer ??= new Explorer(this.runner.testbed, this.#sample, this.runner.baseline)
    return this.#explorer
  }

  /** The same cluster, with the first changes of its workload. */
  withPrefix(workload: Workload, baseline: Baseline): Job {
    return new Job({ ...this.runner.testbed, workload }, baseline, undefined, this)
  }

  candidates(faults: readonly HuntFault[], note: (text: string) => void): Candidate[] {
    const { testbed, baseline } = this.runner
    const { runs, varying } = baseline.forPoints
    const [first, ...others] = runs
    const all = first ? candidatesOf(faults, { testbed, runs: [first, ...others], varying, note }) : []
    return all.filter(
      ({ point, description }) =>
        !testbed.hidden.hides('refused-change', description, endsAtRefusal(testbed.workload, first?.states ?? [], point)),
    )
  }

  /** Unlike plans(), it does not use the cluster. */
  faultPlans(note: (text: string) => void): { readonly candidates: Candidate[]; readonly plans: AnyPlan[] } {
    const { faults, random, seed } = this.runner.testbed.settings
    const candidates = this.candidates(faults, note)
    const plans = random ? randomPlans(candidates, random, seed) : candidates.map((one) => planOfAll([one]))
    if (random) note(`${plans.length} random runs from ${candidates.length} points, with seed ${seed}.`)
    return { candidates, plans }
  }

  /** Explored changes and faults take turns, so that a short budget covers both. */
  async plans(note: (text: string) => void): Promise<AnyPlan[]> {
    const { explore } = this.runner.testbed.settings
    const { candidates, plans: withFaults } = this.faultPlans(note)
    const { plans = [], notes = [] } = explore ? await this.#explore.plans() : {}
    for (const text of notes) note(text)
    this.derived = [...candidates, ...plans].map(({ point }) => point.fault)
    const explored = plans.map((plan): AnyPlan => ({ kind: 'HuntPlan', ...plan }))
    return Array.from({ length: Math.max(explored.length, withFaults.length) }, (_, i) => [explored[i] ?? [], withFaults[i] ?? []]).flat(2)
  }

  /** A point that a crash of Troupe's own disturbed is tested again. */
  async test(plan: AnyPlan, context: TestContext): Promise<Tested> {
    const { testbed, baseline } = this.runner
    const unreachable = (): number => testbed.network?.failures().unreachable ?? 0
    for (let attempt = 1; ; attempt++) {
      const ownCrash = watchOwnCrashes(testbed)
      const before = unreachable()
      const tested = await this.#test(plan, context)
      const crash = ownCrash()
      // If the runs without faults miss the network too and are right, only a new finding is in doubt.
      if (!crash) return { ...tested, needsNetwork: unreachable() > before && (!baseline.missesNetwork || tested.evidence !== undefined) }
      if (attempt === attemptsMax) return { outcome: 'not-reached', reasons: [`${crash} in each of ${attemptsMax} attempts`] }
    }
  }

  /** An obstacle costs only this point. */
  async #test(plan: AnyPlan, context: TestContext): Promise<Tested> {
    const { secrets } = this.runner.testbed.observer
    const onSuspect: TestContext['onSuspect'] = (symptoms, evidence) => context.onSuspect(symptoms, maskEvidence(secrets, evidence))
    try {
      const tested = await (isExplorePlan(plan)
        ? this.#explore.test(plan.point, context.isKnown, onSuspect)
        : new Tester(this.runner, plan, { ...context, onSuspect }).test())
      return {
        ...tested,
        notes: (tested.notes ?? []).map((note) => secrets.mask(note)),
        ...(tested.evidence && { evidence: maskEvidence(secrets, tested.evidence) }),
      }
    } catch (error) {
      if (!isObstacle(error)) throw error
      return { outcome: 'not-reached', reasons: [secrets.mask(messageOf(error))] }
    }
  }
}

export const isObstacle = (error: unknown): boolean => obstacles.includes(codeOf(error) ?? '')
