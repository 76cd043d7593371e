/** Decides whether a client's history is linearizable, and whether it shows enough for that to mean something. */
import { searchLinearizable } from '../invariants/linearizable.js'
import { show } from '../plan/plan-reader.js'
import { type Anomaly, explain, findSetAnomaly } from './anomaly.js'
import type { ClientOperation, HistoryReader } from './history-reader.js'
import { isRead, type ModelName, observes } from './signatures.js'
import { translators } from './translate.js'

export interface HistoryResult {
  readonly model: ModelName
  readonly outcome: 'passed' | 'failed' | 'inconclusive'
  readonly reasons: readonly string[]
  /** How many operations had each outcome. `info` includes those that never completed. */
  readonly operations: { readonly ok: number; readonly fail: number; readonly info: number }
  /** What the outcome does not cover. */
  readonly notChecked: readonly string[]
  readonly anomaly?: Anomaly
}

export interface HistoryCheckOptions {
  /** For all keys together. Default: 5,000,000. */
  readonly stepsMax?: number | undefined
  /** Called every few thousand steps. The check ends as inconclusive if it resolves with false. */
  readonly pause?: () => Promise<boolean>
}

const stepsMaxDefault = 5_000_000
const searchMiBMax = 512
/** Keys that are not decided within this many steps wait until the others have been searched. */
const firstRoundSteps = 100_000

export async function checkHistory(history: HistoryReader, options: HistoryCheckOptions = {}): Promise<HistoryResult> {
  const { model, operations, problem } = history
  const count = (wanted: ClientOperation['outcome']): number => operations.filter(({ outcome }) => outcome === wanted).length
  const keys = byKey(operations.filter(({ input, outcome }) => outcome === 'ok' || (outcome === 'unknown' && !isRead(model, input))))
  const unread = keys.map((part) => unreadWrites(model, part))
  const unreadCount = unread.reduce((sum, writes) => sum + writes.length, 0)
  const common = {
    model,
    operations: { ok: count('ok'), fail: count('failed'), info: count('unknown') },
    notChecked: unreadCount > 0 ? [`${unreadCount} of the acknowledged writes, which no read followed`] : [],
  }
  const found = await search(model, keys, options)
  if (typeof found === 'object') {
    const order = history.hasTimeGoneBack ? ['the "time" fields are out of order, and only the order of the lines counts'] : []
    return { ...common, outcome: 'failed', reasons: [`not linearizable: ${found.summary}`, ...order], anomaly: found }
  }
  const writes = operations.filter(({ input, outcome }) => outcome === 'ok' && !isRead(model, input)).length
  const doubt = problem ?? found ?? whyEmpty(operations.length, writes, unreadCount)
  return { ...common, outcome: doubt ? 'inconclusive' : 'passed', reasons: doubt ? [doubt] : [] }
}

function whyEmpty(operations: number, writes: number, unread: number): string | undefined {
  if (operations === 0) return 'the history has no operations'
  if (writes === 0) return 'no write succeeded'
  return writes === unread ? 'no successful read followed a write of the same key' : undefined
}

function byKey(operations: readonly ClientOperation[]): ClientOperation[][] {
  const parts = new Map<string, ClientOperation[]>()
  for (const operation of operations) {
    const part = parts.get(operation.input.key) ?? []
    part.push(operation)
    parts.set(operation.input.key, part)
  }
  return [...parts.values()]
}

function unreadWrites(model: ModelName, part: readonly ClientOperation[]): ClientOperation[] {
  const lastRead = part.findLast(({ input, outcome }) => outcome === 'ok' && observes(model, input))?.call ?? 0
  return part.filter(({ input, outcome, return: returned = 0 }) => outcome === 'ok' && !isRead(model, input) && returned > lastRead)
}

/** Resolves with an anomaly, with the reason that the search did not finish, or with undefined if every key is linearizable. */
async function search(
  model: ModelName,
  keys: readonly ClientOperation[][],
  { stepsMax = stepsMaxDefault, pause }: HistoryCheckOptions,
): Promise<Anomaly | string | undefined> {
  let [open, left] = [keys, stepsMax]
  for (let roundSteps = keys.length > 1 ? firstRoundSteps : stepsMax; open.length > 0; roundSteps *= 8) {
    const hard: ClientOperation[][] = []
    for (const part of open) {
      const anomaly = model === 'set' && findSetAnomaly(part)
      if (anomaly) return anomaly
      const translation = translators[model](part)
      const limits = { stepsMax: Math.min(roundSteps, left), bytesMax: searchMiBMax * 2 ** 20 }
      const steps = searchLinearizable(translation.model, translation.operations, limits)
      let step = steps.next()
      for (; !step.done; step = steps.next()) if ((await pause?.()) === false) return 'the check was cancelled'
      left -= step.value.steps
      if (step.value.verdict === 'illegal') return explain(part, translation, step.value.counterexample)
      if (step.value.verdict === 'unknown') hard.push(part)
    }
    open = hard
    if (left <= 0 || roundSteps >= stepsMax) break
  }
  if (open.length === 0) return undefined
  const key = open[0]?.[0]?.input.key
  const limit = left <= 0 ? `${stepsMax} steps` : `${searchMiBMax} MiB`
  return `the search${key ? ` for the key ${show(key)}` : ''} reached its limit of ${limit}; use more keys, fewer processes or unique values`
}
