/**
 * Every write to an object passes here just before it goes to the store. During a reset, the gate refuses the writers whose phase has not
 * come. It also refuses a request that arrived before that phase, however long it has waited for a webhook or in a queue, because it was
 * based on objects that the reset has replaced.
 */

import type { Context } from '../../../kernel/context.js'
import type { ResetPhase, ResetState } from '../../../kernel/resets.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { withoutHeartbeat } from '../../api/meta/heartbeats.js'
import { serviceUnavailable } from '../../api/meta/status.js'
import type { ApiCall } from '../pipeline/request.js'
import type { WriteProgress } from '../protocol.js'
import type { Change, Committed, Committer, Write } from './commit.js'
import type { Caller } from './read.js'
import { actsForUser, isInternal, writerOf } from './writer.js'

const phaseOrder: readonly ResetPhase[] = ['held', 'restored', 'restarted', 'running']

export class WriteGate implements Committer {
  lastOwnWrite: WriteProgress['lastOwnWrite']
  /** By store key, who has written during the current reset. */
  readonly writers = new Map<string, Set<string>>()
  readonly #context: Context
  readonly #next: Committer
  /** Each write, with the number of resets that had begun before it. */
  readonly #inFlight = new Map<Change, number>()

  constructor(context: Context, next: Committer) {
    this.#context = context
    this.#next = next
    context.resets.onPhase((phase) => phase === 'running' && this.writers.clear(), context.signal)
    // A reset reads the store only when these are in it.
    context.activity.declare(
      () =>
        [...this.#inFlight].flatMap(([change, resets]) => (resets === this.#state.resets ? [] : { kind: 'cache', what: describe(change) })),
      context.signal,
    )
  }

  get #state(): ResetState {
    return this.#context.resets.state
  }

  async commit(write: Write, caller?: Caller): Promise<Committed> {
    const { change } = write
    // A leader must not lose its Lease because a reset takes long.
    if (!change || (change.kind.kind === 'Lease' && isHeartbeat(change))) return this.#next.commit(write, caller)
    // Without Retry-After, so that a client library does not send the same request again.
    if (!this.#admits(change)) throw serviceUnavailable('the write was refused because it overlapped a reset of the cluster')
    this.#inFlight.set(change, this.#state.resets)
    try {
      const committed = await this.#next.commit(write, caller)
      if (committed.type === 'done') this.#record(write, change, committed.revision)
      return committed
    } finally {
      this.#inFlight.delete(change)
    }
  }

  #admits({ call, kind }: Change): boolean {
    const now = this.#state
    const arrival = call.resetState ?? now
    if (arrival.resets !== now.resets) return false
    // What the actors do to bring the checkpoint back leaves no Events.
    return phaseOrder.indexOf(arrival.phase) >= phaseOrder.indexOf(kind.storage === 'events' ? 'running' : firstPhaseOf(call))
  }

  #record(write: Write, change: Change, revision: number): void {
    const { call } = change
    if (firstPhaseOf(call) === 'running') return
    if (this.#state.phase !== 'running')
      for (const { key } of [write, ...write.operations]) this.writers.set(key, new Set(this.writers.get(key)).add(writerOf(call)))
    if (revision > (this.lastOwnWrite?.revision ?? 0) && !(change.kind.kind === 'Node' && isHeartbeat(change)))
      this.lastOwnWrite = { revision, writer: writerOf(call), what: describe(change) }
  }
}

/** The phase of a reset from which this caller may write. */
function firstPhaseOf(call: ApiCall): ResetPhase {
  if (isInternal(call) || call.user.groups.includes('system:nodes')) return 'restored'
  return call.sender && !actsForUser(call.sender) ? 'restarted' : 'running'
}

const isHeartbeat = ({ old, object }: Change): boolean =>
  old !== undefined && object !== undefined && semanticallyEqual(withoutHeartbeat(old), withoutHeartbeat(object))

function describe({ kind, old, object }: Change): string {
  const { namespace, name } = (object ?? old)?.metadata ?? {}
  return `writing ${kind.kind} ${namespace ? `${namespace}/` : ''}${name}`
}
