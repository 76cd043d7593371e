/**
 * What a history must show besides linearizability: the client was active during the faults, recovered, and read its data back. It uses
 * only the history and its marks, so a saved history gets the verdict of its run.
 */
import { type Obligation, outOfScope, type Problem, problemWith, unmeasured } from '../../base/obligations.js'
import { count, show, some } from '../report/parts.js'
import type { HistoryReader } from './history-reader.js'
import { isRead, isTransactional, observes } from './signatures.js'
import { exposedKeys, groupBy, isOk, lastFailures, type Stream, streamsOf, succeededAfter } from './streams.js'

/** Fewer failures in a row can be chance, such as conflicts between transactions. */
const failuresMin = 3
const never = Number.POSITIVE_INFINITY

const lastWaitLine = (history: HistoryReader): number | undefined => (history.marked('observed') ?? history.marked('settled'))?.line
const lastWait = (history: HistoryReader): string => (history.marked('observed') ? 'the observation period' : 'the last fault')
const timeoutAfter = ({ marks }: HistoryReader, line: number) => marks.find((mark) => mark.f === 'timeout' && mark.line > line)

export function evidenceOf(history: HistoryReader): { failures: Problem[]; obligations: Obligation[] } {
  // A pod can go on serving for a while after it was killed, and data can be lost later still. So only what follows the waits counts.
  const line = lastWaitLine(history) ?? history.lastFaultLine
  const stuck = stuckStreams(history, line).map((stream) => {
    const failures = lastFailures(stream)
    return `none of the last ${failures.length} ${stream.name} succeeded, from line ${failures[0]?.call} on`
  })
  const unrecovered = stuck.length > 0 ? [problemWith({ kind: 'client' }, 'did not recover', some(stuck, '; '))] : []
  const timeout = timeoutAfter(history, line)
  const excuse = timeout?.value ? ` (${timeout.value})` : ''
  const isFailure = timeout !== undefined && !excuse
  const recovery = history.lastFaultLine > 0 ? [...readBack(history, line), writesAgain(history, line)] : withoutFaults(history)
  return {
    failures: isFailure ? unrecovered : [],
    obligations: [
      ...(isFailure ? [] : unrecovered.map(({ message }) => unmeasured(message + excuse))),
      ...duringFaults(history),
      ...hungOperations(history),
      ...(isFailure && stuck.length > 0 ? [] : recovery),
    ],
  }
}

/** The streams that were still failing at the end. */
function stuckStreams(history: HistoryReader, line: number): Stream[] {
  const { kinds, keys, processes } = streamsOf(history, line || never)
  const keepsFailing = (stream: Stream): boolean => {
    let [inARow, lastEnd] = [0, 0]
    // Operations that fail together, as when the client stops, count as one.
    for (const { call, end = 0 } of lastFailures(stream)) if (end > line && call > lastEnd) [inARow, lastEnd] = [inARow + 1, end]
    return inARow >= failuresMin
  }
  if (kinds.some(keepsFailing)) return kinds.filter(keepsFailing)
  const lastQuarter = line + 0.75 * ((timeoutAfter(history, line)?.line ?? history.lines.length) - line)
  const isInUse = ({ operations }: Stream): boolean => (operations.at(-1)?.end ?? never) > lastQuarter
  const parts = line > 0 ? [...keys, ...processes].filter(({ operations }) => !succeededAfter(operations, line)) : keys
  return parts.filter((stream) => keepsFailing(stream) && isInUse(stream))
}

function duringFaults(history: HistoryReader): Obligation[] {
  const { operations, marks } = history
  const [from, to = never] = [history.marked('start')?.line, history.marked('healed')?.line]
  if (from === undefined) return []
  const successes = operations.filter(isOk)
  const stops = new Map(marks.filter(({ f }) => f === 'stop').map(({ id, line }) => [id, line]))
  const lasting = marks.filter(({ f, id }) => f === 'start' && stops.has(id))
  const served = lasting.filter(({ id, line }) => successes.some(({ call, end = 0 }) => call > line && end < (stops.get(id) ?? 0)))
  const unserved = lasting.filter(({ value }) => !served.some((other) => other.value === value))
  return [
    { measured: operations.filter(({ call, end = never }) => call < to && end > from).length, unmet: 'no operation ran during the faults' },
    ...unserved.map(({ value }) => outOfScope(`the time of step "${value}", in which no operation succeeded`)),
  ]
}

function hungOperations(history: HistoryReader): Obligation[] {
  const settled = lastWaitLine(history) ?? 0
  const hung = history.operations.find(({ call, end }) => call < settled && end === undefined)
  return hung ? [unmeasured(`the ${hung.input.f} of process ${show(hung.client)} in line ${hung.call} never completed`)] : []
}

function readBack(history: HistoryReader, line: number): Obligation[] {
  if (isTransactional(history.model)) return []
  const verb = history.model === 'queue' ? 'drain' : 'read'
  const { all, unread } = exposedKeys(history, line)
  if (all.length === 0) return [unmeasured('no write succeeded before the last fault ended')]
  const which = unread.join('') === '' ? 'its data' : `${unread.length} of ${count(all.length, 'key')} (${some(unread.map(show))})`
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

function overwrittenKeys({ model, operations, lastFaultLine }: HistoryReader, keys: ReadonlySet<string>): number {
  const later = operations.filter((one) => isOk(one) && one.call > lastFaultLine && keys.has(one.input.key))
  const decisive = later.filter((one) => observes(model, one) || one.input.f === 'write' || one.input.f === 'put')
  return groupBy(decisive, ({ input }) => input.key).filter(({ operations: [first] }) => first && !observes(model, first)).length
}

function writesAgain(history: HistoryReader, line: number): Obligation {
  const { model, operations } = history
  const writes = operations.filter(({ input }) => !isRead(model, input))
  const measured = writes.filter((write) => isOk(write) && write.call > line).length
  // A client may write its data once and then only read it. One that gave up after an error has not recovered.
  const optional = writes.at(-1)?.outcome === 'ok'
  const unmet = optional ? `writes after ${lastWait(history)}: it tried none` : `no write succeeded after ${lastWait(history)}`
  return { measured, optional, met: `${count(measured, 'write')} succeeded after ${lastWait(history)}`, unmet }
}

/** A history that does not show when its faults were must at least end with a successful read. */
function withoutFaults({ model, operations, marks }: HistoryReader): Obligation[] {
  const last = operations.findLast(({ input, end }) => isRead(model, input) && end !== undefined)
  return [
    ...(last && !isOk(last) ? [unmeasured(`the last read, in line ${last.call}, did not succeed`)] : []),
    ...(marks.length === 0 ? [outOfScope('recovery from faults: the history has no lines of the process "nemesis"')] : []),
  ]
}
