/** Decides whether a client's history is linearizable, and whether it shows enough for that to mean something. */
import { decide, type Obligation, type Outcome, outOfScope, unmeasured } from '../../base/obligations.js'
import { searchLinearizable } from '../invariants/linearizable.js'
import { show } from '../plan/plan-reader.js'
import { count } from '../report/parts.js'
import { type Anomaly, explain, findSetAnomaly } from './anomaly.js'
import { evidenceOf } from './evidence.js'
import type { ClientOperation, HistoryReader } from './history-reader.js'
import { isRead, type ModelName, observes } from './signatures.js'
import { groupBy } from './streams.js'
import { translators } from './translate.js'

export interface HistoryResult {
  readonly model: ModelName
  readonly outcome: Outcome
  readonly reasons: readonly string[]
  /** How many operations had each outcome. `info` includes those that never completed. */
  readonly operations: { readonly ok: number; readonly fail: number; readonly info: number }
  /** What the outcome covers, and what it does not. Results of earlier releases have no `checked`. */
  readonly checked?: readonly string[]
  readonly notChecked: readonly string[]
  readonly anomaly?: Anomaly
  /** The version of Troupe that produced it. Version 0.1.0 left it out. */
  readonly troupeVersion?: string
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
  return (await assessHistory(history, options)).result
}

/** Also returns the obligations behind the result, which a run adds to its own. */
export async function assessHistory(
  history: HistoryReader,
  options: HistoryCheckOptions,
): Promise<{ result: HistoryResult; obligations: Obligation[] }> {
  const { model, operations } = history
  const total = (wanted: ClientOperation['outcome']): number => operations.filter(({ outcome }) => outcome === wanted).length
  const effective = operations.filter(({ input, outcome }) => outcome === 'ok' || (outcome === 'unknown' && !isRead(model, input)))
  const keys = groupBy(effective, ({ input }) => input.key).map((key) => [...key.operations])
  const unread = keys.reduce((sum, part) => sum + unreadWrites(model, part).length, 0)
  const writes = operations.filter(({ input, outcome }) => outcome === 'ok' && !isRead(model, input)).length
  const found = await search(model, keys, options)
  const [anomaly, unfinished] = typeof found === 'object' ? [found, undefined] : [undefined, found]
  const order = history.hasTimeGoneBack ? ['the "time" fields are out of order, and only the order of the lines counts'] : []
  const incomplete = whyIncomplete(history)
  const evidence = evidenceOf(history)
  const linearizability: Obligation = {
    measured: anomaly ? total('ok') : unfinished ? 0 : writes - unread,
    met: `linearizability of ${count(total('ok'), 'successful operation')}, with the model ${model}`,
    unmet: unfinished ?? whyEmpty(operations.length, writes),
  }
  const obligations = [
    // Whatever else an incomplete history lacks follows from that.
    ...(incomplete ? [unmeasured(incomplete)] : [linearizability, ...evidence.obligations]),
    ...(unread > 0 ? [outOfScope(`${unread} of the acknowledged writes, which no read followed`)] : []),
  ]
  const failures = [...(anomaly ? [`not linearizable: ${anomaly.summary}`, ...order] : []), ...evidence.failures]
  const counts = { ok: total('ok'), fail: total('failed'), info: total('unknown') }
  return { result: { model, operations: counts, ...decide(failures, obligations), ...(anomaly && { anomaly }) }, obligations }
}

function whyIncomplete(history: HistoryReader): string | undefined {
  const end = history.marked('end')
  return end?.value ?? history.problem ?? (history.marks.length > 0 && !end ? 'the history stops before the end of its run' : undefined)
}

function whyEmpty(operations: number, writes: number): string {
  if (operations === 0) return 'the history has no operations'
  return writes === 0 ? 'no write succeeded' : 'no successful read followed a write of the same key'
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
