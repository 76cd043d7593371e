/** Supplies the handle's parts from a simulation, as cluster/threads/lifecycle.ts does from threads. */
import type { ClusterOptions, ClusterSettings } from '../../cluster/config/options.js'
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import { AdvancedTime } from '../../cluster/threads/advanced-time.js'
import type { StateDirectory } from '../../cluster/threads/drivers/data-dir.js'
import { type ChaosTarget, createClusterChaos } from '../../cluster/threads/handle/chaos.js'
import type { Journal } from '../../cluster/threads/handle/journal.js'
import { KubeletLogs } from '../../cluster/threads/handle/kubelet-logs.js'
import { LiveNodes } from '../../cluster/threads/handle/node-control.js'
import type { ClusterParts } from '../../cluster/threads/handle/parts.js'
import { createClusterStore } from '../../cluster/threads/handle/store.js'
import { createStoreReader } from '../../cluster/threads/handle/store-reader.js'
import type { ClusterEnvironment } from '../../cluster/threads/topology/topology.js'
import { ActiveRuns, type Outside } from '../../faults/active-runs.js'
import type { SecretValues } from '../../faults/verdicts/secrets.js'
import type { ClockHost } from '../../kernel/clock-advance.js'

/** What is known before the simulation starts. */
export interface Prepared {
  readonly settings: ClusterSettings
  readonly options: ClusterOptions
  readonly environment: ClusterEnvironment
  readonly journal: Journal
  readonly secrets: SecretValues
}

const startTimeoutMs = 120_000

function stateInMemory(path: string): StateDirectory {
  let state: Record<string, unknown> = {}
  return { path, ephemeral: true, readState: async () => state, writeState: async (next) => void (state = next) }
}

/** Containers see an advance as their kubelets do. */
function clockHostOf({ world: { host, machineClock } }: ScenarioContext): ClockHost {
  let offsetMs = 0
  return {
    advanceClock(ms, policy) {
      offsetMs += ms
      machineClock.set({ wallMs: offsetMs, timersMs: offsetMs })
      return host.advanceClock(ms, policy)
    },
  }
}

export function simulatedParts(sim: ScenarioContext, prepared: Prepared, outside: Outside, signal: AbortSignal): ClusterParts {
  const { context, supervisor, replicas, world, faultTarget } = sim
  const { environment, journal, secrets } = prepared
  const { clock } = world.timeline
  const dataDir = stateInMemory(environment.directory)
  const nodeControl = new LiveNodes(context, 'sim', '', signal)
  const store = createStoreReader(context, replicas)
  const target: ChaosTarget = {
    ...faultTarget,
    clock,
    nodes: nodeControl,
    store,
    secrets,
    signal,
    localLogs: new KubeletLogs(world.host, supervisor),
    crashes: () => journal.crashes.list(),
    async monitor(limits, onObject) {
      const { monitorCluster } = await outside(() => import('../../faults/live-checks.js'))
      return monitorCluster({ store, clock, signal, slowdown: () => 1, onObject }, limits)
    },
  }
  const runs = new ActiveRuns(outside)
  // Only chaos objects are recorded as healed, and chaos.install() is refused.
  const healed = { has: () => false, add: async () => {} }
  const random = context.random.fork('chaos')
  return {
    ...prepared,
    supervisor,
    context,
    clock,
    outside,
    signal,
    dataDir,
    nodeControl,
    startTimeoutMs,
    transport: faultTarget.transport,
    components: faultTarget.components,
    chaos: createClusterChaos({ target: () => (signal.aborted ? undefined : target), context, random, healed, runs, outside }),
    chaosRuns: runs,
    actorPods: undefined,
    server: undefined,
    runtime: { name: 'sim', detail: 'in the simulator', lacks: [] },
    store: createClusterStore(() => context, replicas),
    time: new AdvancedTime({ host: clockHostOf(sim), context, dataDir, replicas, signal }),
    newUid: () => context.ids.uid(),
    endContainers: world.endContainers,
  }
}
