/** The test API's uses of the barrier. */
import type { TaskKind } from '../../../base/clock.js'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import {
  type BarrierParts,
  type BarrierResult,
  type BusyActor,
  barrier,
  describeBusy,
  everyTaskAndCheck,
  type Settled,
  settledOf,
} from '../../../kubernetes/client/barrier.js'
import type { Connection } from './connection.js'
import type { CallOptions } from './options.js'
import type { ClusterParts } from './parts.js'

/** How long a call that must also work in a busy cluster waits for the actors. */
const patienceMs = 6_000
/** An injected fault may keep them from ever finishing. */
const faultyPatienceMs = 1_000

export function hasFaults({ chaos }: ClusterParts): boolean {
  const { faults, plans } = chaos.active()
  return faults.length + plans.length > 0
}

export const patienceOf = (cluster: ClusterParts): number => (hasFaults(cluster) ? faultyPatienceMs : patienceMs)

/** Simulated containers start and stop within a second. Real ones can take any time, so checkpoints and resets do not wait for them. */
export const restingKinds = ({ settings }: ClusterParts): TaskKind[] => [
  'cache',
  'work',
  'removal',
  ...(settings.runtime === 'sim' ? ['container' as const] : []),
]

/** Runs `call`, and adds the actors that were last reported as busy to its time-out. */
export async function namingBusyActors<T>(call: (onBusy: (busy: readonly BusyActor[]) => void) => Promise<T>): Promise<T> {
  let busy: readonly BusyActor[] = []
  try {
    return await call((latest) => (busy = latest))
  } catch (error) {
    if (codeOf(error) !== 'DeadlineExceeded') throw error
    const who = busy.length > 0 ? `. Busy: ${describeBusy(busy)}` : ''
    throw new CodedError('DeadlineExceeded', messageOf(error) + who, { details: { busy } })
  }
}

/** cluster.settled(). */
export function settled({ context, supervisor }: ClusterParts, connection: Connection, options: CallOptions = {}): Promise<Settled> {
  return namingBusyActors((onBusy) =>
    connection.call('wait for the cluster to settle', options, (signal) =>
      barrier(
        { context, supervisor, clock: connection.clock, ownWork: connection.ownWork },
        { kinds: everyTaskAndCheck, signal, onBusy },
      ).then(settledOf),
    ),
  )
}

export interface Attempt {
  /** The call that goes on either way, for the warning. */
  readonly caller: string
  readonly kinds: readonly TaskKind[]
  readonly signal: AbortSignal
  readonly patienceMs?: number
}

/** Waits for the actors for a limited time, and logs a warning if they have not finished. */
export async function trySettling(
  cluster: ClusterParts,
  { clock, ownWork }: Pick<BarrierParts, 'clock' | 'ownWork'>,
  { caller, ...options }: Attempt,
): Promise<BarrierResult> {
  const { context, supervisor } = cluster
  const result = await barrier({ context, supervisor, clock, ownWork }, { patienceMs: patienceOf(cluster), ...options })
  if (result.busy.length > 0) context.log.warn(`${caller} went on before the cluster had settled`, { busy: describeBusy(result.busy) })
  return result
}
