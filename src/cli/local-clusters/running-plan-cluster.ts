/** Runs chaos plans on a running cluster, through its command socket. */

import { CodedError } from '../../base/errors.js'
import { readManifests } from '../../cluster/threads/handle/drivers/manifests.js'
import { runPlan } from '../../cluster/threads/remote/callbacks.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { DeployOptions, PlanCluster } from '../../finders/chaos/plan-cluster.js'
import { rolloutMsDefault } from '../../finders/chaos/rollout.js'
import { registrationOf } from './registry.js'
import { call } from './socket/call.js'
import { CutOffError } from './socket/client.js'
import { openSession } from './socket/session.js'

/** The time that a cluster gets to confirm an interrupt. */
const confirmMs = 10_000

/**
 * Connects to the running cluster `name`. `otherwise` is the advice if no cluster runs. If `renewal` has manifests, their objects are deleted
 * and applied again before each run.
 */
export async function runningCluster(
  { name, otherwise }: { readonly name: string; readonly otherwise: string },
  interrupt: AbortSignal,
  renewal?: DeployOptions,
): Promise<PlanCluster> {
  const { socket } = await registrationOf(name, otherwise)
  const limits = { timeoutMs: 0, signal: interrupt }
  let isUsed = true
  const renew = async (plan: Plan): Promise<void> => {
    if (!renewal?.manifests || !isUsed) return
    process.stderr.write(`Deleting ${renewal.manifests.join(', ')} with its data, and applying it again\n`)
    const body = {
      objects: await readManifests(renewal.manifests, interrupt),
      timeoutMs: renewal.startTimeout ?? rolloutMsDefault,
      isPatient: renewal.startTimeout !== undefined,
      plan,
    }
    const warning = await call(socket, 'chaos.redeploy', body, limits)
    if (warning) process.stderr.write(`${warning}\n`)
    isUsed = false
  }
  return {
    isFresh: renewal !== undefined,
    generate: (plan, namespace) => call(socket, 'chaos.randomPlan', { plan, namespace }, limits),
    searchPlans: (plan, scope) => renew(plan).then(() => call(socket, 'chaos.searchPlans', { plan, ...scope }, limits)),
    async run(plan, { mayIdle, workload, onEvent }) {
      await renew(plan)
      isUsed = true
      const { calls, explain, close } = await openSession(socket)
      // An interrupted run still sends its result, unless the cluster does not respond.
      const closeIfSilent = () => calls.session.call({ method: 'session.sync', deadlineMs: confirmMs }).catch(close)
      interrupt.addEventListener('abort', closeIfSilent)
      try {
        const options = { mayIdle: mayIdle ?? false, ...(workload === false && { workload }), onEvent, signal: interrupt }
        return await runPlan(calls, plan, options).result
      } catch (error) {
        throw explain(error) instanceof CutOffError
          ? new CodedError('NotRunning', `Cluster "${name}" stopped before the plan finished`)
          : error
      } finally {
        interrupt.removeEventListener('abort', closeIfSilent)
        close()
      }
    },
    close: async () => {},
  }
}
