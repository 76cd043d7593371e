/** Records what a rehearsal did and found. */
import type { Explanation } from '../../api/causes/explanation.js'
import type { KubeObject } from '../../api/meta/object.js'
import { Hidden } from '../../checks/hidden.js'
import { describeObject } from '../../checks/invariants/cluster-state.js'
import { ignoreNotFound } from '../../client/status-error.js'
import type { ScenarioContext } from '../scenario-context.js'
import { findingId } from './finding-id.js'
import { Assumptions } from './input/assumptions.js'
import { isWorkload, referenceOf } from './objects.js'
import type { PodTracker } from './pod-tracker.js'
import type { RehearsalReport, Sighting } from './rehearsal-spec.js'
import { type Action, storyOf } from './story.js'
import type { ManifestRule } from './types.js'

export interface Problem extends Pick<Sighting, 'rule' | 'message' | 'field' | 'remedy'> {
  readonly object: KubeObject
  readonly isNote?: boolean
  readonly why?: Explanation | undefined
  /** Default: the object, if it is a workload. */
  readonly workloads?: readonly string[]
  /** The story starts with the last action up to `fromMs`. Default: the whole phase so far. */
  readonly fromMs?: number | undefined
  readonly toMs?: number
}

export class Ledger {
  readonly assumed = new Assumptions()
  readonly skipped = new Set<string>()
  readonly hidden = new Hidden()
  readonly doubts = new Set<string>()
  /** Whether the manifests from before an upgrade are being applied. */
  isOld = false
  /** The rules that fail the check even then. */
  fatalWhenOld: readonly ManifestRule[] = []
  readonly #sim: ScenarioContext
  readonly #pods: PodTracker
  readonly #sightings = new Map<string, Sighting>()
  readonly #hits = new Map<string, number>()
  readonly #phases: { readonly title: string; readonly fromMs: number }[] = []
  #step = ''
  #actions: Action[] = []

  constructor(sim: ScenarioContext, pods: PodTracker) {
    this.#sim = sim
    this.#pods = pods
  }

  now(): number {
    return Math.round(this.#sim.context.clock.monotonic())
  }

  beginPhase(step: string, title = step): void {
    this.#step = step
    this.#phases.push({ title, fromMs: this.now() })
    this.#actions = []
  }

  act(text: string, workload?: KubeObject): void {
    this.#actions.push({ atMs: this.now(), text, workload: workload && describeObject(workload) })
  }

  observe(text: string, workload?: KubeObject): void {
    this.#actions.push({ atMs: this.now(), text, workload: workload && describeObject(workload), isEffect: true })
  }

  hit(step: string, count = 1): void {
    this.#hits.set(step, (this.#hits.get(step) ?? 0) + count)
  }

  why({ kind, metadata: { name, namespace } }: KubeObject): Promise<Explanation | undefined> {
    return this.#sim.why(`${kind.toLowerCase()}/${name}`, { namespace }).catch(ignoreNotFound)
  }

  has(rule: ManifestRule, object: KubeObject): boolean {
    return this.#sightings.has(findingId({ rule, object: referenceOf(object) }))
  }

  /** Keeps the first of each id, but a finding replaces a note. What goes wrong before an upgrade is a note, because the upgrade may repair it. */
  add({ object, why, fromMs = 0, toMs = this.now(), ...problem }: Problem): void {
    const { isOld } = this
    const { workloads = isWorkload(object) ? [describeObject(object)] : [], rule } = problem
    const isNote =
      problem.isNote ||
      this.hidden.hides('before-upgrade', `${describeObject(object)}: ${rule}`, isOld && !this.fatalWhenOld.includes(rule))
    const id = findingId({ rule, object: referenceOf(object) })
    const known = this.#sightings.get(id)
    if (known && (isNote || !known.isNote)) return
    const related = this.#actions.filter(({ atMs, workload }) => atMs <= toMs && (!workload || workloads.includes(workload)))
    const actions = related.slice(
      Math.max(
        0,
        related.findLastIndex(({ atMs, isEffect }) => atMs <= fromMs && !isEffect),
      ),
    )
    const pods = this.#pods.all.filter(({ workload }) => workloads.includes(workload))
    const story = storyOf(actions, pods, actions[0]?.atMs ?? this.#phases.at(-1)?.fromMs ?? 0, toMs)
    const message = isOld ? `Before the upgrade: ${problem.message}` : problem.message
    this.#sightings.set(id, {
      ...problem,
      message,
      object: referenceOf(object),
      workloads,
      story,
      step: this.#step,
      isNote,
      isOld,
      ...(why && { why }),
    })
  }

  report(seed: string, broken: readonly string[]): RehearsalReport {
    const phases = this.#phases.map((phase, i, all) => ({ ...phase, toMs: all[i + 1]?.fromMs ?? this.now() }))
    return {
      sightings: [...this.#sightings.values()],
      timeline: { seed, phases, ...this.#pods.timeline() },
      hits: Object.fromEntries(this.#hits),
      assumed: this.assumed.lines(),
      broken,
      skipped: [...this.skipped],
      hidden: this.hidden.counts(),
      doubts: [...this.doubts],
    }
  }
}
