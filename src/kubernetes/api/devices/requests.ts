/**
 * One way to satisfy a claim's request. An `exactly` request has one subrequest. A `firstAvailable` request has several, which are tried in
 * order.
 */
import type { CapacityRequirements, DeviceRequest, DeviceSelector, DeviceToleration, ResourceClaim } from '../types/resource-v1.js'

export interface Subrequest {
  /** The name in allocation results and configurations: `request` or `request/subrequest`. */
  readonly reference: string
  /** The parent request's name. */
  readonly request: string
  /** The subrequest's name, or the request's name for an `exactly` request. */
  readonly name: string
  readonly deviceClassName: string
  /** 'All' or 'ExactCount'. */
  readonly mode: string
  readonly count: number
  readonly isAdmin: boolean
  readonly selectors: readonly DeviceSelector[]
  readonly tolerations: readonly DeviceToleration[] | undefined
  readonly capacity: CapacityRequirements | undefined
}

/** Returns the subrequests of each of the claim's requests, in order. */
export const subrequestsOf = ({ spec }: ResourceClaim): Subrequest[][] => (spec.devices?.requests ?? []).map(alternativesOf)

function alternativesOf({ name: request, exactly, firstAvailable = [] }: DeviceRequest): Subrequest[] {
  const all = exactly ? [{ name: request, ...exactly }] : firstAvailable.map((one) => ({ adminAccess: false, ...one }))
  return all.map(
    ({ name, deviceClassName, allocationMode = 'ExactCount', count = 1, adminAccess = false, selectors = [], tolerations, capacity }) => ({
      reference: exactly ? request : `${request}/${name}`,
      request,
      name,
      deviceClassName,
      mode: allocationMode,
      count: Number(count),
      isAdmin: adminAccess,
      selectors,
      tolerations,
      capacity,
    }),
  )
}

/** Reports whether a constraint's or configuration's `requests` list covers the subrequest. An empty list covers all. */
export const appliesTo = (requests: readonly string[] = [], { reference, request }: Subrequest): boolean =>
  requests.length === 0 || requests.includes(request) || requests.includes(reference)
