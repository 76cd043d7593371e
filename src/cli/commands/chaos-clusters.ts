/** Where `troupe chaos run` runs a plan: on a running cluster, or on a new one for each run. */
import { CodedError } from '../../base/errors.js'
import type { Plan } from '../../chaos/plan/plan.js'
import type { GeneratedPlan } from '../../chaos/plan/random-pod-plan.js'
import type { ChaosEvent, ChaosResult } from '../../chaos/result.js'
import { type Cluster, type ClusterOptions, createCluster } from '../../index.js'
import { registrationOf } from '../registry.js'
import type { ChaosLine } from '../socket/chaos.js'
import { send } from '../socket/client.js'

export interface PlanCluster {
  generate(base: Plan, namespace: string): Promise<GeneratedPlan>
  run(plan: Plan, options: { readonly mayIdle: boolean; readonly onEvent: (event: ChaosEvent) => void }): Promise<ChaosResult>
  close(): Promise<void>
}

export interface EphemeralOptions {
  readonly nodes: number
  readonly runtime?: string
  readonly manifests?: readonly string[]
  readonly startTimeout?: number
}

const rolloutMsDefault = 300_000

export function ephemeralCluster(options: EphemeralOptions, signal: AbortSignal): PlanCluster {
  const { nodes, runtime = 'sim', manifests = [], startTimeout } = options
  let cluster: Cluster | undefined
  const start = async (): Promise<Cluster> => {
    if (cluster) return cluster
    const limit = startTimeout === undefined ? {} : { startTimeoutMs: startTimeout }
    cluster = await createCluster({ name: 'chaos', nodes, runtime, signal, ...limit } as ClusterOptions)
    for (const path of manifests) await deploy(cluster, path, { timeoutMs: startTimeout ?? rolloutMsDefault, signal })
    return cluster
  }
  const close = async (): Promise<void> => {
    await cluster?.stop()
    cluster = undefined
  }
  return {
    generate: async (base, namespace) => (await start()).chaos.randomPlan(base, namespace),
    run: async (plan, more) => (await start()).chaos.run(plan, { ...more, signal }).result.finally(close),
    close,
  }
}

interface Rollout {
  readonly kind: string
  readonly spec?: { readonly replicas?: number }
  readonly status?: Readonly<Record<string, unknown>>
}

async function deploy(cluster: Cluster, path: string, limits: { timeoutMs: number; signal: AbortSignal }): Promise<void> {
  const isRolledOut = ({ kind, spec, status = {} }: Rollout): boolean =>
    kind === 'DaemonSet'
      ? Boolean(status['observedGeneration']) && status['numberReady'] === status['desiredNumberScheduled']
      : (status['readyReplicas'] ?? 0) === spec?.replicas
  process.stderr.write(`Applying ${path} and waiting for its pods\n`)
  for (const object of await cluster.apply(path, limits)) {
    if (object.apiVersion === 'apps/v1' && object.kind !== 'ControllerRevision') await cluster.waitFor<Rollout>(object, isRolledOut, limits)
    else if (object.apiVersion === 'v1' && object.kind === 'Pod') await cluster.waitFor(object, 'Ready', limits)
  }
}

export async function runningCluster(name: string, interrupt: AbortSignal): Promise<PlanCluster> {
  const { socket } = await registrationOf(name, 'use --ephemeral to start a temporary cluster')
  return {
    generate: (plan, namespace) =>
      send(socket, 'POST /chaos/random', { body: { plan, namespace }, timeoutMs: 0, signal: interrupt }).json(),
    async run(plan, { mayIdle, onEvent }) {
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
        const response = send(socket, `POST /chaos${mayIdle ? '?mayIdle' : ''}`, { body: plan, timeoutMs: 0, signal: disconnect.signal })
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
