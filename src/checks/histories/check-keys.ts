/** Checks each key of a history with its model's own check, and searches the keys that this leaves open. */
import type { Obligation } from '../../base/obligations.js'
import { searchLinearizable } from '../invariants/linearizable.js'
import { show } from '../report/parts.js'
import { explain } from './anomaly.js'
import { checkCounter } from './direct/counter.js'
import type { KeyCheck, Lost } from './direct/key-check.js'
import { checkKeyValue } from './direct/key-value.js'
import { checkQueue } from './direct/queue.js'
import { checkRegister } from './direct/register.js'
import { checkSet } from './direct/set.js'
import type { ClientOperation } from './history-reader.js'
import type { CheckedModel } from './signatures.js'
import type { Translation } from './translate.js'

export interface HistoryCheckOptions {
  /** Of the search, for all keys together. Default: 5,000,000, or 200,000 for a counter. */
  readonly stepsMax?: number | undefined
  /** Called every few thousand steps. The check ends as inconclusive if it resolves with false. */
  readonly pause?: () => Promise<boolean>
}

/** The operations on one key in call order, without those that had no effect and returned nothing. */
type Part = readonly ClientOperation[]
type Conclusion = Pick<KeyCheck, 'anomaly' | 'weaker' | 'undecided'>
type OpenKey = KeyCheck & { readonly part: Part; readonly search: () => Translation }

const checks: Readonly<Record<CheckedModel, (part: Part) => KeyCheck>> = {
  register: checkRegister,
  'key-value': checkKeyValue,
  set: checkSet,
  counter: checkCounter,
  queue: checkQueue,
}

/** The search is short where the model's own check has already given a verdict. */
const stepsMaxDefault = { needed: 5_000_000, optional: 200_000 }
const searchMiBMax = 512
/** Keys that are not decided within this many steps wait until the others have been searched. */
const firstRoundSteps = 100_000
const operationsPerPause = 10_000
const cancelled = { undecided: 'the check was cancelled' }

export async function checkKeys(
  model: CheckedModel,
  parts: readonly Part[],
  options: HistoryCheckOptions,
): Promise<Conclusion & { lost: Lost[]; obligations: Obligation[] }> {
  const keys: (KeyCheck & { readonly part: Part })[] = []
  let sincePause = 0
  for (const part of parts) {
    if (sincePause >= operationsPerPause && (await options.pause?.()) !== false) sincePause = 0
    keys.push({ part, ...(sincePause >= operationsPerPause ? cancelled : checks[model](part)) })
    sincePause += part.length
  }
  // A loss is the anomaly to lead with.
  keys.sort((a, b) => (b.lost?.count ?? 0) - (a.lost?.count ?? 0))
  const failed = keys.find((key) => key.anomaly)
  const open = (failed ? [failed] : keys).filter((key): key is OpenKey => key.search !== undefined)
  const undecided = keys.find((key) => key.undecided)?.undecided
  const searched = await search(open, options)
  return {
    anomaly: searched.anomaly ?? failed?.anomaly,
    undecided: undecided ?? searched.undecided,
    weaker: searched.weaker ?? keys.find((key) => key.weaker && !key.search)?.weaker,
    lost: keys.flatMap(({ lost }) => lost ?? []),
    obligations: keys.flatMap(({ obligations = [] }) => obligations),
  }
}

async function search(keys: readonly OpenKey[], options: HistoryCheckOptions): Promise<Conclusion> {
  const { stepsMax = stepsMaxDefault[keys.every((key) => key.weaker ?? key.anomaly) ? 'optional' : 'needed'], pause } = options
  let [open, left] = [keys, stepsMax]
  let weaker: KeyCheck['weaker']
  for (let roundSteps = keys.length > 1 ? firstRoundSteps : stepsMax; open.length > 0; roundSteps *= 8) {
    const hard: OpenKey[] = []
    for (const key of open) {
      const translation = key.search()
      const limits = { stepsMax: Math.min(roundSteps, left), bytesMax: searchMiBMax * 2 ** 20 }
      const steps = searchLinearizable(translation.model, translation.operations, limits)
      let step = steps.next()
      for (; !step.done; step = steps.next()) if ((await pause?.()) === false) return cancelled
      left -= step.value.steps
      if (step.value.verdict === 'illegal') return { anomaly: explain(key.part, translation, step.value.counterexample) }
      if (step.value.verdict === 'unknown') hard.push(key)
      if (translation.isLenient) weaker ??= key.weaker
    }
    open = hard
    if (left <= 0 || roundSteps >= stepsMax) break
  }
  if (open.every((key) => key.weaker)) return { weaker: weaker ?? open[0]?.weaker }
  const key = open[0]?.part[0]?.input.key
  const limit = left <= 0 ? `${stepsMax} steps` : `${searchMiBMax} MiB`
  const advice = 'use more keys, fewer processes or unique values'
  const separator = open[0]?.part.some(({ input }) => input.f === 'append') ? ' that end with a separator' : ''
  return { undecided: `the search${key ? ` for the key ${show(key)}` : ''} reached its limit of ${limit}; ${advice}${separator}` }
}
