/** Progress of pulls and imports: a bar for each active layer on a terminal, and a line for each finished step elsewhere. */

import { basename } from 'node:path'
import colors from 'picocolors'
import type { ImageProgress } from '../kubernetes/images/types.js'
import { megabytes } from './output.js'
import { progressBar } from './progress.js'

const verbs: Readonly<Record<ImageProgress['phase'], readonly [active: string, done: string]>> = {
  download: ['Downloading', 'Downloaded'],
  read: ['Reading', 'Read'],
  verify: ['Verifying', 'Verified'],
  unpack: ['Unpacking', 'Unpacked'],
}
const barWidth = 24
const redrawMs = 80

/** The first 12 digits of a digest. */
export const shortId = (text: string): string => text.replace(/^sha\d+:(\w{12})\w+$/, '$1')

function barOf({ phase, item, bytes, total }: ImageProgress): string {
  const label = `${verbs[phase][0].padEnd(11)} ${shortId(basename(item))}`
  if (total === 0) return `${label} ${megabytes(bytes)}`
  return `${label} ${progressBar(bytes / total, barWidth)} ${megabytes(bytes)} / ${megabytes(total)}`
}

export class ImageProgressView {
  readonly #stream: NodeJS.WriteStream
  readonly #active = new Map<string, ImageProgress>()
  #linesDrawn = 0
  #drawnAt = Number.NEGATIVE_INFINITY

  constructor(stream: NodeJS.WriteStream) {
    this.#stream = stream
  }

  show(progress: ImageProgress): void {
    const { phase, item, bytes, total } = progress
    // An archive has been read to its end once its layers are verified; a pipe gives no other sign.
    for (const [key, other] of this.#active) if (other.phase !== phase) this.#active.delete(key)
    if (total > 0 && bytes >= total) {
      this.#active.delete(item)
      this.#draw(`${verbs[phase][1].padEnd(11)} ${shortId(basename(item))} ${megabytes(total)}\n`)
    } else if (this.#stream.isTTY) {
      this.#active.set(item, progress)
      if (performance.now() - this.#drawnAt >= redrawMs) this.#draw('')
    }
  }

  /** Erases the bars. */
  end(): void {
    this.#active.clear()
    this.#draw('')
  }

  #draw(finished: string): void {
    const erase = this.#linesDrawn > 0 ? `\x1b[${this.#linesDrawn}F\x1b[J` : ''
    const bars = [...this.#active.values()].map((one) => `${colors.cyan(barOf(one).slice(0, (this.#stream.columns || 80) - 1))}\n`)
    this.#stream.write(erase + finished + bars.join(''))
    this.#linesDrawn = bars.length
    this.#drawnAt = performance.now()
  }
}
