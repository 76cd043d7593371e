/** Why no node takes a pod, from the present state of the nodes, pods and volumes. */

import { matchesRequiredNodeAffinity } from '../../api/meta/node-selector.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import { type PodInfo, podInfoOf } from '../../api/scheduling/pod-info.js'
import { isInZones, reaches, zonesOf } from '../../api/scheduling/volume-topology.js'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import type { DeviceClass } from '../../api/types/resource-v1.js'
import { claimNames } from '../../api/volumes/claim-users.js'
import { affinityObstacles } from './affinity.js'
import { core, type Finding, type Inquiry, listed, named } from './inquiry.js'
import { closeAll, layoutOf, type Obstacle } from './layout.js'
import { capacityObstacles, closure, heldBy, isExtended, nodeSelectorText, selectionText } from './node-fit.js'
import { nodeRule } from './nodes.js'
import { spreadObstacles } from './spread.js'

interface Placement {
  readonly blockers: readonly Finding[]
  /** `clearing`: only Terminating pods are in the way on some node. `unknown`: nothing was found against some node. */
  readonly outlook: 'blocked' | 'clearing' | 'unknown'
}

export async function placementOf(inquiry: Inquiry, pending: Pod): Promise<Placement> {
  const pod = podInfoOf(pending)
  const layout = await layoutOf(inquiry, pod.namespace)
  if (!layout) return { blockers: selection(pending), outlook: 'unknown' }
  const selected = layout.nodes.filter(({ node }) => matchesRequiredNodeAffinity(pending, node))
  const open = selected.filter(({ node }) => closure(pending, node).length === 0)
  const isFromDevices = await deviceResources(inquiry, pod)
  const openSet = new Set(open)
  const obstacles = [
    ...(await volumeObstacles(inquiry, pod, layout.nodes)),
    ...(await affinityObstacles(inquiry, pod, layout)),
    ...spreadObstacles(pod, layout, open),
    ...open.flatMap((node) => capacityObstacles(pod, node, isFromDevices)),
  ].filter(({ closed }) => closed.some((node) => openSet.has(node)))
  const found: Finding[] = []
  for (const { finding, holder } of obstacles)
    found.push(holder?.metadata.deletionTimestamp ? { ...finding, blockers: await inquiry.follow(core('Pod'), holder) } : finding)
  for (const { node } of selected)
    for (const one of closure(pending, node))
      found.push(one.reason === 'Tainted' ? { ...one, blockers: await nodeRule(inquiry, node, one.object) } : one)
  if (selected.length < layout.nodes.length) found.push(...selection(pending, selected))
  const lasting = obstacles.filter(({ holder }) => !holder?.metadata.deletionTimestamp)
  return {
    blockers: eachReasonFirst(found),
    outlook: closeAll(lasting, open) ? 'blocked' : closeAll(obstacles, open) ? 'clearing' : 'unknown',
  }
}

/** Tests whether a DeviceClass may supply a resource. For a user who may not list the classes, any extended resource passes. */
async function deviceResources(inquiry: Inquiry, { requests }: PodInfo): Promise<(resource: string) => boolean> {
  if (![...requests.keys()].some(isExtended)) return () => false
  const classes = await inquiry.list<DeviceClass>({ group: 'resource.k8s.io', kind: 'DeviceClass' }, '')
  const names = classes?.flatMap(({ metadata, spec }) => [`deviceclass.resource.kubernetes.io/${metadata.name}`, spec.extendedResourceName])
  return names ? (resource) => names.includes(resource) : isExtended
}

/** Only a few blockers are shown, and many of one kind must not hide another kind. */
function eachReasonFirst(found: readonly Finding[]): Finding[] {
  const firsts = new Map<string, Finding>()
  for (const one of found) if (!firsts.has(one.reason)) firsts.set(one.reason, one)
  return [...new Set([...firsts.values(), ...found])]
}

const only = (nodes: readonly NodeView[]): string => (nodes.length > 0 ? `only ${listed(nodes.map(({ name }) => name))}` : 'no node')

function selection(pod: Pod, selected?: readonly NodeView[]): Finding[] {
  const text = selectionText(pod)
  const message = `has ${text}${selected ? `, which allows ${only(selected)}` : ''}`
  return text ? [{ object: named(core('Pod'), pod), reason: 'NodeSelector', message }] : []
}

async function volumeObstacles(inquiry: Inquiry, { pod, namespace }: PodInfo, nodes: readonly NodeView[]): Promise<Obstacle[]> {
  const found: Obstacle[] = []
  for (const name of new Set(claimNames(pod))) {
    const claim = await inquiry.get<PersistentVolumeClaim>({ ...core('PersistentVolumeClaim'), namespace, name })
    if (typeof claim !== 'object') continue
    if (claim.spec?.accessModes?.includes('ReadWriteOncePod'))
      for (const other of nodes.flatMap(({ pods }) => [...pods.values()]))
        if (other.claims.includes(`${namespace}/${name}`))
          found.push(heldBy(other, 'ClaimInUse', `uses the ReadWriteOncePod claim ${name}`, nodes))
    const object = { ...core('PersistentVolume'), namespace: '', name: claim.spec?.volumeName ?? '' }
    const volume = object.name && (await inquiry.get<PersistentVolume>(object))
    if (typeof volume !== 'object') continue
    const required = volume.spec?.nodeAffinity?.required
    const zones = zonesOf(volume.metadata.labels)
    const admits = (node: NodeView): boolean => reaches(node, volume) && isInZones(node.labels, zones)
    const limits = zones.map(({ key, values }) => `the label ${key}=${values.join('__')}`)
    if (required) limits.unshift(`the node affinity ${nodeSelectorText(required)}`)
    const message = `of claim ${name} has ${limits.join(' and ')}, which allows ${only(nodes.filter(admits))}`
    found.push({ finding: { object, reason: 'VolumeNodeAffinity', message }, closed: nodes.filter((node) => !admits(node)) })
  }
  return found
}
