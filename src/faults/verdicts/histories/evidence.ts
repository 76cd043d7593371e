/**
 * Checks what a history must show besides linearizability: the client was active during the faults, recovered, and read its data back. It
 * uses only the history, so a saved history gets the same verdict as the run that recorded it.
 *
 * Line numbers serve as the clock. A mark is a line that the chaos run added to record a fault or a phase (parse-line.ts). A stream is a
 * group of operations: all reads or all writes, or those of one key or one process (streams.ts).
 */
import { bisect } from '../../../base/lists.js'
import { type Obligation, outOfScope, type Problem, problemWith, unmeasured } from '../../../base/obligations.js'
import { count, show, some } from '../report/parts.js'
import type { ClientOperation, HistoryReader } from './history-reader.js'
import { isRead, isTransactional, observes } from './signatures.js'
import { exposedKeys, groupBy, isOk, lastFailures, type Stream, streamsOf, succeededAfter } from './streams.js'

/** A stream is stuck after this many failures in a row. Fewer can be a coincidence, such as conflicts between transactions. */
const failuresMin = 3
/**
 * A key or process counts as abandoned, and not as stuck, if its last operation ended in this first share of the lines after the faults.
 */
const abandonedShare = 0.75
const never = Number.POSITIVE_INFINITY

/** The line in which the run's last wait ended: the observation period, or else the wait for the cluster to recover. */
const lastWaitLine = (history: HistoryReader): number | undefined => (history.marked('observed') ?? history.marked('settled'))?.line
/** Names the run's last wait for a message, as in "after the last fault". */
const lastWait = (history: HistoryReader): string => (history.marked('observed') ? 'the observation period' : 'the last fault')
const timeoutAfter = ({ marks }: HistoryReader, line: number) => marks.find((mark) => mark.f === 'timeout' && mark.line > line)

/** Returns a failure if the client did not recover, and the obligations that a pass must meet. */
export function evidenceOf(history: HistoryReader): { failures: Problem[]; obligations: Obligation[] } {
  // A pod can go on serving for a while after it was killed, and data can be lost later still. So only what follows the waits counts.
  const line = lastWaitLine(history) ?? history.lastFaultLine
  const activity = [...duringFaults(history), ...hungOperations(history)]
  const recovery = history.lastFaultLine > 0 ? [...readBack(history, line), writesAgain(history, line)] : withoutFaults(history)
  const stuck = stuckStreams(history, line)
  if (stuck.length === 0) return { failures: [], obligations: [...activity, ...recovery] }

  // A stuck client is a failure only if the run waited the full time for it and knows no other cause. Otherwise the result is inconclusive.
  const problem = problemWith({ kind: 'client' }, 'did not recover', some(stuck.map(describeStuck), '; '))
  const timeout = timeoutAfter(history, line)
  const otherCause = timeout?.value
  if (timeout && !otherCause) return { failures: [problem], obligations: activity }
  const message = otherCause ? `${problem.message} (${otherCause})` : problem.message
  return { failures: [], obligations: [unmeasured(message), ...activity, ...recovery] }
}

function describeStuck(stream: Stream): string {
  const failures = lastFailures(stream)
  return `none of the last ${failures.length} ${stream.name} succeeded, from line ${failures[0]?.call} on`
}

/**
 * Returns the streams that were still failing at the end: all reads or all writes, or else single keys and processes. `line` is where the
 * client should have recovered, or 0 in a history without faults.
 */
function stuckStreams(history: HistoryReader, line: number): Stream[] {
  const hasFaults = line > 0
  const { kinds, keys, processes } = streamsOf(history, hasFaults ? line : never)
  const keepsFailing = (stream: Stream): boolean => failuresInARow(stream, line) >= failuresMin
  if (kinds.some(keepsFailing)) return kinds.filter(keepsFailing)
  const lastLine = timeoutAfter(history, line)?.line ?? history.lines.length
  const abandonedUpTo = line + abandonedShare * (lastLine - line)
  const isInUse = ({ operations }: Stream): boolean => (operations.at(-1)?.end ?? never) > abandonedUpTo
  const suspects = hasFaults ? [...keys, ...processes].filter(({ operations }) => !succeededAfter(operations, line)) : keys
  return suspects.filter((stream) => keepsFailing(stream) && isInUse(stream))
}

/** Counts the consecutive failures at the end of a stream, after `line`. Overlapping failures, as when the client stops, count as one. */
function failuresInARow(stream: Stream, line: number): number {
  let failures = 0
  let previousEnd = 0
  for (const { call, end = 0 } of lastFailures(stream)) {
    if (end > line && call > previousEnd) {
      failures++
      previousEnd = end
    }
  }
  return failures
}

/** Requires that some operation ran during the faults, and notes each step during which none succeeded. */
function duringFaults(history: HistoryReader): Obligation[] {
  const from = history.marked('start')?.line
  if (from === undefined) return []
  const to = history.marked('healed')?.line ?? never
  const overlapping = history.operations.filter(({ call, end = never }) => call < to && end > from)
  return [
    { measured: overlapping.length, unmet: 'no operation ran during the faults' },
    ...stepsWithoutSuccess(history).map((step) => outOfScope(`the time of step "${step}", in which no operation succeeded`)),
  ]
}

/** Returns the names of the plan's steps that had lasting faults, but no successful operation that ran entirely during one of them. */
function stepsWithoutSuccess({ operations, marks }: HistoryReader): (string | undefined)[] {
  const stopLines = new Map(marks.filter(({ f }) => f === 'stop').map(({ id, line }) => [id, line]))
  const faults = marks.filter(({ f, id }) => f === 'start' && stopLines.has(id))
  const hasSuccessBetween = indexSuccesses(operations)
  const servedFaults = faults.filter(({ id, line }) => hasSuccessBetween(line, stopLines.get(id) as number))
  const servedSteps = new Set(servedFaults.map(({ value }) => value))
  return faults.map(({ value }) => value).filter((step) => !servedSteps.has(step))
}

/** Returns a function that tells, in logarithmic time, whether a successful operation ran entirely between two lines. */
function indexSuccesses(operations: readonly ClientOperation[]): (from: number, to: number) => boolean {
  const successes = operations.filter(isOk)
  // earliestEnds[i] is the earliest end among successes[i] and the successes that were called after it.
  const earliestEnds: number[] = []
  for (const { end = never } of successes.toReversed()) earliestEnds.push(Math.min(end, earliestEnds.at(-1) ?? never))
  earliestEnds.reverse()
  return (from, to) => {
    const firstCalled = bisect(0, successes.length, (index) => (successes[index] as ClientOperation).call > from)
    return (earliestEnds[firstCalled] ?? never) < to
  }
}

/** Requires that every operation that was called before the end of the last wait has completed. */
function hungOperations(history: HistoryReader): Obligation[] {
  const settled = lastWaitLine(history) ?? 0
  const hung = history.operations.find(({ call, end }) => call < settled && end === undefined)
  return hung ? [unmeasured(`the ${hung.input.f} of process ${show(hung.client)} in line ${hung.call} never completed`)] : []
}

/** Requires that every key whose data a fault could have destroyed was read after `line`. */
function readBack(history: HistoryReader, line: number): Obligation[] {
  if (isTransactional(history.model)) return []
  const verb = history.model === 'queue' ? 'drain' : 'read'
  const { all, unread } = exposedKeys(history, line)
  if (all.length === 0) return [unmeasured('no write succeeded before the last fault ended')]
  const isUnnamed = unread.every((key) => key === '')
  const which = isUnnamed ? 'its data' : `${unread.length} of ${count(all.length, 'key')} (${some(unread.map(show))})`
  const overwritten = overwrittenKeys(history, new Set(all))
  return [
    {
      measured: all.length - unread.length,
      needed: all.length,
      met: `read ${all.length === 1 ? 'its data' : `all ${all.length} keys`} after the last fault`,
      unmet: `did not ${verb} ${which} after ${lastWait(history)}; a client must ${verb} every key once its stdin is closed`,
    },
    ...(overwritten > 0
      ? [outOfScope(`whether ${overwritten} of ${count(all.length, 'key')} survived the last fault: overwritten before the next read`)]
      : []),
  ]
}

/** Counts the keys that were overwritten after the last fault before anything read them, which would hide a loss. */
function overwrittenKeys({ model, operations, lastFaultLine }: HistoryReader, keys: ReadonlySet<string>): number {
  const later = operations.filter((one) => isOk(one) && one.call > lastFaultLine && keys.has(one.input.key))
  const decisive = later.filter((one) => observes(model, one) || one.input.f === 'write' || one.input.f === 'put')
  return groupBy(decisive, ({ input }) => input.key).filter(({ operations: [first] }) => first && !observes(model, first)).length
}

/** Requires that a write succeeded after `line`. */
function writesAgain(history: HistoryReader, line: number): Obligation {
  const { model, operations } = history
  const writes = operations.filter(({ input }) => !isRead(model, input))
  const measured = writes.filter((write) => isOk(write) && write.call > line).length
  // A client may write its data once and then only read it. One that gave up after an error has not recovered.
  const optional = writes.at(-1)?.outcome === 'ok'
  const unmet = optional ? `writes after ${lastWait(history)}: it tried none` : `no write succeeded after ${lastWait(history)}`
  return { measured, optional, met: `${count(measured, 'write')} succeeded after ${lastWait(history)}`, unmet }
}

/** For a history that does not show when its faults were: requires that the last completed read succeeded. */
function withoutFaults({ model, operations, marks }: HistoryReader): Obligation[] {
  const last = operations.findLast(({ input, end }) => isRead(model, input) && end !== undefined)
  return [
    ...(last && !isOk(last) ? [unmeasured(`the last read, in line ${last.call}, did not succeed`)] : []),
    ...(marks.length === 0 ? [outOfScope('recovery from faults: the history has no lines of the process "nemesis"')] : []),
  ]
}
