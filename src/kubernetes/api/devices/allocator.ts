/**
 * Allocates devices for claims on a node. Follows k8s.io/dynamic-resource-allocation's structured allocator with the defaults of 1.36:
 * admin access, prioritized lists, partitionable devices, taints, consumable capacity and binding conditions. search.ts backtracks over the
 * devices in order, one request at a time, and returns the first solution.
 */
import type { Node } from '../types/core-v1.js'
import type { AllocationResult, DeviceClass, ResourceClaim, ResourceSlice } from '../types/resource-v1.js'
import type { DevicesInUse } from './in-use.js'
import { indexSlices, poolsOf } from './pools.js'
import { AllocationError, search } from './search.js'
import type { DeviceSelectors } from './selectors.js'

export interface AllocatorInputs {
  readonly slices: Iterable<ResourceSlice>
  readonly inUse: DevicesInUse
  readonly selectors: DeviceSelectors
  deviceClass(name: string): DeviceClass | undefined
  /** Returns a new UID for a share of a device. */
  shareId(): string
}

type Allocation =
  /** One result for each claim. */
  | { readonly type: 'allocated'; readonly allocations: readonly AllocationResult[] }
  /** The claims cannot be allocated on this node. */
  | { readonly type: 'none'; readonly reason: string }
  /** A claim, class or pool has an error, so other nodes need not be tried. */
  | { readonly type: 'failed'; readonly message: string }

export interface Allocator {
  /** Allocates all of the claims or none. The search stops when `isOver` returns true. */
  allocate(node: Node, claims: readonly ResourceClaim[], isOver?: () => boolean): Allocation
}

/** Creates an allocator over a snapshot of the cluster. Its results do not count as in use in later calls. */
export function createAllocator(inputs: AllocatorInputs): Allocator {
  const slices = indexSlices(inputs.slices)
  return {
    allocate(node, claims, isOver = () => false) {
      try {
        const pools = poolsOf(slices, node)
        const allocations = search({ ...inputs, pools, node, claims, isOver })
        if (allocations) return { type: 'allocated', allocations }
        const isInvalid = pools.some(({ state }) => state === 'invalid')
        return { type: 'none', reason: isInvalid ? 'invalid resource pools were encountered' : 'cannot allocate all claims' }
      } catch (error) {
        if (error instanceof AllocationError) return { type: 'failed', message: error.message }
        throw error
      }
    },
  }
}
