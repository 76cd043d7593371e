/** Pure functions that decide whether and when device taints evict a pod (pkg/controller/devicetainteviction). */

import { minOf } from '../../../base/lists.js'
import { claimNameOf, mayUse, ownershipError } from '../../api/devices/pod-claims.js'
import { isRuleFor } from '../../api/devices/taint-rules.js'
import { toleratesDeviceTaint } from '../../api/devices/taints.js'
import { parseTime } from '../../api/meta/time.js'
import type { Pod } from '../../api/types/core-v1.js'
import type {
  Device,
  DeviceRequestAllocationResult,
  DeviceTaint,
  DeviceToleration,
  ResourceClaim,
  ResourceSlice,
} from '../../api/types/resource-v1.js'
import type { DeviceTaintRule } from '../../api/types/resource-v1alpha3.js'

export interface Observed {
  /** Looks up a claim by `namespace/name`. */
  claim(key: string): ResourceClaim | undefined
  /** Returns a pool's slices, of all generations. */
  slices(driver: string, pool: string): readonly ResourceSlice[]
  /** Whether pods can share the claims of their PodGroup. */
  readonly withGroups: boolean
  /** Returns the DeviceTaintRules, which taint devices in addition to their slices. */
  rules(): readonly DeviceTaintRule[]
}

export interface Eviction {
  /** When to evict the pod, in milliseconds since the epoch. It may be in the past. */
  readonly at: number
  /** The rules that contribute to the eviction. */
  readonly rules: readonly DeviceTaintRule[]
}

/** The eviction time that one taint causes, and the rule that added the taint, if any. */
interface Reason {
  readonly at: number
  readonly rule: DeviceTaintRule | undefined
}

/** Returns undefined if no taint evicts the pod. */
export function deviceEviction(pod: Pod, observed: Observed): Eviction | undefined {
  if (!pod.spec?.nodeName) return undefined
  const reasons = (pod.spec.resourceClaims ?? []).flatMap((one) => {
    const claimName = claimNameOf(pod, one)
    const claim = typeof claimName === 'string' ? undefined : observed.claim(`${pod.metadata.namespace}/${claimName.name}`)
    if (!claim || ownershipError(one, pod, claim, observed.withGroups) || !mayUse(claim, pod, observed.withGroups)) return []
    return (claim.status?.allocation?.devices?.results ?? []).flatMap((result) => reasonsIn(result, observed))
  })
  if (reasons.length === 0) return undefined
  return { at: minOf(reasons.map(({ at }) => at)), rules: [...new Set(reasons.flatMap(({ rule }) => rule ?? []))] }
}

function reasonsIn(result: DeviceRequestAllocationResult, observed: Observed): Reason[] {
  const own = taintsOf(result, observed).map((taint) => ({ taint, rule: undefined }))
  const fromRules = observed.rules().flatMap((rule) => (isRuleFor(rule, result) ? [{ taint: rule.spec.taint, rule }] : []))
  return [...own, ...fromRules].flatMap(({ taint, rule }) => {
    const at = evictionTimeOf(result, taint)
    return at === undefined ? [] : [{ at, rule }]
  })
}

/** Returns the device's taints in the pool's newest generation. */
function taintsOf({ driver, pool, device }: DeviceRequestAllocationResult, { slices }: Observed): readonly DeviceTaint[] {
  return currentDevices(slices(driver, pool)).find(({ name }) => name === device)?.taints ?? []
}

/** Returns the devices of the newest generation among a pool's slices. */
export function currentDevices(slices: readonly ResourceSlice[]): readonly Device[] {
  const newest = slices.filter(({ spec }) => slices.every((other) => other.spec.pool.generation <= spec.pool.generation))
  return newest.flatMap(({ spec }) => spec.devices ?? [])
}

/** Returns when the taint evicts a pod that uses the device, or undefined if it never does. */
function evictionTimeOf({ tolerations = [] }: DeviceRequestAllocationResult, taint: DeviceTaint): number | undefined {
  if (taint.effect !== 'NoExecute') return undefined
  const seconds = tolerations.filter((one) => one.effect === 'NoExecute' && toleratesDeviceTaint(one, taint)).map(secondsOf)
  const toleratedSeconds = seconds.length === 0 ? 0 : minOf(seconds)
  return seconds.includes(Number.POSITIVE_INFINITY) ? undefined : (parseTime(taint.timeAdded) ?? 0) + toleratedSeconds * 1000
}

const secondsOf = ({ tolerationSeconds = Number.POSITIVE_INFINITY }: DeviceToleration): number => Math.max(0, Number(tolerationSeconds))
