/**
 * The node lifecycle controller: a node that gives no sign of life becomes Unknown, and conditions become taints that
 * keep pods off or drive them away (pkg/controller/nodelifecycle). A sign of life is a change of the node's Lease or of
 * the heartbeat in its Ready condition, timed by our own clock: clocks of nodes are not trusted.
 */

import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Lease } from '../../api/types/coordination-v1.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, leases as leasesResource, nodes as nodesResource, pods as podsResource } from '../../client/resources.js'
import { isConflict, isNotFound } from '../../client/status-error.js'
import { formatTime } from '../../client/time.js'
import { type Controller, type ControllerKit, enqueueSelf, type Settled } from '../framework/controller.js'
import { podCondition } from '../framework/pods.js'
import { trimPod } from '../framework/trim-pod.js'
import {
  graceMs,
  nodeCondition,
  outdatedLabels,
  silentConditions,
  startupGraceMs,
  wantedNoExecute,
  wantedTaints,
  withoutEvictionTaints,
} from './reconcile.js'
import { Zones, zoneOf } from './zones.js'

/** Milliseconds between looks at a node (--node-monitor-period). */
const monitorPeriodMs = 5000
const leaseNamespace = 'kube-node-lease'

interface State {
  readonly nodes: Informer<Node>
  readonly pods: Informer<Pod>
  readonly leases: Informer<Lease>
  /** When and what the last sign of life of a node was; by uid, our monotonic clock. */
  readonly signs: Map<string, { sign: string; at: number }>
  /** When a node of a zone last got a NoExecute taint. */
  readonly lastEviction: Map<string, number>
  readonly zones: Zones
}

export const nodeLifecycleController: Controller = {
  name: 'node-lifecycle-controller',
  component: 'node-controller',
  start(kit) {
    const state: State = {
      nodes: kit.watch(nodesResource, {
        trim: ({ status }) => {
          if (status) delete status.images
        },
      }),
      pods: kit.watch(podsResource, {
        indexes: { node: ({ spec }) => (spec?.nodeName ? [spec.nodeName] : []) },
        trim: (pod) => trimPod(pod, 'Ready'),
      }),
      leases: kit.watch(leasesResource, { select: { namespace: leaseNamespace } }),
      signs: new Map(),
      lastEviction: new Map(),
      zones: new Zones(),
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
        state.signs.delete(node.metadata.uid ?? '')
        recordNodeEvent(kit, node, 'RemovingNode', `Removing Node ${node.metadata.name} from Controller`)
      },
    })
    return (key) => reconcile(kit, state, key)
  },
}

function updateZones(
  { context, queue }: ControllerKit,
  { zones, nodes, signs }: State,
  old: Node | undefined,
  node: Node | undefined,
): void {
  const wasDisrupted = zones.allDisrupted
  if (old) zones.count(old, -1)
  if (node) zones.count(node, 1)
  if (zones.allDisrupted === wasDisrupted) return
  // The outage is over: every node gets a full grace period to report again.
  if (wasDisrupted) for (const sign of signs.values()) sign.at = context.clock.monotonic()
  else for (const { metadata } of nodes.cache.list()) queue.add(metadata.name)
}

function recordNodeEvent({ events }: ControllerKit, node: Node, reason: string, message: string): void {
  events.event(nodeReference(node), 'Normal', reason, `Node ${node.metadata.name} event: ${message}`)
}

/** Events of nodes name them by name where others have the uid, as kubelets do. */
function nodeReference({ metadata }: Node): { kind: string; name: string; uid: string; apiVersion: string } {
  return { kind: 'Node', name: metadata.name, uid: metadata.uid ?? metadata.name, apiVersion: 'v1' }
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<Settled | undefined> {
  let node = state.nodes.cache.get(key)
  if (!node) {
    kit.writes.forget(key)
    return undefined
  }
  const was = nodeCondition(node, 'Ready')?.status
  const isFirstCheck = !state.signs.has(node.metadata.uid ?? '')
  const silent = isSilent(kit, state, node)
  if (silent) {
    const conditions = silentConditions(node, kit.now())
    if (conditions) {
      node = await kit.client.updateStatus(nodesResource, { ...node, status: { ...node.status, conditions } })
      kit.writes.wrote(key, state.nodes, node)
    }
  }
  const is = nodeCondition(node, 'Ready')?.status
  if (was === 'True' && is !== 'True')
    kit.events.event(nodeReference(node), 'Normal', 'NodeNotReady', `Node ${key} status is now: NodeNotReady`)
  // A kubelet that still reports owns the readiness of its pods, even on a NotReady node.
  if ((silent || isFirstCheck) && is !== undefined && is !== 'True') await markPodsNotReady(kit, state, node)
  // After a change of readiness, wait until the watch event has updated the zone's counts.
  if (is === was) await taint(kit, state, node)
  return { againAfterMs: kit.settings.nodeMonitorMs ?? monitorPeriodMs }
}

function isSilent({ context, settings }: ControllerKit, { signs, leases }: State, node: Node): boolean {
  const ready = nodeCondition(node, 'Ready')
  const renewed = leases.cache.get(`${leaseNamespace}/${node.metadata.name}`)?.spec?.renewTime
  const uid = node.metadata.uid ?? ''
  // What we ourselves write of a silent node must not pass for its voice: heartbeats are the kubelet's.
  const sign = `${renewed} ${ready?.lastHeartbeatTime}`
  const now = context.clock.monotonic()
  const known = signs.get(uid)
  if (!known || known.sign !== sign) {
    signs.set(uid, { sign, at: now })
    return false
  }
  return now - known.at > (ready ? (settings.nodeGraceMs ?? graceMs) : (settings.nodeStartupGraceMs ?? startupGraceMs))
}

/** Pods of a node that is not ready are not ready either: Services must not send to them. */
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

async function taint(kit: ControllerKit, state: State, node: Node): Promise<void> {
  const mayEvict = wantedNoExecute(node) !== undefined && takeEviction(kit, state, node)
  const wanted = wantedTaints(node, mayEvict, kit.now())
  const taints = state.zones.allDisrupted ? withoutEvictionTaints(wanted) : wanted
  const labels = outdatedLabels(node)
  if (semanticallyEqual(taints, node.spec?.taints) && Object.keys(labels).length === 0) return
  const patch = { metadata: { resourceVersion: node.metadata.resourceVersion, labels }, spec: { taints } }
  kit.writes.wrote(node.metadata.name, state.nodes, await kit.client.patch(nodesResource, node.metadata.name, 'merge', patch))
}

/** Whether the zone's rate lets one more node have a NoExecute taint now; if so, its turn is taken. */
function takeEviction({ context, settings }: ControllerKit, { zones, lastEviction }: State, node: Node): boolean {
  if (node.spec?.taints?.some(({ key, effect }) => effect === 'NoExecute' && key === wantedNoExecute(node))) return false
  const zone = zoneOf(node)
  const rate = zones.evictionRate(zone, settings.eviction)
  const now = context.clock.monotonic()
  if (rate === 0 || now - (lastEviction.get(zone) ?? Number.NEGATIVE_INFINITY) < 1000 / rate) return false
  lastEviction.set(zone, now)
  return true
}
