/** Runs chaos plans on temporary clusters, which it starts and deploys the application to. */

import { onAbort } from '../../base/abort.js'
import type { ClusterOptions } from '../../cluster/config/cluster-options.js'
import { createCluster } from '../../cluster/threads/cluster.js'
import { createSideCluster, moveHostCommands } from '../../cluster/threads/drivers/side-cluster.js'
import { readEachSource, readManifests } from '../../cluster/threads/handle/drivers/manifests.js'
import type { Cluster } from '../../cluster/threads/types.js'
import { hostCommandsOf } from '../../faults/plan/host-commands.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { ChaosResult } from '../../faults/result.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { enterLoopback } from '../hunt/drivers/operator/enter-loopback.js'
import { deploy, enablePowerLoss, separateClients } from './deploy.js'
import { addLastChecks } from './last-checks.js'
import type { PlanCluster, PlanRunOptions } from './plan-cluster.js'
import { rolloutMsDefault } from './rollout.js'
import { type EphemeralOptions, runtimeOf } from './settings.js'
import { startInTurn } from './starts.js'
import { hasHostCommands, reasonForOneJob } from './tries/sharing.js'

export interface StartListener {
  onNotice(message: string): void
  /** Called when the application does not start. `isFirst` is true only for the first start of the main cluster, unless it was aborted. */
  onFailedStart?(error: unknown, isFirst: boolean): Promise<void>
}

interface EphemeralCluster extends PlanCluster {
  reasonForOneJob(): Promise<string | undefined>
  /** Whether a command of the last run failed to connect. The commands of a side cluster cannot reach the machine's network. */
  hasMissedNetwork(): boolean
}

/** Whether the plans test Troupe alone, so that nothing else writes to the cluster. */
function testsTroupeAlone(options: EphemeralOptions, base: Plan): boolean {
  const isEmpty = !options.manifests?.length && !base.clients && hostCommandsOf(base).length === 0 && runtimeOf(options) === 'sim'
  return isEmpty && base.contention === true
}

function startCluster(options: EphemeralOptions, hasAddons: boolean, signal: AbortSignal): Promise<Cluster> {
  const { nodes = 1, replicas, apiServers = 1, startTimeout, sharesThreads, isSide } = options
  return startInTurn(isSide === true, signal, () => {
    // A cancelled run still reads its logs, so the signal stops only a cluster that is starting.
    const cancelStart = new AbortController()
    const started = new AbortController()
    signal.throwIfAborted()
    onAbort(signal, () => cancelStart.abort(), started.signal)
    return (isSide ? createSideCluster : createCluster)({
      ...{ name: 'chaos', nodes, apiServers, runtime: runtimeOf(options), signal: cancelStart.signal },
      ...(startTimeout !== undefined && { startTimeoutMs: startTimeout }),
      ...(replicas && { replicas }),
      ...(hasAddons && { addons: 'all' }),
      ...(sharesThreads && { sharedThreads: ['controller', 'scheduler'], spares: 0 }),
    } as ClusterOptions).finally(() => started.abort())
  })
}

/**
 * Returns a PlanCluster that starts a new cluster after each run that may have changed the old cluster. `base` is the plan that supplies
 * the clients and probes of all runs.
 */
export function ephemeralCluster(
  options: EphemeralOptions,
  base: Plan,
  signal: AbortSignal,
  { onNotice, onFailedStart }: StartListener,
): EphemeralCluster {
  const { manifests = [], startTimeout, powerLoss, clientNode, isSide } = options
  const isAlone = testsTroupeAlone(options, base)
  let cluster: Cluster | undefined
  let starts = 0
  let hasMissedNetwork = false
  const setUp = async (): Promise<Cluster> => {
    const limits = { timeoutMs: startTimeout ?? rolloutMsDefault, signal }
    const files = await readEachSource(manifests, signal)
    const isFirst = ++starts === 1 && !isSide
    cluster = await startCluster(options, isAlone, signal)
    if (isAlone) addLastChecks(cluster)
    if (powerLoss) await enablePowerLoss(cluster, limits)
    if (clientNode) await separateClients(cluster, files.flat(), base, limits)
    for (const [i, objects] of files.entries()) {
      onNotice(`Applying ${manifests[i]} and waiting for its pods`)
      const warning = await deploy(cluster, objects, {
        ...limits,
        plan: base,
        isPatient: startTimeout !== undefined,
        onNotice,
      }).catch(async (error: unknown) => {
        // An aborted start is reported only if it is the first.
        if (isFirst || !signal.aborted) await onFailedStart?.(error, isFirst && !signal.aborted)
        throw error
      })
      if (warning) onNotice(warning)
    }
    return cluster
  }
  const close = async (): Promise<void> => {
    await cluster?.stop()
    cluster = undefined
  }
  // The search may continue after a failed set-up, so a partly set-up cluster is stopped instead of being reused.
  const start = async (): Promise<Cluster> => cluster ?? setUp().catch((error: unknown) => close().then(() => Promise.reject(error)))
  const runOn = async (running: Cluster, plan: Plan, more: PlanRunOptions): Promise<ChaosResult> => {
    const loopback = isSide && hasHostCommands(plan) ? await moveHostCommands(running, enterLoopback) : undefined
    try {
      return await running.chaos.run(plan, { ...more, signal: AbortSignal.any([signal, more.signal ?? signal]) }).result
    } finally {
      hasMissedNetwork = Object.values(loopback?.failedConnections() ?? {}).some(Boolean)
      loopback?.close()
    }
  }
  return {
    isFresh: true,
    hasMissedNetwork: () => hasMissedNetwork,
    async reasonForOneJob() {
      const { client, runtime } = await start()
      const objects = [...(await readManifests(manifests)), ...(await client.list('pods', { allNamespaces: true }))]
      return reasonForOneJob(base, runtime.name, objects as KubeObject[])
    },
    generate: async (plan, namespace) => (await start()).chaos.randomPlan(plan, namespace),
    searchPlans: async (plan, scope) => (await start()).chaos.searchPlans(plan, scope),
    async run(plan, more) {
      let isReusable = false
      try {
        const result = await runOn(await start(), plan, more)
        // A plan with `contention` uses Troupe's own clients, which delete what they create. After it has passed, a cluster without an
        // application is as good as new.
        isReusable = plan.contention === true && manifests.length === 0 && !plan.clients && result.verdict.outcome === 'passed'
        return result
      } finally {
        if (!isReusable) await close()
      }
    },
    close,
  }
}
