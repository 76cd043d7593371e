/** Decides how long a client keeps running after the cluster has recovered: while it fails, or may yet show what evidence.ts needs. */
import type { HistoryReader } from '../../checks/histories/history-reader.js'
import { isRead } from '../../checks/histories/signatures.js'
import { exposedKeys, lastFailures, type Stream, streamsOf, succeededAfter } from '../../checks/histories/streams.js'

/** A stream has been given up once it is silent for this many times the longest pause of any stream. */
const pauses = 3
const silenceMsMin = 2_000

export class RecoveryWait {
  readonly #history: HistoryReader
  readonly #line: number
  /** Reads often stop while writes fail, so silence counts only from this line. */
  #failingUntil: number

  /** `line` marks the cluster's recovery. */
  constructor(history: HistoryReader, line: number) {
    this.#history = history
    this.#line = line
    this.#failingUntil = line
  }

  isOver(): boolean {
    const [history, line] = [this.#history, this.#line]
    const { kinds, keys, processes } = streamsOf(history, line)
    if (this.#isWaitingForSuccess() || kinds.some((stream) => lastFailures(stream).length > 0)) {
      this.#failingUntil = history.lines.length
      return false
    }
    const streams = [...kinds, ...keys, ...processes]
    const silenceMs = streams.reduce((most, stream) => Math.max(most, pauses * this.#longestPauseMs(stream)), silenceMsMin)
    const isRecent = (last: number): boolean =>
      history.timeOf(history.lines.length) - history.timeOf(Math.max(last, this.#failingUntil)) < silenceMs
    // A client that has not read so far does it when its stdin is closed.
    if (kinds.some(({ name }) => name === 'reads') && isRecent(line) && exposedKeys(history, line).unread.length > 0) return false
    return streams.every(({ operations }) => succeededAfter(operations, line) || !isRecent(operations.at(-1)?.end ?? history.lines.length))
  }

  /** The client is silent, an operation hangs, or no write has got through, which includes a `cas` that is always rejected. */
  #isWaitingForSuccess(): boolean {
    const { model, operations } = this.#history
    const writes = operations.filter(({ input }) => !isRead(model, input))
    return (
      !succeededAfter(operations, this.#line) ||
      operations.some(({ call, end }) => call < this.#line && end === undefined) ||
      (writes.at(-1)?.outcome !== 'ok' && !succeededAfter(writes, this.#line))
    )
  }

  #longestPauseMs({ operations }: Stream): number {
    const times = operations.map(({ call }) => this.#history.timeOf(call))
    return times.reduce((longest, time, i) => Math.max(longest, time - (times[i - 1] ?? time)), 0)
  }
}
