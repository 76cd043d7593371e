/**
 * Checks each key of a history for linearizability. The model's fast, direct check (direct/) runs first. If that does not decide the key,
 * the general search for a valid order (invariants/linearizable.ts) runs too.
 */
import type { Obligation } from '../../../base/obligations.js'
import { type Linearizability, searchLinearizable } from '../invariants/linearizable.js'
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
  /** The most steps that the search may take for all keys together. Default: 5,000,000, or 200,000 if a direct check gave a verdict. */
  readonly stepsMax?: number | undefined
  /** Called every few thousand steps. The check ends as inconclusive if it resolves with false. */
  readonly pause?: () => Promise<boolean>
}

/** The operations on one key in call order, without those that had no effect and returned nothing. */
type Part = readonly ClientOperation[]
type Conclusion = Pick<KeyCheck, 'anomaly' | 'weaker' | 'undecided'>
type CheckedKey = KeyCheck & { readonly part: Part }
/** A key that goes on to the search. */
type OpenKey = CheckedKey & { readonly search: () => Translation }

const directChecks: Readonly<Record<CheckedModel, (part: Part) => KeyCheck>> = {
  register: checkRegister,
  'key-value': checkKeyValue,
  set: checkSet,
  counter: checkCounter,
  queue: checkQueue,
}

/** The default step limits. The search is optional, and gets fewer steps, if a direct check has already given a verdict. */
const stepsMaxDefault = { needed: 5_000_000, optional: 200_000 }
const searchMiBMax = 512
/** Keys that are not decided within this many steps wait until the others have been searched. */
const firstRoundSteps = 100_000
/** Each further round multiplies the steps per key by this factor. */
const roundGrowth = 8
const operationsPerPause = 10_000
const cancelled = { undecided: 'the check was cancelled' }

/** Returns one conclusion for all keys, with at most one anomaly, and the lost writes and the obligations of every key. */
export async function checkKeys(
  model: CheckedModel,
  parts: readonly Part[],
  options: HistoryCheckOptions,
): Promise<Conclusion & { lost: Lost[]; obligations: Obligation[] }> {
  const keys = await checkDirectly(model, parts, options)
  // Keys with lost writes come first, so that a loss is the anomaly that gets reported.
  keys.sort((a, b) => (b.lost?.count ?? 0) - (a.lost?.count ?? 0))
  const failed = keys.find((key) => key.anomaly)
  // One anomaly decides the history. Only that key is then searched, because the search may explain the anomaly better.
  const open = (failed ? [failed] : keys).filter((key): key is OpenKey => key.search !== undefined)
  const undecided = keys.find((key) => key.undecided)?.undecided
  const searched = await searchKeys(open, options)
  return {
    anomaly: searched.anomaly ?? failed?.anomaly,
    undecided: undecided ?? searched.undecided,
    weaker: searched.weaker ?? keys.find((key) => key.weaker && !key.search)?.weaker,
    lost: keys.flatMap(({ lost }) => lost ?? []),
    obligations: keys.flatMap(({ obligations = [] }) => obligations),
  }
}

async function checkDirectly(model: CheckedModel, parts: readonly Part[], { pause }: HistoryCheckOptions): Promise<CheckedKey[]> {
  const keys: CheckedKey[] = []
  let operationsSincePause = 0
  for (const part of parts) {
    if (operationsSincePause >= operationsPerPause) {
      if ((await pause?.()) === false) return [...keys, { part, ...cancelled }]
      operationsSincePause = 0
    }
    keys.push({ part, ...directChecks[model](part) })
    operationsSincePause += part.length
  }
  return keys
}

/** Searches the keys in rounds of growing length, until one has an anomaly, all are linearizable, or a limit is reached. */
async function searchKeys(keys: readonly OpenKey[], options: HistoryCheckOptions): Promise<Conclusion> {
  const hasDirectVerdict = keys.every((key) => key.weaker || key.anomaly)
  const stepsMax = options.stepsMax ?? (hasDirectVerdict ? stepsMaxDefault.optional : stepsMaxDefault.needed)
  let stepsLeft = stepsMax
  let open = keys
  let weaker: KeyCheck['weaker']
  for (let stepsPerKey = keys.length > 1 ? firstRoundSteps : stepsMax; open.length > 0; stepsPerKey *= roundGrowth) {
    const stillOpen: OpenKey[] = []
    for (const key of open) {
      const translation = key.search()
      const result = await searchKey(translation, Math.min(stepsPerKey, stepsLeft), options)
      if (!result) return cancelled
      stepsLeft -= result.steps
      if (result.verdict === 'illegal') return { anomaly: explain(key.part, translation, result.counterexample) }
      if (result.verdict === 'unknown') stillOpen.push(key)
      if (translation.isLenient) weaker ??= key.weaker
    }
    open = stillOpen
    const canSearchLonger = stepsLeft > 0 && stepsPerKey < stepsMax
    if (!canSearchLonger) break
  }
  // A key that the search did not decide still passes if its direct check proved a weaker property.
  const undecided = open.find((key) => !key.weaker)
  if (!undecided) return { weaker: weaker ?? open[0]?.weaker }
  return { undecided: describeLimit(undecided.part, stepsLeft <= 0 ? `${stepsMax} steps` : `${searchMiBMax} MiB`) }
}

/** Runs the search for one key. Resolves with undefined if it was cancelled. */
async function searchKey(
  { model, operations }: Translation,
  stepsMax: number,
  { pause }: HistoryCheckOptions,
): Promise<Linearizability<unknown, unknown> | undefined> {
  const search = searchLinearizable(model, operations, { stepsMax, bytesMax: searchMiBMax * 2 ** 20 })
  while (true) {
    const { done, value } = search.next()
    if (done) return value
    if ((await pause?.()) === false) return undefined
  }
}

function describeLimit(part: Part, limit: string): string {
  const key = part[0]?.input.key
  const search = key ? `the search for the key ${show(key)}` : 'the search'
  const hasAppends = part.some(({ input }) => input.f === 'append')
  const values = hasAppends ? 'unique values that end with a separator' : 'unique values'
  return `${search} reached its limit of ${limit}; use more keys, fewer processes or ${values}`
}
