/**
 * Checks that the API is live: a write succeeds on every route, and every watcher then gets an event. Checking a history cannot show this,
 * because the model always allows a request to fail and a watch to deliver nothing.
 */
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { type Problem, problemWith } from '../../base/obligations.js'
import type { Client } from '../../kubernetes/client/client.js'
import { configMaps } from '../../kubernetes/client/resources.js'
import type { Arena } from './arena.js'
import { requestTimeoutMs } from './requests.js'
import type { Watchers } from './watchers.js'

/** One way to reach the API, such as one API server's HTTPS port. */
export interface Route {
  readonly name: string
  connect(): Client
}

const pollMs = 50

/** Resolves with what still does not work after `timeoutMs`, or when the arena's signal aborts. */
export async function checkRoutes(arena: Arena, routes: readonly Route[], watchers: Watchers, timeoutMs: number): Promise<Problem[]> {
  const { clock, signal } = arena
  const end = clock.monotonic() + timeoutMs
  const failing = new Map(routes.map((route) => [route, 'no response']))
  let firstVersion: number | undefined
  const silent = (): string[] => (firstVersion === undefined ? [] : watchers.silentSince(firstVersion))
  const write = async (route: Route, index: number): Promise<void> => {
    try {
      const version = await writeMarker(arena, route.connect(), `marker-${index}`)
      firstVersion ??= version
      failing.delete(route)
    } catch (error) {
      if (failing.has(route)) failing.set(route, messageOf(error))
    }
  }
  // The writes are repeated, because a watcher that has just listed again gets no events for earlier writes.
  do {
    await Promise.all(routes.map(write))
    await sleep(clock, pollMs)
  } while (failing.size + silent().length > 0 && clock.monotonic() < end && !signal.aborted)
  return [
    ...[...failing].map(([{ name }, error]) => problemWith({ kind: 'store' }, 'writes fail on a route to the API', `${name}: ${error}`)),
    ...silent().map((name) => problemWith({ kind: 'store' }, 'a watch gets no events', name)),
  ]
}

/** Resolves with the new resourceVersion. */
async function writeMarker({ clock, namespace, signal }: Arena, client: Client, name: string): Promise<number> {
  const marker = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { value: String(clock.monotonic()) } }
  const options = { namespace, signal: AbortSignal.any([signal]), timeoutMs: requestTimeoutMs, fieldManager: 'contention' }
  return Number((await client.apply(configMaps, marker, options)).metadata.resourceVersion)
}
