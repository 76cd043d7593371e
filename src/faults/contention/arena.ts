/** The state that the competing clients (see contention.ts) share: an Arena for a whole run, and a RoundScope for one round. */
import type { Clock } from '../../base/clock.js'
import type { Client } from '../../kubernetes/client/client.js'
import type { ObjectView } from '../verdicts/invariants/models/api-operations.js'
import type { ContestedKind } from './kinds.js'

export interface Arena {
  readonly clock: Clock
  readonly namespace: string
  /** Returns a connection to one of the API servers. */
  connect(): Client
  /** Connections that together reach every API server. The field may be omitted if there is only one server. */
  readonly routes?: readonly { connect(): Client }[]
  /** The average pause between two bursts of concurrent requests in one contest. */
  readonly pauseMs: number
  /** Whether an injected fault or a user's policy can cause this error. The model then assumes only that the request had no effect. */
  isExcused?(code: number, reason: string): boolean
  /** Whether nothing disturbs or delays the cluster now. Only the simulator can know that. */
  isUndisturbed?(): boolean
  /** Cancels all requests. */
  readonly signal: AbortSignal
  /** Called with each stored version of an object that a response shows. */
  onSeen?(scope: RoundScope, view: ObjectView): void
}

/** The objects of one round. The object that the model calls "a" is named `${id}-a` in the cluster, and has `id` as a label value. */
export interface RoundScope {
  readonly kind: ContestedKind
  /** Unique in the cluster. */
  readonly id: string
  readonly options: { readonly namespace: string; readonly signal: AbortSignal; readonly timeoutMs: number }
}
