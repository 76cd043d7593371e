/** Keeps the first and the last lines of a log. The first often tell how a program recovered, and the last how it ended. */

const headCharsMax = 16_000
const tailCharsMax = 48_000
const lineCharsMax = 2_000
/** A line is kept longer than it is shown, so that a secret is still whole when it is masked. */
const keptCharsMax = 16_000

export class LogExcerpt {
  readonly #head: string[] = []
  readonly #tail: string[] = []
  #headChars = 0
  #tailChars = 0
  #dropped = 0
  /** The time of the last line, and how many lines have it. */
  #last = { time: '', lines: 0 }

  /** Reads a log with timestamps. It may overlap with the one that was read before. */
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
    if (this.#headChars <= headCharsMax) return void this.#head.push(line)
    this.#tail.push(line)
    for (this.#tailChars += line.length; this.#tailChars > tailCharsMax; this.#dropped++) this.#tailChars -= this.#tail.shift()?.length ?? 0
  }
}

/** Also replaces control characters, which a terminal would obey. */
export const shortLine = (line: string): string =>
  (line.length > lineCharsMax ? `${line.slice(0, lineCharsMax)}...` : line).replace(/\p{Cc}/gu, ' ')
