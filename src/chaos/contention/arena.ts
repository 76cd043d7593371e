/** What the competing clients share in a run, and in one round. */
import type { Clock } from '../../base/clock.js'
import type { ObjectView } from '../../checks/invariants/models/api-operations.js'
import type { Client } from '../../client/client.js'
import type { ContestedKind } from './kinds.js'

export interface Arena {
  readonly clock: Clock
  readonly namespace: string
  /** Returns a connection to one of the API servers. */
  connect(): Client
  /** Connections that together reach every API server. The field may be omitted if there is only one server. */
  readonly routes?: readonly { connect(): Client }[]
  /** The average pause between the bursts of one contest. */
  readonly pauseMs: number
  /** Whether a fault or a user's policy can respond with this error. Such a response shows only that the request had no effect. */
  isExcused?(code: number, reason: string): boolean
  /** Whether nothing disturbs or delays the cluster now. Only the simulator can know that. */
  isUndisturbed?(): boolean
  /** Cancels all requests. */
  readonly signal: AbortSignal
  /** Called with each stored version of an object that a response shows. */
  onSeen?(scope: RoundScope, view: ObjectView): void
}

/** The objects of one round. The model's object "a" has the name `${id}-a`, and all have the id as a label. */
export interface RoundScope {
  readonly kind: ContestedKind
  /** Unique in the cluster. */
  readonly id: string
  readonly options: { readonly namespace: string; readonly signal: AbortSignal; readonly timeoutMs: number }
}
