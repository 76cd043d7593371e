/** Keeps copying one container's log, across its restarts and failed requests. */

import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { ContainerStatus, Pod } from '../../api/types/core-v1.js'
import { createBackoff } from '../../client/backoff.js'
import { type Container, type CopyParts, copyLog } from './copy.js'

export interface TailParts extends CopyParts {
  isSimulated(node: string): boolean
}

/** How long an open log is still read after its pod is deleted. */
const drainMs = 60_000
/** Shorter failures are normal while a kubelet restarts. */
const quietFailures = 6

export function containerOf({ metadata, spec }: Pod, container: string): Container {
  const { namespace = '', name: pod, uid = '', labels = {} } = metadata
  return { namespace, pod, uid, container, node: spec?.nodeName ?? '', labels }
}

const runOf = ({ containerID, restartCount, state }: ContainerStatus): string =>
  `${containerID} ${restartCount} ${Object.keys(state ?? {})}`

export class ContainerTail {
  readonly #parts: TailParts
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

  #copy(follow: boolean): Promise<void> {
    this.#attempt = new AbortController()
    const isMirror = 'kubernetes.io/config.mirror' in (this.#pod.metadata.annotations ?? {})
    return copyLog(this.#parts, () => containerOf(this.#pod, this.#status.name), { follow, isMirror, attempt: this.#attempt })
  }
}
