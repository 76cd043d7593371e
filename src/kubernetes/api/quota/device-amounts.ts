/**
 * Computes a ResourceClaim's quota usage: the most devices of each class that it can be allocated
 * (pkg/quota/v1/evaluator/core/resource_claims.go).
 */
import { Quantity } from '../meta/quantity.js'
import type { DeviceRequest, ResourceClaim } from '../types/resource-v1.js'
import type { DeviceRequest as BetaDeviceRequest } from '../types/resource-v1beta1.js'
import { type Amounts, add } from './pod-amounts.js'

/** The suffix that turns a DeviceClass name into a quota resource name. */
export const devicesOfClass = '.deviceclass.resource.k8s.io/devices'
/** A request with allocationMode All counts as the most devices that a claim can hold. */
const devicesMax = 32

type RequestedDevices = Pick<BetaDeviceRequest, 'deviceClassName' | 'allocationMode' | 'count'>

export function deviceAmounts(claim: Partial<ResourceClaim>): Amounts {
  const total: Amounts = new Map()
  for (const request of claim.spec?.devices?.requests ?? []) add(total, maxPerClass(alternativesOf(request)))
  return total
}

/** In v1beta1, the fields of `exactly` are on the request itself. */
const alternativesOf = (request: DeviceRequest & BetaDeviceRequest): readonly RequestedDevices[] =>
  request.firstAvailable?.length ? request.firstAvailable : [request.exactly ?? request]

/** Returns, for each class, the largest count among the alternatives. */
function maxPerClass(alternatives: readonly RequestedDevices[]): Amounts {
  const worst = new Map<string, number>()
  for (const { deviceClassName, allocationMode, count = 0 } of alternatives) {
    const name = `${deviceClassName}${devicesOfClass}`
    worst.set(name, Math.max(worst.get(name) ?? 0, allocationMode === 'All' ? devicesMax : Number(count)))
  }
  return new Map([...worst].map(([name, count]) => [name, Quantity.of(count)]))
}
