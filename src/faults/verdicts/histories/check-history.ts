/** Decides whether a client's history is linearizable, and whether it shows enough for that to mean something. */
import { decide, type Obligation, type Outcome, outOfScope, type Problem, problemWith, unmeasured } from '../../../base/obligations.js'
import { count } from '../report/parts.js'
import type { Anomaly } from './anomaly.js'
import { checkKeys, type HistoryCheckOptions } from './check-keys.js'
import { type Lost, returnOf, unaccounted } from './direct/key-check.js'
import { evidenceOf } from './evidence.js'
import type { ClientOperation, HistoryReader } from './history-reader.js'
import { type CheckedModel, dequeued, isRead, isTransactional, type ModelName, observes } from './signatures.js'
import { groupBy, isOk } from './streams.js'

export interface HistoryResult {
  /** The data type that the history was checked against. */
  readonly model: ModelName
  /** The verdict on this history. */
  readonly outcome: Outcome
  /** Why it did not pass. */
  readonly reasons: readonly string[]
  /** How many operations had each outcome. `info` includes those that never completed. */
  readonly operations: { readonly ok: number; readonly fail: number; readonly info: number }
  /** What the outcome covers. */
  readonly checked: readonly string[]
  /** What the outcome does not cover. */
  readonly notChecked: readonly string[]
  /** The operations that contradict the model, if any were found. */
  readonly anomaly?: Anomaly
  /** Set if acknowledged writes were lost. */
  readonly loss?: Loss
  /** The version of Troupe that produced it. Version 0.1.0 left it out. */
  readonly troupeVersion?: string
}

/** The acknowledged writes that the last read of their key lacks, over all keys. */
export interface Loss {
  /** The number of lost writes. */
  readonly lost: number
  /** The number of all acknowledged writes, including the lost ones. */
  readonly acknowledged: number
  /** Set if the history does not show exactly which writes were lost, as with a counter. */
  readonly atLeast?: boolean
  /** The `invoke` lines of the writes that are known to be missing. */
  readonly lines: readonly number[]
}

/** The result of checking the values that the client read. */
interface ValueCheck extends Pick<HistoryResult, 'anomaly' | 'loss'> {
  /** Met if the check reached a verdict that rests on at least one operation. */
  readonly consistency: Obligation
  /** What the check left out. */
  readonly caveats: readonly Obligation[]
}

const uncheckedTransactions: ValueCheck = {
  consistency: unmeasured('Troupe does not check the isolation or the values of transactions: save the history and check it with Elle'),
  caveats: [],
}

export async function checkHistory(history: HistoryReader, options: HistoryCheckOptions = {}): Promise<HistoryResult> {
  return (await assessHistory(history, options)).result
}

/** Like checkHistory(), but also returns the failures and obligations behind the result, which a chaos run adds to its own. */
export async function assessHistory(
  history: HistoryReader,
  options: HistoryCheckOptions,
): Promise<{ result: HistoryResult; failures: Problem[]; obligations: Obligation[] }> {
  const { model, operations } = history
  const total = (wanted: ClientOperation['outcome']): number => operations.filter(({ outcome }) => outcome === wanted).length
  const { consistency, caveats, ...found } = isTransactional(model) ? uncheckedTransactions : await checkValues(model, operations, options)
  const incomplete = whyIncomplete(history)
  const evidence = evidenceOf(history)
  const obligations = [
    // Whatever else an incomplete history lacks follows from that.
    ...(incomplete ? [unmeasured(incomplete)] : [consistency, ...evidence.obligations]),
    ...caveats,
  ]
  const failures = [...failuresOf(found.anomaly, history), ...evidence.failures]
  const counts = { ok: total('ok'), fail: total('failed'), info: total('unknown') }
  const reasons = failures.map(({ message }) => message)
  return { result: { model, operations: counts, ...decide(reasons, obligations), ...found }, failures, obligations }
}

/** Reports an anomaly, with a hint if the cause may be that the history's lines are out of order. */
function failuresOf(anomaly: Anomaly | undefined, { hasTimeGoneBack }: HistoryReader): Problem[] {
  if (!anomaly) return []
  const failure = problemWith({ kind: 'client' }, 'not linearizable', anomaly.summary)
  const hint = { ...failure, message: 'the "time" fields are out of order, and only the order of the lines counts' }
  return hasTimeGoneBack ? [failure, hint] : [failure]
}

async function checkValues(model: CheckedModel, operations: readonly ClientOperation[], options: HistoryCheckOptions): Promise<ValueCheck> {
  // Reading from a queue changes it too.
  const mayChange = ({ input }: ClientOperation): boolean => model === 'queue' || !isRead(model, input)
  const effective = operations.filter((one) => isOk(one) || (one.outcome === 'unknown' && mayChange(one)))
  const keys = groupBy(effective, ({ input }) => input.key).map((key) => key.operations)
  const unread = keys.reduce((sum, part) => sum + unreadWrites(model, part).length, 0)
  const successes = operations.filter(isOk)
  const acknowledged = successes.filter(({ input }) => !isRead(model, input)).length
  const { anomaly, undecided, weaker, lost, obligations } = await checkKeys(model, keys, options)
  const loss = totalLoss(lost, acknowledged)

  // A pass needs a write that a read has confirmed. An anomaly is a verdict even without one.
  const confirmedWrites = undecided ? 0 : acknowledged - unread
  const property = weaker ? `${weaker.checked}, in` : 'linearizability of'
  const consistency = {
    measured: anomaly ? successes.length : confirmedWrites,
    met: `${property} ${count(successes.length, 'successful operation')}, with the model ${model}`,
    unmet: undecided ?? whyNothingConfirmed(operations.length, acknowledged),
  }
  const caveats = [...obligations]
  if (weaker && !anomaly) caveats.push(outOfScope(weaker.notChecked))
  if (unread > 0)
    caveats.push(outOfScope(`${unread} of the acknowledged writes, which no ${model === 'queue' ? 'drain' : 'read'} followed`))
  return { ...(anomaly && { anomaly }), ...(loss && { loss }), consistency, caveats }
}

/** Adds up the losses of the keys. Returns undefined if nothing was lost. */
function totalLoss(losses: readonly Lost[], acknowledged: number): Loss | undefined {
  const lost = losses.reduce((sum, one) => sum + one.count, 0)
  if (lost === 0) return undefined
  const lines = losses.flatMap(({ writes }) => writes.map(({ call }) => call)).sort((a, b) => a - b)
  const atLeast = losses.some((one) => one.count !== one.writes.length)
  return { lost, acknowledged, ...(atLeast && { atLeast }), lines }
}

function whyIncomplete(history: HistoryReader): string | undefined {
  const end = history.marked('end')
  const isCutOff = history.marks.length > 0 && !end
  return end?.value ?? history.problem ?? (isCutOff ? 'the history stops before the end of its run' : undefined)
}

function whyNothingConfirmed(operations: number, writes: number): string {
  if (operations === 0) return 'the history has no operations'
  return writes === 0 ? 'no write succeeded' : 'no successful read followed a write of the same key'
}

/** Returns the acknowledged writes of one key that no read followed, so that their loss would go unnoticed. */
function unreadWrites(model: ModelName, part: readonly ClientOperation[]): ClientOperation[] {
  const lastRead = part.findLast((one) => isOk(one) && observes(model, one))?.call ?? 0
  const writes = part.filter((one) => isOk(one) && !isRead(model, one.input))
  // A value that came out of a queue needs no further read.
  const unconfirmed = model === 'queue' ? unaccounted(writes, part.flatMap(dequeued)) : writes
  return unconfirmed.filter((write) => returnOf(write) > lastRead)
}
