/** Splits a pods/log response with timestamps into lines. The result does not depend on where chunks end. */
import type { Cursor, Line } from './log-store.js'
import { lineLengthMax } from './protocol.js'

const timestampPattern = /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)(?= )/

/** containerd writes local time, and leaves out trailing zeros. Date.parse() keeps only milliseconds. */
function isEarlier(a: string, b: string): boolean {
  const fraction = (timestamp: string): number => Number(/\.\d+/.exec(timestamp)?.[0] ?? 0)
  return (Date.parse(a) - Date.parse(b) || fraction(a) - fraction(b)) < 0
}

export class LineReader {
  readonly #decoder = new TextDecoder()
  readonly #isOrdered: boolean
  #skipThrough: Cursor | undefined
  #last: Cursor = ['', 0]
  #pending = ''
  #isMidLine = false

  /** Lines up to and including `cursor` are skipped. If the log is ordered by time, that line need not be in it. */
  constructor(cursor: Cursor | undefined, { isOrdered = true } = {}) {
    this.#skipThrough = cursor
    this.#isOrdered = isOrdered
  }

  /** The cursor, until the reader has passed it. */
  get awaited(): Cursor | undefined {
    return this.#skipThrough
  }

  /** A line that is too long becomes several with the same timestamp. */
  feed(chunk: Uint8Array): Line[] {
    const text = this.#pending + this.#decoder.decode(chunk, { stream: true })
    const lines: Line[] = []
    let at = 0
    for (;;) {
      const newline = text.indexOf('\n', at)
      const isCut = (newline < 0 ? text.length : newline) - at > lineLengthMax
      if (!isCut && newline < 0) break
      const end = isCut ? at + lineLengthMax : newline
      lines.push(...this.#lineOf(text.slice(at, end)))
      this.#isMidLine = isCut
      at = isCut ? end : end + 1
    }
    this.#pending = text.slice(at)
    return lines
  }

  /** The last line, if it has no newline. */
  end(): Line[] {
    return this.#pending ? this.#lineOf(this.#pending) : []
  }

  #lineOf(text: string): Line[] {
    const timestamp = this.#isMidLine ? this.#last[0] : timestampPattern.exec(text)?.[0]
    // An upstream kubelet reports some errors as a line without a timestamp.
    if (!timestamp) return []
    const ordinal = timestamp === this.#last[0] ? this.#last[1] + 1 : 0
    this.#last = [timestamp, ordinal]
    const skip = this.#skipThrough
    if (skip && !this.#isOrdered) {
      if (timestamp === skip[0] && ordinal === skip[1]) this.#skipThrough = undefined
      return []
    }
    if (skip && (isEarlier(timestamp, skip[0]) || (timestamp === skip[0] && ordinal <= skip[1]))) return []
    this.#skipThrough = undefined
    return [[timestamp, ordinal, this.#isMidLine ? text : text.slice(timestamp.length + 1)]]
  }
}
