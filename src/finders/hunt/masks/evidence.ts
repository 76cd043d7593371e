/**
 * Decides whether a uid, time or counter (a generation, revision or resource version) is a setting, which a run with a fault must
 * reproduce, or a generated value, which may differ. It is not enough that the runs without faults agree on the value. They can agree by
 * coincidence, because they run at the same moment on clusters that count alike.
 *
 * `expected` is the value in the runs without faults, and `actual` is the value in `state`, from the run with the fault. `stage` is the
 * index of that state in a run's list of states.
 */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { State } from '../state.js'
import { settingsOf, type Written } from '../workload-values.js'
import { type Excuse, shapedIn, type Token } from './template.js'

const hourMs = 3_600_000
/** How far a time may deviate beyond the gap between two runs. A rounded time may have been rounded to its day, in any time zone. */
const slackMs = { exact: hourMs, rounded: 25 * hourMs }
const counterKey = /(generation|resource[-_]?version|revision)$/i

/** The earliest and the latest time that the API server has recorded. Undefined if there is none. */
function spanOf(objects: readonly KubeObject[]): readonly [number, number] | undefined {
  const times = objects
    .flatMap(({ metadata }) => [metadata.creationTimestamp, ...(metadata.managedFields ?? []).map(({ time }) => time)])
    .map((time) => Date.parse(time ?? ''))
    .filter((ms) => ms > 0)
  return times.length > 0 ? [times.reduce((a, b) => Math.min(a, b)), times.reduce((a, b) => Math.max(a, b))] : undefined
}

/** Whether `text` contains `value`, other than as part of a longer number. */
const contains = (text: string, value: string): boolean =>
  text.includes(value) &&
  text.split(value).some((before, i, all) => i + 1 < all.length && !/\d$/.test(before) && !/^\d/.test(all[i + 1] ?? ''))

export class MaskEvidence {
  readonly #runs: readonly (readonly State[])[]
  readonly #written: () => readonly Written[]

  constructor(runs: readonly (readonly State[])[], written: () => readonly Written[]) {
    this.#runs = runs
    this.#written = written
  }

  /** Returns a function that decides whether a uid, time or counter within a text of `state` may differ from the expected one. */
  excuseIn(stage: number, state: State): Excuse {
    return (shape, expected, actual) => {
      if (shape === 'counter') return !this.isWrongCounter(stage, state, expected, actual)
      if (this.isWrongSetting(state, expected, actual)) return false
      if (shape === 'uid') return this.#mayBeAssigned(expected)
      return shape !== 'time' || this.#runs.length < 2 || this.#followsClock(state, expected, actual)
    }
  }

  /**
   * Whether a difference is wrong because the workload wrote `expected`. A workload command may write the current time, so the workload
   * must have written `expected` in this run too, unless `actual` is also one of its values.
   */
  isWrongSetting(state: State, expected: string, actual: string | undefined): boolean {
    const sources = this.#sourcesOf(expected)
    if (sources.length === 0) return false
    if (actual !== undefined && this.#sourcesOf(actual).length > 0) return true
    return state.objects
      .filter((object) => sources.some((source) => source.object === describeObject(object)))
      .flatMap(settingsOf)
      .some(({ path, text }) => sources.some((source) => source.path === path) && contains(text, expected))
  }

  /** Whether a changed counter is a wrong setting. A copy of an object's real generation or resource version may change after a fault. */
  isWrongCounter(stage: number, state: State, expected: string | undefined, actual: string | undefined): boolean {
    const value = expected ?? actual ?? ''
    if (!/\d/.test(value)) return this.#runs.length > 1
    const isWritten = (text: string): boolean => this.#isWrittenCounter(text)
    const countersOf = ({ metadata }: KubeObject): string[] => [String(metadata.generation), String(metadata.resourceVersion)]
    const isCopy = (this.#runs[0]?.[stage]?.objects ?? []).some((object) => {
      const index = countersOf(object).indexOf(value)
      const now = index >= 0 && state.objects.find((one) => describeObject(one) === describeObject(object))
      return now && countersOf(now)[index] === actual
    })
    if (isCopy && expected !== undefined) return false
    // A small number can be both a generation and a setting.
    if (this.#objects().some(({ metadata }) => Number(value) <= (metadata.generation ?? 0)))
      return isWritten(value) && (actual === undefined || isWritten(actual))
    const isAssigned = this.#objects().some(({ metadata }) => metadata.resourceVersion === value)
    return isWritten(value) || (!isAssigned && [value, actual ?? value].every((text) => this.#written().some((one) => one.text === text)))
  }

  /** Whether a value that is equal in all runs without faults is a setting, which is compared and not masked. */
  isSetting(text: string, isCounter: boolean): boolean {
    if (isCounter) return !/\d/.test(text) || this.#isWrittenCounter(text)
    const shaped = shapedIn(text)
    const isFixed = ({ shape, text: value }: Token): boolean =>
      this.#sourcesOf(value).length > 0 || (shape === 'uid' && !this.#mayBeAssigned(value))
    return shaped.length > 0 ? shaped.every(isFixed) : this.#sourcesOf(text).length > 0
  }

  #isWrittenCounter(text: string): boolean {
    return this.#written().some(
      (one) =>
        (one.text === text && counterKey.test(one.path)) ||
        (one.text.includes(text) && shapedIn(one.text).some((token) => token.shape === 'counter' && token.text === text)),
    )
  }

  #mayBeAssigned(uid: string): boolean {
    return this.#runs.length < 2 || this.#objects().some(({ metadata }) => metadata.uid === uid)
  }

  #sourcesOf(value: string): Written[] {
    return this.#written().filter(({ text }) => contains(text, value))
  }

  #objects(): KubeObject[] {
    return (this.#runs[0] ?? []).flatMap(({ objects, deleted }) => [...objects, ...deleted])
  }

  /** Whether the time between the runs can explain a difference between two times, as it does for an expiry 90 days from now. */
  #followsClock(state: State, expected: string, actual: string): boolean {
    const usual = spanOf(this.#objects())
    const own = spanOf(state.objects)
    const times = [Date.parse(expected), Date.parse(actual)] as const
    // A time at or before 1970 is accepted, because programs write their zero time for an event that has not happened.
    if (!usual || !own || !times.every((ms) => ms > 0)) return true
    const slack = times.every((ms) => ms % 60_000 === 0) ? slackMs.rounded : slackMs.exact
    const shift = times[1] - times[0]
    return shift >= Math.min(0, own[0] - usual[1]) - slack && shift <= Math.max(0, own[1] - usual[0]) + slack
  }
}
