/** What a host reports about poison messages and deadlocks. actor-monitor.ts implements it. */
import type { Parked } from './poison.js'
import type { Wait } from './wait-graph.js'

/** `at` is wall time, and `name` is the affected actor. */
export type HostEvent =
  /** A message was parked because it crashed the actor repeatedly. */
  | { readonly type: 'poisoned'; readonly at: number; readonly name: string; readonly incarnation: number; readonly parked: Parked }
  /** Actors are waiting for each other in a cycle. `broken` is the call that was failed to break it. */
  | { readonly type: 'deadlock'; readonly at: number; readonly name: string; readonly cycle: readonly Wait[]; readonly broken?: Wait }
  | { readonly type: 'deadlock-over'; readonly at: number; readonly name: string; readonly cycle: readonly Wait[] }

export interface HostDiagnostics {
  /** Calls outstanding for a second or more. */
  waits(): readonly Wait[]
  /** The current cycles among those calls. */
  deadlocks(): readonly (readonly Wait[])[]
  /** The currently parked messages. */
  parked(): readonly Parked[]
  /** Releases the parked message with this digest, or all of the actor's. Returns the number released. */
  release(actor: string, digest?: string): number
}
