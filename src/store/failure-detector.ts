/**
 * Distinguishes a slow replica from one that is alive but unresponsive: hung, paused or partitioned. If requests are pending and nothing
 * has been heard for a while, the detector sends a probe, which a healthy replica answers immediately. If the probe times out, all pending
 * requests are abandoned so that they can go to another replica.
 *
 * An abandoned request rejects with code 'DeadlineExceeded', and its outcome is unknown. Requests to a replica that answers probes are
 * never abandoned.
 */
import { type Clock, sleep } from '../base/clock.js'
import { CodedError } from '../base/errors.js'

export interface FailureDetector {
  /** Settles like `response`, but rejects with code 'DeadlineExceeded' if the replica becomes unresponsive. */
  guard<T>(response: Promise<T>): Promise<T>
  /** Does the same for each item of a stream. */
  guardStream<T>(stream: AsyncIterable<T>): AsyncGenerator<T, void, void>
  /** Rejects the pending reads of streams in the same way. */
  abandonStreams(): void
}

/** The silence after which a probe is sent. Watches report progress every second, so a healthy replica is seldom probed. */
const quietMs = 1_500
/** The bounds of the probe timeout. It is twice the last probe's latency, to adapt to a busy machine. */
const probeTimeoutMsMin = 1_000
const probeTimeoutMsMax = 8_000
/** A grace period after a timeout, to read responses that arrived while this actor was itself blocked. */
const graceMs = 50

/** `probe` sends a status request to the replica. It may be slow or reject. */
export function createFailureDetector(
  { name, clock }: { readonly name: string; readonly clock: Clock },
  probe: () => Promise<unknown>,
): FailureDetector {
  const waiting = new Map<(error: CodedError) => void, 'call' | 'stream'>()
  let heardAt = 0
  let probeTimeoutMs = probeTimeoutMsMin
  let isChecking = false

  const heard = (): void => {
    heardAt = clock.monotonic()
  }

  function checkAfter(delayMs: number): void {
    isChecking = true
    clock.after(delayMs, () => {
      isChecking = false
      if (waiting.size === 0) return
      const quiet = clock.monotonic() - heardAt
      // Round up: a smaller remainder could be lost to the clock's precision, and time would not advance.
      if (quiet < quietMs) return checkAfter(Math.ceil(quietMs - quiet))
      isChecking = true
      void sendProbe().then(() => checkAfter(quietMs))
    })
  }

  async function sendProbe(): Promise<void> {
    const before = heardAt
    const sentAt = clock.monotonic()
    const response = probe().then(() => {
      heard()
      probeTimeoutMs = Math.min(probeTimeoutMsMax, Math.max(probeTimeoutMsMin, 2 * (heardAt - sentAt)))
    })
    // A failed probe needs no action, because the kernel already fails the calls to a dead or unreachable actor.
    const settled = response.then(
      () => true,
      () => true,
    )
    if (await Promise.race([settled, sleep(clock, probeTimeoutMs).then(() => false)])) return
    await sleep(clock, graceMs)
    if (heardAt !== before) return
    const silent = new CodedError('DeadlineExceeded', `The request's outcome is unknown: "${name}" is not responding`)
    for (const abandon of [...waiting.keys()]) abandon(silent)
    waiting.clear()
  }

  function guard<T>(response: Promise<T>, kind: 'call' | 'stream' = 'call'): Promise<T> {
    return new Promise((resolve, reject) => {
      // Silence is measured from the first pending request.
      if (waiting.size === 0) heard()
      waiting.set(reject, kind)
      if (!isChecking) checkAfter(quietMs)
      response.then(
        (value) => {
          waiting.delete(reject)
          heard()
          resolve(value)
        },
        (error) => {
          waiting.delete(reject)
          reject(error)
        },
      )
    })
  }

  return {
    guard,
    abandonStreams() {
      for (const [abandon, kind] of waiting) {
        if (kind !== 'stream') continue
        waiting.delete(abandon)
        abandon(new CodedError('DeadlineExceeded', `The client has left "${name}"`))
      }
    },
    async *guardStream(stream) {
      const items = stream[Symbol.asyncIterator]()
      try {
        for (let next = await guard(items.next(), 'stream'); !next.done; next = await guard(items.next(), 'stream')) yield next.value
      } finally {
        await items.return?.()
      }
    },
  }
}
