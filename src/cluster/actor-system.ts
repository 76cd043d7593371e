/** The thread host, the supervision tree, and the actor through which the main thread sends messages. */

import { CodedError } from '../base/errors.js'
import { limits } from '../base/limits.js'
import { createRandom } from '../base/random.js'
import { createHttpTransport } from '../client/drivers/http.js'
import type { Transport } from '../client/transport.js'
import { createActorTransport } from '../client/transport-actor.js'
import type { Context } from '../kernel/context.js'
import type { HostEvent } from '../kernel/host-insight.js'
import type { NoProtocol } from '../kernel/protocol.js'
import { activatingFaults, createSupervisor, type SupervisionEvent, type Supervisor } from '../kernel/supervision/supervisor.js'
import { createThreadHost, type ThreadHost } from '../kernel/thread/host.js'
import { createSystemClock, randomSeed } from '../kernel/thread/platform.js'
import { type ClusterChaos, createClusterChaos, createThreadStage } from './chaos.js'
import { openHealedFile } from './drivers/healed-file.js'
import { httpStatus, runCommand } from './drivers/probes.js'
import { entryOf } from './entries.js'
import { Journal } from './journal.js'
import { LiveNodes } from './node-control.js'
import type { ClusterOptions, ClusterSettings } from './options.js'
import { sparesOf, withPlacement } from './placement.js'
import type { Prepared } from './surroundings.js'
import { replicaNames, topology } from './topology.js'
import { createTraceFeed, type TraceFeed } from './trace-feed.js'

export interface ActorSystem {
  readonly host: ThreadHost
  readonly supervisor: Supervisor
  /** The context of the main thread's actor. */
  readonly context: Context
  /** Reaches the API server by actor messages. */
  readonly transport: Transport
  /** Reaches the API server over HTTPS, as the administrator. */
  readonly https: Transport
  readonly traces: TraceFeed
  readonly chaos: ClusterChaos
  readonly journal: Journal
  readonly nodeControl: LiveNodes
  close(): Promise<void>
}

export interface ActorSystemConfig extends Prepared {
  readonly settings: ClusterSettings
  readonly options: ClusterOptions
  /** Aborted when the cluster begins to stop. */
  readonly signal: AbortSignal
  onHostEvent(event: HostEvent): void
  onSupervisionEvent(event: SupervisionEvent): void
}

/** No actor runs until `supervisor.start()`. */
export async function createActorSystem(config: ActorSystemConfig): Promise<ActorSystem> {
  const { settings, options, surroundings, server, signal } = config
  const { onLog, hangMs, seed = randomSeed(), spares } = options
  const clock = createSystemClock()
  const core = topology(settings, surroundings)
  const addons = options.addons || options.addonOptions ? await import('./addons.js') : undefined
  const tree = withPlacement(addons?.withAddons(core, settings, surroundings, options) ?? core, settings, options)
  const journal = new Journal()
  const host = createThreadHost({
    entryOf,
    seed,
    watchdog: { hangMs },
    heapMiBDefault: limits.heapMiBDefault,
    heapMiBMax: limits.heapMiBMax,
    spares: sparesOf(tree, spares),
    oversight: {
      onEvent(event) {
        journal.event(event)
        config.onHostEvent(event)
      },
    },
    onLog(record) {
      journal.log(record)
      onLog?.(record)
    },
  })
  const traces = createTraceFeed(host, settings.name)
  const { context, leave } = await joinMainThread(host)
  const onEvent = (event: SupervisionEvent): void => {
    journal.event(event)
    config.onSupervisionEvent(event)
    stage.supervised(event)
  }
  const supervisor = createSupervisor(tree, { host, clock, random: createRandom(`${seed}/supervisor`), onEvent })
  const transport = createActorTransport(context)
  const { caCertificate: ca, adminCertificate: cert, adminKey: key } = surroundings.pki
  const https = createHttpTransport({ server, ca, cert, key })
  const env = { ...process.env, KUBECONFIG: `${surroundings.directory}/kubeconfig` }
  const nodeControl = new LiveNodes(context, settings.runtime, surroundings.runtimeSocket, signal)
  const stage = createThreadStage({
    nodes: nodeControl,
    context,
    clock,
    supervisor: () => supervisor,
    replicas: replicaNames(settings.replicas),
    faults: activatingFaults(host, supervisor),
    transport,
    https,
    http: httpStatus,
    command: (command, control) => runCommand(command, control, env),
    crashes: () => journal.crashes.list(),
    signal,
  })
  let isClosed = false
  const chaos = createClusterChaos(
    () => (isClosed ? undefined : stage),
    () => context,
    createRandom(`${seed}/chaos`),
    openHealedFile(surroundings.directory),
  )
  const close = async (): Promise<void> => {
    await supervisor.stop()
    https.close()
    await leave()
    await host.close()
    traces.close()
    journal.close()
    isClosed = true
  }
  return { host, supervisor, context, transport, https, traces, chaos, journal, nodeControl, close }
}

/** Closes the host if it fails. */
async function joinMainThread(host: ThreadHost): Promise<{ context: Context; leave(): Promise<void> }> {
  let context: Context | undefined
  try {
    const guest = await host.join<NoProtocol>('cluster', {
      role: 'cluster',
      init(own) {
        context = own
        return {}
      },
    })
    if (!context) throw new CodedError('StartFailed', "Cannot start the cluster: the main thread's actor did not start")
    return { context, leave: () => guest.leave() }
  } catch (error) {
    await host.close()
    throw error
  }
}
