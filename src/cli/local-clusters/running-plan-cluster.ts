/** Runs chaos plans on a running cluster, through its command socket. */
import { CodedError } from '../../base/errors.js'
import { readManifests } from '../../cluster/threads/handle/drivers/manifests.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { DeployOptions, PlanCluster } from '../../finders/chaos/plan-cluster.js'
import { rolloutMsDefault } from '../../finders/chaos/rollout.js'
import { registrationOf } from './registry.js'
import { call, requireControlApi } from './socket/call.js'
import type { ChaosLine } from './socket/chaos.js'
import { send } from './socket/client.js'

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
  if (renewal?.manifests) await requireControlApi(socket, limits)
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
    const { warning } = await send(socket, 'POST /chaos/redeploy', { ...limits, body }).json<{ warning?: string }>()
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
      let run: string | undefined
      const disconnect = new AbortController()
      // Prefer to cancel the run by its id, because it then still sends its result. Before the id arrives, only disconnecting can end the
      // run.
      const cancel = (): void => {
        if (run)
          send(socket, `POST /chaos/cancel/${run}`)
            .json()
            .catch(() => disconnect.abort())
        else disconnect.abort()
      }
      if (interrupt.aborted) cancel()
      interrupt.addEventListener('abort', cancel)
      try {
        const query = [mayIdle && 'mayIdle', workload === false && 'noWorkload'].filter(Boolean).join('&')
        const response = send(socket, `POST /chaos${query && `?${query}`}`, { body: plan, timeoutMs: 0, signal: disconnect.signal })
        for await (const line of response.lines<ChaosLine>()) {
          if ('run' in line) run = line.run
          if ('event' in line) onEvent(line.event)
          else if ('result' in line) return line.result
          else throw new CodedError(line.code, line.message)
        }
      } finally {
        interrupt.removeEventListener('abort', cancel)
      }
      throw new CodedError('NotRunning', `Cluster "${name}" stopped before the plan finished`)
    },
    close: async () => {},
  }
}
