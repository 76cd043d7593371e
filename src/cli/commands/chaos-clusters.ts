/** Where `troupe chaos run` runs a plan: on a running cluster, or on a temporary one. */

import type { KubeObject } from '../../api/meta/object.js'
import { onAbort } from '../../base/abort.js'
import { CodedError } from '../../base/errors.js'
import type { Plan } from '../../chaos/plan/plan.js'
import type { GeneratedPlan } from '../../chaos/plan/random-pod-plan.js'
import type { ChaosEvent, ChaosResult } from '../../chaos/result.js'
import type { SearchPlans } from '../../chaos/search/candidate.js'
import type { SearchScope } from '../../chaos/search/search-plans.js'
import { hasHostCommands, reasonForOneJob } from '../../chaos/search/sharing.js'
import { createSideCluster, moveHostCommands } from '../../cluster/drivers/side-cluster.js'
import { readManifests } from '../../cluster/handle/drivers/manifests.js'
import { enterLoopback } from '../../hunt/drivers/operator/loopback.js'
import { type Cluster, type ClusterOptions, createCluster } from '../../index.js'
import { registrationOf } from '../registry.js'
import { call, requireControlApi } from '../socket/call.js'
import type { ChaosLine } from '../socket/chaos.js'
import { send } from '../socket/client.js'
import { deploy, enablePowerLoss, separateClients } from './chaos-deploy.js'
import { note } from './chaos-progress.js'
import { rolloutMsDefault } from './chaos-rollout.js'
import { startInTurn } from './chaos-starts.js'

interface PlanRunOptions {
  readonly mayIdle: boolean
  readonly workload?: false
  readonly onEvent: (event: ChaosEvent) => void
  /** Cancels a run on a temporary cluster, when a try beside it has failed. */
  readonly signal?: AbortSignal | undefined
}

export interface PlanCluster {
  /** Whether no run meets data or damage that an earlier one has left. */
  readonly isFresh: boolean
  generate(base: Plan, namespace: string): Promise<GeneratedPlan>
  searchPlans(base: Plan, scope: SearchScope): Promise<SearchPlans>
  run(plan: Plan, options: PlanRunOptions): Promise<ChaosResult>
  close(): Promise<void>
}

export interface DeployOptions {
  readonly manifests?: readonly string[]
  readonly startTimeout?: number
}

export interface EphemeralOptions extends DeployOptions {
  readonly nodes?: number
  readonly replicas?: number
  readonly apiServers?: number
  readonly runtime?: string
  readonly powerLoss?: boolean
  readonly clientNode?: boolean
  /** Makes the start cheaper, for plans without faults of actors. */
  readonly sharesThreads?: boolean
  /** Whether it runs beside a cluster with the same application, which has the machine's ports. */
  readonly isSide?: boolean
}

interface EphemeralCluster extends PlanCluster {
  reasonForOneJob(): Promise<string | undefined>
  /** Whether a command of the last run missed the machine's network, which a side cluster's commands lack. */
  hasMissedNetwork(): boolean
}

function startCluster(options: EphemeralOptions, signal: AbortSignal): Promise<Cluster> {
  const { nodes = 1, replicas, apiServers = 1, runtime = 'sim', startTimeout, sharesThreads, isSide } = options
  return startInTurn(isSide === true, signal, () => {
    // A cancelled run still reads its logs, so the signal stops only a cluster that is starting.
    const [cancelStart, started] = [new AbortController(), new AbortController()]
    signal.throwIfAborted()
    onAbort(signal, () => cancelStart.abort(), started.signal)
    return (isSide ? createSideCluster : createCluster)({
      ...{ name: 'chaos', nodes, apiServers, runtime, signal: cancelStart.signal },
      ...(startTimeout !== undefined && { startTimeoutMs: startTimeout }),
      ...(replicas && { replicas }),
      ...(sharesThreads && { sharedThreads: ['controller', 'scheduler'], spares: 0 }),
    } as ClusterOptions).finally(() => started.abort())
  })
}

/** The cluster is replaced after each run that may have changed it. `base` has the clients and probes of all plans that will run. */
export function ephemeralCluster(
  options: EphemeralOptions,
  base: Plan,
  signal: AbortSignal,
  onFailedStart: (error: unknown, isFirst: boolean) => Promise<void>,
): EphemeralCluster {
  const { manifests = [], startTimeout, powerLoss, clientNode, isSide } = options
  let cluster: Cluster | undefined
  let starts = 0
  let hasMissedNetwork = false
  const setUp = async (): Promise<Cluster> => {
    const limits = { timeoutMs: startTimeout ?? rolloutMsDefault, signal }
    const files = await Promise.all(manifests.map((path) => readManifests(path, signal)))
    const isFirst = ++starts === 1 && !isSide
    cluster = await startCluster(options, signal)
    if (powerLoss) await enablePowerLoss(cluster, limits)
    if (clientNode) await separateClients(cluster, files.flat(), base, limits)
    for (const [i, objects] of files.entries()) {
      process.stderr.write(`Applying ${manifests[i]} and waiting for its pods\n`)
      const warning = await deploy(cluster, objects, {
        ...limits,
        plan: base,
        isPatient: startTimeout !== undefined,
        onNotice: note,
      }).catch(async (error: unknown) => {
        // A later start that the deadline ends has not failed.
        if (isFirst || !signal.aborted) await onFailedStart(error, isFirst && !signal.aborted)
        throw error
      })
      if (warning) process.stderr.write(`${warning}\n`)
    }
    return cluster
  }
  const close = async (): Promise<void> => {
    await cluster?.stop()
    cluster = undefined
  }
  // The search may go on after a failed set-up, and must not find its remains.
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
        // Troupe's own clients remove what they have created, so a cluster without an application is as good as new after a pass.
        isReusable = plan.contention === true && manifests.length === 0 && !plan.clients && result.verdict.outcome === 'passed'
        return result
      } finally {
        if (!isReusable) await close()
      }
    },
    close,
  }
}

/** With `renewal`, its manifests are deleted and applied again before each run. */
export async function runningCluster(name: string, interrupt: AbortSignal, renewal?: DeployOptions): Promise<PlanCluster> {
  const { socket } = await registrationOf(name, 'use --ephemeral to start a temporary cluster')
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
      // A cancelled run still sends its result. Until its id is known, only disconnecting can end it.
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
