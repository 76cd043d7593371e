/**
 * createCluster(): puts a cluster together out of threads, waits until it can be used, and takes it apart again. The
 * calling thread holds the supervisor and the directory of actors; no component is loaded here.
 */

import { CodedError, messageOf } from '../base/errors.js'
import { createRandom } from '../base/random.js'
import { createClient } from '../client/client.js'
import { createHttpTransport, type HttpTransport } from '../client/drivers/http.js'
import type { Transport } from '../client/transport.js'
import { createActorTransport } from '../client/transport-actor.js'
import type { Context } from '../kernel/context.js'
import type { HostEvent } from '../kernel/host-insight.js'
import type { NoProtocol } from '../kernel/protocol.js'
import { activatingFaults, createSupervisor, type SupervisionEvent, type Supervisor } from '../kernel/supervision/supervisor.js'
import { createThreadHost, type ThreadHost } from '../kernel/thread/host.js'
import { createSystemClock, randomSeed } from '../kernel/thread/platform.js'
import type { RuntimeServer } from '../node/runtime/drivers/keep-server.js'
import { type ActorInfo, describeActors } from './actor-info.js'
import { type ClusterChaos, createClusterChaos, createThreadStage, type ThreadStage } from './chaos.js'
import { readArgumentFile, servingPairIn } from './drivers/argument-files.js'
import { type DataDir, openDataDir, writeWhole } from './drivers/data-dir.js'
import { openEtcd } from './drivers/etcd.js'
import { openExternalEtcd } from './drivers/external-etcd.js'
import type { LoopbackShare } from './drivers/loopback.js'
import { placeNameServer, planAddresses } from './drivers/network.js'
import { keptFrontProxy, keptPki } from './drivers/pki-folders.js'
import { probePort, probePorts } from './drivers/port.js'
import { exitCode, httpStatus } from './drivers/probes.js'
import { chooseRuntime, describeRuntime, type RuntimeChoice, startRuntime } from './drivers/runtime.js'
import { entryOf } from './entries.js'
import { createEventStream } from './event-stream.js'
import { renderKubeconfig } from './kubeconfig.js'
import { watchForLoss } from './lost-store.js'
import { type ClusterOptions, type ClusterSettings, resolveOptions, saysComponents, withComponents } from './options.js'
import type { ClusterPki, EtcdAccess, PkiRequest } from './pki.js'
import { sparesOf, withPlacement } from './placement.js'
import { podNetworkConfig } from './pod-network.js'
import { leave, untilReady } from './readiness.js'
import type { ClusterRuntime } from './runtime-preference.js'
import { type ScheduledBackups, startBackups } from './scheduled-backups.js'
import { type ClusterStore, createClusterStore } from './store.js'
import { storeOf } from './store-identity.js'
import { controllerNames, replicaNames, topology, urlsOf } from './topology.js'
import { createTraceFeed, type TraceFeed, type TraceOptions, type TraceRecording } from './trace-feed.js'

/** Something that happened while a cluster started. */
export interface Progress {
  readonly step: 'directory' | 'certificates' | 'actors' | 'api' | 'nodes'
  readonly done: number
  readonly of: number
}

/** What supervisors do, and what the host sees among actors: parked messages, and circles of calls. */
export type ClusterEvent = SupervisionEvent | HostEvent

/** A running cluster. */
export interface Cluster extends AsyncDisposable {
  readonly name: string
  /** URL of the API server: https://127.0.0.1:PORT. */
  readonly server: string
  /** Those of all API servers; `server` is the first. */
  readonly servers: readonly string[]
  /** A kubeconfig for the administrator, as text. */
  readonly kubeconfig: string
  /** Where the same lies as a file. */
  readonly kubeconfigPath: string
  readonly dataDir: string
  /** The container runtime that was chosen, and what it lacks on this machine. */
  readonly runtime: ClusterRuntime
  /** 'degraded' while an actor has failed too often and is tried again only now and then; everybody else goes on. */
  readonly state: 'running' | 'degraded' | 'stopping' | 'stopped'
  /** Where etcd's API is served, and what opens it; absent unless `etcdPort` was given. */
  readonly etcd?: EtcdAccess
  /** Every actor: name, state, incarnation, restarts, mailbox, heap, load. */
  actors(): Promise<ActorInfo[]>
  /** Kills an actor, as a crash would; its supervisor starts it again. Throws 'NoSuchActor'. Resolves when it is dead. */
  kill(name: string): Promise<void>
  /** Faults, one by one or by a plan; see docs/guides/chaos.md. */
  readonly chaos: ClusterChaos
  /** The store: its replicas, members, leader, and copies of what it holds; see docs/guides/backup.md. */
  readonly store: ClusterStore
  /** What the supervisors do and see, from the moment the iteration begins. */
  readonly events: AsyncIterable<ClusterEvent>
  /** Starts an actor at once that is down or degraded, or anew. Throws 'NoSuchActor'. Resolves when it is ready. */
  restart(name: string): Promise<void>
  /** Records every message between actors, from now on and until the signal or the end of the iteration. Throws 'NotRunning'. */
  trace(options?: TraceOptions): TraceRecording
  /** Stops everything in reverse order; an ephemeral cluster's directory is removed. Idempotent. */
  stop(): Promise<void>
}

/** So often the API server may crash before it has ever been ready. */
const apiServerCrashesMax = 3
/** How long a cluster may take to become ready. */
const startTimeoutMs = 60_000
const startTimeoutMsPerNode = 250

/**
 * Starts a cluster; ready to use when it resolves. Rejects with a CodedError (ClusterErrorCode), having cleaned up.
 * `onProgress` is told of each step.
 */
export async function createCluster(options: ClusterOptions = {}, onProgress: (progress: Progress) => void = () => {}): Promise<Cluster> {
  const runtime = await chooseRuntime(options)
  const settings = await withArguments(resolveOptions({ ...options, runtime: runtime.name }), options)
  const run = new Run(settings, runtime, options, onProgress)
  const { signal } = options
  try {
    signal?.throwIfAborted()
    const abort = () => void run.stop()
    signal?.addEventListener('abort', abort, { once: true })
    await run.start()
    return run.cluster()
  } catch (error) {
    await run.stop()
    if (signal?.aborted) throw new CodedError('Aborted', 'Cannot start the cluster: aborted', { cause: signal.reason })
    throw error instanceof CodedError
      ? error
      : new CodedError('StartFailed', `Cannot start the cluster: ${messageOf(error)}`, { cause: error })
  }
}

/** What is said in the words of upstream's components; their code is loaded only when something is. */
async function withArguments(settings: ClusterSettings, options: ClusterOptions): Promise<ClusterSettings> {
  if (!saysComponents(options)) return settings
  const { componentSettings } = await import('./arguments/settings.js')
  const around = { read: readArgumentFile, simulated: settings.runtime !== 'process', controllers: controllerNames }
  return withComponents(settings, componentSettings(options, around))
}

class Run {
  #settings: ClusterSettings
  readonly #options: ClusterOptions
  readonly #progress: (progress: Progress) => void
  readonly #events = createEventStream<ClusterEvent>()
  readonly #stopping = new AbortController()
  readonly #running = new Set<string>()
  #state: Exclude<Cluster['state'], 'degraded'> = 'running'
  #dataDir: DataDir | undefined
  #host: ThreadHost | undefined
  #traces: TraceFeed | undefined
  #supervisor: Supervisor | undefined
  readonly #runtimeChoice: RuntimeChoice
  #runtime: RuntimeServer | undefined
  #stage: ThreadStage | undefined
  #context: Context | undefined
  #https: HttpTransport | undefined
  #chaos: ClusterChaos | undefined
  readonly #store: ClusterStore
  #backups: ScheduledBackups | undefined
  #guest: { leave(): Promise<void> } | undefined
  #loopback: LoopbackShare | undefined
  #etcd: EtcdAccess | undefined
  #kubeconfig = ''
  #server = ''
  #servers: readonly string[] = []
  /** Told of what supervisors see while the cluster starts. */
  #crashed: (event: SupervisionEvent) => void = () => {}
  #starting: Promise<void> | undefined
  #stopped: Promise<void> | undefined

  constructor(settings: ClusterSettings, runtime: RuntimeChoice, options: ClusterOptions, progress: (progress: Progress) => void) {
    this.#settings = settings
    this.#runtimeChoice = runtime
    this.#options = options
    this.#progress = progress
    this.#store = createClusterStore(() => this.#context, replicaNames(settings.replicas))
  }

  start(): Promise<void> {
    this.#starting = this.#start()
    return this.#starting
  }

  async #start(): Promise<void> {
    const { name, host, components } = this.#settings
    const dataDir = await openDataDir(this.#options.dataDir)
    this.#dataDir = dataDir
    this.#progress({ step: 'directory', done: 1, of: 1 })
    this.#settings = await planAddresses(this.#settings, dataDir, (share) => (this.#loopback = share))
    this.#stopping.signal.throwIfAborted()
    const [pki, port] = await Promise.all([this.#pki(dataDir), this.#port(dataDir)])
    this.#stopping.signal.throwIfAborted()
    this.#progress({ step: 'certificates', done: 1, of: 1 })
    const morePorts = await this.#morePorts()
    this.#servers = urlsOf(host, [port, ...morePorts])
    this.#server = this.#servers[0] ?? ''
    this.#kubeconfig = renderKubeconfig({ name, server: this.#server, pki })
    await writeWhole(`${dataDir.path}/kubeconfig`, this.#kubeconfig)
    if (this.#options.kubeconfig) await writeWhole(this.#options.kubeconfig, this.#kubeconfig)

    // Unique among the clusters of a machine and the runs of a cluster: it marks the containers' processes.
    const mark = `${name}-${randomSeed().slice(0, 8)}`
    const runtimeSocket = this.#hasContainers() ? runtimeSocketOf(dataDir.path, mark) : ''
    const etcd = await openEtcd(dataDir, this.#settings, this.#pkiRequest(), this.#warn)
    if (etcd) this.#etcd = etcd.access
    const frontProxy = await keptFrontProxy(dataDir, name, this.#warn)
    const nameServer = await placeNameServer(this.#settings)
    const externalEtcd = await openExternalEtcd(dataDir, this.#settings)
    const surroundings = {
      directory: dataDir.path,
      pki,
      frontProxy,
      port,
      morePorts,
      runtimeSocket,
      ...(nameServer ? { nameServer } : {}),
      ...(externalEtcd ? { externalEtcd } : { store: await storeOf(dataDir) }),
      ...(etcd ? { etcd: etcd.listening } : {}),
    }
    await dataDir.writeState({ ...(await dataDir.readState()), runtime: this.#settings.runtime })
    const { transport, supervisor } = await this.#assemble(surroundings)
    const failed = new AbortController()
    this.#crashed = apiServerCrashes((error) => failed.abort(error))
    const signal = AbortSignal.any([this.#stopping.signal, failed.signal])
    const clock = createSystemClock()
    const started = new AbortController()
    if (!externalEtcd)
      void watchForLoss(
        { supervisor, replicas: replicaNames(this.#settings.replicas), directory: dataDir.path },
        clock,
        AbortSignal.any([signal, started.signal]),
        (error) => failed.abort(error),
      )
    const parts = [
      Promise.race([supervisor.start(), aborted(signal)]),
      this.#startRuntime(mark, surroundings),
      untilReady(
        {
          transport,
          client: createClient({ transport, clock, userAgent: 'troupe' }),
          clock,
          nodes: components?.hasKubelets === false ? 0 : this.#settings.nodes.length,
          accounts: !components?.controllersOff.includes('serviceaccount-controller'),
          signal,
          onProgress: (step, done, of) => this.#progress({ step, done, of }),
        },
        startTimeoutMs + startTimeoutMsPerNode * this.#settings.nodes.length,
      ),
    ].map((part) =>
      part.catch((error) => {
        failed.abort(error)
        throw error
      }),
    )
    // When one fails the others still come to their end: what has been started must be known to be stopped.
    await Promise.allSettled(parts)
    started.abort()
    signal.throwIfAborted()
    this.#crashed = () => {}
    if (this.#options.chaos) await this.#chaosOf().install()
    if (this.#options.backup)
      this.#backups = startBackups(clock, this.#store, this.#options.backup, (message) => this.#backupFailed(message))
  }

  #pkiRequest(): PkiRequest {
    const { name, host, serviceCidr } = this.#settings
    return {
      clusterName: name,
      dnsNames: ['localhost', 'kubernetes', 'kubernetes.default', 'kubernetes.default.svc', 'kubernetes.default.svc.cluster.local'],
      ipAddresses: [...new Set(['127.0.0.1', '::1', serviceCidr.replace(/\.0\/.*/, '.1'), ...(/^[0-9.]+$|:/.test(host) ? [host] : [])])],
    }
  }

  async #pki(dataDir: DataDir): Promise<ClusterPki> {
    const { components } = this.#settings
    const pki = await keptPki(dataDir, this.#pkiRequest(), this.#warn)
    if (!components) return pki
    const { withCertificates } = await import('./arguments/certificates.js')
    const { certDir, serving } = components
    const own = { certificate: pki.serverCertificate, key: pki.serverKey }
    return withCertificates(pki, components, serving ?? (certDir === undefined ? undefined : await servingPairIn(certDir, own)))
  }

  /** The port asked for, or the one this data directory had last, or any. */
  async #port(dataDir: DataDir): Promise<number> {
    const { host, port } = this.#settings
    if (port !== 0) return probePort(host, port)
    const last = (await dataDir.readState())['port']
    const chosen = typeof last === 'number' ? await probePort(host, last).catch(() => probePort(host, 0)) : await probePort(host, 0)
    await dataDir.writeState({ ...(await dataDir.readState()), port: chosen })
    return chosen
  }

  /** Those of the API servers after the first. */
  #morePorts(): Promise<number[]> {
    const { host, port, apiServers } = this.#settings
    return probePorts(host, port === 0 ? 0 : port + 1, apiServers - 1)
  }

  #hasContainers(): boolean {
    const { runtime, nodes, components } = this.#settings
    return runtime !== 'sim' && nodes.length > 0 && components?.hasKubelets !== false
  }

  async #startRuntime(cluster: string, around: Parameters<typeof topology>[1]): Promise<void> {
    if (!this.#hasContainers()) return
    const { directory: dataDir, runtimeSocket: socket } = around
    const network = podNetworkConfig(this.#settings, around)
    this.#runtime = await startRuntime(this.#runtimeChoice, { dataDir, cluster, socket, network, onLog: this.#options.onLog })
  }

  /** The host, its guest and the tree of all actors, of which none is started yet. */
  async #assemble(surroundings: Parameters<typeof topology>[1]): Promise<{ transport: Transport; supervisor: Supervisor }> {
    const { onLog, hangMs, seed = randomSeed(), spares } = this.#options
    const tree = withPlacement(topology(this.#settings, surroundings), this.#settings, this.#options)
    const host = createThreadHost({
      entryOf,
      seed,
      watchdog: { hangMs },
      heapMiBDefault: 512,
      spares: sparesOf(tree, spares),
      oversight: { onEvent: (event) => this.#events.push(event) },
      ...(onLog ? { onLog } : {}),
    })
    this.#host = host
    this.#traces = createTraceFeed(host, this.#settings.name)
    let context: Context | undefined
    this.#guest = await host.join<NoProtocol>('cluster', {
      role: 'cluster',
      init(own) {
        context = own
        return {}
      },
    })
    const supervisor = createSupervisor(tree, {
      host,
      clock: createSystemClock(),
      random: createRandom(`${seed}/supervisor`),
      onEvent: (event) => this.#supervised(event),
    })
    this.#supervisor = supervisor
    if (!context) throw new CodedError('StartFailed', 'Cannot start the cluster: its own actor did not start')
    this.#context = context
    const transport = createActorTransport(context)
    const env = { ...process.env, KUBECONFIG: `${surroundings.directory}/kubeconfig` }
    const { caCertificate: ca, adminCertificate: cert, adminKey: key } = surroundings.pki
    this.#https = createHttpTransport({ server: this.#server, ca, cert, key })
    this.#stage = createThreadStage({
      context,
      clock: createSystemClock(),
      supervisor: () => this.#supervisor,
      faults: activatingFaults(host, supervisor),
      transport,
      https: this.#https,
      http: httpStatus,
      command: (command, timeoutMs) => exitCode(command, timeoutMs, env),
      signal: this.#stopping.signal,
    })
    return { transport, supervisor }
  }

  #supervised(event: SupervisionEvent): void {
    this.#events.push(event)
    this.#crashed(event)
    this.#stage?.supervised(event)
    if (event.type === 'ended' || event.type === 'removed') this.#running.delete(event.name)
    if (event.type !== 'running') return
    this.#progress({ step: 'actors', done: this.#running.add(event.name).size, of: this.#supervisor?.names().length ?? 0 })
  }

  cluster(): Cluster {
    const dataDir = this.#dataDir?.path ?? ''
    const isDegraded = () => this.#supervisor?.tree().state === 'degraded'
    const state = () => (this.#state === 'running' && isDegraded() ? 'degraded' : this.#state)
    return {
      name: this.#settings.name,
      server: this.#server,
      servers: this.#servers,
      kubeconfig: this.#kubeconfig,
      kubeconfigPath: this.#options.kubeconfig ?? `${dataDir}/kubeconfig`,
      dataDir,
      runtime: describeRuntime(this.#runtimeChoice, this.#runtime),
      ...(this.#etcd ? { etcd: this.#etcd } : {}),
      get state() {
        return state()
      },
      actors: () => describeActors(this.#supervisor),
      kill: (name) => this.#kill(name),
      restart: (name) => this.#restart(name),
      chaos: this.#chaosOf(),
      store: this.#store,
      events: this.#events,
      trace: (options) => this.#trace(options),
      stop: () => this.stop(),
      [Symbol.asyncDispose]: () => this.stop(),
    }
  }

  readonly #warn = (message: string): void => this.#options.onLog?.({ at: Date.now(), level: 'warn', actor: 'cluster', message })

  #backupFailed(message: string): void {
    this.#options.onLog?.({
      at: Date.now(),
      level: 'warn',
      actor: 'cluster',
      message: 'A snapshot of the store was not written',
      fields: { message },
    })
  }

  #chaosOf(): ClusterChaos {
    this.#chaos ??= createClusterChaos(
      () => (this.#state === 'stopped' ? undefined : this.#stage),
      () => this.#context,
      createRandom(`${this.#options.seed ?? randomSeed()}/chaos`),
    )
    return this.#chaos
  }

  #trace(options: TraceOptions | undefined): TraceRecording {
    if (!this.#traces || this.#state === 'stopped') throw new CodedError('NotRunning', 'Cannot record the cluster: it is stopped')
    return this.#traces.open(options)
  }

  async #kill(name: string): Promise<void> {
    const names = this.#supervisor?.names() ?? []
    if (!names.includes(name)) {
      throw new CodedError('NoSuchActor', `Cannot kill "${name}": no actor of this name; there are ${names.join(', ')}`, {
        details: { names },
      })
    }
    this.#traces?.mark('fault', name, 'killed by request')
    await this.#supervisor?.kill(name, 'killed by request')
  }

  async #restart(name: string): Promise<void> {
    if (!this.#supervisor || this.#state === 'stopped')
      throw new CodedError('NotRunning', `Cannot restart "${name}": the cluster is stopped`)
    await this.#supervisor.restart(name)
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  async #stop(): Promise<void> {
    this.#state = 'stopping'
    this.#stopping.abort(new CodedError('Aborted', 'the cluster was stopped'))
    // A start that is under way gives up first: what it makes after a stop would never be stopped.
    const started = await this.#starting?.then(
      () => true,
      () => false,
    )
    if (started && this.#context) await leave(this.#context, this.#settings.components?.leaveMs)
    await this.#backups?.stop()
    await this.#supervisor?.stop()
    this.#https?.close()
    await this.#guest?.leave()
    await this.#host?.close()
    this.#traces?.close()
    await this.#runtime?.stop()
    this.#loopback?.release()
    await this.#dataDir?.release()
    this.#state = 'stopped'
    this.#events.close()
  }
}

/** A start whose API server crashes again and again has failed: its last words say why, and waiting would not change them. */
function apiServerCrashes(fail: (error: CodedError) => void): (event: SupervisionEvent) => void {
  let crashes = 0
  return ({ type, name, reason }) => {
    if (type !== 'ended' || name !== 'apiserver' || reason?.type !== 'crashed' || ++crashes < apiServerCrashesMax) return
    fail(new CodedError('StartFailed', `Cannot start the cluster: the API server crashes: ${reason.message}`))
  }
}

/** A unix socket's path is at most 107 bytes, which a data directory's may be over. */
function runtimeSocketOf(dataDir: string, cluster: string): string {
  const inside = `${dataDir}/runtime.sock`
  return Buffer.byteLength(inside) <= 100 ? inside : `/tmp/${cluster}.sock`
}

function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    if (signal.aborted) reject(signal.reason)
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
  })
}
