/** Decides how long a client keeps running after the cluster has recovered: while it fails, or may yet show what evidence.ts needs. */
import type { HistoryReader } from '../verdicts/histories/history-reader.js'
import { isRead } from '../verdicts/histories/signatures.js'
import { exposedKeys, lastFailures, type Stream, streamsOf, succeededAfter } from '../verdicts/histories/streams.js'

/** The client has abandoned a stream that is silent for this many times the longest pause of any stream, and at least `silenceMsMin`. */
const silenceFactor = 3
const silenceMsMin = 2_000

export class RecoveryWait {
  readonly #history: HistoryReader
  readonly #line: number
  /** The last line at which the client was seen failing. Reads often stop while writes fail, so silence counts only from there. */
  #failingUntil: number

  /** `line` marks the cluster's recovery. */
  constructor(history: HistoryReader, line: number) {
    this.#history = history
    this.#line = line
    this.#failingUntil = line
  }

  /** Whether the client may be stopped: it works again, and each of its streams has succeeded since the recovery or was abandoned. */
  isOver(): boolean {
    const history = this.#history
    const line = this.#line
    const { kinds, keys, processes } = streamsOf(history, line)
    if (this.#isWaitingForSuccess() || kinds.some((stream) => lastFailures(stream).length > 0)) {
      this.#failingUntil = history.lines.length
      return false
    }
    const streams = [...kinds, ...keys, ...processes]
    const longestPauseMs = streams.reduce((longest, stream) => Math.max(longest, this.#longestPauseMs(stream)), 0)
    const silenceMs = Math.max(silenceFactor * longestPauseMs, silenceMsMin)
    // A client that has not read so far does it when its stdin is closed.
    const mayStillRead = kinds.some(({ name }) => name === 'reads') && this.#workingMsSince(line) < silenceMs
    if (mayStillRead && exposedKeys(history, line).unread.length > 0) return false
    const isAbandoned = ({ operations }: Stream): boolean => {
      const lastEnd = operations.at(-1)?.end
      return lastEnd !== undefined && this.#workingMsSince(lastEnd) >= silenceMs
    }
    return streams.every((stream) => succeededAfter(stream.operations, line) || isAbandoned(stream))
  }

  /** For how long the client has printed lines without failing, counted from `line` at the earliest. */
  #workingMsSince(line: number): number {
    const history = this.#history
    return history.timeOf(history.lines.length) - history.timeOf(Math.max(line, this.#failingUntil))
  }

  #isWaitingForSuccess(): boolean {
    const { model, operations } = this.#history
    const writes = operations.filter(({ input }) => !isRead(model, input))
    const hasSucceeded = succeededAfter(operations, this.#line)
    const hasHungOperation = operations.some(({ call, end }) => call < this.#line && end === undefined)
    // This includes a `cas` that is always rejected.
    const areWritesFailing = writes.at(-1)?.outcome !== 'ok' && !succeededAfter(writes, this.#line)
    return !hasSucceeded || hasHungOperation || areWritesFailing
  }

  #longestPauseMs({ operations }: Stream): number {
    const times = operations.map(({ call }) => this.#history.timeOf(call))
    return times.reduce((longest, time, i) => Math.max(longest, time - (times[i - 1] ?? time)), 0)
  }
}
