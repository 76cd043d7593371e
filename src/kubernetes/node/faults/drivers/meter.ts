/** Collects the hits of one fault in one pod, and records why it was not in force. */
import { messageOf } from '../../../../base/errors.js'
import type { EarlyEnd, EffectReport } from '../../../../base/pod-effects.js'

export class FaultMeter {
  /** Fractional only under netem: see affectedShare(). */
  hits = 0
  detail: string | undefined
  interruption: string | undefined
  readonly #sources: (() => Promise<unknown>)[] = []
  #ended: { readonly end: EarlyEnd; readonly atMs: number } | undefined
  #isFinished = false

  /** For hits that the kernel or another process counts. `collect` adds the new ones to `hits`. */
  addSource(collect: () => Promise<unknown>): void {
    this.#sources.push(collect)
  }

  /** Only the first end counts, and none that the healing causes. */
  end(end: EarlyEnd): void {
    if (!this.#isFinished) this.#ended ??= { end, atMs: performance.now() }
  }

  /** A source that fails now is read again by finish(). */
  async collect(): Promise<void> {
    await Promise.allSettled(this.#sources.map((collect) => collect()))
  }

  /** Reads the sources for the last time. Call it before they are removed. */
  async finish(): Promise<void> {
    this.#isFinished = true
    for (const result of await Promise.allSettled(this.#sources.splice(0).map((collect) => collect())))
      if (result.status === 'rejected') this.interruption ??= `cannot read its hit count: ${messageOf(result.reason)}`
  }

  report(): EffectReport {
    const ended = this.#ended && { ...this.#ended.end, agoMs: performance.now() - this.#ended.atMs }
    return { hits: Math.floor(this.hits), detail: this.detail, ended, interruption: this.interruption }
  }
}
