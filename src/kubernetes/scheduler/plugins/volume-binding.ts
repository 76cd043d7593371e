/**
 * VolumeBinding schedules a pod to a node that can reach its volumes, and binds its WaitForFirstConsumer claims (plugins/volumebinding).
 * The plugin only records its choice: an existing volume, or the node to provision for. The persistent volume binder completes the binding,
 * and PreBind waits until all claims are bound.
 */

import { sleep, type TimerPurpose } from '../../../base/clock.js'
import { getOwn } from '../../../base/records.js'
import { isGateOn } from '../../api/gates/history.js'
import { matchesLabels } from '../../api/meta/labels.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import { claimNames, type PodInfo, queryOf } from '../../api/scheduling/pod-info.js'
import { amountOf } from '../../api/scheduling/resources.js'
import { reaches } from '../../api/scheduling/volume-topology.js'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import type { CSIStorageCapacity } from '../../api/types/storage-v1.js'
import {
  boundByControllerAnnotation,
  classOfClaim,
  findVolume,
  isVolumeOfClaim,
  selectedNodeAnnotation,
} from '../../api/volumes/matching.js'
import { versionOf, withCause } from '../../client/causes.js'
import { keyOf, persistentVolumeClaims, persistentVolumes, pods } from '../../client/resources.js'
import type { StateKey } from '../framework/cycle-state.js'
import type { Handle, Plugin, PluginFactory } from '../framework/plugin.js'
import type { ShapePoint } from '../framework/plugin-args.js'
import { interpolate } from '../framework/resource-scores.js'
import { failed, type Status, skip, success, unresolvable } from '../framework/status.js'

/** The pod's bound claims, and those that are waiting for their first consumer. */
interface Claims {
  readonly bound: readonly PersistentVolumeClaim[]
  readonly waiting: readonly PersistentVolumeClaim[]
}

/** The volume chosen for a waiting claim on a node. Without `volume`, one will be provisioned. */
interface Choice {
  readonly claim: PersistentVolumeClaim
  readonly volume?: PersistentVolume
}

const claimsKey: StateKey<Claims> = { name: 'VolumeBinding/claims' }
const choicesKey: StateKey<readonly Choice[]> = { name: 'VolumeBinding/choices' }

/** The interval at which the cached claims are checked during binding. */
const pollMs = 50

const conflict = unresolvable("node(s) didn't match PersistentVolume's node affinity")
const lost = unresolvable('node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)')
const noCapacity = unresolvable('node(s) did not have enough free storage')
const nothingFits = unresolvable("node(s) didn't find available persistent volumes to bind")

export const volumeBinding: PluginFactory = (handle) => {
  /** The volumes chosen for pods whose binding is in progress. */
  const taken = new Set<Choice>()
  const changes = ['Add', 'Update'] as const
  return {
    name: 'VolumeBinding',
    events: [
      {
        type: 'PersistentVolumeClaim',
        actions: changes,
        hint: ({ claims }, event) => event.type === 'PersistentVolumeClaim' && claims.includes(event.key),
      },
      { type: 'PersistentVolume', actions: changes },
      { type: 'StorageClass', actions: changes },
      { type: 'CSIStorageCapacity', actions: changes },
      { type: 'CSIDriver', actions: ['Update', 'Delete'] },
      { type: 'Node', actions: ['Add', 'UpdateLabel'] },
    ],
    preFilter(state, { pod }) {
      const found = claimsOf(handle, pod)
      if ('code' in found) return { status: found }
      if (found.bound.length + found.waiting.length === 0) return { status: skip }
      state.write(claimsKey, found)
      return { status: success }
    },
    filter(state, _pod, node) {
      const { bound = [], waiting = [] } = state.read(claimsKey) ?? {}
      for (const { spec } of bound) {
        const volume = handle.persistentVolume(spec?.volumeName ?? '')
        if (!volume) return lost
        if (!reaches(node, volume)) return conflict
      }
      const choices = choose(handle, waiting, node, taken)
      if (!choices) return nothingFits
      return choices.every(({ claim, volume }) => volume || hasCapacity(handle, claim, node)) ? success : noCapacity
    },
    ...(isGateOn('StorageCapacityScoring', handle.gates) ? capacityScoring(handle, taken) : {}),
    reserve(state, _pod, name) {
      const node = handle.snapshot().get(name)
      const choices = node && choose(handle, state.read(claimsKey)?.waiting ?? [], node, taken)
      if (!choices) return nothingFits
      for (const choice of choices) if (choice.volume) taken.add(choice)
      state.write(choicesKey, choices)
      return success
    },
    unreserve: (state) => release(taken, state.read(choicesKey)),
    async preBind(state, pod, node) {
      const { name, namespace, uid } = pod
      const choices = state.read(choicesKey) ?? []
      if (choices.length === 0) return success
      // Provisioning can take minutes. The nomination shows autoscalers, and a restarted scheduler, which node the pod will use.
      if (isGateOn('NominatedNodeNameForExpectation', handle.gates))
        await handle.client.patch(
          pods,
          name,
          'merge',
          { metadata: { uid }, status: { nominatedNodeName: node } },
          { namespace, subresource: 'status' },
        )
      const client = withCause(handle.client, { read: versionOf(pods, pod.pod), reason: `its pod was placed on ${node}` })
      for (const choice of choices) await startBinding(client, choice, node)
      return untilBound(handle, pod, choices, node)
    },
    postBind: (state) => release(taken, state.read(choicesKey)),
  }
}

/** By default, the emptiest storage scores best. */
const defaultShape: readonly ShapePoint[] = [
  { utilization: 0, score: 10 },
  { utilization: 100, score: 0 },
]

/** Scores a node by how much of its storage the waiting claims would take: of the chosen volumes if there are any, else of its capacity. */
function capacityScoring(handle: Handle, taken: ReadonlySet<Choice>): Pick<Plugin, 'preScore' | 'score'> {
  const shape = handle.args?.VolumeBinding?.shape?.length ? handle.args.VolumeBinding.shape : defaultShape
  return {
    preScore: (state) => (state.read(claimsKey)?.waiting.length ? success : skip),
    score(state, _pod, node) {
      const choices = choose(handle, state.read(claimsKey)?.waiting ?? [], node, taken) ?? []
      const existing = choices.filter(({ volume }) => volume)
      const byClass = new Map<string, { readonly requested: number; readonly capacity: number }>()
      for (const { claim, volume } of existing.length > 0 ? existing : choices) {
        const size = volume ? volume.spec?.capacity?.['storage'] : capacityFor(handle, claim, node)?.capacity
        if (size === undefined) continue
        const { requested = 0, capacity = 0 } = byClass.get(classOfClaim(claim)) ?? {}
        byClass.set(classOfClaim(claim), {
          requested: requested + bytesOf(claim),
          capacity: amountOf('storage', size) + (volume ? capacity : 0),
        })
      }
      let sum = 0
      for (const { requested, capacity } of byClass.values())
        sum += interpolate(shape, requested < capacity ? Math.floor((100 * requested) / capacity) : 100)
      return Math.round(sum / Math.max(1, byClass.size))
    },
  }
}

function release(taken: Set<Choice>, choices: readonly Choice[] = []): void {
  for (const choice of choices) taken.delete(choice)
}

/** Returns the pod's claims, or the status that explains why it cannot be scheduled. */
function claimsOf(handle: Handle, pod: Pod): Claims | Status {
  const bound: PersistentVolumeClaim[] = []
  const waiting: PersistentVolumeClaim[] = []
  for (const { name, isOwn } of claimNames(pod)) {
    const claim = handle.persistentVolumeClaim(`${pod.metadata.namespace}/${name}`)
    const text = JSON.stringify(name)
    if (!claim && isOwn) return unresolvable(`waiting for ephemeral volume controller to create the persistentvolumeclaim ${text}`)
    if (!claim) return unresolvable(`persistentvolumeclaim ${text} not found`)
    if (claim.status?.phase === 'Lost')
      return unresolvable(
        `persistentvolumeclaim ${text} bound to non-existent persistentvolume ${JSON.stringify(claim.spec?.volumeName ?? '')}`,
      )
    if (claim.metadata.deletionTimestamp) return unresolvable(`persistentvolumeclaim ${text} is being deleted`)
    if (isOwn && !claim.metadata.ownerReferences?.some(({ uid, controller }) => controller && uid === pod.metadata.uid))
      return unresolvable(`PVC ${keyOf(claim)} was not created for pod ${keyOf(pod)} (pod is not owner)`)
    if (claim.spec?.volumeName && claim.status?.phase === 'Bound') bound.push(claim)
    else if (!claim.spec?.volumeName && handle.storageClass(classOfClaim(claim))?.volumeBindingMode === 'WaitForFirstConsumer')
      waiting.push(claim)
    else return unresolvable('pod has unbound immediate PersistentVolumeClaims')
  }
  return { bound, waiting: [...new Set(waiting)].sort((a, b) => bytesOf(a) - bytesOf(b)) }
}

/** Chooses a volume or provisioning for each claim. Returns undefined if neither is possible for some claim on this node. */
function choose(
  handle: Handle,
  claims: readonly PersistentVolumeClaim[],
  node: NodeView,
  taken: ReadonlySet<Choice>,
): Choice[] | undefined {
  if (claims.length === 0) return []
  const volumeByClaim = new Map([...taken].map(({ claim, volume }) => [claim.metadata.uid, volume?.metadata.name]))
  const reserved = new Set(volumeByClaim.values())
  const free = new Map(
    handle.persistentVolumes().flatMap((one) => (reserved.has(one.metadata.name) ? [] : [[one.metadata.name, one] as const])),
  )
  const choices: Choice[] = []
  for (const claim of claims) {
    // Another pod may be binding the same claim.
    const shared = handle.persistentVolume(volumeByClaim.get(claim.metadata.uid) ?? '')
    if (shared && (!shared.spec?.claimRef || isVolumeOfClaim(shared, claim))) {
      if (!reaches(node, shared)) return undefined
      choices.push({ claim, volume: shared })
      continue
    }
    const isProvisioning = claim.metadata.annotations?.[selectedNodeAnnotation] !== undefined
    const volume = isProvisioning ? undefined : findVolume({ claim, volumes: [...free.values()], isReachable: (one) => reaches(node, one) })
    if (volume) free.delete(volume.metadata.name)
    else if (!canProvision(handle, claim, node)) return undefined
    choices.push({ claim, ...(volume ? { volume } : {}) })
  }
  return choices
}

function bytesOf({ spec }: PersistentVolumeClaim): number {
  return amountOf('storage', spec?.resources?.requests?.['storage'] ?? '0')
}

/** A CSI driver that publishes CSIStorageCapacity objects can provision only where one of them is large enough. */
function hasCapacity(handle: Handle, claim: PersistentVolumeClaim, node: NodeView): boolean {
  return !publishesCapacity(handle, claim) || capacityFor(handle, claim, node) !== undefined
}

function publishesCapacity(handle: Handle, claim: PersistentVolumeClaim): boolean {
  return handle.csiDriver(handle.storageClass(classOfClaim(claim))?.provisioner ?? '')?.spec.storageCapacity === true
}

function capacityFor(handle: Handle, claim: PersistentVolumeClaim, { labels }: NodeView): CSIStorageCapacity | undefined {
  if (!publishesCapacity(handle, claim)) return undefined
  return handle
    .storageCapacities(classOfClaim(claim))
    .find(
      ({ maximumVolumeSize, capacity, nodeTopology }) =>
        amountOf('storage', maximumVolumeSize ?? capacity ?? '0') >= bytesOf(claim) && matchesLabels(queryOf(nodeTopology), labels),
    )
}

function canProvision(handle: Handle, claim: PersistentVolumeClaim, { name, node }: NodeView): boolean {
  const { provisioner, allowedTopologies = [] } = handle.storageClass(classOfClaim(claim)) ?? {}
  const chosen = claim.metadata.annotations?.[selectedNodeAnnotation]
  if (!provisioner || provisioner === 'kubernetes.io/no-provisioner' || (chosen && chosen !== name)) return false
  const fits = allowedTopologies.map(
    ({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.length > 0 &&
      matchLabelExpressions.every(({ key, values }) => values.some((value) => value === getOwn(node.metadata.labels, key))),
  )
  return fits.length === 0 || fits.includes(true)
}

/** Sets the volume's claimRef, or the claim's selected-node annotation. The persistent volume binder does the rest. */
async function startBinding(client: Handle['client'], { claim, volume }: Choice, node: string): Promise<void> {
  const { name, namespace, uid, resourceVersion } = claim.metadata
  if (!volume) {
    const annotations = { ...claim.metadata.annotations, [selectedNodeAnnotation]: node }
    await client.update(persistentVolumeClaims, { ...claim, metadata: { ...claim.metadata, annotations } })
  } else if (volume.spec?.claimRef?.uid !== uid) {
    const annotations = { ...volume.metadata.annotations, ...(volume.spec?.claimRef ? {} : { [boundByControllerAnnotation]: 'yes' }) }
    const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid, resourceVersion }
    await client.update(persistentVolumes, { ...volume, metadata: { ...volume.metadata, annotations }, spec: { ...volume.spec, claimRef } })
  }
}

async function untilBound(handle: Handle, pod: PodInfo, choices: readonly Choice[], node: string): Promise<Status> {
  const { clock, signal } = handle
  const deadline = clock.monotonic() + (handle.args?.VolumeBinding?.bindTimeoutSeconds ?? 600) * 1000
  const outcome = (): Status | undefined => {
    if (handle.pod(pod.key)?.uid !== pod.uid) return failed('binding volumes: pod does not exist any more')
    const view = handle.snapshot().get(node)
    if (!view) return failed(`binding volumes: failed to get node "${node}"`)
    const results = choices.map((choice) => checkBinding(handle, choice, view))
    const failure = results.find((result) => typeof result === 'string')
    if (failure) return failed(`binding volumes: ${failure}`)
    if (!results.includes(false)) return success
    return clock.monotonic() > deadline ? failed('binding volumes: context deadline exceeded') : undefined
  }
  // A provisioner may never respond, so this is work only once the next poll will end it.
  const purpose: TimerPurpose = {
    what: `binding the volumes of ${pod.key}`,
    dueAt: deadline,
    get kind() {
      return outcome() ? 'work' : 'timer'
    },
  }
  for (;;) {
    const status = outcome()
    if (status) return status
    await sleep(clock, pollMs, signal, purpose)
  }
}

/** Returns whether the claim is bound to a volume that the node can reach, or an error message if it never will be. */
function checkBinding(handle: Handle, choice: Choice, node: NodeView): boolean | string {
  const claim = handle.persistentVolumeClaim(keyOf(choice.claim))
  if (!claim) return 'a PersistentVolumeClaim was deleted'
  const volumeName = claim.spec?.volumeName || choice.volume?.metadata.name
  const volume = handle.persistentVolume(volumeName ?? '')
  if (volume && !reaches(node, volume)) return `pv "${volumeName}" node affinity doesn't match node "${node.name}"`
  if (volume && claim.status?.phase === 'Bound') return true
  // An unchanged resourceVersion means that the cache has not seen the scheduler's write yet.
  const { name, uid, resourceVersion, annotations } = claim.metadata
  if (choice.volume) {
    if (!volume) return `persistentvolume "${volumeName}" not found`
    const isReset = volume.metadata.resourceVersion !== choice.volume.metadata.resourceVersion && volume.spec?.claimRef?.uid !== uid
    return isReset && `ClaimRef got reset for pv "${volumeName}"`
  }
  // A provisioner asks for another node by removing the annotation.
  const isAbandoned = resourceVersion !== choice.claim.metadata.resourceVersion && annotations?.[selectedNodeAnnotation] !== node.name
  return isAbandoned && `provisioning failed for PVC "${name}"`
}
