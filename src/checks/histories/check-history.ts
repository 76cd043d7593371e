/** Decides whether a client's history is linearizable, and whether it shows enough for that to mean something. */
import { decide, type Obligation, type Outcome, outOfScope, type Problem, problemWith, unmeasured } from '../../base/obligations.js'
import { count } from '../report/parts.js'
import type { Anomaly } from './anomaly.js'
import { checkKeys, type HistoryCheckOptions } from './check-keys.js'
import { unaccounted } from './direct/key-check.js'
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
  /** What the outcome covers. Results of earlier releases lack it. */
  readonly checked?: readonly string[]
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

interface ValueCheck extends Pick<HistoryResult, 'anomaly' | 'loss'> {
  readonly consistency: Obligation
  readonly caveats: readonly Obligation[]
}

const transactions: ValueCheck = {
  consistency: unmeasured('Troupe does not check the isolation or the values of transactions: save the history and check it with Elle'),
  caveats: [],
}

export async function checkHistory(history: HistoryReader, options: HistoryCheckOptions = {}): Promise<HistoryResult> {
  return (await assessHistory(history, options)).result
}

/** Also returns the failures and obligations behind the result, which a run adds to its own. */
export async function assessHistory(
  history: HistoryReader,
  options: HistoryCheckOptions,
): Promise<{ result: HistoryResult; failures: Problem[]; obligations: Obligation[] }> {
  const { model, operations } = history
  const total = (wanted: ClientOperation['outcome']): number => operations.filter(({ outcome }) => outcome === wanted).length
  const { consistency, caveats, ...found } = isTransactional(model) ? transactions : await checkValues(model, operations, options)
  const { anomaly } = found
  const order = history.hasTimeGoneBack ? ['the "time" fields are out of order, and only the order of the lines counts'] : []
  const incomplete = whyIncomplete(history)
  const evidence = evidenceOf(history)
  const obligations = [
    // Whatever else an incomplete history lacks follows from that.
    ...(incomplete ? [unmeasured(incomplete)] : [consistency, ...evidence.obligations]),
    ...caveats,
  ]
  const illegal = anomaly && problemWith({ kind: 'client' }, 'not linearizable', anomaly.summary)
  const failures = [...(illegal ? [illegal, ...order.map((message) => ({ ...illegal, message }))] : []), ...evidence.failures]
  const counts = { ok: total('ok'), fail: total('failed'), info: total('unknown') }
  const reasons = failures.map(({ message }) => message)
  return { result: { model, operations: counts, ...decide(reasons, obligations), ...found }, failures, obligations }
}

async function checkValues(model: CheckedModel, operations: readonly ClientOperation[], options: HistoryCheckOptions): Promise<ValueCheck> {
  const mayChange = ({ input }: ClientOperation): boolean => model === 'queue' || !isRead(model, input)
  const effective = operations.filter((one) => isOk(one) || (one.outcome === 'unknown' && mayChange(one)))
  const keys = groupBy(effective, ({ input }) => input.key).map((key) => key.operations)
  const unread = keys.reduce((sum, part) => sum + unreadWrites(model, part).length, 0)
  const successes = operations.filter(isOk)
  const acknowledged = successes.filter(({ input }) => !isRead(model, input)).length
  const { anomaly, undecided, weaker, lost: losses, obligations } = await checkKeys(model, keys, options)
  const lost = losses.reduce((sum, one) => sum + one.count, 0)
  const lines = losses.flatMap(({ writes }) => writes.map(({ call }) => call)).sort((a, b) => a - b)
  const atLeast = losses.some((one) => one.count !== one.writes.length)
  return {
    ...(anomaly && { anomaly }),
    ...(lost > 0 && { loss: { lost, acknowledged, ...(atLeast && { atLeast }), lines } }),
    consistency: {
      measured: anomaly ? successes.length : undecided ? 0 : acknowledged - unread,
      met: `${weaker ? `${weaker.checked}, in` : 'linearizability of'} ${count(successes.length, 'successful operation')}, with the model ${model}`,
      unmet: undecided ?? whyEmpty(operations.length, acknowledged),
    },
    caveats: [
      ...obligations,
      ...(weaker && !anomaly ? [outOfScope(weaker.notChecked)] : []),
      ...(unread > 0
        ? [outOfScope(`${unread} of the acknowledged writes, which no ${model === 'queue' ? 'drain' : 'read'} followed`)]
        : []),
    ],
  }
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
  const lastRead = part.findLast((one) => isOk(one) && observes(model, one))?.call ?? 0
  const writes = part.filter((one) => isOk(one) && !isRead(model, one.input))
  const open = model === 'queue' ? unaccounted(writes, part.flatMap(dequeued)) : writes
  return open.filter(({ return: returned = 0 }) => returned > lastRead)
}
