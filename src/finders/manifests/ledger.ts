/**
 * The record of one rehearsal, which is one simulated run of the user's manifests: its phases, the actions in each, and the problems that
 * the checks found. Each problem has a story, which is the list of events that led to it. report() returns the record as data.
 */

import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import type { FilterName } from '../../faults/verdicts/filters.js'
import { Hidden } from '../../faults/verdicts/hidden.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { ignoreNotFound } from '../../kubernetes/client/status-error.js'
import type { Explanation } from '../../kubernetes/why/explanation.js'
import { causeDigest, findingId, ruleAndObjectId, stablePath } from './finding-id.js'
import { Assumptions } from './input/assumptions.js'
import { isWorkload, referenceOf } from './objects.js'
import type { PodTracker } from './pod-tracker.js'
import type { RehearsalReport, Sighting } from './rehearsal-spec.js'
import { type Action, storyOf } from './story.js'
import type { ManifestRule, StoryLine } from './types.js'

/** What a check passes to Ledger.add(). */
export interface Problem extends Pick<Sighting, 'rule' | 'message' | 'field' | 'remedy'> {
  /** The object that the user must change. */
  readonly object: KubeObject
  /** Tells it from the object's other problems under this rule. It must not change with a harmless edit. Default: the field. */
  readonly cause?: unknown
  /** A note is reported, but does not fail the check. */
  readonly isNote?: boolean
  readonly why?: Explanation | undefined
  /** The workloads whose pods appear in the story. Default: the object, if it is a workload. */
  readonly workloads?: readonly string[]
  /** The story starts with the last act() at or before this time. Default: the start of the phase. */
  readonly fromMs?: number | undefined
  /** The end of the story. Default: now. */
  readonly toMs?: number
}

export class Ledger {
  readonly assumed = new Assumptions()
  /** Descriptions of what the run did not check, and why. The result lists them under "Not checked". */
  readonly skipped = new Set<string>()
  /** Counts the problems that a filter of src/faults/verdicts/filters.ts dropped, or turned into notes. */
  readonly hidden = new Hidden()
  /** The reasons why the run is inconclusive. */
  readonly doubts = new Set<string>()
  /** Whether the manifests from before an upgrade are being applied. Their problems are notes, because the upgrade may repair them. */
  isOld = false
  /** The rules that fail the check even while `isOld` is set. */
  fatalWhenOld: readonly ManifestRule[] = []
  /** A prefix for the message of each problem, such as 'In the rollback: '. */
  prefix = ''
  /** While it is set, every problem is a note, and is counted under this filter. */
  noteFilter: FilterName | undefined
  readonly #sim: ScenarioContext
  readonly #pods: PodTracker
  readonly #sightings = new Map<string, Sighting>()
  /** The ruleAndObjectId() of each sighting. */
  readonly #reported = new Set<string>()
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

  /** Records an action of the rehearsal, such as 'A drain of node-1 starts'. A story can start with it. */
  act(text: string, workload?: KubeObject): void {
    this.#actions.push({ atMs: this.now(), text, workload: workload && describeObject(workload) })
  }

  /** Records a consequence, such as an autoscaler's change of size. Unlike an act(), it is not chosen as the cause that starts a story. */
  observe(text: string, workload?: KubeObject): void {
    this.#actions.push({ atMs: this.now(), text, workload: workload && describeObject(workload), isEffect: true })
  }

  /** Counts the pods or objects that a step acted on, as evidence that it checked something. */
  hit(step: string, count = 1): void {
    this.#hits.set(step, (this.#hits.get(step) ?? 0) + count)
  }

  /** Returns what `troupe why` reports about the object now. */
  why({ kind, metadata: { name, namespace } }: KubeObject): Promise<Explanation | undefined> {
    return this.#sim.why(`${kind.toLowerCase()}/${name}`, { namespace }).catch(ignoreNotFound)
  }

  has(rule: ManifestRule, object: KubeObject): boolean {
    return this.#reported.has(ruleAndObjectId({ rule, object: referenceOf(object) }))
  }

  /** Records a problem with its story. Only the first problem with each id is kept, except that a finding replaces a note. */
  add({ object, why, fromMs = 0, toMs = this.now(), ...problem }: Problem): void {
    const { isOld } = this
    const { rule } = problem
    const upgradeMayRepair = isOld && !this.fatalWhenOld.includes(rule)
    const filter = this.noteFilter ?? (upgradeMayRepair ? 'before-upgrade' : undefined)
    if (filter && !problem.isNote) this.hidden.add(filter, `${describeObject(object)}: ${rule}`)
    const isNote = problem.isNote || filter !== undefined
    const subject = { rule, object: referenceOf(object), cause: causeDigest(rule, problem.cause ?? stablePath(object, problem.field)) }
    const id = findingId(subject)
    this.#reported.add(ruleAndObjectId(subject))
    const known = this.#sightings.get(id)
    const replacesNote = known?.isNote && !isNote
    if (known && !replacesNote) return
    const workloads = problem.workloads ?? (isWorkload(object) ? [describeObject(object)] : [])
    this.#sightings.set(id, {
      ...problem,
      message: `${this.prefix || (isOld ? 'Before the upgrade: ' : '')}${problem.message}`,
      ...subject,
      workloads,
      story: this.#storyOf(workloads, fromMs, toMs),
      step: this.#step,
      isNote,
      isOld,
      ...(why && { why }),
    })
  }

  #storyOf(workloads: readonly string[], fromMs: number, toMs: number): StoryLine[] {
    const related = this.#actions.filter(({ atMs, workload }) => atMs <= toMs && (!workload || workloads.includes(workload)))
    const causeIndex = related.findLastIndex(({ atMs, isEffect }) => atMs <= fromMs && !isEffect)
    const actions = related.slice(Math.max(0, causeIndex))
    const pods = this.#pods.all.filter(({ workload }) => workloads.includes(workload))
    const phaseStartMs = this.#phases.at(-1)?.fromMs ?? 0
    return storyOf(actions, pods, actions[0]?.atMs ?? phaseStartMs, toMs)
  }

  report(seed: string, broken: readonly string[]): RehearsalReport {
    const phases = this.#phases.map((phase, i, all) => ({ ...phase, toMs: all[i + 1]?.fromMs ?? this.now() }))
    return {
      sightings: [...this.#sightings.values()],
      timeline: { seed, phases, ...this.#pods.timeline() },
      hits: Object.fromEntries(this.#hits),
      assumed: this.assumed.lines(),
      assumptions: this.assumed.all,
      broken,
      skipped: [...this.skipped],
      hidden: this.hidden.counts(),
      doubts: [...this.doubts],
    }
  }
}
