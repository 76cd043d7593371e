/**
 * Helpers for testing a kubelet against the API server's handlers, either with real processes in real time or with simulated ones in virtual time.
 */
import { setMaxListeners } from 'node:events'
import type { Test } from 'tap'
import { CodedError } from '../../../../src/base/errors.js'
import { createIds } from '../../../../src/base/ids.js'
import { createLogger } from '../../../../src/base/log.js'
import { createMetrics } from '../../../../src/base/metrics.js'
import { createSystemClock } from '../../../../src/base/platform/system-clock.js'
import { createRandom } from '../../../../src/base/random.js'
import type { Instance } from '../../../../src/kernel/behaviour.js'
import type { Context } from '../../../../src/kernel/context.js'
import type { Protocol } from '../../../../src/kernel/protocol.js'
import type { Stream } from '../../../../src/kernel/stream.js'
import { ApiFixture, type ApiFixtureOptions } from '../../../support/api-fixture.js'
import { nullHost } from '../../../support/null-host.js'
import { until as poll } from '../../../support/until.js'

/** Creates a standalone actor context on the system clock. `crashed` returns the first error that crashed the actor. */
export function realContext(role: string, name: string): { context: Context; stop(): void; crashed(): unknown } {
  const ended = new AbortController()
  setMaxListeners(0, ended.signal)
  const clock = createSystemClock()
  const random = createRandom(`${name}/${process.pid}`)
  let crash: unknown
  const context: Context = {
    ...nullHost(clock),
    self: { role, name, incarnation: 1 },
    clock,
    random,
    ids: createIds(random),
    log: createLogger(name, clock.now, (record) => process.env['TROUPE_TEST_LOG'] && console.error(JSON.stringify(record))),
    metrics: createMetrics(),
    signal: ended.signal,
    actor: () => {
      throw new CodedError('ActorNotRunning', 'There are no other actors here')
    },
    spawn(label, run) {
      run().catch((error) => {
        if (!ended.signal.aborted) crash ??= new Error(`${label}: ${String(error?.stack ?? error)}`)
      })
    },
    crash: (error) => void (crash ??= error),
  }
  return { context, stop: () => ended.abort(new CodedError('Cancelled', 'The actor stops')), crashed: () => crash }
}

/** Creates the API server's handlers on the system clock. They stop with the test. */
export function realApi(t: Test, options?: ApiFixtureOptions): ApiFixture {
  const api = new ApiFixture(createSystemClock(), createRandom(1), options)
  t.teardown(() => api.stop())
  return api
}

/** Polls `probe` in real time until it returns a truthy value. */
export const until = <T>(what: string, probe: () => T | Promise<T>): Promise<NonNullable<T>> =>
  poll(what, async () => (await probe()) || undefined)

/** Opens a stream on an actor instance directly, without a kernel. */
export function openStream<P extends Protocol, M extends keyof P['streams'] & string>(
  instance: Instance<P>,
  method: M,
  params: P['streams'][M]['params'],
): { items: AsyncIterable<P['streams'][M]['down']>; send(item: P['streams'][M]['up']): void; end(): void; close(): void } {
  type Down = P['streams'][M]['down']
  type Up = P['streams'][M]['up']
  const down = createQueue<Down>()
  const up = createQueue<Up>()
  let resolve = () => {}
  const closed = new Promise<Record<string, never>>((done) => (resolve = () => done({})))
  const stream: Stream<Up, Down> = {
    send: async (item) => down.push(item),
    trySend(item) {
      down.push(item)
      return true
    },
    end: () => down.end(),
    close: (error) => {
      down.end(error)
      up.end()
      resolve()
    },
    closed,
    [Symbol.asyncIterator]: () => up.items[Symbol.asyncIterator](),
  }
  const handler = instance.streams?.[method]
  const received = { from: { role: 'test', name: 'test', incarnation: 1 }, signal: new AbortController().signal }
  handler?.(params, stream, received).then(
    () => stream.close(),
    (error: unknown) => stream.close(error),
  )
  return { items: down.items, send: (item) => up.push(item), end: () => up.end(), close: () => stream.close() }
}

function createQueue<T>(): { push(item: T): void; end(error?: unknown): void; items: AsyncIterable<T> } {
  const queue: T[] = []
  let over = false
  let failure: unknown
  let wake = () => {}
  return {
    push(item) {
      queue.push(item)
      wake()
    },
    end(error) {
      over = true
      failure ??= error
      wake()
    },
    items: {
      async *[Symbol.asyncIterator]() {
        for (;;) {
          const item = queue.shift()
          if (item !== undefined) yield item
          else if (over) {
            if (failure) throw failure
            return
          } else await new Promise<void>((resolve) => (wake = resolve))
        }
      },
    },
  }
}
