/** Keeps the first and the last lines of a log. The first often show how a program recovered, and the last how it ended. */

const headCharsMax = 16_000
const tailCharsMax = 48_000
const lineCharsMax = 2_000
/** Lines are stored up to this length, and cut to `lineCharsMax` only after masking, so that a cut does not hide a secret from the mask. */
const keptCharsMax = 16_000

export class LogExcerpt {
  readonly #head: string[] = []
  readonly #tail: string[] = []
  #headChars = 0
  #tailChars = 0
  #dropped = 0
  /** The timestamp of the last line, and how many lines have that timestamp. The next read() uses this to skip lines that it has seen. */
  #last = { time: '', lines: 0 }

  /** Reads a log whose lines begin with timestamps. Lines that an earlier call has already read are skipped. */
  async read(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const known = { ...this.#last }
    const take = (line: string): void => {
      const time = line.slice(0, line.indexOf(' '))
      if (time < known.time || (time === known.time && known.lines-- > 0)) return
      this.#last = { time, lines: time === this.#last.time ? this.#last.lines + 1 : 1 }
      this.#add(line.slice(0, keptCharsMax))
    }
    const decoder = new TextDecoder()
    let rest = ''
    for await (const chunk of chunks) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
      rest = (lines.pop() ?? '').slice(0, keptCharsMax)
      for (const line of lines) take(line)
    }
    if (rest) take(rest)
  }

  lines(mask: (text: string) => string): string[] {
    const gap = this.#dropped > 0 ? [`(${this.#dropped} lines were left out)`] : []
    return [...this.#head, ...gap, ...this.#tail].map((line) => shortLine(mask(line)))
  }

  #add(line: string): void {
    this.#headChars += line.length
    if (this.#headChars <= headCharsMax) {
      this.#head.push(line)
      return
    }
    this.#tail.push(line)
    for (this.#tailChars += line.length; this.#tailChars > tailCharsMax; this.#dropped++) this.#tailChars -= this.#tail.shift()?.length ?? 0
  }
}

/** Truncates a long line, and replaces control characters, which a terminal would interpret, with spaces. */
export const shortLine = (line: string): string =>
  (line.length > lineCharsMax ? `${line.slice(0, lineCharsMax)}...` : line).replace(/\p{Cc}/gu, ' ')
