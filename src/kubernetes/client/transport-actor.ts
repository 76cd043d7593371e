/**
 * The Transport for the cluster's own components, which sends requests to an API server as actor messages. It starts with the actor
 * `first`, and switches only when that is down and another is running. While none is running, requests wait.
 *
 * A request that was not sent is always retried. One that was sent and lost its response is retried only if it is a read. Otherwise it
 * rejects with an unknown outcome, which the caller must resolve.
 */

import { readAll } from '../../base/bytes.js'
import { asWork, sleep } from '../../base/clock.js'
import { CodedError, codeOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { Stream } from '../../kernel/stream.js'
import type { ApiFrame, ApiServerProtocol } from '../apiserver/protocol.js'
import { createBackoff } from './backoff.js'
import { withRequestMetrics } from './request-metrics.js'
import type { ApiRequest, ApiResponse, Transport } from './transport.js'

/** The default request timeout, including any wait for an API server. (client-go and kubectl have no default.) */
const requestTimeoutMsDefault = 32_000
/** The maximum retry delay. The monitor normally cuts it short when a server comes up. */
const retryDelayMsMax = 1_000
const absentDelayMs = 250

export function createActorTransport(context: Context, first = 'apiserver'): Transport {
  const { clock } = context
  let name = first
  const server = () => context.actor<ApiServerProtocol>(name)
  /** Switches to another server if `error` shows that the one that was tried is down. */
  const failOver = (tried: string, error: unknown): void => {
    const code = codeOf(error)
    if (tried !== name || (code !== 'ActorNotRunning' && code !== 'ActorDown')) return
    const others = context.running().filter((one) => one.role === 'apiserver' && one.name !== name)
    name = others[0]?.name ?? name
  }

  async function request(params: ApiRequest, options: { signal?: AbortSignal; timeoutMs?: number } = {}): Promise<ApiResponse> {
    const deadline = clock.monotonic() + (options.timeoutMs ?? requestTimeoutMsDefault)
    const backoff = createBackoff(context.random, { firstMs: 5, maxMs: retryDelayMsMax })
    const signal = options.signal ?? context.signal
    for (;;) {
      signal.throwIfAborted()
      const left = deadline - clock.monotonic()
      const tried = name
      try {
        return await server().call('request', params, { timeoutMs: Math.max(1, left), signal })
      } catch (error) {
        if (codeOf(error) === 'ResponseTooLarge' && params.method === 'GET') return streamed(params, signal, deadline)
        failOver(tried, error)
        // The monitor reports a server that comes up, so there is no need to poll quickly for one.
        const delay = Math.max(backoff.next(), codeOf(error) === 'ActorNotRunning' ? Math.min(absentDelayMs, left / 2) : 0)
        if (!isRetryable(params, codeOf(error)) || clock.monotonic() + delay >= deadline) throw error
        await (tried === name ? serverOrDelay(context, name, delay, signal) : sleep(clock, 1, signal))
      }
    }
  }

  /** Reads a response that is too large for one message. */
  async function streamed(params: ApiRequest, signal: AbortSignal, deadline: number): Promise<ApiResponse> {
    const late = new AbortController()
    const expire = (): void => late.abort(new CodedError('DeadlineExceeded', `Timed out reading ${params.path}`))
    const timer = clock.after(Math.max(1, deadline - clock.monotonic()), expire, asWork(`reading ${params.path}`))
    const either = AbortSignal.any([signal, late.signal])
    try {
      const { chunks, ...head } = await open(params, { signal: either })
      const body = await readAll(chunks)
      either.throwIfAborted()
      return { ...head, body }
    } finally {
      timer.cancel()
    }
  }

  async function open(params: ApiRequest, options: { signal?: AbortSignal } = {}) {
    const tried = name
    const stream = server().stream('open', params, { signal: options.signal ?? context.signal })
    stream.end()
    const frames = stream[Symbol.asyncIterator]()
    const next = (): Promise<IteratorResult<ApiFrame>> =>
      frames.next().catch((error: unknown) => {
        failOver(tried, error)
        throw error
      })
    const first = await next()
    if (first.done) throw new CodedError('ActorDown', 'Cannot open a stream: it ended before the response headers')
    if (!('head' in first.value)) {
      stream.close()
      throw new CodedError('BadMessage', 'Cannot open a stream: the response headers are missing')
    }
    return { status: first.value.head.status, headers: first.value.head.headers, chunks: bytesOf(stream, next) }
  }

  return withRequestMetrics({ request, open }, context)
}

/** A request can be retried if it had no effect, or if it is a read. */
function isRetryable({ method }: ApiRequest, code: string | undefined): boolean {
  if (code === 'ActorNotRunning' || code === 'Overloaded') return true
  return code === 'ActorDown' && (method === 'GET' || method === 'HEAD')
}

/** Resolves when the named actor comes up, or after `delayMs`. */
async function serverOrDelay(context: Context, name: string, delayMs: number, signal: AbortSignal): Promise<void> {
  const woken = new AbortController()
  const monitor = context.monitor(name, (event) => {
    if (event.type === 'up') woken.abort(woken)
  })
  try {
    await sleep(context.clock, delayMs, AbortSignal.any([signal, woken.signal]), asWork('waiting for an API server'))
  } catch (reason) {
    if (reason !== woken) throw reason
    // An overloaded server is reported as up immediately, so pause briefly to avoid spinning.
    await sleep(context.clock, 1, signal)
  } finally {
    monitor.cancel()
  }
}

async function* bytesOf(
  stream: Stream<ApiFrame, { readonly bytes: Uint8Array }>,
  read: () => Promise<IteratorResult<ApiFrame>>,
): AsyncGenerator<Uint8Array> {
  try {
    for (;;) {
      const next = await read()
      if (next.done) return
      if ('bytes' in next.value) yield next.value.bytes
    }
  } finally {
    stream.close()
  }
}
