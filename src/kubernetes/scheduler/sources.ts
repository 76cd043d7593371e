/**
 * The scheduler's informers, and the event handlers that update the cache and the queue (eventhandlers.go). The pod informer excludes
 * terminal pods.
 */

import { assert } from '../../base/assert.js'
import type { Context } from '../../kernel/context.js'
import { podFieldRemover } from '../api/gates/drop.js'
import { type Gates, isGateOn } from '../api/gates/history.js'
import { semanticallyEqual } from '../api/meta/equality.js'
import { inRelease } from '../api/meta/promoted.js'
import { isPodTerminal } from '../api/pods/phase.js'
import { groupKeyOf, type PodInfo, podInfoOf } from '../api/scheduling/pod-info.js'
import type { ReplicaSet, StatefulSet } from '../api/types/apps-v1.js'
import type { Namespace, Node, PersistentVolume, PersistentVolumeClaim, Pod, ReplicationController, Service } from '../api/types/core-v1.js'
import type { PodDisruptionBudget } from '../api/types/policy-v1.js'
import type { DeviceClass, ResourceClaim, ResourceSlice } from '../api/types/resource-v1.js'
import type { DeviceTaintRule } from '../api/types/resource-v1alpha3.js'
import type { PodGroup } from '../api/types/scheduling-v1alpha2.js'
import type { CSIDriver, CSINode, CSIStorageCapacity, StorageClass, VolumeAttachment } from '../api/types/storage-v1.js'
import type { Client } from '../client/client.js'
import { byNamespace } from '../client/indexer.js'
import { createInformer, type Informer, type InformerOptions } from '../client/informer.js'
import {
  type ApiObject,
  csiDrivers,
  csiNodes,
  deviceClasses,
  deviceTaintRules,
  keyOf,
  namespaces,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  podGroups,
  pods,
  type ResourceType,
  replicaSets,
  resourceClaims,
  resourceSlices,
  resourceType,
  services,
  statefulSets,
  storageClasses,
  volumeAttachments,
} from '../client/resources.js'
import type { Cache } from './cache.js'
import type { StorageKind } from './framework/events.js'
import { nodeChanges, podChanges } from './framework/events.js'
import { hasGangs } from './gangs.js'
import type { Nominator } from './nominator.js'
import type { SchedulingQueue } from './queue.js'

const replicationControllers = resourceType<ReplicationController>('v1', 'replicationcontrollers', 'ReplicationController')
const storageCapacities = resourceType<CSIStorageCapacity>('storage.k8s.io/v1', 'csistoragecapacities', 'CSIStorageCapacity')
const disruptionBudgets = resourceType<PodDisruptionBudget>('policy/v1', 'poddisruptionbudgets', 'PodDisruptionBudget')

export interface Sources {
  /** Non-terminal pods. With gang scheduling, the index 'group' finds the pods of a PodGroup. */
  readonly pods: Informer<Pod>
  readonly services: Informer<Service>
  readonly replicationControllers: Informer<ReplicationController>
  readonly replicaSets: Informer<ReplicaSet>
  readonly statefulSets: Informer<StatefulSet>
  readonly disruptionBudgets: Informer<PodDisruptionBudget>
  readonly namespaces: Informer<Namespace>
  readonly claims: Informer<PersistentVolumeClaim>
  readonly volumes: Informer<PersistentVolume>
  readonly storageClasses: Informer<StorageClass>
  readonly csiNodes: Informer<CSINode>
  readonly csiDrivers: Informer<CSIDriver>
  readonly storageCapacities: Informer<CSIStorageCapacity>
  readonly volumeAttachments: Informer<VolumeAttachment>
  readonly deviceClaims: Informer<ResourceClaim>
  readonly resourceSlices: Informer<ResourceSlice>
  readonly deviceClasses: Informer<DeviceClass>
  /** These two are undefined if their feature gates are off. */
  readonly taintRules: Informer<DeviceTaintRule> | undefined
  readonly podGroups: Informer<PodGroup> | undefined
  /** Returns the latest version of a pod. */
  pod(key: string): PodInfo | undefined
  synced(): Promise<void>
  hasSynced(): boolean
}

export interface SourcesOptions {
  readonly context: Context
  readonly client: Client
  readonly cache: Cache
  readonly queue: SchedulingQueue
  readonly nominator: Nominator
  /** Enabled feature gates that are disabled by default. */
  readonly gatesOn: readonly string[]
  readonly gates: Gates
  /** Reports whether the pod's schedulerName is one of this scheduler's profiles. */
  readonly isOurs: (pod: Pod) => boolean
  /** Called when an unscheduled pod is deleted. */
  readonly gone: (pod: PodInfo) => void
}

/** The gates whose pod fields the scheduler ignores while they are off. */
const podGates = [
  'InPlacePodLevelResourcesVerticalScaling',
  'InPlacePodVerticalScaling',
  'MatchLabelKeysInPodTopologySpread',
  'PodLevelResources',
] as const

export function watchSources(options: SourcesOptions): Sources {
  const { context, client } = options
  const informers: Informer<ApiObject>[] = []
  const watch = <T extends ApiObject>(resource: ResourceType<T>, more: InformerOptions<T> = {}): Informer<T> => {
    const informer = createInformer(context, client, resource, more)
    // Without the feature, the scheduler may not read these resources. Their caches stay empty.
    if (resource.group === 'resource.k8s.io' && !isGateOn('DynamicResourceAllocation', options.gates)) return informer
    informers.push(informer)
    context.spawn(`watch ${resource.resource}`, () => informer.run())
    return informer
  }
  /** Only the selector of Services and controllers is read. */
  const trim = (object: { spec?: { selector?: unknown } | undefined; status?: unknown }) => {
    delete object.status
    if (object.spec) object.spec = { selector: object.spec.selector }
  }
  const withGangs = hasGangs(options.gatesOn)
  const removeFields = podFieldRemover(options.gates, podGates)
  const pending = watch<Pod>(pods, {
    ...(removeFields ? { trim: removeFields } : {}),
    select: { fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed' },
    ...(withGangs ? { indexes: { group: (pod) => [groupKeyOf(pod) ?? []].flat() } } : {}),
  })
  const infos = addPodHandlers(pending, options)
  addNodeHandlers(watch<Node>(nodes), options)
  const namespaceInformer = watch<Namespace>(namespaces, { select: { metadataOnly: true } })
  addNamespaceHandlers(namespaceInformer, options)
  const sources = {
    pods: pending,
    services: watch<Service>(services, { indexes: { namespace: byNamespace }, trim }),
    replicationControllers: watch<ReplicationController>(replicationControllers, { trim }),
    replicaSets: watch<ReplicaSet>(replicaSets, { trim: trim as (object: ReplicaSet) => void }),
    statefulSets: watch<StatefulSet>(statefulSets, { trim: trim as (object: StatefulSet) => void }),
    disruptionBudgets: watch<PodDisruptionBudget>(disruptionBudgets),
    namespaces: namespaceInformer,
    claims: watch<PersistentVolumeClaim>(persistentVolumeClaims),
    volumes: watch<PersistentVolume>(persistentVolumes),
    storageClasses: watch<StorageClass>(storageClasses),
    csiNodes: watch(csiNodes),
    csiDrivers: watch(csiDrivers),
    storageCapacities: watch(storageCapacities, { indexes: { class: ({ storageClassName }) => [storageClassName] } }),
    volumeAttachments: watch(volumeAttachments, { indexes: { node: ({ spec }) => [spec.nodeName] } }),
    deviceClaims: watch<ResourceClaim>(resourceClaims),
    resourceSlices: watch<ResourceSlice>(resourceSlices),
    deviceClasses: watch<DeviceClass>(deviceClasses),
    taintRules: isGateOn('DRADeviceTaintRules', options.gates)
      ? watch<DeviceTaintRule>(inRelease(deviceTaintRules, options.gates))
      : undefined,
    podGroups: withGangs || options.gatesOn.includes('DRAWorkloadResourceClaims') ? watch<PodGroup>(podGroups) : undefined,
  }
  addStorageHandlers(sources.claims, 'PersistentVolumeClaim', options)
  addStorageHandlers(sources.volumes, 'PersistentVolume', options)
  addStorageHandlers(sources.storageClasses, 'StorageClass', options)
  addStorageHandlers(sources.csiNodes, 'CSINode', options)
  addStorageHandlers(sources.csiDrivers, 'CSIDriver', options)
  addStorageHandlers(sources.storageCapacities, 'CSIStorageCapacity', options)
  addStorageHandlers(sources.volumeAttachments, 'VolumeAttachment', options)
  addDeviceHandlers(sources, options)
  return {
    ...sources,
    pod: (key) => infos.get(key),
    hasSynced: () => informers.every((informer) => informer.hasSynced()),
    async synced() {
      await Promise.all(informers.map((informer) => informer.synced()))
    },
  }
}

function addPodHandlers(informer: Informer<Pod>, { cache, queue, nominator, isOurs, gone }: SourcesOptions): ReadonlyMap<string, PodInfo> {
  const infos = new Map<string, PodInfo>()

  function putAssigned(old: Pod | undefined, info: PodInfo, node: string): void {
    queue.delete(info.uid)
    nominator.forget(info.uid)
    cache.addPod(info, node)
    assert(cache.nodeOf(info.uid) === node && !cache.isAssumed(info.uid), 'a bound pod is counted on its node')
    assert(!queue.has(info.uid) && !nominator.nodeOf(info.uid), 'a bound pod waits for no node')
    if (!old?.spec?.nodeName) queue.move({ type: 'AssignedPod', action: 'Add', pod: info.pod })
    else for (const action of podChanges(old, info.pod)) queue.move({ type: 'AssignedPod', action, old, pod: info.pod })
  }
  function putUnscheduled(old: Pod | undefined, info: PodInfo): void {
    // The restore of a store can take a binding back.
    if (old?.spec?.nodeName) {
      cache.deletePod(info.uid)
      queue.move({ type: 'AssignedPod', action: 'Delete', old })
    }
    // An assumed pod is being bound. Either the watch will show it bound, or a failed binding will requeue it.
    if (!isOurs(info.pod) || cache.isAssumed(info.uid)) return
    nominator.update(old, info)
    if (old) return queue.update(old, info)
    queue.add(info)
    // The new pod may complete its gang.
    if (groupKeyOf(info.pod) !== undefined) queue.move({ type: 'UnscheduledPod', action: 'Add', pod: info.pod }, info.uid)
  }
  function put(old: Pod | undefined, pod: Pod): void {
    if (isPodTerminal(pod)) return remove(pod)
    const info = podInfoOf(pod)
    infos.set(info.key, info)
    if (pod.spec?.nodeName) putAssigned(old, info, pod.spec.nodeName)
    else putUnscheduled(old, info)
  }
  function remove(pod: Pod): void {
    const uid = pod.metadata.uid ?? ''
    const info = podInfoOf(pod)
    infos.delete(info.key)
    const held = pod.spec?.nodeName || cache.nodeOf(uid) || nominator.nodeOf(uid)
    queue.delete(uid)
    nominator.forget(uid)
    cache.deletePod(uid)
    assert(!queue.has(uid) && !nominator.nodeOf(uid) && !cache.nodeOf(uid), 'a pod that is gone holds no place')
    if (!pod.spec?.nodeName) gone(info)
    if (held) queue.move({ type: 'AssignedPod', action: 'Delete', old: pod })
  }
  informer.addHandler({ add: (pod) => put(undefined, pod), update: put, delete: remove })
  return infos
}

function addNodeHandlers(informer: Informer<Node>, { cache, queue }: SourcesOptions): void {
  informer.addHandler({
    add(node) {
      cache.setNode(node)
      queue.move({ type: 'Node', action: 'Add', node })
    },
    update(old, node) {
      cache.setNode(node)
      for (const action of nodeChanges(old, node)) queue.move({ type: 'Node', action, old, node })
    },
    delete(node) {
      cache.deleteNode(node.metadata.name)
      queue.move({ type: 'Node', action: 'Delete', old: node })
    },
  })
}

function addNamespaceHandlers(informer: Informer<Namespace>, { queue }: SourcesOptions): void {
  informer.addHandler({
    add: () => queue.move({ type: 'Namespace', action: 'Add' }),
    update(old, namespace) {
      if (JSON.stringify(old.metadata.labels) !== JSON.stringify(namespace.metadata.labels))
        queue.move({ type: 'Namespace', action: 'UpdateLabel' })
    },
  })
}

function addStorageHandlers(informer: Informer<ApiObject>, type: StorageKind, { queue }: SourcesOptions): void {
  informer.addHandler({
    add: (object) => queue.move({ type, action: 'Add', key: keyOf(object) }),
    update: (_old, object) => queue.move({ type, action: 'Update', key: keyOf(object) }),
    delete: (object) => queue.move({ type, action: 'Delete', key: keyOf(object) }),
  })
}

function addDeviceHandlers(
  {
    deviceClaims,
    resourceSlices: slices,
    deviceClasses: classes,
    taintRules: rules,
    podGroups: groups,
  }: Pick<Sources, 'deviceClaims' | 'resourceSlices' | 'deviceClasses' | 'taintRules' | 'podGroups'>,
  { queue }: SourcesOptions,
): void {
  deviceClaims.addHandler({
    add: (claim) => queue.move({ type: 'ResourceClaim', action: 'Add', claim }),
    update: (old, claim) => queue.move({ type: 'ResourceClaim', action: 'Update', old, claim }),
  })
  const handlerFor = (type: 'ResourceSlice' | 'DeviceClass') => ({
    add: () => queue.move({ type, action: 'Add' }),
    update: () => queue.move({ type, action: 'Update' }),
  })
  slices.addHandler(handlerFor('ResourceSlice'))
  classes.addHandler(handlerFor('DeviceClass'))
  groups?.addHandler({ add: (group) => queue.move({ type: 'PodGroup', action: 'Add', key: keyOf(group) }) })
  // A DeviceTaintRule changes the effective taints of the slices' devices.
  const retainted = (): void => queue.move({ type: 'ResourceSlice', action: 'Update' })
  rules?.addHandler({
    add: retainted,
    update: (old, rule) => void (semanticallyEqual(old.spec, rule.spec) || retainted()),
    delete: retainted,
  })
}
