/** The thread host, the supervision tree, and the actor through which the main thread sends messages. */

import { CodedError } from '../../base/errors.js'
import { limits } from '../../base/limits.js'
import { randomSeed } from '../../base/platform/random-seed.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { createRandom } from '../../base/random.js'
import { ActiveRuns, atOnce } from '../../faults/active-runs.js'
import type { Components } from '../../faults/components.js'
import { SecretValues } from '../../faults/verdicts/secrets.js'
import type { Context } from '../../kernel/context.js'
import type { HostEvent } from '../../kernel/host-diagnostics.js'
import type { Protocol } from '../../kernel/protocol.js'
import { activatingFaults, createSupervisor, type SupervisionEvent, type Supervisor } from '../../kernel/supervision/supervisor.js'
import { createThreadHost, type ThreadHost } from '../../kernel/thread/host.js'
import type { SpareThreads } from '../../kernel/thread/spare-threads.js'
import { isAddonEnabled } from '../../kubernetes/addons/framework/names.js'
import type { ActorReportsProtocol } from '../../kubernetes/addons/system/protocol.js'
import type { ActorPodsProtocol } from '../../kubernetes/apiserver/actor-pods/protocol.js'
import type { TestControlProtocol } from '../../kubernetes/apiserver/protocol.js'
import { createHttpTransport } from '../../kubernetes/client/drivers/http.js'
import type { Transport } from '../../kubernetes/client/transport.js'
import { createActorTransport } from '../../kubernetes/client/transport-actor.js'
import type { ClusterOptions, ClusterSettings } from '../config/options.js'
import type { ActorPods } from './actor-pods/actor-pods.js'
import { ControlEndpoint } from './control/endpoint.js'
import type { Prepared } from './environment.js'
import { type ClusterChaos, createClusterChaos } from './handle/chaos.js'
import { openHealedFile } from './handle/drivers/healed-file.js'
import { createPodAccess, type ServiceRoute } from './handle/drivers/pod-access.js'
import { createHostCommands, httpStatus } from './handle/drivers/probes.js'
import { Journal } from './handle/journal.js'
import { KubeletLogs } from './handle/kubelet-logs.js'
import { LiveNodes } from './handle/node-control.js'
import { createThreadTarget } from './handle/thread-target.js'
import { createTraceFeed, type TraceFeed } from './handle/trace-feed.js'
import { entryOf } from './topology/entries.js'
import { sparesOf, withPlacement } from './topology/placement.js'
import { podRouteOf } from './topology/pod-network.js'
import { powerLossObstacle, replicaNames, topology } from './topology/topology.js'

export interface ActorSystem {
  readonly host: ThreadHost
  readonly supervisor: Supervisor
  /** The context of the main thread's actor. */
  readonly context: Context
  /** Reaches the API server by actor messages. */
  readonly transport: Transport
  /** Reaches the API server over HTTPS, as the administrator. */
  readonly https: Transport
  readonly localLogs: KubeletLogs
  readonly traces: TraceFeed
  readonly chaos: ClusterChaos
  readonly chaosRuns: ActiveRuns
  readonly components: Components
  /** The words to put before each command that a chaos plan runs on the host. */
  readonly hostCommands: { prefix: readonly string[] }
  readonly journal: Journal
  /** Masks every text that quotes the cluster. handle/masked-calls.ts keeps it up to date. */
  readonly secrets: SecretValues
  readonly nodeControl: LiveNodes
  readonly control: ControlEndpoint
  /** Undefined without the system add-on. */
  readonly actorPods: ActorPods | undefined
  close(): Promise<void>
}

export interface ActorSystemConfig extends Prepared {
  readonly settings: ClusterSettings
  readonly options: ClusterOptions
  readonly spareThreads: SpareThreads
  /** Aborted when the cluster begins to stop. */
  readonly signal: AbortSignal
  onHostEvent(event: HostEvent): void
  onSupervisionEvent(event: SupervisionEvent): void
}

function serviceRouteOf({ settings, environment }: ActorSystemConfig): ServiceRoute {
  const route = podRouteOf(settings, environment)
  if (route) return 'socket' in route ? route : undefined
  return settings.runtime === 'process' && !settings.advertiseAddress ? 'loopback' : undefined
}

/** No actor runs until `supervisor.start()`. */
export async function createActorSystem(config: ActorSystemConfig): Promise<ActorSystem> {
  const { settings, options, environment, server, signal } = config
  const { onLog, hangMs, seed = randomSeed(), spares } = options
  const clock = createSystemClock()
  const core = topology(settings, environment)
  const addons = options.addons || options.addonOptions ? await import('./topology/addons.js') : undefined
  const tree = withPlacement(addons?.withAddons(core, settings, environment, options) ?? core, settings, options)
  const journal = new Journal()
  const secrets = new SecretValues()
  const host = createThreadHost({
    entryOf,
    seed,
    hasEarlierData: environment.hasEarlierData === true,
    watchdog: { hangMs },
    heapMiBDefault: limits.heapMiBDefault,
    heapMiBMax: limits.heapMiBMax,
    spares: sparesOf(tree, spares),
    spareThreads: config.spareThreads,
    actorMonitor: {
      onEvent(unmasked) {
        const event = secrets.maskData(unmasked)
        journal.event(event)
        config.onHostEvent(event)
      },
    },
    onLog(unmasked) {
      const record = secrets.maskData(unmasked)
      journal.log(record)
      onLog?.(record)
    },
  })
  const traces = createTraceFeed(host, settings.name, secrets)
  const control = new ControlEndpoint(signal)
  let actorPods: ActorPods | undefined
  const { context, leave } = await joinMainThread(host, control, () => actorPods)
  const onEvent = (unmasked: SupervisionEvent): void => {
    const event = secrets.maskData(unmasked)
    journal.event(event)
    config.onSupervisionEvent(event)
    faultTarget.supervised(event)
    actorPods?.observe(event)
  }
  const supervisor = createSupervisor(tree, { host, clock, random: createRandom(`${seed}/supervisor`), onEvent })
  if (isAddonEnabled(options.addons, 'system')) {
    const onKill = (name: string, message: string): void => traces.mark('fault', name, message)
    actorPods = new (await import('./actor-pods/actor-pods.js')).ActorPods({ context, supervisor, journal, signal, onKill })
  }
  const transport = createActorTransport(context)
  const { caCertificate: ca, adminCertificate: cert, adminKey: key } = environment.pki
  const https = createHttpTransport({ server, ca, cert, key })
  const hostCommands: ActorSystem['hostCommands'] = { prefix: [] }
  const nodeControl = new LiveNodes(context, settings.runtime, environment.runtimeSocket, signal, powerLossObstacle(settings, environment))
  const localLogs = new KubeletLogs(host, supervisor)
  const faultTarget = createThreadTarget({
    localLogs,
    secrets,
    nodes: nodeControl,
    pods: createPodAccess(context, serviceRouteOf(config)),
    context,
    clock,
    supervisor: () => supervisor,
    replicas: replicaNames(settings.replicas),
    faults: activatingFaults(host, supervisor),
    transport,
    https,
    http: httpStatus,
    ...createHostCommands(`${environment.directory}/kubeconfig`, () => hostCommands.prefix),
    crashes: () => journal.crashes.list(),
    signal,
  })
  let isClosed = false
  const chaosRuns = new ActiveRuns()
  const chaos = createClusterChaos({
    target: () => (isClosed ? undefined : faultTarget),
    context,
    random: createRandom(`${seed}/chaos`),
    healed: openHealedFile(environment.directory),
    runs: chaosRuns,
    outside: atOnce,
  })
  const close = async (): Promise<void> => {
    await control.close()
    await supervisor.stop()
    https.close()
    await localLogs.close()
    await leave()
    await host.close()
    traces.close()
    journal.close()
    isClosed = true
  }
  return {
    host,
    supervisor,
    context,
    transport,
    https,
    localLogs,
    traces,
    chaos,
    chaosRuns,
    components: faultTarget.components,
    hostCommands,
    journal,
    secrets,
    nodeControl,
    control,
    actorPods,
    close,
  }
}

interface MainThreadProtocol extends Protocol {
  calls: ActorPodsProtocol['calls']
  casts: Record<never, never>
  streams: TestControlProtocol['streams'] & ActorPodsProtocol['streams'] & ActorReportsProtocol['streams']
}

/** Closes the host if it fails. `actorPods` returns undefined without the system add-on. */
async function joinMainThread(
  host: ThreadHost,
  control: ControlEndpoint,
  actorPods: () => ActorPods | undefined,
): Promise<{ context: Context; leave(): Promise<void> }> {
  let context: Context | undefined
  try {
    const guest = await host.join<MainThreadProtocol>('cluster', {
      role: 'cluster',
      init(own) {
        context = own
        return {
          calls: { restart: async ({ subject }) => (await actorPods()?.restart(subject)) ?? {} },
          streams: {
            control: ({ path }, stream) => control.serve(path, stream),
            actors: (_, stream) => actorPods()?.report(stream) ?? withoutAddon(),
            logs: (params, stream) => actorPods()?.logs(params, stream) ?? withoutAddon(),
          },
        }
      },
    })
    if (!context) throw new CodedError('StartFailed', "Cannot start the cluster: the main thread's actor did not start")
    return { context, leave: () => guest.leave() }
  } catch (error) {
    await host.close()
    throw error
  }
}

function withoutAddon(): never {
  throw new CodedError('BadRequest', 'the system add-on is off')
}
