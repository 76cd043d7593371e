/** Runs the check at rest (faults/rest/) on a live cluster. */
import { defined } from '../../../base/assert.js'
import { checkRest, type RestOptions, type RestResult } from '../../../faults/rest/check.js'
import type { Write } from '../../../faults/verdicts/invariants/kubernetes/idempotence.js'
import { registryWrites } from '../../../faults/verdicts/invariants/registry-events.js'
import { internals } from '../cluster.js'
import { replicaNames } from '../topology/topology.js'
import type { Cluster } from '../types.js'
import { createStoreReader } from './store-reader.js'

/** Only the simulator's check also restarts the kubelets. */
const roles = ['controller', 'scheduler', 'addon']
const limitsMs = { barrier: 60_000, timers: 12_000, restart: 2_000 }

interface LiveRestOptions extends Pick<RestOptions, 'clockLeadMs'> {
  /** The factor by which the machine's load prolongs the work. Default: 1. */
  readonly slowdown?: number
}

export function checkLiveRest(
  cluster: Cluster,
  signal: AbortSignal,
  { slowdown = 1, clockLeadMs = 0 }: LiveRestOptions = {},
): Promise<RestResult> {
  const { context, supervisor, settings } = defined(internals.get(cluster), 'the cluster runs in this process')
  const store = createStoreReader(context, replicaNames(settings.replicas))
  async function writes(after: number, through: number): Promise<Write[]> {
    const found: Write[] = []
    if (through === after) return found
    // A watch of all keys has an event for every revision.
    for await (const item of store.watch({ key: '\0', end: '\0', previous: true, startRevision: after + 1 }, { signal })) {
      found.push(...registryWrites(item.events.filter(({ item }) => item.modRevision <= through)))
      if (item.revision >= through) break
    }
    signal.throwIfAborted()
    return found
  }
  const limits = { patienceMs: limitsMs.barrier * slowdown, timersMs: limitsMs.timers, restartMs: limitsMs.restart }
  return checkRest({ context, supervisor, clock: context.clock, writes }, { roles, ...limits, clockLeadMs, signal })
}
