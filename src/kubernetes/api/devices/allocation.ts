/** Builds a ResourceClaim's status.allocation from the devices that the search selected. */
import type { NodeSelector, NodeSelectorRequirement } from '../types/core-v1.js'
import type {
  AllocationResult,
  Device,
  DeviceAllocationConfiguration,
  DeviceClass,
  DeviceRequestAllocationResult,
  ResourceClaim,
  ResourceSliceSpec,
} from '../types/resource-v1.js'
import type { Consumed } from './in-use.js'
import { appliesTo, type Subrequest } from './requests.js'

/** A device selected for a subrequest. */
export interface AllocatedDevice {
  readonly subrequest: Subrequest
  readonly device: Device
  readonly slice: ResourceSliceSpec
  /** For a device that allows multiple allocations: the share's ID and the capacity that it consumes. */
  readonly share?: { readonly id: string; readonly consumed: Consumed } | undefined
}

/** A satisfied subrequest and its DeviceClass. */
export interface SatisfiedRequest {
  readonly subrequest: Subrequest
  readonly deviceClass: DeviceClass
}

export function allocationOf(
  claim: ResourceClaim,
  satisfied: readonly SatisfiedRequest[],
  devices: readonly AllocatedDevice[],
  node: string,
): AllocationResult {
  const config = [...configurationsOfClasses(satisfied), ...configurationsOfClaim(claim, satisfied)]
  const nodeSelector = selectorOf(devices, node)
  return {
    devices: { results: devices.map(resultOf), ...(config.length > 0 ? { config } : {}) },
    ...(nodeSelector ? { nodeSelector } : {}),
  }
}

function resultOf({ subrequest, device, slice, share }: AllocatedDevice): DeviceRequestAllocationResult {
  const { bindingConditions, bindingFailureConditions } = device
  const amounts = [...(share?.consumed ?? [])].map(([name, amount]) => [name, amount.toString()])
  return {
    request: subrequest.reference,
    driver: slice.driver,
    pool: slice.pool.name,
    device: device.name,
    ...(subrequest.isAdmin ? { adminAccess: true } : {}),
    ...(subrequest.tolerations?.length ? { tolerations: [...subrequest.tolerations] } : {}),
    ...(bindingConditions ? { bindingConditions } : {}),
    ...(bindingFailureConditions ? { bindingFailureConditions } : {}),
    ...(share ? { shareID: share.id } : {}),
    ...(amounts.length > 0 ? { consumedCapacity: Object.fromEntries(amounts) } : {}),
  }
}

/** Returns each class's configuration once, listing all requests that use the class. */
function configurationsOfClasses(satisfied: readonly SatisfiedRequest[]): DeviceAllocationConfiguration[] {
  const classes = new Map(satisfied.map(({ deviceClass }) => [deviceClass.metadata.name, deviceClass]))
  return [...classes].flatMap(([name, { spec }]) => {
    const requests = satisfied.flatMap(({ subrequest, deviceClass }) => (deviceClass.metadata.name === name ? [subrequest.reference] : []))
    return (spec.config ?? []).map((one) => ({ source: 'FromClass', requests, ...one }))
  })
}

/**
 * As upstream, a claim configuration is written once if it names no requests, and otherwise once for each satisfied request that it names.
 */
function configurationsOfClaim({ spec }: ResourceClaim, satisfied: readonly SatisfiedRequest[]): DeviceAllocationConfiguration[] {
  return (spec.devices?.config ?? []).flatMap((one) => {
    const times = one.requests?.length ? satisfied.filter(({ subrequest }) => appliesTo(one.requests, subrequest)).length : 1
    return Array.from({ length: times }, () => ({ source: 'FromClaim', ...one }))
  })
}

/** Returns the nodes that can access all the devices: this node only, the nodes that match their selectors, or all nodes (undefined). */
function selectorOf(devices: readonly AllocatedDevice[], node: string): NodeSelector | undefined {
  const matchFields: NodeSelectorRequirement[] = []
  const matchExpressions: NodeSelectorRequirement[] = []
  for (const { device, slice } of devices) {
    const { nodeName, nodeSelector } = slice.perDeviceNodeSelection ? device : slice
    if (nodeName || device.bindsToNode)
      return { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }] }
    const [term] = nodeSelector?.nodeSelectorTerms ?? []
    addNew(matchFields, term?.matchFields)
    addNew(matchExpressions, term?.matchExpressions)
  }
  if (matchFields.length + matchExpressions.length === 0) return undefined
  const term = { ...(matchFields.length > 0 ? { matchFields } : {}), ...(matchExpressions.length > 0 ? { matchExpressions } : {}) }
  return { nodeSelectorTerms: [term] }
}

function addNew(known: NodeSelectorRequirement[], more: readonly NodeSelectorRequirement[] = []): void {
  const textOf = ({ key, operator, values = [] }: NodeSelectorRequirement): string =>
    JSON.stringify([key, operator, [...new Set(values)].sort()])
  const texts = new Set(known.map(textOf))
  for (const one of more) {
    if (!texts.has(textOf(one))) known.push(one)
    texts.add(textOf(one))
  }
}
