/** Copies one container's log, across its restarts, from the API's pods/log to the store. */
import { formatTime } from '../../api/meta/time.js'
import type { ContainerStatus, Pod } from '../../api/types/core-v1.js'
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { createBackoff } from '../../client/backoff.js'
import { pathOf, pods } from '../../client/resources.js'
import type { Transport } from '../../client/transport.js'
import type { Context } from '../../kernel/context.js'
import type { Limiter } from '../framework/limiter.js'
import { LineReader } from './line-reader.js'
import type { Line, LogStore } from './log-store.js'

export interface TailParts {
  readonly context: Context
  readonly transport: Transport
  readonly store: LogStore
  /** Limits the requests that are being opened. */
  readonly limit: Limiter
  isSimulated(node: string): boolean
}

/** How long an open log is still read after its pod is deleted. */
const drainMs = 60_000
/** Shorter failures are normal while a kubelet restarts. */
const quietFailures = 6

export const streamOf = (pod: Pod, container: string): string => `pod/${pod.metadata.uid}/${container}`
const runOf = ({ containerID, restartCount, state }: ContainerStatus): string =>
  `${containerID} ${restartCount} ${Object.keys(state ?? {})}`

export class ContainerTail {
  readonly #parts: TailParts
  readonly #stream: string
  #pod: Pod
  #status: ContainerStatus
  /** The state of the container in which its log was last read to the end. */
  #collected = ''
  #isEnded = false
  #copying: Promise<void> | undefined
  /** Ends the current requests or retry delay. */
  #attempt = new AbortController()
  #isWaiting = false

  constructor(parts: TailParts, pod: Pod, status: ContainerStatus) {
    this.#parts = parts
    this.#pod = pod
    this.#status = status
    this.#stream = streamOf(pod, status.name)
  }

  update(pod: Pod, status: ContainerStatus): void {
    if (this.#isWaiting && runOf(status) !== runOf(this.#status)) this.#attempt.abort()
    this.#pod = pod
    this.#status = status
    if (this.#copying || this.#collected === runOf(status)) return
    this.#copying = this.#copyUntilCurrent()
  }

  /** Opens no more requests. With `drain`, the open one is read to its end. */
  async end(drain: boolean): Promise<void> {
    this.#isEnded = true
    const timer = this.#parts.context.clock.after(drain && !this.#isWaiting ? drainMs : 0, () => this.#attempt.abort())
    await this.#copying
    timer.cancel()
  }

  async #copyUntilCurrent(): Promise<void> {
    const { clock, random, log, signal } = this.#parts.context
    const backoff = createBackoff(random, { firstMs: 50, maxMs: 10_000 })
    const isDue = (): boolean => !this.#isEnded && !signal.aborted && this.#collected !== runOf(this.#status)
    let failures = 0
    do {
      const status = this.#status
      const startedAt = clock.monotonic()
      // A simulated container writes only when it starts.
      const follow = Boolean(status.state?.running) && !this.#parts.isSimulated(this.#pod.spec?.nodeName ?? '')
      try {
        await this.#copy(follow)
        if (!follow) this.#collected = runOf(status)
        failures = 0
      } catch (error) {
        if (++failures === quietFailures)
          log.warn('Cannot collect a log; retrying', { pod: this.#pod.metadata.name, container: status.name, error: messageOf(error) })
      }
      if (clock.monotonic() - startedAt > 1_000) backoff.reset()
      if (isDue() && runOf(status) === runOf(this.#status)) await this.#wait(backoff.next())
    } while (isDue())
    this.#copying = undefined
  }

  async #wait(ms: number): Promise<void> {
    this.#attempt = new AbortController()
    this.#isWaiting = true
    await sleep(this.#parts.context.clock, ms, this.#attempt.signal).catch(() => {})
    this.#isWaiting = false
  }

  /** The current run is opened first and read last, so a restart between the two requests cannot skip a run. */
  async #copy(follow: boolean): Promise<void> {
    this.#attempt = new AbortController()
    try {
      const [current, previous] = await this.#parts.limit(
        async () => [await this.#open({ follow: String(follow) }), await this.#open({ previous: 'true' })] as const,
      )
      if (current.status !== 200) throw new Error(`HTTP status ${current.status}`)
      // 400: there is no previous run. 404: the pod has just been deleted.
      if (![200, 400, 404].includes(previous.status)) throw new Error(`HTTP status ${previous.status}`)
      if (previous.status === 200) await this.#store(previous.chunks)
      else for await (const _ of previous.chunks);
      await this.#store(current.chunks)
    } finally {
      this.#attempt.abort()
    }
  }

  #open(options: Readonly<Record<string, string>>): ReturnType<Transport['open']> {
    const { namespace, name } = this.#pod.metadata
    const cursor = this.#parts.store.cursors.get(this.#stream)
    // With a sinceTime, Troupe's kubelet includes rotated files.
    const sinceTime = formatTime(cursor ? Date.parse(cursor[0]) : 0)
    const query = new URLSearchParams({ container: this.#status.name, timestamps: 'true', sinceTime, ...options })
    return this.#parts.transport.open(
      { method: 'GET', path: `${pathOf(pods, namespace, name, 'log')}?${query}` },
      { signal: this.#attempt.signal },
    )
  }

  async #store(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = new LineReader(this.#parts.store.cursors.get(this.#stream))
    for await (const chunk of chunks) await this.#append(reader.feed(chunk))
    await this.#append(reader.end())
  }

  async #append(lines: readonly Line[]): Promise<void> {
    this.#attempt.signal.throwIfAborted()
    if (lines.length === 0) return
    const { namespace = '', name: pod, uid = '', labels = {} } = this.#pod.metadata
    const origin = {
      source: 'pod',
      namespace,
      pod,
      uid,
      container: this.#status.name,
      node: this.#pod.spec?.nodeName ?? '',
      labels,
    } as const
    await this.#parts.store.append({ stream: this.#stream, origin, lines })
  }
}
