/**
 * DynamicResources: a pod goes where its claims for devices have theirs, or can get them, and the claims get them as it goes
 * there (plugins/dynamicresources). What devices there are for a claim on a node is found by api/devices/allocator.ts.
 */
import { type Allocator, createAllocator } from '../../api/devices/allocator.js'
import { isReservedFor } from '../../api/devices/pod-claims.js'
import { wishesOf } from '../../api/devices/requests.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { matchesNodeSelector } from '../../api/meta/node-selector.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { AllocationResult, ResourceClaim } from '../../api/types/resource-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import { sleep } from '../../base/clock.js'
import { createIds } from '../../base/ids.js'
import { keyOf } from '../../client/resources.js'
import {
  createExtendedClaim,
  discardClaim,
  type ExtendedClaim,
  type ExtendedNeed,
  extendedClaimOn,
  extendedNeed,
  tellPod,
} from '../devices/extended.js'
import { groupOf, unreserveOne, userOfClaim, withPromises } from '../devices/group-claims.js'
import { claimsOfPod } from '../devices/pod-claims.js'
import { bindingTimeoutMs, isOverdue, mustBeReady, readinessOf } from '../devices/readiness.js'
import { bindClaim, deallocate, unreserve } from '../devices/writes.js'
import type { StateKey } from '../framework/cycle-state.js'
import type { ClusterEvent } from '../framework/events.js'
import { normalizeScores } from '../framework/normalize.js'
import type { Handle, PluginFactory } from '../framework/plugin.js'
import type { PodInfo } from '../framework/pod-info.js'
import { failed, type Status, skip, success, unresolvable, unschedulable } from '../framework/status.js'

/** One cycle, and the binding after it; clones of the cycle's state share it. */
interface Work {
  /** The pod's, as they were last seen or written. */
  readonly claims: ResourceClaim[]
  /** That shares claims with the pod. */
  readonly group: PodGroup | undefined
  /** There when any of them has no devices yet. */
  readonly allocator?: Allocator
  /** What the pod asks for as resources, and classes have devices for. */
  readonly need: ExtendedNeed | undefined
  /** The claim that was made for them. */
  made?: ResourceClaim
  /** What those without devices would get, by node. */
  readonly found: Map<string, Found>
  /** Claims whose devices some node cannot have. */
  readonly unavailable: Set<ResourceClaim>
  /** What was decided for claims, by their uid, until it is written. */
  readonly decided: Map<string, AllocationResult>
}

interface Found {
  /** In the order of the claims without devices; last that of the claim for resources. */
  readonly allocations: readonly AllocationResult[]
  readonly extended: ExtendedClaim | undefined
}

const workKey: StateKey<Work> = { name: 'DynamicResources' }

/** Milliseconds that a search for devices on one node may take (filterTimeout), and between looks at devices that get ready. */
const filterTimeoutMs = 10_000
const pollMs = 5_000
/** Alternatives in a request; the first of them scores as much. */
const alternativesMax = 8

const uidOf = ({ metadata }: ResourceClaim): string => metadata.uid ?? ''
const withoutDevices = (claims: readonly ResourceClaim[]): ResourceClaim[] => claims.filter(({ status }) => !status?.allocation)

export const dynamicResources: PluginFactory = (handle) => {
  const ids = createIds(handle.random)
  /** Reservations that are being taken back, by the uid of their pod: it may be bound again only when that is done. */
  const leaving = new Map<string, Promise<unknown>>()

  function allocator(): Allocator {
    const devices = handle.devices()
    return createAllocator({
      slices: devices.slices(),
      inUse: devices.inUse(),
      selectors: devices.selectors(),
      deviceClass: (name) => devices.deviceClass(name),
      shareId: () => ids.uid(),
    })
  }

  return {
    name: 'DynamicResources',
    events: [
      { type: 'Node', actions: ['Add', 'UpdateLabel', 'UpdateAllocatable'] },
      { type: 'ResourceClaim', actions: ['Add', 'Update'], hint: (pod, event) => helps(handle, pod.pod, event) },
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
    ],
    preEnqueue({ pod }) {
      const claims = claimsOfPod(pod, handle.devices())
      return typeof claims === 'string' ? unresolvable(claims) : success
    },
    preFilter(state, pod) {
      const work: Work = { claims: [], group: undefined, need: undefined, found: new Map(), unavailable: new Set(), decided: new Map() }
      state.write(workKey, work)
      const own = claimsOfPod(pod.pod, handle.devices())
      if (typeof own === 'string') return { status: unresolvable(own) }
      const need = extendedNeed(handle, pod, ids.uid)
      const group = groupOf(pod.pod, handle.devices())
      if (typeof group === 'string') return { status: unresolvable(group) }
      if (own.length === 0 && !need) return { status: skip }
      const claims = withPromises(pod.pod, own, group, handle.devices())
      const open = withoutDevices(claims)
      const objection = open.map((claim) => objectionTo(handle, claim)).find((one) => one !== undefined)
      if (objection !== undefined) return { status: unresolvable(objection) }
      state.write(workKey, { ...work, claims, group, need, ...(open.length > 0 || need ? { allocator: allocator() } : {}) })
      return { status: success }
    },
    filter(state, pod, view) {
      const work = state.read(workKey)
      if (!work) return success
      const { claims, need, found, unavailable } = work
      const { name, node } = view
      if (need?.stale) return unresolvable('cannot schedule extended resource claim')
      const extended = need && extendedClaimOn(need, pod, view)
      if (claims.length === 0 && !extended) return success
      const away = claims.filter((claim) => {
        const { nodeSelector } = claim.status?.allocation ?? {}
        return (nodeSelector && !matchesNodeSelector(nodeSelector, node)) || isGivenUp(handle, claim)
      })
      if (work.allocator) {
        const { clock } = handle
        const deadline = clock.monotonic() + ((handle.args?.DynamicResources?.filterTimeout ?? filterTimeoutMs) || Number.POSITIVE_INFINITY)
        const result = work.allocator.allocate(
          node,
          [...withoutDevices(claims), ...(extended ? [extended.claim] : [])],
          () => clock.monotonic() > deadline,
        )
        if (result.type === 'failed') return failed(result.message)
        if (result.type === 'none') return unresolvable(result.reason)
        if (away.length === 0) found.set(name, { allocations: result.allocations, extended })
      }
      for (const claim of away) unavailable.add(claim)
      return away.length === 0 ? success : unresolvable('resourceclaim not available on the node')
    },
    postFilter(state, { uid }) {
      const work = state.read(workKey)
      // Upstream's words where a plugin before this one has refused the pod on all nodes.
      if (!work) return { status: failed('not found') }
      const { stale } = work.need ?? {}
      if (work.claims.length === 0 && !work.need) return { status: unschedulable('no new claims to deallocate') }
      const idle = [...work.unavailable].filter(
        (claim) => (claim.status?.reservedFor?.every((one) => one.uid === uid) ?? true) && !handle.devices().promised(uidOf(claim)),
      )
      if (idle.length === 0 && !stale)
        return {
          status:
            work.group && unreserveOne(handle, work.group)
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
    },
    preScore: (state) => (state.read(workKey)?.claims.length ? success : skip),
    score(state, _pod, { name }) {
      const work = state.read(workKey)
      return work ? scoreOf(work.claims, work.found.get(name)?.allocations ?? []) : 0
    },
    normalizeScores: (_state, _pod, scores) => normalizeScores(scores),
    reserve(state, _pod, node) {
      const work = state.read(workKey)
      if (!work?.allocator) return success
      const open = withoutDevices(work.claims)
      const found = work.found.get(node)
      // The node has all that was asked for as resources.
      if (!found && open.length === 0) return success
      if (!found) return failed('claim allocation not found for node')
      for (const [i, claim] of [...open, ...(found.extended ? [found.extended.claim] : [])].entries()) {
        const allocation = found.allocations[i] as AllocationResult
        work.decided.set(uidOf(claim), allocation)
        handle.devices().promise(claim, allocation)
      }
      return success
    },
    unreserve(state, { key, uid }) {
      const { claims = [], decided, made } = state.read(workKey) ?? {}
      for (const promised of decided?.keys() ?? []) handle.devices().settle(promised)
      if (made) handle.background(`delete ${keyOf(made)}`, () => discardClaim(handle, made))
      const reserved = claims.filter((claim) => isReservedFor(claim, uid))
      if (reserved.length === 0) return
      const left = Promise.all(reserved.map((claim) => unreserve(handle, claim, uid)))
      leaving.set(uid, left)
      handle.background(`unreserve claims of ${key}`, async () => {
        try {
          await left
        } finally {
          if (leaving.get(uid) === left) leaving.delete(uid)
        }
      })
    },
    async preBind(state, pod, node) {
      const work = state.read(workKey)
      if (!work) return success
      const { claims, group, decided, found } = work
      await leaving.get(pod.uid)
      for (const [i, seen] of claims.entries()) {
        // Another pod of the group may be getting its devices.
        if (!decided.has(uidOf(seen))) await handle.devices().settled(uidOf(seen))
        const newest = handle.devices().claim(keyOf(seen))
        const claim = newest && uidOf(newest) === uidOf(seen) ? newest : seen
        const user = userOfClaim(pod.pod, claim, group)
        const bound = isReservedFor(claim, user.uid) ? claim : await bindClaim(handle, user, claim, decided.get(uidOf(claim)))
        if (typeof bound === 'string') return failed(bound)
        claims[i] = bound
        decided.delete(uidOf(claim))
        handle.devices().settle(uidOf(claim))
      }
      const { extended } = found.get(node) ?? {}
      const refusal = extended && (await bindExtended(handle, pod, work, extended))
      if (refusal !== undefined) return failed(refusal)
      const all = work.made ? [...claims, work.made] : claims
      if (!all.some(mustBeReady)) return success
      handle.events.event(pod.pod, 'Normal', 'BindingConditionsPending', `waiting for binding conditions for device on node ${node}`)
      return untilReady(handle, all)
    },
  }
}

/** Makes the claim for the pod's resources with the devices that were decided on. Resolves with why it could not. */
async function bindExtended(handle: Handle, pod: PodInfo, work: Work, extended: ExtendedClaim): Promise<string | undefined> {
  const uid = uidOf(extended.claim)
  work.made = await createExtendedClaim(handle, extended)
  const bound = await bindClaim(handle, userOfClaim(pod.pod, work.made, undefined), work.made, work.decided.get(uid))
  if (typeof bound === 'string') return bound
  work.made = bound
  work.decided.delete(uid)
  handle.devices().settle(uid)
  return tellPod(handle, pod, bound, extended)
}

/** Why the claim cannot be given devices now, whatever the node. */
function objectionTo(handle: Handle, claim: ResourceClaim): string | undefined {
  const devices = handle.devices()
  if (devices.promised(uidOf(claim))) return `resource claim ${keyOf(claim)} is in the process of being allocated`
  for (const { reference, deviceClassName } of wishesOf(claim).flat())
    if (!devices.deviceClass(deviceClassName)) return `request ${reference}: device class ${deviceClassName} does not exist`
  return undefined
}

/** Whether the claim's devices should have been made ready and were not. */
function isGivenUp({ clock, args }: Handle, claim: ResourceClaim): boolean {
  const readiness = readinessOf(claim)
  return typeof readiness === 'object' || (!readiness && isOverdue(claim, clock.now(), args?.DynamicResources?.bindingTimeout))
}

/** A claim that lost its devices may leave them to the pod's; and a change of the pod's own status or its coming may help. */
function helps(handle: Handle, pod: Pod, event: ClusterEvent): boolean {
  if (event.type !== 'ResourceClaim') return false
  const { old, claim } = event
  const own = claimsOfPod(pod, handle.devices())
  if (typeof own === 'string') return false
  if (old?.status?.allocation && !claim.status?.allocation) return true
  return own.some((one) => uidOf(one) === uidOf(claim)) && !(old && semanticallyEqual(old.status, claim.status))
}

/** The sooner an alternative is named, the better it is. */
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
    await sleep(clock, pollMs, signal)
  }
}
