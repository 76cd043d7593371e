/**
 * Registers the Node and its CSINode, renews the node's Lease every 10 s, and patches the status when it differs from the API's copy or is
 * five minutes old (pkg/kubelet/kubelet_node_status.go, component-helpers lease controller).
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { asCheck, asHeartbeat, asWork, sleep } from '../../../base/clock.js'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { joinedLabel } from '../../api/meta/joined-nodes.js'
import { formatMicroTime } from '../../api/meta/time.js'
import type { Lease } from '../../api/types/coordination-v1.js'
import type { Node, NodeStatus } from '../../api/types/core-v1.js'
import type { CSINode } from '../../api/types/storage-v1.js'
import { because } from '../../client/causes.js'
import type { Client } from '../../client/client.js'
import type { EventRecorder } from '../../client/events.js'
import { readWhenSettling } from '../../client/poll.js'
import { csiNodes, leases, nodes } from '../../client/resources.js'
import { isAlreadyExists, isConflict, isNotFound } from '../../client/status-error.js'
import type { Runtime, RuntimeInfo } from '../runtime/runtime.js'
import type { KubeletConfig } from './config.js'
import { kwokLabels, kwokStatus } from './kwok-node.js'
import { type NodeHealth, newNode, nodeReference, nodeStatus, statusPatch } from './node-status.js'

const leaseNamespace = 'kube-node-lease'
const leaseSeconds = 40
const renewMs = 10_000
const statusMs = 10_000
const reportMs = 300_000
const dayMs = 86_400_000
const maxImages = 50
const runtimeSilenceMs = 15_000

export interface NodeRegistration {
  /** The Node as last read or written. */
  node(): Node
  /** As last reported by the runtime. */
  runtimeInfo(): RuntimeInfo | undefined
  /** Reads the Node from the API now. Never rejects. */
  reread(): Promise<void>
  /** Resolves once the Node exists and has a status. */
  readonly registered: Promise<void>
  /** Triggers a status update, for example after a change in the runtime. */
  refresh(): void
}

export interface RegistrationParts {
  readonly context: Context
  readonly client: Client
  readonly runtime: Runtime
  readonly config: KubeletConfig
  readonly nodeIp: string
  readonly recorder: EventRecorder
  devices(capacity: NodeStatus['capacity']): NodeHealth['devices']
  pressure(): readonly string[]
  /** Called with the Node as a reset has restored it, before the next status is computed. */
  restored(node: Node): void
  volumesInUse(current: readonly string[] | undefined): string[]
}

/** Starts the status and lease loops, which run until the actor stops. */
export function keepNodeRegistered(parts: RegistrationParts): NodeRegistration {
  const { context, config, nodeIp } = parts
  let node = newNode(config, undefined, nodeIp)
  let wake: AbortController = new AbortController()
  let resolve = () => {}
  const registered = new Promise<void>((done) => (resolve = done))
  let info: RuntimeInfo | undefined
  let isLost = false
  const pause = (ms: number, purpose = asHeartbeat) => sleep(context.clock, ms, wake.signal, purpose).catch(() => {})
  context.signal.addEventListener('abort', () => wake.abort(), { once: true })
  let health: NodeHealth = { problem: undefined, images: undefined, pressure: [] }
  let volumesInUse: string[] = []
  const statusOf = (found: Node): NodeStatus => {
    const status = { ...nodeStatus(config, info, nodeIp, found.status, context.clock.now(), health), volumesInUse }
    return config.kwokUid ? kwokStatus(status, found) : status
  }
  /** Somebody has deleted the Node, or changed what the next update will restore. */
  let hasDrifted = false
  const nextUpdate = asCheck('restoring its Node', () => hasDrifted)
  readWhenSettling(context, nodes, async () => {
    const found = await parts.client.get(nodes, config.node).catch(rethrowInvariant)
    hasDrifted =
      !found || Boolean(metadataPatch(config, newNode(config, info, nodeIp), found) ?? statusPatch(statusOf(found), found.status))
  })

  /** From the start of a reset until the restored Node has been read, what the kubelet knows of its node is out of date. */
  let isOutdated = false
  let isWaitingForReset = false
  context.resets.onPhase((phase) => {
    if (phase === 'held') isOutdated = true
    else if (isWaitingForReset) wake.abort()
    else if (isOutdated) void reread()
  }, context.signal)
  /** Returns false if a reset may have replaced the Node that was read. */
  async function read(get: () => Promise<Node>): Promise<boolean> {
    const { phase, resets } = context.resets.state
    const found = await get()
    if (phase === 'held' || resets !== context.resets.state.resets) return false
    node = found
    if (isOutdated) parts.restored(found)
    isOutdated = false
    return true
  }

  context.spawn('node status', async () => {
    let reportedAt = Number.NEGATIVE_INFINITY
    let csiNodeOf = ''
    while (!context.signal.aborted) {
      if (wake.signal.aborted) wake = new AbortController()
      try {
        const { problem, images, ...seen } = await checkRuntime(parts)
        // While the runtime is down, keep its last info so that the node's capacity does not change.
        info = seen.info ?? info
        if (!(await read(() => ensureNode(because(parts, 'the kubelet registered its node'), info)))) {
          isWaitingForReset = true
          if (context.resets.state.phase === 'held') await pause(statusMs)
          isWaitingForReset = false
          continue
        }
        if (isLost) context.problem('node', undefined)
        isLost = false
        const before = node.status
        health = { problem, images, pressure: parts.pressure(), devices: parts.devices(before?.capacity) }
        volumesInUse = parts.volumesInUse(before?.volumesInUse)
        const wanted = statusOf(node)
        const status = statusPatch(wanted, before, context.clock.monotonic() - reportedAt >= reportMs)
        if (status) {
          node = await because(parts, 'the kubelet reported its status').client.patch(
            nodes,
            config.node,
            'strategic',
            { status },
            { subresource: 'status' },
          )
          recordTransitions(parts, before, wanted)
          reportedAt = context.clock.monotonic()
        }
        resolve()
        if (node.metadata.uid !== csiNodeOf) {
          await ensureCsiNode(because(parts, 'the kubelet registered its node'), node)
          csiNodeOf = node.metadata.uid ?? ''
        }
        await pause(config.skipsHeartbeats ? dayMs : statusMs, nextUpdate)
      } catch (error) {
        rethrowInvariant(error)
        if (context.signal.aborted) return
        if (codeOf(error) === 'NodeLost') {
          if (!isLost) context.log.warn(messageOf(error))
          context.problem('node', messageOf(error))
          isLost = true
        } else context.log.debug('node status not posted', { error: messageOf(error) })
        await (isLost ? pause(statusMs) : pause(500, asWork('retrying to report the status of its node')))
      }
    }
  })
  if (!config.skipsHeartbeats)
    context.spawn('node lease', () =>
      registered.then(() =>
        renewLease(
          parts,
          () => (isLost ? undefined : (node.metadata.uid ?? '')),
          () => wake.abort(),
        ),
      ),
    )
  async function reread(): Promise<void> {
    try {
      await read(() => parts.client.get(nodes, config.node))
    } catch (error) {
      rethrowInvariant(error)
      context.log.debug('node not read', { error: messageOf(error) })
    }
  }
  return { node: () => node, runtimeInfo: () => info, reread, registered, refresh: () => wake.abort() }
}

/** Also reports a failed or silent runtime as the actor's problem, which is visible without the API. */
async function checkRuntime({ context, config, runtime }: RegistrationParts): ReturnType<typeof inspectRuntime> {
  const reportSilence = () => context.problem('runtime', `The container runtime has not responded for ${runtimeSilenceMs / 1000} s or more`)
  const timer =
    config.runtime === 'sim' ? undefined : context.clock.after(runtimeSilenceMs, reportSilence, asWork('checking the container runtime'))
  const found = await inspectRuntime(runtime)
  timer?.cancel()
  context.problem('runtime', found.problem)
  return found
}

async function inspectRuntime(runtime: Runtime): Promise<{ info?: RuntimeInfo; images?: NodeStatus['images']; problem?: string }> {
  try {
    const info = await runtime.info()
    const images = info.features?.images === true ? await runtime.listImages?.().catch(() => undefined) : undefined
    const largestFirst = images?.map(({ names, sizeBytes }) => ({ names: [...names], sizeBytes })).sort((a, b) => b.sizeBytes - a.sizeBytes)
    const problem = info.networkProblem ? { problem: `container runtime network not ready: ${info.networkProblem}` } : {}
    return { info, images: largestFirst?.slice(0, maxImages), ...problem }
  } catch (error) {
    return { problem: `container runtime is down: ${messageOf(error)}` }
  }
}

/** Records NodeReady, NodeHasDiskPressure and so on for each condition that has changed. */
function recordTransitions({ recorder, config }: RegistrationParts, before: NodeStatus | undefined, after: NodeStatus): void {
  for (const { type, status, reason = '' } of after.conditions ?? []) {
    if (!before?.conditions?.some((each) => each.type === type && each.status !== status)) continue
    const event = reason.replace('Kubelet', 'Node')
    recorder.event(nodeReference(config), 'Normal', event, `Node ${config.node} status is now: ${event}`)
  }
}

/** Returns the Node from the API, after creating it or patching its labels and annotations if necessary. */
async function ensureNode({ client, config, nodeIp }: RegistrationParts, info: RuntimeInfo | undefined): Promise<Node> {
  const wanted = newNode(config, info, nodeIp)
  // A joined node gets its name and pod range when it starts. Once its Node is deleted, another host may be given either.
  const joinId = config.labels?.[joinedLabel]
  let found: Node
  try {
    found = await client.get(nodes, config.node)
  } catch (error) {
    if (!isNotFound(error) || config.kwokUid) throw error
    if (joinId) throw new CodedError('NodeLost', `The Node "${config.node}" was deleted. Restart "troupe join" to register it again.`)
    try {
      const labels = { ...config.initialLabels, ...wanted.metadata.labels }
      const annotations = { ...config.annotations, ...wanted.metadata.annotations }
      return await client.create(nodes, { ...wanted, metadata: { ...wanted.metadata, labels, annotations } })
    } catch (failure) {
      if (!isAlreadyExists(failure)) throw failure
      found = await client.get(nodes, config.node)
    }
  }
  if (joinId && (found.metadata.labels?.[joinedLabel] ?? joinId) !== joinId)
    throw new CodedError('NodeLost', `The Node "${config.node}" now belongs to another host. Stop this node and run "troupe leave".`)
  if (config.kwokUid && found.metadata.uid !== config.kwokUid) throw new CodedError('NodeLost', `The Node "${config.node}" was replaced.`)
  const patch = metadataPatch(config, wanted, found)
  return patch ? client.patch(nodes, config.node, 'strategic', patch) : found
}

/** Returns undefined if `found` has all the wanted labels and annotations. */
function metadataPatch({ kwokUid }: KubeletConfig, wanted: Node, found: Node): object | undefined {
  const missing = (kind: 'labels' | 'annotations', of: Readonly<Record<string, string>>) =>
    Object.entries(of).filter(([key, value]) => found.metadata[kind]?.[key] !== value)
  const labels = missing('labels', kwokUid ? kwokLabels(found) : (wanted.metadata.labels ?? {}))
  const annotations = missing('annotations', wanted.metadata.annotations ?? {})
  if (!labels.length && !annotations.length) return undefined
  return { metadata: { labels: Object.fromEntries(labels), annotations: Object.fromEntries(annotations) } }
}

/**
 * Creates the CSINode in which the node's CSI drivers are listed (pkg/volume/csi/nodeinfomanager). Replaces one that belongs to an earlier
 * Node of the same name.
 */
async function ensureCsiNode({ client, config }: RegistrationParts, node: Node): Promise<void> {
  const { name, uid = '' } = node.metadata
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid }]
  const wanted: CSINode = { apiVersion: 'storage.k8s.io/v1', kind: 'CSINode', metadata: { name, ownerReferences }, spec: { drivers: [] } }
  try {
    await client.create(csiNodes, wanted)
  } catch (error) {
    if (!isAlreadyExists(error)) throw error
    const found = await client.get(csiNodes, config.node)
    if (found.metadata.ownerReferences?.some((owner) => owner.uid === uid)) return
    await client.delete(csiNodes, config.node)
    await client.create(csiNodes, wanted)
  }
}

/** Calls `resumed` after a gap long enough for the node to have been marked unreachable, such as a partition or a laptop's sleep. */
async function renewLease(parts: RegistrationParts, nodeUid: () => string | undefined, resumed: () => void): Promise<void> {
  const { clock, signal } = parts.context
  let lease: Lease | undefined
  let renewedAt = clock.now()
  while (!signal.aborted) {
    let pauseMs = renewMs
    try {
      const uid = nodeUid()
      lease = uid === undefined ? undefined : await writeLease(because(parts, 'heartbeat'), lease, uid)
      if (clock.now() - renewedAt > 2 * renewMs) resumed()
      renewedAt = clock.now()
    } catch (error) {
      rethrowInvariant(error)
      lease = undefined
      pauseMs = isConflict(error) ? 10 : 500
    }
    await sleep(clock, pauseMs, signal, pauseMs === renewMs ? asHeartbeat : asCheck('retrying to renew its Lease')).catch(() => {})
  }
}

async function writeLease({ context, client, config }: RegistrationParts, known: Lease | undefined, uid: string): Promise<Lease> {
  const name = config.node
  const current =
    known ??
    (await client.get(leases, name, { namespace: leaseNamespace }).catch((error: unknown) => {
      if (!isNotFound(error)) throw error
      return undefined
    }))
  const lease: Lease = {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { ...current?.metadata, name, namespace: leaseNamespace, ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid }] },
    spec: { ...current?.spec, holderIdentity: name, leaseDurationSeconds: leaseSeconds, renewTime: formatMicroTime(context.clock.now()) },
  }
  return current ? client.update(leases, lease) : client.create(leases, lease)
}
