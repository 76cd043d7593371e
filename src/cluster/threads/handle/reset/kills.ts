/** Keeps one test's kills and faults from changing how actors restart in the next. The record of crashes (crashes.ts) is never cleared. */
import { sleep } from '../../../../base/clock.js'
import type { SupervisedWorker } from '../../../../kernel/supervision/supervisor.js'
import type { ClusterParts } from '../parts.js'
import { hasFaults } from '../settle.js'

const pollMs = 5

/** Whether an actor has exited since the last reset, other than to go dormant. */
export const hasRecentExits = ({ supervisor }: ClusterParts): boolean => supervisor.workers().some(({ recent }) => recent.lastExit)

const isRestarting = ({ state, hasFailedByItself }: SupervisedWorker): boolean => state === 'starting' && !hasFailedByItself

/**
 * Restarts killed actors without delay, and waits for them, because the barrier does not wait for the store's replicas. An active fault
 * could keep an actor from starting, so nothing is awaited then.
 */
export async function undoKills(cluster: ClusterParts, signal: AbortSignal): Promise<void> {
  const { supervisor, actorPods, context } = cluster
  actorPods?.cancelRestarts()
  supervisor.clearBackoff()
  supervisor.dismissKills()
  while (!hasFaults(cluster) && supervisor.workers().some(isRestarting)) await sleep(context.steadyClock, pollMs, signal)
}
