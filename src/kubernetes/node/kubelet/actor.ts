/**
 * The kubelet actor. It registers its node and runs one pod worker for each pod bound to that node. All its state can be rebuilt from the
 * API and the container runtime, so it may crash at any time: the containers keep running, and the next incarnation adopts them.
 *
 * pod-lifecycle.ts has the pod state machine, and pod-worker.ts executes its actions.
 */

import { InvariantError } from '../../../base/assert.js'
import { asCheck, asHeartbeat, asWork, sleep, type TimerPurpose } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import type { Context } from '../../../kernel/context.js'
import type { ResetPhase } from '../../../kernel/resets.js'
import { isActorPod } from '../../api/pods/actor-pods.js'
import { ConfigError } from '../../api/pods/config-error.js'
import type { Pod, Service } from '../../api/types/core-v1.js'
import { createClient } from '../../client/client.js'
import { createEventRecorder } from '../../client/events.js'
import { createInformer, type Informer } from '../../client/informer.js'
import { pods, services } from '../../client/resources.js'
import type { Transport } from '../../client/transport.js'
import { createActorTransport } from '../../client/transport-actor.js'
import type { Forwarder } from '../network/forwarder.js'
import { addressAt, createAddressPool, ipv4Range } from '../network/ipam.js'
import type { Runtime, RuntimeEvent, RuntimeInfo, RuntimeState } from '../runtime/runtime.js'
import { capacityOf, reservationProblem } from './allocatable.js'
import { Attachments } from './attachments.js'
import { type KubeletConfig, reservedAddresses } from './config.js'
import type { CsiHost } from './csi/host.js'
import { CsiMounts } from './csi/mounts.js'
import type { DevicePluginHost } from './device-plugins/host.js'
import { DeviceManager } from './device-plugins/manager.js'
import { PreparedClaims } from './dra/prepared-claims.js'
import { createEvictionManager, type EvictionManager } from './eviction.js'
import { whileResizing } from './expansion.js'
import { createHostPorts } from './host-ports.js'
import { createHttpApi } from './http-api.js'
import { enforcePodFailures, killContainers } from './injected-faults.js'
import { synchronizeLogLinks } from './log-links.js'
import { keepNodeRegistered, type NodeRegistration } from './node-registration.js'
import { nodeReference } from './node-status.js'
import { createObjectCache } from './object-cache.js'
import type { KubeletParts } from './parts.js'
import { PluginRegistry } from './plugin-registry.js'
import { type CreatePodKey, createPodCertificates } from './pod-certificates.js'
import { PodManager } from './pod-manager.js'
import { isStaticPod, type PodState } from './pod-state.js'
import type { PodWorker } from './pod-worker.js'
import { powerOff } from './power-off.js'
import type { Prober } from './probes.js'
import type { KubeletProtocol, SizeReport } from './protocol.js'
import { RetainedLogs } from './retained-logs.js'
import { type KubeletInstance, type Listen, withServer } from './server.js'
import { shutDownPods } from './shutdown.js'
import { createStaticPods, type ReadManifests, type StaticPods } from './static-pods.js'
import { kubeletStreams, type StreamParts, streamingUrlOf } from './streams.js'
import { timeRelists, withOperationMetrics } from './timings.js'
import { createTokenSource } from './tokens.js'
import { actorDirectoryName, createActorDirectory } from './volume-layout.js'
import type { Volumes } from './volumes.js'

/** The kubelet's dependencies. They are created for each incarnation, because some need its context. */
export interface KubeletPorts {
  runtime(config: KubeletConfig, context: Context): Runtime | Promise<Runtime>
  volumes(config: KubeletConfig, context: Context): Volumes
  prober(config: KubeletConfig, context: Context): Prober
  /** Forwards hostPorts to pods. */
  forwarder(config: KubeletConfig, context: Context): Forwarder
  /** Returns undefined if the node cannot run CSI and DRA drivers. */
  csi?(config: KubeletConfig): CsiHost | undefined
  /** Used only on a node that has `csi`. */
  devicePlugins?(config: KubeletConfig, context: Context): DevicePluginHost
  /** Generates keys for podCertificate volumes. If absent, these volumes are unsupported. */
  readonly createPodKey?: CreatePodKey
  /** If absent, static pods are unsupported. */
  readonly readManifests?: ReadManifests
  /** Required if the configuration has `server`. */
  readonly listen?: Listen
  /** The transport to the API server. The default sends messages to the actor 'apiserver'. */
  transport?(config: KubeletConfig, context: Context): Transport
}

const volumeRefreshMs = 10_000
const housekeepingMs = 5_000
/** A simulated runtime loses no events and has no files, and a cluster may have thousands of such nodes. */
const simulatedMs = 60_000
const quietPeriodMs = 3_600_000
const evictionMs = 10_000
const pluginsMs = 1_000
const staticPodsMs = 2_000

export const kubeletActor: Behaviour<KubeletProtocol, KubeletConfig, KubeletPorts> = {
  role: 'kubelet',
  async init(context, config, ports) {
    const opened = await ports.runtime(config, context)
    const runtime = config.runtime === 'sim' ? opened : withOperationMetrics(opened, context)
    const transport = ports.transport?.(config, context) ?? createActorTransport(context)
    const volumes = ports.volumes(config, context)
    const prober = ports.prober(config, context)
    return withServer({ context, config, transport, listen: ports.listen }, (bound) => {
      const forwarder = ports.forwarder(config, context)
      return new Kubelet({ context, config: bound, transport, runtime, volumes, prober, forwarder, ports }).start()
    })
  },
}

interface KubeletOptions extends Pick<KubeletParts, 'context' | 'config' | 'runtime' | 'volumes' | 'prober'> {
  readonly transport: Transport
  readonly forwarder: Forwarder
  readonly ports: Pick<KubeletPorts, 'csi' | 'devicePlugins' | 'createPodKey' | 'readManifests'>
}

/** One incarnation of the kubelet. The constructor starts node registration, and start() begins to manage pods. */
class Kubelet {
  readonly #parts: KubeletParts
  readonly #registration: NodeRegistration
  readonly #eviction: EvictionManager
  readonly #podInformer: Informer<Pod>
  /** Absent on simulated nodes. Services only feed environment variables, which simulated containers never read. */
  readonly #serviceInformer: Informer<Service> | undefined
  readonly #plugins: PluginRegistry | undefined
  readonly #readManifests: ReadManifests | undefined
  // Both are created after the first successful list of the runtime.
  #manager: PodManager | undefined
  #staticPods: StaticPods | undefined
  #isOff = false

  constructor({ context, config, transport, runtime, volumes, prober, forwarder, ports }: KubeletOptions) {
    const { clock } = context
    const client = createClient({ transport, clock, userAgent: 'kubelet' })
    const range = ipv4Range(config.podCidr)
    const nodeIp = config.nodeIp ?? addressAt(range, 1)
    const recorder = createEventRecorder({
      context,
      client,
      component: 'kubelet',
      host: config.node,
      skipsNormal: config.skipsNormalEvents,
    })
    const attachments = new Attachments({ context, client, node: config.node, changed: () => this.#registration.refresh() })
    this.#registration = keepNodeRegistered({
      context,
      client,
      recorder,
      runtime,
      config,
      nodeIp,
      devices: (capacity) => this.#parts.devices?.plugins.report(capacity),
      pressure: () => this.#eviction.pressure(),
      restored: (found) => this.#eviction.restore(found),
      volumesInUse: (current) => attachments.report(current),
    })
    const { node } = this.#registration
    this.#serviceInformer = config.runtime === 'sim' ? undefined : createInformer<Service>(context, client, services)
    this.#podInformer = createInformer<Pod>(context, client, pods, { select: { fieldSelector: `spec.nodeName=${config.node}` } })
    const addresses = createAddressPool(range, reservedAddresses)
    const objects = createObjectCache(client, clock, context.resets)
    const tokens = createTokenSource(client, clock)
    const shared = { context, config, client, objects, tokens, attachments, recorder, node, pods: () => this.#states() }
    const csiHost = ports.csi?.(config)
    const plugins = csiHost && new PluginRegistry(context, csiHost)
    this.#plugins = plugins
    const deviceHost = plugins && ports.devicePlugins?.(config, context)
    const deviceParts = { ...shared, isActive: (uid: string) => this.#isActive(uid), changed: () => this.#onDevicesChanged() }
    this.#parts = {
      ...shared,
      runtime,
      volumes,
      prober,
      nodeIp,
      addresses,
      csi: plugins && new CsiMounts({ ...shared, volumes }, csiHost, plugins),
      dra: plugins && new PreparedClaims({ ...shared, volumes }, csiHost, plugins),
      devices: deviceHost && new DeviceManager(deviceParts, deviceHost, plugins),
      hostPorts: createHostPorts({ context, node: config.node, nodeIp, forwarder, prober, recorder }),
      retainedLogs: config.retainsLogs ? new RetainedLogs({ context, config, runtime, volumes }) : undefined,
      certificates: createPodCertificates({ context, client, objects, recorder, node, config, createKey: ports.createPodKey ?? noKeys }),
      // Until the first list has been handled, the node's other pods have no workers, and their room would look free.
      admitResize: (state) => this.#podInformer.synced().then(() => this.#manager?.admitResize(state)),
      runtimeInfo: async () => this.#registration.runtimeInfo() ?? runtime.info(),
      apiPod: (pod) => this.#staticPods?.mirrorOf(pod.metadata.uid ?? '') ?? pod,
      services: () => this.#serviceInformer?.cache.list() ?? [],
    }
    this.#eviction = createEvictionManager(this.#parts)
    this.#readManifests = ports.readManifests
  }

  /** Starts the background tasks and returns the actor's message handlers. */
  start(): KubeletInstance {
    const parts = this.#parts
    const { context, runtime } = parts
    const serviceInformer = this.#serviceInformer
    // Subscribe first, so that the node becomes ready at once if the runtime starts after the kubelet.
    runtime.watch((event) => this.#onRuntimeEvent(event))
    enforcePodFailures(context, runtime)
    if (serviceInformer) context.spawn('services', () => serviceInformer.run())
    const started = this.#run()
    context.spawn('kubelet', () => started)
    context.activity.during({ kind: 'work', what: 'starting' }, started, context.signal)
    context.activity.declare(
      () => [...this.#workers().flatMap((worker) => worker.tasks()), ...(runtime.simulation?.tasks() ?? [])],
      context.signal,
    )
    const http = createHttpApi(parts, () => this.#workers())
    const streamParts: StreamParts = { ...parts, find: (namespace, name, uid) => this.#manager?.find(namespace, name, uid) }
    return {
      calls: {
        http: ({ path }: { path: string }) => http(path),
        shutDown: ({ graceMs }) => shutDownPods(parts, this.#manager?.freeze() ?? [], graceMs).then(() => ({})),
        powerOff: ({ losesUnsynced }) => this.#powerOff(losesUnsynced),
        killContainers: ({ podUid, ids }) =>
          killContainers(runtime, (one) => (podUid === undefined || one.podUid === podUid) && ids.includes(one.id)),
        resetReport: async () => ({
          running: (await runtime.list()).containers.flatMap(({ id, state }) => (state.type === 'running' ? id : [])),
          isHeld: this.#manager?.isHeld === true,
        }),
        sizeReport: () => this.#sizeReport(),
        changeContainer: async ({ podUid, id, change }) => ({ changed: this.#manager?.workers.get(podUid)?.change(id, change) ?? false }),
      },
      streams: kubeletStreams(streamParts),
      streamingUrl: streamingUrlOf(streamParts),
      inspect: () => this.#states().map(summarize),
      terminate: () => this.#terminate(),
    }
  }

  #workers(): PodWorker[] {
    return [...(this.#manager?.workers.values() ?? [])]
  }

  /** The node's pods in the API, apart from those that stand for actors. */
  #apiPods(): Pod[] {
    return this.#podInformer.cache.list().filter((pod) => !isActorPod(pod))
  }

  #states(): PodState[] {
    return this.#workers().map(({ state }) => state)
  }

  async #sizeReport(): Promise<SizeReport> {
    const { config, context, runtime } = this.#parts
    await this.#registration.registered
    const { info } = await untilListed(context, runtime)
    return { resources: Object.keys(capacityOf(config, info)), problem: reservationProblem(config, info) }
  }

  #isActive(uid: string): boolean {
    const worker = this.#manager?.workers.get(uid)
    return worker ? !worker.state.terminal : this.#isOff || this.#staticPods?.has(uid) === true
  }

  #onDevicesChanged(): void {
    this.#registration.refresh()
    for (const worker of this.#workers()) if (this.#parts.devices?.holds(worker.uid)) worker.dispatch({ type: 'timer' })
  }

  #onRuntimeEvent(event: RuntimeEvent): void {
    if (event.type === 'container') return this.#manager?.workers.get(event.container.podUid)?.observe(event.container)
    this.#registration.refresh()
    if (event.type === 'up') void attempt(this.#parts.context, 'relist', () => this.#relist())
  }

  /** Waits for the Node and the runtime, syncs the informers, and starts the periodic tasks. */
  async #run(): Promise<void> {
    const parts = this.#parts
    const { context, config, recorder, runtime } = parts
    const podInformer = this.#podInformer
    await this.#registration.registered
    recorder.event(nodeReference(config), 'Normal', 'Starting', 'Starting kubelet.')
    const listed = await untilListed(context, runtime)
    if (this.#isOff) return
    reportReservations(parts, listed.info)
    this.#manager = new PodManager({ parts, ...listed, admit: this.#eviction.admit, rereadNode: this.#registration.reread })
    this.#staticPods = createStaticPods(parts, this.#manager, this.#readManifests)
    if (this.#serviceInformer) await unlessStopped(this.#serviceInformer.synced(), context)
    const update = (pod: Pod): void => {
      if (isActorPod(pod)) void attempt(context, "an actor pod's directory", () => createActorDirectory(parts, pod))
      else if (isStaticPod(pod)) this.#staticPods?.observe(pod)
      else this.#manager?.update(pod)
    }
    const remove = ({ metadata }: Pod) => this.#manager?.remove(metadata.uid ?? '')
    podInformer.addHandler({ add: update, update: (_, pod) => update(pod), delete: remove })
    context.spawn('pods', () => podInformer.run())
    await unlessStopped(podInformer.synced(), context)
    context.resets.onPhase((phase) => this.#followReset(phase), context.signal)
    // This must precede housekeeping, which would remove the sandboxes of static pods as orphans.
    const syncStaticPods = async () => this.#staticPods?.synchronize(() => this.#apiPods())
    await attempt(context, 'static pods', syncStaticPods)
    const mirroring = asCheck('updating its mirror pods', () => this.#staticPods?.areMirrored(this.#apiPods()) === false)
    if (config.staticPodPath) repeat(context, 'static pods', staticPodsMs, syncStaticPods, () => mirroring)
    this.#startPeriodicTasks()
  }

  #followReset(phase: ResetPhase): void {
    if (phase === 'held') return this.#manager?.hold()
    const hasChanged = this.#manager?.restore(() => this.#apiPods().filter((pod) => !isStaticPod(pod)))
    if (hasChanged) this.#registration.refresh()
  }

  #startPeriodicTasks(): void {
    const { context, config, runtime } = this.#parts
    const isSimulated = config.runtime === 'sim'
    const simulatedPeriodMs = config.skipsHeartbeats ? quietPeriodMs : simulatedMs
    const relist = timeRelists(context, () => this.#relist())
    const housekeeping = (): Promise<void> => this.#housekeeping(relist)
    const releasing = asCheck('releasing the volumes from before its restart', () => this.#parts.attachments.hasInherited)
    repeat(context, 'housekeeping', isSimulated ? simulatedPeriodMs : housekeepingMs, housekeeping, () => releasing)
    const refresh = async (): Promise<void> => {
      for (const worker of this.#workers()) await worker.refreshVolumes()
    }
    const refreshMs = isSimulated ? simulatedPeriodMs : volumeRefreshMs
    repeat(context, 'volumes', refreshMs, refresh, () => this.#certificateRenewal(context.clock.monotonic() + refreshMs))
    const resize = async (): Promise<void> => {
      for (const worker of this.#workers()) await worker.resizeVolumes()
    }
    const resizing = isSimulated ? asHeartbeat : whileResizing(this.#parts, () => this.#states().map(({ pod }) => pod))
    if (!isSimulated) repeat(context, 'resizes', volumeRefreshMs, resize, () => resizing)
    this.#startPluginTasks(resizing)
    const evict = (): Promise<void> => this.#eviction.synchronize(this.#workers())
    const underPressure = asCheck('evicting pods under node pressure', () => this.#eviction.pressure().length > 0)
    if (runtime.diskUsage || config.evictionHard) repeat(context, 'eviction', evictionMs, evict, () => underPressure)
  }

  #startPluginTasks(resizing: TimerPurpose): void {
    const { context, csi, dra, devices } = this.#parts
    if (!csi || !dra) return
    if (devices) context.spawn('device plugins', () => devices.serve())
    const scan = async (): Promise<void> => {
      await this.#plugins?.scan()
      await Promise.all([csi.plugins.synchronize(), dra.plugins.removeStaleSlices(), devices?.synchronize()])
    }
    const hasStaleDevices = (): boolean => dra.plugins.hasStaleSlices() || devices?.plugins.hasStaleDevices() === true
    const wiping = asCheck('removing the devices of a plugin that has gone', hasStaleDevices)
    const refreshCsi = (): Promise<void> => csi.refresh()
    repeat(context, 'plugins', pluginsMs, scan, () => wiping)
    repeat(context, 'CSI volumes', volumeRefreshMs, refreshCsi, () => resizing)
  }

  /** The purpose of the refresh of volumes at `refreshAt`. A certificate can be issued in the meantime. */
  #certificateRenewal(refreshAt: number): TimerPurpose {
    const { context, certificates } = this.#parts
    return {
      what: 'renewing a pod certificate',
      get kind() {
        return Number.isFinite(certificates.nextRefreshAt()) ? 'check' : 'heartbeat'
      },
      get dueAt() {
        return Math.max(refreshAt, context.clock.monotonic() + certificates.nextRefreshAt() - context.clock.now())
      },
    }
  }

  async #housekeeping(relist: () => Promise<RuntimeState>): Promise<void> {
    const { csi, attachments } = this.#parts
    // A node that is powering off has no workers, but its pods are not orphans.
    const isKnown = (uid: string) => Boolean(this.#isOff || this.#manager?.workers.has(uid) || this.#staticPods?.has(uid))
    const isActors = (name: string) => this.#podInformer.cache.list().some((pod) => isActorPod(pod) && actorDirectoryName(pod) === name)
    await removeOrphans(this.#parts, await synchronizeLogLinks(this.#parts, relist), isKnown, isActors)
    if (!csi || csi.isRecovered()) attachments.reconstruct(this.#states())
  }

  /** Lists the runtime and reconciles every pod worker with the result, like upstream's PLEG. */
  async #relist(): Promise<RuntimeState> {
    const { runtime } = this.#parts
    // A sandbox created during the list call would otherwise appear lost.
    const before = this.#workers().map((worker) => ({ worker, sandboxId: worker.state.sandboxId }))
    const found = await runtime.list()
    for (const { worker, sandboxId } of before) if (worker.state.sandboxId === sandboxId) worker.reconcile(found)
    // A previous kubelet's request can create a sandbox after this one has looked for sandboxes to adopt.
    for (const sandbox of found.sandboxes) {
      const own = this.#manager?.workers.get(sandbox.config.uid)?.state.sandboxId
      if (sandbox.ready && own && own !== sandbox.id) await runtime.removeSandbox(sandbox.id)
    }
    return found
  }

  async #powerOff(losesUnsynced: boolean): Promise<{ volumesCut: number }> {
    this.#isOff = true
    for (const worker of this.#workers()) worker.stop()
    this.#manager = undefined
    this.#staticPods = undefined
    const volumesCut = await powerOff(this.#parts, losesUnsynced).catch((error: unknown) => {
      throw new CodedError('PowerOffFailed', messageOf(error))
    })
    return { volumesCut }
  }

  async #terminate(): Promise<void> {
    for (const worker of this.#workers()) worker.stop()
    this.#parts.devices?.plugins.close()
    this.#parts.runtime.close()
    await this.#parts.hostPorts.terminate()
  }
}

/** A cluster refuses to start with this problem, but a node that is added or joins can have it. */
function reportReservations({ context, config, recorder }: KubeletParts, info: RuntimeInfo): void {
  const problem = reservationProblem(config, info)
  if (!problem) return
  context.problem('allocatable', problem)
  recorder.event(nodeReference(config), 'Warning', 'InvalidNodeAllocatable', problem)
}

/** Returns a pod's entry in the actor's inspect() output. */
function summarize(state: PodState) {
  return {
    pod: `${state.pod.metadata.namespace}/${state.pod.metadata.name}`,
    uid: state.pod.metadata.uid,
    sandbox: state.sandbox,
    ip: state.ip,
    ending: state.ending?.type,
    terminal: state.terminal?.phase,
    containers: Object.fromEntries(state.containers.map(({ name, phase }) => [name, phase])),
  }
}

/** Removes the sandboxes and directories of pods that this node no longer has. */
async function removeOrphans(
  { context, runtime, volumes, csi, dra, config, retainedLogs }: KubeletParts,
  found: RuntimeState,
  isKnown: (uid: string) => boolean,
  isActors: (directory: string) => boolean,
): Promise<void> {
  for (const sandbox of found.sandboxes) if (!isKnown(sandbox.config.uid)) await runtime.removeSandbox(sandbox.id)
  csi?.removeOrphans(isKnown)
  if (dra) void attempt(context, 'orphaned devices', () => dra.release((uid) => !isKnown(uid)))
  const isInUse = (uid: string) => isKnown(uid) || csi?.holds(uid) || isActors(uid)
  await retainedLogs?.synchronize(isKnown)
  for (const parent of [`${config.directory}/pods`, ...(retainedLogs ? [] : [`${config.directory}/logs`])])
    for (const name of await volumes.list(parent))
      if (!isInUse(name.slice(name.lastIndexOf('_') + 1))) await volumes.remove(`${parent}/${name}`)
  if (runtime.releaseLocal) void attempt(context, 'unused devices', async () => runtime.releaseLocal?.(config.directory))
}

/** Runs a task now and after each pause, until the actor stops. */
function repeat(
  context: Context,
  task: string,
  pauseMs: number,
  run: () => Promise<unknown>,
  purpose = (): TimerPurpose => asHeartbeat,
): void {
  context.spawn(task, async () => {
    while (!context.signal.aborted) {
      await attempt(context, task, run)
      await sleep(context.clock, pauseMs, context.signal, purpose()).catch(() => {})
    }
  })
}

/** Never rejects. A failed assertion crashes the actor, and any other error is left to the next attempt. */
async function attempt(context: Context, task: string, run: () => Promise<unknown>): Promise<void> {
  await run().catch((error: unknown) => {
    if (error instanceof InvariantError) context.crash(error)
    else context.log.debug('periodic task failed', { task, error: messageOf(error) })
  })
}

const noKeys: CreatePodKey = async () => {
  throw new ConfigError('this node does not support podCertificate volumes')
}

/** Returns the runtime's info and first list, retrying until the runtime is available. */
async function untilListed(context: Context, runtime: Runtime): Promise<{ info: RuntimeInfo; found: RuntimeState }> {
  for (;;) {
    try {
      return { info: await runtime.info(), found: await runtime.list() }
    } catch {
      await sleep(context.clock, 200, context.signal, asWork('waiting for the container runtime'))
    }
  }
}

/** Waits for the promise, but rejects if the actor stops first. */
function unlessStopped(promise: Promise<void>, { signal }: Context): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
    promise.then(resolve, reject)
  })
}
