/** Table rows for the kinds of resource.k8s.io (pkg/printers/internalversion). */
import type { ResourceClaim, ResourceSlice } from '../types/resource-v1.js'
import type { DeviceTaintRule, PoolStatus, ResourcePoolStatusRequest } from '../types/resource-v1alpha3.js'
import { ageOf, createdAgo } from './cells.js'

export function resourceClaimRow(object: ResourceClaim, now: number): unknown[] {
  return [object.metadata.name, claimState(object), createdAgo(object, now)]
}

function claimState({ metadata, status }: ResourceClaim): string {
  const states = metadata.deletionTimestamp ? ['deleted'] : []
  if (status?.allocation) states.push('allocated', ...(status.reservedFor?.length ? ['reserved'] : []))
  else if (!metadata.deletionTimestamp) states.push('pending')
  return states.join(',')
}

/** NAME NODE DRIVER POOL AGE. */
export function resourceSliceRow(object: ResourceSlice, now: number): unknown[] {
  const { metadata, spec } = object
  return [metadata.name, spec.nodeName ?? '', spec.driver, spec.pool.name, createdAgo(object, now)]
}

/** NAME KEY VALUE EFFECT TIMEADDED AGE. */
export function deviceTaintRuleRow(object: DeviceTaintRule, now: number): unknown[] {
  const { key, value = '', effect, timeAdded } = object.spec.taint
  return [object.metadata.name, key, value, effect, timeAdded ? ageOf(timeAdded, now) : '', createdAgo(object, now)]
}

/** NAME DRIVER TOTAL AVAILABLE ALLOCATED UNAVAILABLE ERRORS POOLS STATUS COMPLETED. */
export function poolStatusRequestRow({ metadata, spec, status }: ResourcePoolStatusRequest, now: number): unknown[] {
  const { pools = [], poolCount = 0, conditions = [] } = status ?? {}
  // The first true Complete or Failed condition decides.
  const outcome = conditions.find(({ type, status: holds }) => holds === 'True' && (type === 'Complete' || type === 'Failed'))
  const isKnown = status !== undefined && outcome?.type !== 'Failed'
  const sum = (count: (pool: PoolStatus) => number | undefined): string =>
    isKnown ? String(pools.reduce((total, pool) => total + (count(pool) ?? 0), 0)) : '-'
  const isTruncated = outcome?.type === 'Complete' && poolCount > pools.length
  return [
    metadata.name,
    spec.driver,
    sum(({ totalDevices }) => totalDevices),
    sum(({ availableDevices }) => availableDevices),
    sum(({ allocatedDevices }) => allocatedDevices),
    sum(({ unavailableDevices }) => unavailableDevices),
    sum(({ validationError }) => (validationError === undefined ? 0 : 1)),
    poolCount,
    `${outcome?.type ?? 'Pending'}${isTruncated ? ` (${pools.length}/${poolCount} pools)` : ''}`,
    outcome?.type === 'Complete' ? ageOf(outcome.lastTransitionTime, now) : '<none>',
  ]
}
