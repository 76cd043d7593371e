/** The order in which a cluster's parts start and stop. */

import { CodedError, messageOf } from '../../base/errors.js'
import { limits } from '../../base/limits.js'
import { heapLimitWarning } from '../../base/node-flags.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { atOnce } from '../../faults/active-runs.js'
import type { SupervisionEvent } from '../../kernel/supervision/supervisor.js'
import { SpareThreads } from '../../kernel/thread/spare-threads.js'
import { createClient } from '../../kubernetes/client/client.js'
import type { RuntimeServer } from '../../kubernetes/node/runtime/drivers/keep-server.js'
import type { ClusterOptions, ClusterSettings } from '../config/options.js'
import { type ActorSystem, createActorSystem } from './actor-system.js'
import { AdvancedTime } from './advanced-time.js'
import { type DataDir, openDataDir } from './drivers/data-dir.js'
import type { LoopbackShare } from './drivers/loopback.js'
import { planAddresses } from './drivers/network.js'
import { describeRuntime, type RuntimeChoice, RuntimeStartError, startRuntime } from './drivers/runtime.js'
import { endSimulatedContainers } from './drivers/simulated-containers.js'
import { type Prepared, prepare } from './environment.js'
import { createEventStream } from './handle/event-stream.js'
import type { ClusterParts } from './handle/parts.js'
import { createClusterStore } from './handle/store.js'
import type { UserKubeconfig } from './pki/drivers/kubeconfig-file.js'
import { leave, untilReady } from './readiness.js'
import { shutDownNodes } from './shutdown.js'
import type { RunningStandIns } from './stand-ins/types.js'
import { watchForLoss } from './store/lost-store.js'
import { recordInStore } from './store/own-keys.js'
import { withRestoredReplicas } from './store/restored.js'
import { type ScheduledBackups, startBackups } from './store/scheduled-backups.js'
import { chooseVersion, recordVersion, storedVersion, versionKey } from './store/stored-version.js'
import { entryOf } from './topology/entries.js'
import { handOver } from './topology/leader-election.js'
import { earlySparesOf } from './topology/placement.js'
import { podNetworkConfig } from './topology/pod-network.js'
import { replicaNames } from './topology/topology.js'
import type { ClusterEvent, Progress } from './types.js'

/** The parts of a cluster that has started on threads. */
export type Started = ClusterParts & Prepared & ActorSystem & { readonly dataDir: DataDir; readonly standIns: RunningStandIns | undefined }

/** The start fails when the API server has crashed this many times. */
const apiServerCrashesMax = 3
const startTimeoutMsDefault = 60_000
const startTimeoutMsPerNode = 250

export class Lifecycle {
  readonly events = createEventStream<ClusterEvent>()
  state: 'running' | 'stopping' | 'stopped' = 'running'
  #settings: ClusterSettings
  readonly #options: ClusterOptions
  readonly #runtimeChoice: RuntimeChoice
  readonly #progress: (progress: Progress) => void
  readonly #clock = createSystemClock()
  readonly #stopping = new AbortController()
  readonly #startFailed = new AbortController()
  readonly #running = new Set<string>()
  readonly #spares = new SpareThreads(entryOf, limits.heapMiBDefault)
  #apiServerCrashes = 0
  #isFounding = false
  #hasServed = false
  #dataDir: DataDir | undefined
  #loopback: LoopbackShare | undefined
  #actors: ActorSystem | undefined
  #runtime: RuntimeServer | undefined
  #standIns: RunningStandIns | undefined
  #backups: ScheduledBackups | undefined
  #starting: Promise<Started> | undefined
  #stopped: Promise<void> | undefined
  #userKubeconfig: UserKubeconfig | undefined

  constructor(settings: ClusterSettings, runtime: RuntimeChoice, options: ClusterOptions, progress: (progress: Progress) => void) {
    this.#settings = settings
    this.#runtimeChoice = runtime
    this.#options = options
    this.#progress = progress
  }

  /** Aborted when the cluster begins to stop. */
  get stopping(): AbortSignal {
    return this.#stopping.signal
  }

  /** After a failure, the caller must call stop(). Clusters with the same `owner` share the servers of their stand-ins. */
  start(owner: object = this): Promise<Started> {
    this.#starting ??= this.#start(owner)
    return this.#starting
  }

  /** The last step of a start, so that a failed one leaves the user's file and its current context alone. */
  async mergeKubeconfig({ kubeconfig, dataDir }: Started): Promise<void> {
    this.#stopping.signal.throwIfAborted()
    const file = this.#userKubeconfig
    if (!file) return
    await (await import('./pki/drivers/merged-kubeconfigs.js')).recordMerge(dataDir.path, file.path, kubeconfig)
    await file.merge(kubeconfig)
  }

  /** `graceMs` overrides the option `stopGraceMs`. */
  stop(graceMs?: number): Promise<void> {
    this.#stopped ??= this.#stop(graceMs)
    return this.#stopped
  }

  async #start(owner: object): Promise<Started> {
    const options = this.#options
    const { signal } = this.#stopping
    // Until the actors start, this thread works alone and the other cores are idle.
    this.#spares.reserve('controller', earlySparesOf(this.#settings, options))
    if (options.kubeconfig) {
      const { openKubeconfig } = await import('./pki/drivers/kubeconfig-file.js')
      this.#userKubeconfig = await openKubeconfig(options.kubeconfig, this.#settings.name, options.contextName)
    }
    const dataDir = await openDataDir(options.dataDir, options.fsync)
    this.#dataDir = dataDir
    const { kubernetesVersion } = this.#settings
    // Another process may have moved the directory up before the lock was taken.
    if (options.dataDir) chooseVersion(kubernetesVersion, storedVersion(await dataDir.readState(), await dataDir.hasStore()), dataDir.path)
    if (options.dataDir) await endSimulatedContainers(dataDir.path)
    this.#progress({ step: 'directory', done: 1, of: 1 })
    const warn = (message: string): void => this.#warn(message)
    for (const message of this.#settings.components?.warnings ?? []) warn(message)
    const heapWarning = heapLimitWarning(process)
    if (heapWarning) warn(heapWarning)
    let settings = await withRestoredReplicas(this.#settings, options, dataDir)
    settings = await planAddresses(settings, dataDir, (share) => (this.#loopback = share), warn)
    if (settings.nodeMounts) {
      const { openMountSources } = await import('./drivers/mount-sources.js')
      settings = { ...settings, nodeMounts: openMountSources(settings.nodeMounts, dataDir.path, warn) }
    }
    if (settings.externalEtcd)
      settings = await (await import('./store/drivers/shared-etcd.js')).admitHost({ settings, options, dataDir, warn, signal })
    if (options.standIns !== undefined)
      this.#standIns = await (await import('./stand-ins/drivers/group.js')).startStandIns(options.standIns, settings.runtime, owner, signal)
    if (this.#standIns) settings = { ...settings, standIns: this.#standIns.config }
    this.#settings = settings
    signal.throwIfAborted()
    const prepared = await prepare(settings, options, dataDir, warn, signal)
    this.#isFounding = prepared.environment.store?.founding === true
    signal.throwIfAborted()
    this.#progress({ step: 'certificates', done: 1, of: 1 })
    const isVersionRecorded = await recordVersion(dataDir, kubernetesVersion)
    const actors = await createActorSystem({
      ...prepared,
      settings,
      options,
      signal,
      spareThreads: this.#spares,
      onHostEvent: (event) => this.events.push(event),
      onSupervisionEvent: (event) => this.#onSupervisionEvent(event),
    })
    this.#actors = actors
    const replicas = replicaNames(settings.replicas)
    const time = new AdvancedTime({ ...actors, dataDir, replicas, signal })
    await time.resumeFromDirectory()
    await this.#startActors(actors, prepared)
    this.#spares.release()
    if (!this.#isFounding) await time.resumeFromStore()
    if (isVersionRecorded && !settings.externalEtcd) await recordInStore(actors.context, replicas, versionKey, kubernetesVersion)
    if (!dataDir.ephemeral && !settings.externalEtcd) {
      const { publishLocation } = await import('./store/drivers/published-location.js')
      await publishLocation({ ...actors, replicas }, dataDir.path, this.#isFounding).catch((error: unknown) =>
        warn(
          `Cannot record the data directory's path in the store, so a restore or a joined node may miss the volumes: ${messageOf(error)}`,
        ),
      )
    }
    if (settings.runtime === 'oci' && prepared.environment.hasEarlierData)
      await (await import('./drivers/inherit-paths.js')).inheritPaths(actors, dataDir, settings.nodeMounts ?? [], warn)
    const store = createClusterStore(() => actors.context, replicas)
    // An existing store may hold the objects of add-ons that are now off.
    if (options.addons || !this.#isFounding)
      await (await import('./topology/addons.js')).installAddons(actors, settings, prepared.environment, options, signal)
    if (options.chaos) await actors.chaos.install()
    if (options.backup)
      this.#backups = startBackups(this.#clock, store, { ...options.backup, cluster: settings.name }, (message) =>
        this.#warn('A snapshot of the store was not written', { message }),
      )
    return {
      ...prepared,
      ...actors,
      settings,
      options,
      dataDir,
      store,
      time,
      clock: this.#clock,
      outside: atOnce,
      newUid: () => crypto.randomUUID(),
      endContainers: (node) => endSimulatedContainers(dataDir.path, node),
      standIns: this.#standIns,
      startTimeoutMs: this.#startTimeoutMs(),
      signal,
      runtime: describeRuntime(this.#runtimeChoice, this.#runtime),
    }
  }

  /** Starts the actors and the runtime server together, and waits until the cluster is ready. */
  async #startActors(actors: ActorSystem, prepared: Prepared): Promise<void> {
    const { supervisor } = actors
    const { directory, externalEtcd } = prepared.environment
    const fail = (error: unknown): void => this.#startFailed.abort(error)
    const signal = AbortSignal.any([this.#stopping.signal, this.#startFailed.signal])
    const finished = new AbortController()
    const replicas = replicaNames(this.#settings.replicas)
    if (!externalEtcd) void watchForLoss({ supervisor, replicas, directory }, this.#clock, AbortSignal.any([signal, finished.signal]), fail)
    const parts = [
      Promise.race([supervisor.start(), aborted(signal)]),
      this.#startRuntime(prepared, actors),
      this.#untilReady(actors, signal),
    ]
    // Every part must settle even after a failure, so that stop() knows all that was started.
    await Promise.all(parts.map((part) => part.catch(fail)))
    finished.abort()
    signal.throwIfAborted()
  }

  async #startRuntime({ environment, runId: cluster }: Prepared, { journal }: ActorSystem): Promise<void> {
    const { directory: dataDir, runtimeSocket: socket } = environment
    if (socket === '') return
    const network = podNetworkConfig(this.#settings, environment)
    const onCrash = journal.crashes.add.bind(journal.crashes)
    const { registryMirrors = [], insecureRegistries = [], containerdRegistry, onLog } = this.#options
    const { nodeMounts: mounts } = this.#settings
    // A temporary cluster's next run has only the shared images.
    const importTo = { name: this.#settings.name, shared: this.#dataDir?.ephemeral }
    const nodesDirectory = `${dataDir}/nodes`
    const registries = { registryMirrors, insecureRegistries, containerdRegistry, mounts, nodesDirectory, dataDir, importTo }
    this.#runtime = await startRuntime(this.#runtimeChoice, { dataDir, cluster, socket, network, registries, onLog, onCrash })
  }

  #startTimeoutMs(): number {
    return this.#options.startTimeoutMs ?? startTimeoutMsDefault + startTimeoutMsPerNode * this.#settings.nodes.length
  }

  #untilReady({ transport, supervisor }: ActorSystem, signal: AbortSignal): Promise<void> {
    const { components, nodes } = this.#settings
    const clock = this.#clock
    return untilReady(
      {
        transport,
        client: createClient({ transport, clock, userAgent: 'troupe' }),
        clock,
        nodes: components?.hasKubelets === false ? [] : nodes.filter(({ isSkipped }) => !isSkipped).map(({ name }) => name),
        supervisor,
        accounts: !components?.controllersOff.includes('serviceaccount-controller'),
        signal,
        onProgress: (step, done, of) => {
          this.#hasServed = true
          this.#progress({ step, done, of })
        },
      },
      this.#startTimeoutMs(),
    )
  }

  #onSupervisionEvent(event: SupervisionEvent): void {
    const { type, name, reason } = event
    this.events.push(event)
    if (type === 'ended' && name === 'apiserver' && reason?.type === 'crashed' && ++this.#apiServerCrashes === apiServerCrashesMax)
      this.#startFailed.abort(new CodedError('StartFailed', `Cannot start the cluster: the API server crashes: ${reason.message}`))
    if (type === 'ended' && this.#isFounding && name.startsWith('store-') && reason?.message.includes('ENOSPC'))
      this.#startFailed.abort(new CodedError('DataDirUnusable', `Cannot start the cluster: ${name}: ${reason.message}`))
    if (type === 'ended' || type === 'removed') this.#running.delete(name)
    if (type === 'running')
      this.#progress({ step: 'actors', done: this.#running.add(name).size, of: this.#actors?.supervisor.names().length ?? 0 })
  }

  #warn(message: string, fields?: Readonly<Record<string, unknown>>): void {
    this.#options.onLog?.({ at: this.#clock.now(), level: 'warn', actor: 'cluster', message, ...(fields ? { fields } : {}) })
  }

  async #stop(graceMs: number | undefined): Promise<void> {
    this.state = 'stopping'
    this.#stopping.abort(new CodedError('Aborted', 'the cluster was stopped'))
    // A start in progress must end first, or it would create things that are never stopped.
    const started = await this.#starting?.catch(() => undefined)
    if (started) await shutDownNodes(started, graceMs)
    if (started) await handOver(started.settings, started.supervisor, started.context)
    if (started) await leave(started.context, this.#settings.components?.leaveMs)
    if (this.#dataDir?.ephemeral) await this.#userKubeconfig?.remove().catch((error: unknown) => this.#warn(messageOf(error)))
    await this.#backups?.stop()
    await Promise.all([this.#spares.close(), this.#actors?.close()])
    await this.#runtime?.stop()
    await this.#standIns?.close()
    this.#loopback?.release()
    // The options of a first start that failed must not bind the next one. An external etcd has recorded this directory's keys.
    const isUnused = !this.#hasServed || this.#startFailed.signal.reason instanceof RuntimeStartError
    if (isUnused && !this.#settings.externalEtcd) await this.#dataDir?.discardIfNew().catch(() => {})
    await this.#dataDir?.release()
    this.state = 'stopped'
    this.events.close()
  }
}

function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    if (signal.aborted) reject(signal.reason)
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
  })
}
