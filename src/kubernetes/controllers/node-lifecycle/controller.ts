/**
 * The node lifecycle controller (pkg/controller/nodelifecycle) sets the conditions of a node without heartbeats to Unknown, and turns node
 * conditions into NoSchedule and NoExecute taints. A heartbeat is a change of the node's Lease or of its Ready condition's
 * lastHeartbeatTime. Heartbeats are timed by the controller's clock, because node clocks are not trusted.
 */

import { asCheck, asTimer, type TimerPurpose } from '../../../base/clock.js'
import { isGateOn } from '../../api/gates/history.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { formatTime } from '../../api/meta/time.js'
import { isActorPod } from '../../api/pods/actor-pods.js'
import type { Lease } from '../../api/types/coordination-v1.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { dueTo, versionOf, withCause } from '../../client/causes.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, leases as leasesResource, nodes as nodesResource, pods as podsResource } from '../../client/resources.js'
import { isConflict, isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { podCondition } from '../framework/pods.js'
import { trimPod } from '../framework/trim-pod.js'
import { nodeLifecycleDefinition } from './definition.js'
import { LeaseBreaker, leaseNamespace } from './lease-breaker.js'
import {
  graceMs,
  nodeCondition,
  outdatedLabels,
  startupGraceMs,
  unknownConditions,
  wantedNoExecute,
  wantedTaints,
  withoutEvictionTaints,
} from './reconcile.js'
import { Zones, zoneOf } from './zones.js'

/** The interval between health checks of a node (--node-monitor-period). */
const monitorPeriodMs = 5000
/** A kubelet renews its Lease every 10 s. */
const missedHeartbeatMs = 15_000

interface State {
  readonly nodes: Informer<Node>
  readonly pods: Informer<Pod>
  readonly leases: Informer<Lease>
  readonly breaker: LeaseBreaker | undefined
  /** Each node's last heartbeat and the monotonic time at which it was observed, by node UID. */
  readonly heartbeats: Map<string, { heartbeat: string; at: number }>
  /** For each zone, when one of its nodes last got a NoExecute taint. */
  readonly lastEviction: Map<string, number>
  readonly zones: Zones
  /** The names of the silent nodes whose pods must be marked as not Ready. */
  readonly lost: Set<string>
}

export const nodeLifecycleController: Controller = {
  name: nodeLifecycleDefinition.name,
  component: 'node-controller',
  start(kit) {
    const informers: Pick<State, 'nodes' | 'pods' | 'leases'> = {
      nodes: kit.watch(nodesResource, {
        trim: ({ status }) => {
          if (status) delete status.images
        },
      }),
      pods: kit.watch(podsResource, {
        indexes: { node: ({ spec }) => (spec?.nodeName ? [spec.nodeName] : []) },
        trim(pod) {
          // An actor's readiness does not depend on its pod's node.
          if (isActorPod(pod)) delete pod.status
          trimPod(pod, 'Ready')
        },
      }),
      leases: kit.watch(leasesResource, { select: { namespace: leaseNamespace } }),
    }
    const state: State = {
      ...informers,
      breaker: isGateOn('NodeControllerLeaseCircuitBreaker', kit.settings) ? new LeaseBreaker(informers.leases) : undefined,
      heartbeats: new Map(),
      lastEviction: new Map(),
      zones: new Zones(),
      lost: new Set(),
    }
    state.nodes.addHandler(enqueueSelf(kit.queue))
    state.nodes.addHandler({
      add(node) {
        updateZones(kit, state, undefined, node)
        recordNodeEvent(kit, node, 'RegisteredNode', `Registered Node ${node.metadata.name} in Controller`)
      },
      update: (old, node) => updateZones(kit, state, old, node),
      delete(node) {
        updateZones(kit, state, node, undefined)
        state.lost.delete(node.metadata.name)
        state.heartbeats.delete(node.metadata.uid ?? '')
        recordNodeEvent(kit, node, 'RemovingNode', `Removing Node ${node.metadata.name} from Controller`)
      },
    })
    return (key, kit) => reconcile(kit, state, key)
  },
}

function updateZones(
  { context, queue }: ControllerKit,
  { zones, nodes, heartbeats }: State,
  old: Node | undefined,
  node: Node | undefined,
): void {
  const wasDisrupted = zones.allDisrupted
  if (old) zones.count(old, -1)
  if (node) zones.count(node, 1)
  if (zones.allDisrupted === wasDisrupted) return
  // The outage is over: every node gets a full grace period to report again.
  if (wasDisrupted) for (const heartbeat of heartbeats.values()) heartbeat.at = context.clock.monotonic()
  else for (const { metadata } of nodes.cache.list()) queue.add(metadata.name)
}

function recordNodeEvent({ events }: ControllerKit, node: Node, reason: string, message: string): void {
  events.event(nodeReference(node), 'Normal', reason, `Node ${node.metadata.name} event: ${message}`)
}

/** Returns the reference for events about a node. The name stands in for a missing UID. */
function nodeReference({ metadata }: Node): { kind: string; name: string; uid: string; apiVersion: string } {
  return { kind: 'Node', name: metadata.name, uid: metadata.uid ?? metadata.name, apiVersion: 'v1' }
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<ReconcileResult | undefined> {
  let node = state.nodes.cache.get(key)
  if (!node) {
    kit.writes.forget(key)
    return undefined
  }
  if (state.breaker?.isOpen) return skipHealthCheck(kit, state, node)
  const readyBefore = nodeCondition(node, 'Ready')?.status
  const isFirstCheck = !state.heartbeats.has(node.metadata.uid ?? '')
  const unresponsive = isUnresponsive(kit, state, node)
  if (unresponsive) {
    if (state.breaker && (await state.breaker.trips(kit.client, key))) return skipHealthCheck(kit, state, node)
    if (readyBefore === 'True') state.lost.add(key)
    const conditions = unknownConditions(node, kit.now())
    if (conditions) {
      // Silence is the cause, and no event.
      const client = withCause(kit.client, { trigger: { type: 'timer' }, reason: 'its kubelet had stopped sending heartbeats' })
      node = await client.updateStatus(nodesResource, { ...node, status: { ...node.status, conditions } })
      kit.writes.wrote(key, state.nodes, node)
    }
  }
  const readyNow = nodeCondition(node, 'Ready')?.status
  if (readyBefore === 'True' && readyNow !== 'True')
    kit.events.event(nodeReference(node), 'Normal', 'NodeNotReady', `Node ${key} status is now: NodeNotReady`)
  // A kubelet that still reports owns the readiness of its pods. As upstream, they stay Ready if it falls silent after reporting NotReady.
  if (isFirstCheck && readyNow === 'Unknown') state.lost.add(key)
  if (readyNow !== 'Unknown') state.lost.delete(key)
  const heldBackMs = evictionWaitMs(kit, state, node)
  // After a change of readiness, wait until the watch event has updated the zone's counts.
  if (readyNow === readyBefore)
    try {
      // The taints go first, so that a DaemonSet sees them when its pod's change makes it count again.
      await updateTaints(kit, state, node)
    } finally {
      if (state.lost.has(key) || (isFirstCheck && readyNow === 'False')) await markPodsNotReady(dueToReadiness(kit, node), state, node)
    }
  const periodMs = kit.settings.nodeMonitorMs ?? monitorPeriodMs
  if (readyNow === 'True') return { requeueAfterMs: periodMs, purpose: whileReady(kit, state, node) }
  // A restart forgets the rate limit, so the barrier must be able to tell this wait from a health check that has nothing to do.
  if (heldBackMs > 0 && heldBackMs <= 2 * periodMs)
    return { requeueAfterMs: heldBackMs, purpose: asTimer(`the eviction rate limit of ${key}`) }
  return { requeueAfterMs: periodMs }
}

/** Only a kubelet that runs as one of the cluster's actors is known to send its next heartbeat. */
function whileReady({ context, settings }: ControllerKit, { heartbeats }: State, { metadata }: Node): TimerPurpose | undefined {
  const heardAt = heartbeats.get(metadata.uid ?? '')?.at ?? 0
  if (context.clock.monotonic() - heardAt >= missedHeartbeatMs) return undefined
  const mayFallSilent = (): boolean => !namesOf(context.running()).has(`kubelet-${metadata.name}`)
  return asCheck(`the heartbeat deadline of node ${metadata.name}`, mayFallSilent, heardAt + (settings.nodeGraceMs ?? graceMs))
}

/** Saves searching the same list of actors for each node. */
const knownNames = new WeakMap<object, ReadonlySet<string>>()

function namesOf(actors: readonly { readonly name: string }[]): ReadonlySet<string> {
  const names = knownNames.get(actors) ?? new Set(actors.map(({ name }) => name))
  knownNames.set(actors, names)
  return names
}

/** Labels and NoSchedule taints do not depend on Leases, so they are kept up to date. */
async function skipHealthCheck(kit: ControllerKit, state: State, node: Node): Promise<ReconcileResult> {
  await updateTaints(kit, state, node)
  return { requeueAfterMs: kit.settings.nodeMonitorMs ?? monitorPeriodMs }
}

const dueToReadiness = (kit: ControllerKit, node: Node): ControllerKit =>
  dueTo(kit, versionOf(nodesResource, node), ['status.conditions[Ready].status'], 'the node was not ready')

function isUnresponsive({ context, settings, isKubeletRunning }: ControllerKit, { heartbeats, leases }: State, node: Node): boolean {
  const ready = nodeCondition(node, 'Ready')
  const renewed = leases.cache.get(`${leaseNamespace}/${node.metadata.name}`)?.spec?.renewTime
  const uid = node.metadata.uid ?? ''
  // Use only fields that the kubelet writes, so that this controller's status updates do not count as heartbeats.
  const heartbeat = `${renewed} ${ready?.lastHeartbeatTime}`
  const now = context.clock.monotonic()
  const known = heartbeats.get(uid)
  if (!known || known.heartbeat !== heartbeat || isKubeletRunning?.(node.metadata.name)) {
    heartbeats.set(uid, { heartbeat, at: now })
    return false
  }
  return now - known.at > (ready ? (settings.nodeGraceMs ?? graceMs) : (settings.nodeStartupGraceMs ?? startupGraceMs))
}

/** Marks the pods of a not-ready node as not ready, so that Services stop sending them traffic. */
async function markPodsNotReady(kit: ControllerKit, { pods }: State, node: Node): Promise<void> {
  for (const pod of pods.cache.byIndex('node', node.metadata.name)) {
    if (podCondition(pod, 'Ready')?.status !== 'True') continue
    const { name, namespace = '', resourceVersion } = pod.metadata
    const conditions = [{ type: 'Ready', status: 'False', lastTransitionTime: formatTime(kit.now()) }]
    const patch = { metadata: { resourceVersion }, status: { conditions } }
    try {
      kit.events.event(pod, 'Warning', 'NodeNotReady', 'Node is not ready')
      kit.writes.wrote(
        keyOf(node),
        pods,
        await kit.client.patch(podsResource, name, 'strategic', patch, { namespace, subresource: 'status' }),
      )
    } catch (error) {
      if (isNotFound(error) || isConflict(error)) kit.context.log.debug('pod changed before it could be marked not ready', { pod: name })
      else throw error
    }
  }
}

async function updateTaints(kit: ControllerKit, state: State, node: Node): Promise<void> {
  const mayEvict = !state.breaker?.isOpen && tryAcquireEviction(kit, state, node)
  const wanted = wantedTaints(node, mayEvict, kit.now())
  const taints = state.zones.allDisrupted ? withoutEvictionTaints(wanted) : wanted
  const labels = outdatedLabels(node)
  if (semanticallyEqual(taints, node.spec?.taints) && Object.keys(labels).length === 0) return
  const patch = { metadata: { resourceVersion: node.metadata.resourceVersion, labels }, spec: { taints } }
  // The zone's rate limit can delay this taint until any later reconcile.
  const { client } = mayEvict ? dueToReadiness(kit, node) : kit
  kit.writes.wrote(node.metadata.name, state.nodes, await client.patch(nodesResource, node.metadata.name, 'merge', patch))
}

/** How long the zone's rate limit holds back the node's NoExecute taint. It is infinite if no such taint is to be added. */
function evictionWaitMs({ context, settings }: ControllerKit, { zones, lastEviction }: State, node: Node): number {
  const wanted = wantedNoExecute(node)
  const isTainted = node.spec?.taints?.some(({ key, effect }) => effect === 'NoExecute' && key === wanted)
  const zone = zoneOf(node)
  const rate = wanted === undefined || isTainted ? 0 : zones.evictionRate(zone, settings.eviction)
  if (rate === 0) return Number.POSITIVE_INFINITY
  return Math.max(0, (lastEviction.get(zone) ?? Number.NEGATIVE_INFINITY) + 1000 / rate - context.clock.monotonic())
}

/** Reports whether the zone's rate limit allows a NoExecute taint on this node now, and consumes the allowance if so. */
function tryAcquireEviction(kit: ControllerKit, state: State, node: Node): boolean {
  if (evictionWaitMs(kit, state, node) > 0) return false
  state.lastEviction.set(zoneOf(node), kit.context.clock.monotonic())
  return true
}
