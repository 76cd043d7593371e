/**
 * The behaviour of one kubelet: it keeps its node in the API and, for every pod bound to that node, a worker that makes
 * the runtime match the pod. It holds no state that cannot be found again in the API and the runtime, so it may crash at
 * any time: its containers go on, and its successor takes them over.
 *
 * Read next: pod-lifecycle.ts (what is decided), pod-worker.ts (how it is done), node-registration.ts.
 */

import type { Pod, Service } from '../../api/types/core-v1.js'
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { createClient } from '../../client/client.js'
import { createEventRecorder } from '../../client/events.js'
import { createInformer } from '../../client/informer.js'
import { pods, services } from '../../client/resources.js'
import type { Transport } from '../../client/transport.js'
import { createActorTransport } from '../../client/transport-actor.js'
import type { Behaviour } from '../../kernel/behaviour.js'
import type { Context } from '../../kernel/context.js'
import type { Forwarder } from '../network/forwarder.js'
import { addressAt, createAddressPool, parseCidr } from '../network/ipam.js'
import type { Runtime, RuntimeInfo, RuntimeState } from '../runtime/runtime.js'
import { Attachments } from './attachments.js'
import { type KubeletConfig, reservedAddresses } from './config.js'
import type { CsiHost } from './csi/host.js'
import { CsiMounts } from './csi/mounts.js'
import { ConfigError } from './environment.js'
import { createEvictionManager } from './eviction.js'
import { createHostPorts } from './host-ports.js'
import { createHttpApi } from './http-api.js'
import { enforcePodFailures, killContainers } from './injected-faults.js'
import { mutated } from './mutants.js'
import { keepNodeRegistered } from './node-registration.js'
import { nodeReference } from './node-status.js'
import { createObjectCache } from './object-cache.js'
import type { KubeletParts } from './parts.js'
import { type CreatePodKey, createPodCertificates } from './pod-certificates.js'
import { PodManager } from './pod-manager.js'
import { isStaticPod } from './pod-state.js'
import type { Prober } from './probes.js'
import type { KubeletProtocol } from './protocol.js'
import { RetainedLogs } from './retained-logs.js'
import { type KubeletInstance, type Listen, withServer } from './server.js'
import { createStaticPods, type ReadManifests, type StaticPods } from './static-pods.js'
import { kubeletStreams, type StreamParts, streamingUrlOf } from './streams.js'
import { createTokenSource } from './tokens.js'
import type { Volumes } from './volumes.js'

/** Made for each incarnation, since some need its context. */
export interface KubeletPorts {
  runtime(config: KubeletConfig, context: Context): Runtime | Promise<Runtime>
  volumes(config: KubeletConfig, context: Context): Volumes
  prober(config: KubeletConfig, context: Context): Prober
  /** Leads hostPorts to Pods. */
  forwarder(config: KubeletConfig, context: Context): Forwarder
  /** Undefined: the node runs no CSI drivers. */
  csi?(config: KubeletConfig): CsiHost | undefined
  /** Makes keys for podCertificate volumes; absent: there are none of these. */
  readonly createPodKey?: CreatePodKey
  /** Absent: there are no static pods. */
  readonly readManifests?: ReadManifests
  /** Needed when the configuration has `server`. */
  readonly listen?: Listen
  /** How it reaches the API; default: messages to the actor 'apiserver'. */
  transport?(config: KubeletConfig, context: Context): Transport
}

const volumeRefreshMs = 10_000
const housekeepingMs = 5_000
/** A simulated runtime loses no events and has no files, and a cluster may have thousands of such nodes. */
const simulatedPeriodMs = 60_000
const evictionMs = 10_000
const pluginsMs = 1_000
const staticPodsMs = 2_000

export const kubeletActor: Behaviour<KubeletProtocol, KubeletConfig, KubeletPorts> = {
  role: 'kubelet',
  async init(context, config, ports) {
    const runtime = await ports.runtime(config, context)
    const transport = ports.transport?.(config, context) ?? createActorTransport(context)
    const given = {
      runtime,
      volumes: ports.volumes(config, context),
      prober: ports.prober(config, context),
      createPodKey: ports.createPodKey ?? noKeys,
    }
    return withServer({ context, config, transport, listen: ports.listen }, (bound) =>
      begin(context, bound, transport, given, ports.forwarder(config, context), ports),
    )
  },
}

function begin(
  context: Context,
  config: KubeletConfig,
  transport: Transport,
  { createPodKey, ...given }: Pick<KubeletParts, 'runtime' | 'volumes' | 'prober'> & Required<Pick<KubeletPorts, 'createPodKey'>>,
  forwarder: Forwarder,
  { readManifests, csi: openCsiHost }: KubeletPorts,
): KubeletInstance {
  const { clock } = context
  const client = createClient({ transport, clock, userAgent: 'kubelet' })
  const range = parseCidr(config.podCidr)
  const nodeIp = config.nodeIp ?? addressAt(range, 1)
  const recorder = createEventRecorder({ context, client, component: 'kubelet', host: config.node })
  const attachments: Attachments = new Attachments({ context, client, node: config.node, changed: () => registration.refresh() })
  const registration = keepNodeRegistered({
    context,
    client,
    recorder,
    runtime: given.runtime,
    config,
    nodeIp,
    pressure: () => eviction.pressure(),
    volumesInUse: (current) => attachments.report(current),
  })
  const isSimulated = config.runtime === 'sim'
  // Services only feed environment variables, which simulated containers never read.
  const serviceInformer = isSimulated ? undefined : createInformer<Service>(context, client, services)
  const podInformer = createInformer<Pod>(context, client, pods, { select: { fieldSelector: `spec.nodeName=${config.node}` } })
  const pool = createAddressPool(range, reservedAddresses)
  const objects = createObjectCache(client, clock)
  const tokens = createTokenSource(client, clock)
  const csiHost = openCsiHost?.(config)
  const csi =
    csiHost && new CsiMounts({ context, config, client, objects, tokens, attachments, recorder, node: registration.node }, csiHost)
  const parts: KubeletParts = {
    context,
    config,
    client,
    ...given,
    nodeIp,
    recorder,
    hostPorts: createHostPorts({ context, node: config.node, nodeIp, forwarder, prober: given.prober, recorder }),
    objects,
    attachments,
    csi,
    retainedLogs: config.retainsLogs ? new RetainedLogs({ context, config, ...given }) : undefined,
    tokens,
    certificates: createPodCertificates({ context, client, objects, recorder, node: registration.node, createKey: createPodKey }),
    addresses: { ...pool, ...(mutated(config.mutants, 'addresses-forgotten') ? { take: () => {} } : {}) },
    judgeResize: async (state) => manager?.admitResize(state),
    runtimeInfo: async () => registration.runtimeInfo() ?? given.runtime.info(),
    apiPod: (pod) => staticPods?.mirrorOf(pod.metadata.uid ?? '') ?? pod,
    node: registration.node,
    services: () => serviceInformer?.cache.list() ?? [],
  }
  const eviction = createEvictionManager(parts)
  // Both exist once the runtime has been listed.
  let manager: PodManager | undefined
  let staticPods: StaticPods | undefined
  const workers = () => [...(manager?.workers.values() ?? [])]

  // First of all: a runtime that comes up later than its kubelet makes the node ready at that moment.
  given.runtime.watch((event) => {
    if (event.type === 'container') return manager?.workers.get(event.container.podUid)?.observe(event.container)
    registration.refresh()
    if (event.type === 'up') void attempt(context, 'relist', relist)
  })
  enforcePodFailures(context, given.runtime)
  if (serviceInformer) context.spawn('services', () => serviceInformer.run())
  context.spawn('kubelet', async () => {
    await registration.registered
    recorder.event(nodeReference(config), 'Normal', 'Starting', 'Starting kubelet.')
    manager = new PodManager({
      parts,
      ...(await untilListed(context, given.runtime)),
      admit: eviction.admit,
      rereadNode: registration.reread,
    })
    staticPods = createStaticPods(parts, manager, readManifests)
    if (serviceInformer) await settled(serviceInformer.synced(), context)
    const update = (pod: Pod) => (isStaticPod(pod) ? staticPods?.observe(pod) : manager?.update(pod))
    podInformer.addHandler({ add: update, update: (_, pod) => update(pod), delete: ({ metadata }) => manager?.remove(metadata.uid ?? '') })
    context.spawn('pods', () => podInformer.run())
    await settled(podInformer.synced(), context)
    // Before housekeeping, which would take the sandboxes of static pods for orphans.
    const syncStaticPods = async () => staticPods?.synchronize(() => podInformer.cache.list())
    await attempt(context, 'static pods', syncStaticPods)
    if (config.staticPodPath) repeat(context, 'static pods', staticPodsMs, syncStaticPods)
    repeat(context, 'housekeeping', isSimulated ? simulatedPeriodMs : housekeepingMs, async () => {
      await removeOrphans(parts, await relist(), (uid) => Boolean(manager?.workers.has(uid) || staticPods?.has(uid)))
      if (!csi || csi.isRecovered()) attachments.reconstruct(workers().map(({ state }) => state))
    })
    repeat(context, 'volumes', isSimulated ? simulatedPeriodMs : volumeRefreshMs, async () => {
      for (const worker of workers()) await worker.refreshVolumes()
    })
    if (csi) {
      repeat(context, 'CSI drivers', pluginsMs, () => csi.plugins.synchronize())
      repeat(context, 'CSI volumes', volumeRefreshMs, () => csi.refresh())
    }
    if (given.runtime.diskUsage || config.evictionHard) repeat(context, 'eviction', evictionMs, () => eviction.synchronize(workers()))
  })

  async function relist(): Promise<RuntimeState> {
    // A sandbox created while the list is on its way would look lost.
    const before = workers().map((worker) => ({ worker, sandboxId: worker.state.sandboxId }))
    const found = await given.runtime.list()
    for (const { worker, sandboxId } of before) if (worker.state.sandboxId === sandboxId) worker.reconcile(found)
    // A previous kubelet's request can create a sandbox after this one has looked for sandboxes to adopt.
    for (const sandbox of found.sandboxes) {
      const own = manager?.workers.get(sandbox.config.uid)?.state.sandboxId
      if (sandbox.ready && own && own !== sandbox.id) await given.runtime.removeSandbox(sandbox.id)
    }
    return found
  }
  async function powerOff(): Promise<Record<never, never>> {
    for (const worker of workers()) worker.stop()
    manager = undefined
    staticPods = undefined
    const { sandboxes } = await given.runtime.list()
    await Promise.all(sandboxes.map(({ id }) => given.runtime.removeSandbox(id)))
    return {}
  }
  const http = createHttpApi(parts, () => workers().map(({ state }) => state))
  const streamParts: StreamParts = { ...parts, find: (namespace, name, uid) => manager?.find(namespace, name, uid) }
  return {
    calls: {
      http: ({ path }: { path: string }) => http(path),
      powerOff,
      killContainers: ({ ids }) => killContainers(given.runtime, ({ id }) => ids.includes(id)),
    },
    streams: kubeletStreams(streamParts),
    streamingUrl: streamingUrlOf(streamParts),
    inspect: () =>
      workers().map(({ state }) => ({
        pod: `${state.pod.metadata.namespace}/${state.pod.metadata.name}`,
        uid: state.pod.metadata.uid,
        sandbox: state.sandbox,
        ip: state.ip,
        ending: state.ending?.type,
        terminal: state.terminal?.phase,
        containers: Object.fromEntries(state.containers.map(({ name, phase }) => [name, phase])),
      })),
    async terminate() {
      for (const worker of workers()) worker.stop()
      given.runtime.close()
      await parts.hostPorts.terminate()
    },
  }
}

/** Removes the sandboxes and directories of pods that this node no longer has. */
async function removeOrphans(
  { runtime, volumes, csi, config, retainedLogs }: KubeletParts,
  found: RuntimeState,
  isKnown: (uid: string) => boolean,
): Promise<void> {
  for (const sandbox of found.sandboxes) if (!isKnown(sandbox.config.uid)) await runtime.removeSandbox(sandbox.id)
  csi?.removeOrphans(isKnown)
  const isInUse = (uid: string) => isKnown(uid) || csi?.holds(uid)
  await retainedLogs?.synchronize(isKnown)
  for (const parent of [`${config.directory}/pods`, ...(retainedLogs ? [] : [`${config.directory}/logs`])])
    for (const name of await volumes.list(parent))
      if (!isInUse(name.slice(name.lastIndexOf('_') + 1))) await volumes.remove(`${parent}/${name}`)
}

/** Runs a task now and after each pause, until the actor ends. */
function repeat(context: Context, task: string, pauseMs: number, run: () => Promise<unknown>): void {
  context.spawn(task, async () => {
    while (!context.signal.aborted) {
      await attempt(context, task, run)
      await sleep(context.clock, pauseMs, context.signal).catch(() => {})
    }
  })
}

async function attempt({ log }: Context, task: string, run: () => Promise<unknown>): Promise<void> {
  await run().catch((error: unknown) => log.debug('periodic task failed', { task, error: messageOf(error) }))
}

const noKeys: CreatePodKey = async () => {
  throw new ConfigError('this node does not support podCertificate volumes')
}

/** The runtime's first list, waiting for a runtime that is not there yet. */
async function untilListed(context: Context, runtime: Runtime): Promise<{ info: RuntimeInfo; found: RuntimeState }> {
  for (;;) {
    try {
      return { info: await runtime.info(), found: await runtime.list() }
    } catch {
      await sleep(context.clock, 200, context.signal)
    }
  }
}

/** Resolves with the promise, or rejects when the actor ends first. */
function settled(promise: Promise<void>, { signal }: Context): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
    promise.then(resolve, reject)
  })
}
