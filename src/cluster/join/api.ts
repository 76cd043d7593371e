/** The main thread's access to the API. */
import { setTimeout as delay } from 'node:timers/promises'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { type Client, createClient } from '../../kubernetes/client/client.js'
import type { Transport } from '../../kubernetes/client/transport.js'

/** A client whose requests all end when the signal is aborted. */
export function clientOf(transport: Transport, signal: AbortSignal): Client {
  const bound: Transport = {
    request: (request, options) => transport.request(request, { signal, ...options }),
    open: (request, options) => transport.open(request, { signal, ...options }),
  }
  return createClient({ transport: bound, clock: createSystemClock(), userAgent: 'troupe-join' })
}

/** Repeats `read` until it returns a truthy value: often at first, then every two seconds. */
export async function poll<T>(signal: AbortSignal, read: () => Promise<T | undefined>): Promise<T> {
  for (let pauseMs = 15; ; pauseMs = Math.min(pauseMs * 1.1, 2_000)) {
    const value = await read()
    if (value) return value
    await delay(pauseMs, undefined, { signal })
  }
}
