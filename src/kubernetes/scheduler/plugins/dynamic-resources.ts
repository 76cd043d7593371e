/**
 * DynamicResources schedules a pod to a node on which its ResourceClaims are, or can be, allocated, and writes the allocations before
 * binding (plugins/dynamicresources). api/devices/allocator.ts searches for the devices.
 */

import { asTimer, sleep } from '../../../base/clock.js'
import { createIds, type Ids } from '../../../base/ids.js'
import { type Allocator, createAllocator } from '../../api/devices/allocator.js'
import { isReservedFor } from '../../api/devices/pod-claims.js'
import { subrequestsOf } from '../../api/devices/requests.js'
import { isGateOn } from '../../api/gates/history.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { matchesNodeSelector } from '../../api/meta/node-selector.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { AllocationResult, ResourceClaim } from '../../api/types/resource-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import { keyOf } from '../../client/resources.js'
import {
  createExtendedClaim,
  discardClaim,
  type ExtendedClaim,
  type ExtendedNeed,
  extendedClaimOn,
  extendedNeed,
  patchPodClaimStatus,
} from '../devices/extended.js'
import { gatedRequest } from '../devices/gated-features.js'
import { consumerOfClaim, groupOf, unreserveOne, withInFlightAllocations } from '../devices/group-claims.js'
import { claimsOfPod } from '../devices/pod-claims.js'
import { bindingTimeoutMs, hasBindingConditions, isOverdue, readinessOf } from '../devices/readiness.js'
import { bindClaim, deallocate, unreserve } from '../devices/writes.js'
import type { CycleState, StateKey } from '../framework/cycle-state.js'
import type { ClusterEvent } from '../framework/events.js'
import { normalizeScores } from '../framework/normalize.js'
import type { EventRegistration, Handle, PluginFactory, PostFilterResult, PreFilterResult } from '../framework/plugin.js'
import { failed, type Status, skip, success, unresolvable, unschedulable } from '../framework/status.js'

/** The plugin's state for one scheduling cycle and its binding cycle. Clones of the CycleState share it. */
interface ClaimState {
  /** The pod's claims, as last seen or written. */
  readonly claims: ResourceClaim[]
  /** The PodGroup that the pod can share claims with. */
  readonly group: PodGroup | undefined
  /** Set if any claim needs an allocation. */
  readonly allocator?: Allocator
  /** The pod's extended resources that a DeviceClass backs. */
  readonly need: ExtendedNeed | undefined
  /** The claim that PreBind created for the extended resources. */
  created?: ResourceClaim
  /** The allocations that Filter found, by node. */
  readonly found: Map<string, NodeAllocation>
  /** Allocated claims that are unusable on some node. */
  readonly unavailable: Set<ResourceClaim>
  /** The allocations that Reserve chose and PreBind has not written yet, by claim UID. */
  readonly decided: Map<string, AllocationResult>
}

interface NodeAllocation {
  /** In the order of the unallocated claims, followed by the extended resource claim. */
  readonly allocations: readonly AllocationResult[]
  readonly extended: ExtendedClaim | undefined
}

const stateKey: StateKey<ClaimState> = { name: 'DynamicResources' }

/** The time limit for allocating on one node (filterTimeout), and the interval between checks of binding conditions. */
const filterTimeoutMs = 10_000
const pollMs = 5_000
/** The most alternatives in a request's firstAvailable, which is also the score of the first one. */
const alternativesMax = 8

const uidOf = ({ metadata }: ResourceClaim): string => metadata.uid ?? ''
const unallocated = (claims: readonly ResourceClaim[]): ResourceClaim[] => claims.filter(({ status }) => !status?.allocation)

/** Unreserve requests in progress, by pod UID. The pod's next PreBind waits for them. */
type PendingUnreserves = Map<string, Promise<unknown>>

export const dynamicResources: PluginFactory = (handle) => {
  const ids = createIds(handle.random)
  const unreserving: PendingUnreserves = new Map()
  return {
    name: 'DynamicResources',
    events: eventsToRegister(handle),
    preEnqueue({ pod }) {
      const claims = claimsOfPod(pod, handle.devices())
      return typeof claims === 'string' ? unresolvable(claims) : success
    },
    preFilter: (state, pod) => preFilter(handle, ids, state, pod),
    filter: (state, pod, node) => filter(handle, state, pod, node),
    postFilter: (state, pod) => postFilter(handle, state, pod),
    preScore: (state) => (state.read(stateKey)?.claims.length ? success : skip),
    score(state, _pod, { name }) {
      const data = state.read(stateKey)
      return data ? scoreOf(data.claims, data.found.get(name)?.allocations ?? []) : 0
    },
    normalizeScores: (_state, _pod, scores) => normalizeScores(scores),
    reserve: (state, _pod, node) => reserve(handle, state, node),
    unreserve: (state, pod) => unreserveClaims(handle, unreserving, state, pod),
    preBind: (state, pod, node) => preBind(handle, unreserving, state, pod, node),
  }
}

function eventsToRegister(handle: Handle): EventRegistration[] {
  return [
    { type: 'Node', actions: ['Add', 'UpdateLabel', 'UpdateAllocatable'] },
    { type: 'ResourceClaim', actions: ['Add', 'Update'], hint: (pod, event) => claimEventMayHelp(handle, pod.pod, event) },
    {
      type: 'UnscheduledPod',
      actions: ['UpdateGeneratedResourceClaim'],
      hint: ({ uid }, event) =>
        event.type === 'UnscheduledPod' && event.pod?.metadata.uid === uid && Array.isArray(claimsOfPod(event.pod, handle.devices())),
    },
    { type: 'DeviceClass', actions: ['Add', 'Update'] },
    { type: 'ResourceSlice', actions: ['Add', 'Update'] },
    {
      type: 'PodGroup',
      actions: ['Add'],
      hint: ({ pod: { metadata, spec } }, event) =>
        event.type === 'PodGroup' && event.key === `${metadata.namespace}/${spec?.schedulingGroup?.podGroupName}`,
    },
  ]
}

function allocatorFor(handle: Handle, ids: Ids): Allocator {
  const devices = handle.devices()
  return createAllocator({
    slices: devices.slices(),
    inUse: devices.inUse(),
    selectors: devices.selectors(),
    deviceClass: (name) => devices.deviceClass(name),
    shareId: () => ids.uid(),
  })
}

function preFilter(handle: Handle, ids: Ids, state: CycleState, pod: PodInfo): PreFilterResult {
  const data: ClaimState = {
    claims: [],
    group: undefined,
    need: undefined,
    found: new Map(),
    unavailable: new Set(),
    decided: new Map(),
  }
  state.write(stateKey, data)
  const own = claimsOfPod(pod.pod, handle.devices())
  if (typeof own === 'string') return { status: unresolvable(own) }
  const need = extendedNeed(handle, pod, ids.uid)
  const group = groupOf(pod.pod, handle.devices())
  if (typeof group === 'string') return { status: unresolvable(group) }
  if (own.length === 0 && !need) return { status: skip }
  const claims = withInFlightAllocations(pod.pod, own, group, handle.devices())
  const open = unallocated(claims)
  const reason = open.map((claim) => whyNotAllocatable(handle, claim)).find((one) => one !== undefined)
  if (reason !== undefined) return { status: unresolvable(reason) }
  state.write(stateKey, { ...data, claims, group, need, ...(open.length > 0 || need ? { allocator: allocatorFor(handle, ids) } : {}) })
  return { status: success }
}

function filter(handle: Handle, state: CycleState, pod: PodInfo, view: NodeView): Status {
  const data = state.read(stateKey)
  if (!data) return success
  const { claims, need, found, unavailable } = data
  const { name, node } = view
  if (need?.stale) return unresolvable('cannot schedule extended resource claim')
  const extended = need && extendedClaimOn(need, pod, view)
  if (claims.length === 0 && !extended) return success
  const unusable = claims.filter((claim) => {
    const { nodeSelector } = claim.status?.allocation ?? {}
    return (nodeSelector && !matchesNodeSelector(nodeSelector, node)) || hasBindingFailed(handle, claim)
  })
  if (data.allocator) {
    const { clock } = handle
    const timeoutMs = isGateOn('DRASchedulerFilterTimeout', handle.gates)
      ? (handle.args?.DynamicResources?.filterTimeout ?? filterTimeoutMs)
      : 0
    const deadline = clock.monotonic() + (timeoutMs || Number.POSITIVE_INFINITY)
    const result = data.allocator.allocate(
      node,
      [...unallocated(claims), ...(extended ? [extended.claim] : [])],
      () => clock.monotonic() > deadline,
    )
    if (result.type === 'failed') return failed(result.message)
    if (result.type === 'none') return unresolvable(result.reason)
    if (unusable.length === 0) found.set(name, { allocations: result.allocations, extended })
  }
  for (const claim of unusable) unavailable.add(claim)
  return unusable.length === 0 ? success : unresolvable('resourceclaim not available on the node')
}

/** Frees one claim whose allocation keeps the pod from fitting, so that a later attempt can allocate it again. */
function postFilter(handle: Handle, state: CycleState, { uid }: PodInfo): PostFilterResult {
  const data = state.read(stateKey)
  // Upstream's message when an earlier plugin's PreFilter rejected the pod.
  if (!data) return { status: failed('not found') }
  const { stale } = data.need ?? {}
  if (data.claims.length === 0 && !data.need) return { status: unschedulable('no new claims to deallocate') }
  const idle = [...data.unavailable].filter(
    (claim) => (claim.status?.reservedFor?.every((one) => one.uid === uid) ?? true) && !handle.devices().inFlight(uidOf(claim)),
  )
  if (idle.length === 0 && !stale)
    return {
      status:
        data.group && unreserveOne(handle, data.group)
          ? unresolvable('ResourceClaim unreserved for PodGroup')
          : unschedulable('still not schedulable'),
    }
  if (idle.length === 0 && stale) {
    handle.background(`delete ${keyOf(stale)}`, () => discardClaim(handle, stale))
    return { status: unschedulable('deletion of ResourceClaim completed') }
  }
  const claim = handle.random.pick(idle)
  handle.background(`deallocate ${keyOf(claim)}`, async () => void (await deallocate(handle, claim)))
  return { status: unschedulable('deallocation of ResourceClaim completed') }
}

function reserve(handle: Handle, state: CycleState, node: string): Status {
  const data = state.read(stateKey)
  if (!data?.allocator) return success
  const open = unallocated(data.claims)
  const found = data.found.get(node)
  // The node's allocatable has all the extended resources.
  if (!found && open.length === 0) return success
  if (!found) return failed('claim allocation not found for node')
  for (const [i, claim] of [...open, ...(found.extended ? [found.extended.claim] : [])].entries()) {
    const allocation = found.allocations[i] as AllocationResult
    data.decided.set(uidOf(claim), allocation)
    handle.devices().addInFlight(claim, allocation)
  }
  return success
}

function unreserveClaims(handle: Handle, unreserving: PendingUnreserves, state: CycleState, { key, uid }: PodInfo): void {
  const { claims = [], decided, created } = state.read(stateKey) ?? {}
  for (const claimUid of decided?.keys() ?? []) handle.devices().removeInFlight(claimUid)
  if (created) handle.background(`delete ${keyOf(created)}`, () => discardClaim(handle, created))
  const reserved = claims.filter((claim) => isReservedFor(claim, uid))
  if (reserved.length === 0) return
  const pending = Promise.all(reserved.map((claim) => unreserve(handle, claim, uid)))
  unreserving.set(uid, pending)
  handle.background(`unreserve claims of ${key}`, async () => {
    try {
      await pending
    } finally {
      if (unreserving.get(uid) === pending) unreserving.delete(uid)
    }
  })
}

/** Writes the allocations and reservations, then waits for the devices' binding conditions. */
async function preBind(handle: Handle, unreserving: PendingUnreserves, state: CycleState, pod: PodInfo, node: string): Promise<Status> {
  const data = state.read(stateKey)
  if (!data) return success
  const { claims, group, decided, found } = data
  await unreserving.get(pod.uid)
  for (const [i, seen] of claims.entries()) {
    // Another pod of the group may be allocating the claim.
    if (!decided.has(uidOf(seen))) await handle.devices().waitForInFlight(uidOf(seen))
    const newest = handle.devices().claim(keyOf(seen))
    const claim = newest && uidOf(newest) === uidOf(seen) ? newest : seen
    const consumer = consumerOfClaim(pod.pod, claim, group)
    const bound = await bindClaim(handle, consumer, claim, decided.get(uidOf(claim)))
    if (typeof bound === 'string') return failed(bound)
    claims[i] = bound
    decided.delete(uidOf(claim))
    handle.devices().removeInFlight(uidOf(claim))
  }
  const { extended } = found.get(node) ?? {}
  const problem = extended && (await bindExtended(handle, pod, data, extended))
  if (problem !== undefined) return failed(problem)
  const all = data.created ? [...claims, data.created] : claims
  if (!all.some(hasBindingConditions)) return success
  const note = `waiting for binding conditions for device on node ${node}`
  handle.events.event(pod.pod, { type: 'Normal', reason: 'BindingConditionsPending', action: 'Scheduling', note })
  return untilReady(handle, all)
}

/** Creates the extended resource claim with the chosen allocation. Returns an error message on failure. */
async function bindExtended(handle: Handle, pod: PodInfo, data: ClaimState, extended: ExtendedClaim): Promise<string | undefined> {
  const uid = uidOf(extended.claim)
  data.created = await createExtendedClaim(handle, extended)
  const bound = await bindClaim(handle, consumerOfClaim(pod.pod, data.created, undefined), data.created, data.decided.get(uid))
  if (typeof bound === 'string') return bound
  data.created = bound
  data.decided.delete(uid)
  handle.devices().removeInFlight(uid)
  return patchPodClaimStatus(handle, pod, bound, extended)
}

/** Returns why the claim cannot be allocated on any node now, if there is such a reason. */
function whyNotAllocatable(handle: Handle, claim: ResourceClaim): string | undefined {
  const devices = handle.devices()
  if (devices.inFlight(uidOf(claim))) return `resource claim ${keyOf(claim)} is in the process of being allocated`
  for (const { reference, deviceClassName } of subrequestsOf(claim).flat())
    if (!devices.deviceClass(deviceClassName)) return `request ${reference}: device class ${deviceClassName} does not exist`
  return gatedRequest(claim, handle.gates)
}

/** Reports whether the claim's binding conditions have failed or timed out. */
function hasBindingFailed({ clock, args }: Handle, claim: ResourceClaim): boolean {
  const readiness = readinessOf(claim)
  return typeof readiness === 'object' || (!readiness && isOverdue(claim, clock.now(), args?.DynamicResources?.bindingTimeout))
}

/**
 * The queueing hint for claim events: any deallocation can free devices, and so can the creation or a status change of the pod's own claim.
 */
function claimEventMayHelp(handle: Handle, pod: Pod, event: ClusterEvent): boolean {
  if (event.type !== 'ResourceClaim') return false
  const { old, claim } = event
  const own = claimsOfPod(pod, handle.devices())
  if (typeof own === 'string') return false
  if (old?.status?.allocation && !claim.status?.allocation) return true
  return own.some((one) => uidOf(one) === uidOf(claim)) && !(old && semanticallyEqual(old.status, claim.status))
}

/** Gives higher scores to earlier alternatives in firstAvailable. */
function scoreOf(claims: readonly ResourceClaim[], found: readonly AllocationResult[]): number {
  const coming = found.values()
  let score = 0
  for (const claim of claims) {
    const allocation = claim.status?.allocation ?? coming.next().value
    const met = new Set(allocation?.devices?.results?.map(({ request }) => request))
    for (const { name, firstAvailable = [] } of claim.spec.devices?.requests ?? [])
      for (const [i, one] of firstAvailable.entries()) if (met.has(`${name}/${one.name}`)) score += alternativesMax - i
  }
  return score
}

async function untilReady(handle: Handle, claims: readonly ResourceClaim[]): Promise<Status> {
  const { clock, signal, args } = handle
  const deadline = clock.monotonic() + (args?.DynamicResources?.bindingTimeout ?? bindingTimeoutMs)
  for (;;) {
    const now = claims.map((claim) => handle.devices().claim(keyOf(claim)))
    const states = now.map((claim) => claim && readinessOf(claim))
    const lost = states.indexOf(undefined)
    if (lost >= 0) return failed(`could not find ResourceClaim "${keyOf(claims[lost] as ResourceClaim)}"`)
    const failure = states.find((one) => typeof one === 'object')
    if (failure) return failed(failure.failure)
    if (!states.includes(false)) return success
    const late = now.find((claim) => claim && isOverdue(claim, clock.now(), args?.DynamicResources?.bindingTimeout))
    if (late) return failed(`device binding timeout: claim=${late.metadata.name}`)
    if (clock.monotonic() > deadline) return failed('device binding timeout: context deadline exceeded')
    await sleep(clock, pollMs, signal, asTimer('checking whether devices are bound'))
  }
}
