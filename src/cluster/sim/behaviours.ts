/**
 * Maps each actor entry point to its behaviour and simulated ports, as actors/ does for threads. State that survives an actor's restart on
 * a real machine, such as a disk or a node's containers, is kept here.
 */

import { CodedError } from '../../base/errors.js'
import type { Random } from '../../base/random.js'
import type { Context } from '../../kernel/context.js'
import type { StartSpec } from '../../kernel/host.js'
import { OffsetClock } from '../../kernel/offset-clock.js'
import { metricsActor } from '../../kubernetes/addons/metrics/actor.js'
import { activatorActor } from '../../kubernetes/controllers/framework/activation/actor.js'
import { electorActor } from '../../kubernetes/controllers/framework/election/actor.js'
import { createSimulatedProber, createSimulatedVolumes } from '../../kubernetes/node/kubelet/simulated.js'
import { createSimulatedForwarder } from '../../kubernetes/node/network/forwarder.js'
import { proxyActor } from '../../kubernetes/node/proxy/actor.js'
import type { Runtime } from '../../kubernetes/node/runtime/runtime.js'
import {
  createSimulatedMachine,
  createSimulatedRuntime,
  powerOffMachine,
  realTimeDurations,
  type SimulatedMachine,
  usualDurations,
} from '../../kubernetes/node/runtime/simulated.js'
import { CauseHistory } from '../../kubernetes/why/history.js'
import type { StorePorts } from '../../store/actor.js'
import { createSimCiphers } from './ciphers.js'
import { createSimControllerCrypto, createSimCrypto } from './crypto.js'
import { createSimDisk, type SimDisk } from './disk.js'
import type { ActorBinding } from './host.js'
import { leanClock } from './lean.js'
import type { Components } from './mutants/load.js'
import { createSimOutbound } from './outbound.js'
import type { PortOptions, SimFolders, SimulatedPorts, StoreService } from './ports.js'
import { createRaftInspector } from './raft-probe.js'
import { rareClock, rareRuntime, rareStore, withRareRequests } from './rare-paths/ports.js'
import { RarePaths } from './rare-paths/switches.js'
import { withSharedWatches } from './shortcuts/shared-watches.js'
import type { Timeline } from './timeline.js'
import { volumeFoldersIn } from './volume-folders.js'

/** The actor that sends the scenario's requests and runs its checks. */
export const scenarioActorName = 'cluster'

const apiClients: readonly string[] = ['activator', 'controller', 'scheduler', 'kubelet']

export function createSimulatedPorts(timeline: Timeline, components: Components, options: PortOptions): SimulatedPorts {
  const { isLean = false, takesShortcuts, surroundings, hasRarePaths = false } = options
  const { apiServerActor, controllerActor, kubeletActor, schedulerActor, storeActor } = components
  const disks = new Map<string, SimDisk>()
  const machines = new Map<string, { readonly machine: SimulatedMachine; readonly random: Random }>()
  const disk = (name: string): SimDisk => {
    const found = disks.get(name) ?? createSimDisk(timeline.random.fork(`disk/${name}`))
    disks.set(name, found)
    return found
  }
  // The runtime's random generator survives a kubelet restart, so that it does not repeat the ids of existing containers.
  const machine = (node: string) => {
    const found = machines.get(node) ?? { machine: createSimulatedMachine(), random: timeline.random.fork(`runtime/${node}`) }
    machines.set(node, found)
    return found
  }
  const machineClock = new OffsetClock(timeline.clock)
  const durations = options.isTimedLikeThreads ? realTimeDurations : usualDurations
  const raft = createRaftInspector()
  const services = new Map<string, StoreService>()
  const causes = new CauseHistory()
  const outbound = surroundings?.respond && createSimOutbound(timeline.clock, timeline.random.fork('outbound'), surroundings.respond)
  const rarePaths = new RarePaths(timeline.clock, timeline.random.fork('rare paths'))
  const connectRareStore = (context: Context, replicas: readonly string[]) =>
    rareStore(components.createStoreClient(context, replicas), rarePaths, context)
  const controllerCrypto = createSimControllerCrypto(timeline.random.fork('controller-crypto'))
  /** Counts API server starts. Each start gets its own random stream, so that nonces do not repeat. */
  let servers = 0
  const kubelets = new Set<string>()
  const volumeFolders: SimFolders = new Map()
  const controllerPorts = {
    volumeFolders: volumeFoldersIn(volumeFolders),
    crypto: async () => controllerCrypto,
    ...(isLean && { isKubeletRunning: (node: string) => kubelets.has(node) }),
  }
  const bindings: Readonly<Record<string, (spec: StartSpec) => unknown>> = {
    'store-replica': ({ name }) => ({
      behaviour: storeActor,
      ports: {
        openDisk: async () => disk(name).mount(timeline.clock),
        probe: raft.probe,
        async serveEtcd(_context, service) {
          services.set(name, service)
          return { close: async () => {} }
        },
      } satisfies StorePorts,
      ended: () => disk(name).detach(),
    }),
    apiserver: () => ({
      behaviour: takesShortcuts ? withSharedWatches(apiServerActor) : apiServerActor,
      ports: {
        createCrypto: async (keys: Parameters<typeof createSimCrypto>[0]) => createSimCrypto(keys),
        compression: noCompression,
        causes,
        store: surroundings?.store,
        outbound,
        connectStore: hasRarePaths ? connectRareStore : undefined,
        ciphers: createSimCiphers(timeline.random.fork(`ciphers/${++servers}`)),
      },
    }),
    elector: () => ({ behaviour: electorActor, ports: {} }),
    activator: () => ({ behaviour: activatorActor, ports: {} }),
    scheduler: () => ({ behaviour: schedulerActor, ports: { preferNodes: surroundings?.preferNodes } }),
    controller: () => ({ behaviour: controllerActor, ports: controllerPorts }),
    'metrics-addon': () => ({ behaviour: metricsActor, ports: {} }),
    kubelet({ config }) {
      const life = new AbortController()
      return {
        behaviour: kubeletActor,
        ended() {
          kubelets.delete((config as { readonly node: string }).node)
          life.abort()
        },
        ports: {
          // Containers outlive their kubelet, so they do not use its clock.
          runtime({ node }: { readonly node: string }, context: Context) {
            kubelets.add(node)
            const shared = createSimulatedRuntime({ clock: machineClock, durations, node, assumesSuccess: isLean, ...machine(node) })
            const runtime = connectedUntil(life.signal, shared)
            return hasRarePaths ? rareRuntime(runtime, rarePaths, context) : runtime
          },
          volumes: () => ({ ...createSimulatedVolumes(), attach: surroundings?.attach }),
          prober: () => ({ ...createSimulatedProber(), failureOf: surroundings?.failureOf }),
          forwarder: () => createSimulatedForwarder(),
        },
      }
    },
    proxy: () => ({ behaviour: proxyActor, ports: { forwarder: () => createSimulatedForwarder() } }),
  }
  return {
    disk,
    services,
    volumeFolders,
    machineOf: (node) => machines.get(node)?.machine,
    endContainers: (node) => powerOffMachine(machine(node).machine, machineClock.now()),
    machineClock,
    raft,
    causes,
    rarePaths,
    clockOf(actor) {
      const clock = timeline.clockOf(actor)
      if (isLean) return leanClock(actor, clock)
      return hasRarePaths && actor !== scenarioActorName ? rareClock(clock, rarePaths, actor) : clock
    },
    bind(spec) {
      const binding = bindings[spec.entry]
      if (!binding) throw new CodedError('InvalidChildSpec', `Cannot start "${spec.entry}": unknown entry point`)
      const bound = binding(spec) as ActorBinding
      return hasRarePaths && apiClients.includes(spec.entry) ? { ...bound, behaviour: withRareRequests(bound.behaviour, rarePaths) } : bound
    },
  }
}

/** The machine's events and results reach a kubelet past its halted mailbox. Once it has ended, it hears none and can change nothing. */
function connectedUntil(ended: AbortSignal, runtime: Runtime): Runtime {
  const guarded =
    <Parameters extends unknown[], T>(call: (...given: Parameters) => Promise<T>) =>
    (...given: Parameters): Promise<T> =>
      ended.aborted ? new Promise(() => {}) : call(...given)
  return {
    ...runtime,
    watch(listener) {
      const watching = runtime.watch(listener)
      ended.addEventListener('abort', () => watching.cancel())
      return watching
    },
    pullImage: guarded(runtime.pullImage),
    runSandbox: guarded(runtime.runSandbox),
    stopSandbox: guarded(runtime.stopSandbox),
    removeSandbox: guarded(runtime.removeSandbox),
    createContainer: guarded(runtime.createContainer),
    startContainer: guarded(runtime.startContainer),
    stopContainer: guarded(runtime.stopContainer),
    removeContainer: guarded(runtime.removeContainer),
    removeLogs: guarded(runtime.removeLogs),
  }
}

function noCompression(): never {
  throw new CodedError('Unsupported', 'Cannot compress headers: the simulator has no sockets')
}
