/** The backtracking search of the device allocator. It tries combinations of devices in order until one satisfies all claims. */
import type { Node } from '../types/core-v1.js'
import type { AllocationResult, Device, DeviceClass, ResourceClaim, ResourceSliceSpec } from '../types/resource-v1.js'
import { type AllocatedDevice, allocationOf, type SatisfiedRequest } from './allocation.js'
import { consumedBy, hasRoom } from './capacity.js'
import { type Constraint, constraintOf } from './constraints.js'
import { type Counters, countersOf } from './counters.js'
import { type Consumed, type DevicesInUse, deviceKey, sumConsumed } from './in-use.js'
import { isAccessible, type Pool } from './pools.js'
import { type Subrequest, subrequestsOf } from './requests.js'
import type { DeviceSelectors } from './selectors.js'
import { hasUntoleratedTaint } from './taints.js'

/** The maximum number of devices in one allocation. */
const devicesMax = 32

/** Aborts the search because a claim is invalid or the time limit has passed. */
export class AllocationError {
  readonly message: string
  constructor(message: string) {
    this.message = message
  }
}

export interface SearchOptions {
  readonly pools: readonly Pool[]
  readonly inUse: DevicesInUse
  readonly selectors: DeviceSelectors
  deviceClass(name: string): DeviceClass | undefined
  shareId(): string
  readonly node: Node
  readonly claims: readonly ResourceClaim[]
  readonly isOver: () => boolean
}

/** Returns an allocation for each claim, or undefined if there is no solution. Throws AllocationError. */
export const search = (options: SearchOptions): AllocationResult[] | undefined => new Search(options).run()

interface Candidate {
  readonly key: string
  readonly device: Device
  readonly slice: ResourceSliceSpec
  readonly pool: Pool
}

/** A subrequest with the data that is computed before the search. */
interface PreparedSubrequest extends SatisfiedRequest {
  /** The number of devices to allocate. */
  readonly count: number
  /** For allocationMode All: exactly the devices to allocate. */
  readonly all?: readonly Candidate[]
  /** Cached results of the class's and the subrequest's selectors. */
  readonly matchCache: Map<Candidate, boolean>
}

interface ClaimState {
  readonly claim: ResourceClaim
  readonly requests: readonly (readonly PreparedSubrequest[])[]
  readonly constraints: readonly Constraint[]
  readonly allocated: AllocatedDevice[]
  /** The subrequest matchCache for each request. */
  readonly satisfied: SatisfiedRequest[]
}

/** 'too many' means that the claim would exceed devicesMax, whichever devices are selected. */
type SearchResult = boolean | 'too many'

const nameOf = ({ metadata }: ResourceClaim): string => `${metadata.namespace}/${metadata.name}`

class Search {
  readonly #options: SearchOptions
  readonly #candidates: readonly Candidate[]
  readonly #plans: readonly ClaimState[]
  /** The indexes of the claims that hold a device exclusively, by device key. */
  readonly #taken = new Map<string, number[]>()
  /** The capacity consumed by the shares selected so far, by device key. */
  readonly #shares = new Map<string, Consumed[]>()
  readonly #counters = new Map<Pool, Counters>()

  constructor(options: SearchOptions) {
    this.#options = options
    this.#candidates = options.pools.flatMap((pool) =>
      pool.slices.flatMap(({ spec: slice }) =>
        (slice.devices ?? []).map((device) => {
          const key = deviceKey({ driver: slice.driver, pool: slice.pool.name, device: device.name })
          return { key, device, slice, pool }
        }),
      ),
    )
    this.#plans = options.claims.map((claim) => this.#claimStateOf(claim))
  }

  run(): AllocationResult[] | undefined {
    if (this.#allocateRequest(0, 0) !== true) return undefined
    return this.#plans.map(({ claim, satisfied, allocated }) => allocationOf(claim, satisfied, allocated, this.#options.node.metadata.name))
  }

  #claimStateOf(claim: ResourceClaim): ClaimState {
    const requests = subrequestsOf(claim).map((subrequests) => subrequests.map((subrequest) => this.#prepare(claim, subrequest)))
    const minimum = requests.reduce((sum, choices) => sum + Math.min(...choices.map(({ count }) => count)), 0)
    if (minimum > devicesMax)
      throw new AllocationError(`claim ${nameOf(claim)}: number of requested devices ${minimum} exceeds the claim limit of ${devicesMax}`)
    const constraints = (claim.spec.devices?.constraints ?? []).map((one, i) => {
      const constraint = constraintOf(one)
      if (constraint) return constraint
      throw new AllocationError(`claim ${nameOf(claim)}, constraint #${i}: empty constraint (unsupported constraint type?)`)
    })
    return { claim, requests, constraints, allocated: [], satisfied: [] }
  }

  #prepare(claim: ResourceClaim, subrequest: Subrequest): PreparedSubrequest {
    const prefix = `claim ${nameOf(claim)}, request ${subrequest.name}`
    const name = subrequest.deviceClassName
    const deviceClass = this.#options.deviceClass(name)
    if (!deviceClass)
      throw new AllocationError(
        `${prefix}: could not retrieve device class ${name}: deviceclass.resource.k8s.io ${JSON.stringify(name)} not found`,
      )
    const choice: PreparedSubrequest = { subrequest, deviceClass, count: subrequest.count, matchCache: new Map() }
    if (subrequest.mode !== 'All') return choice
    const all = this.#options.pools.flatMap((pool) => {
      const why = { usable: undefined, incomplete: 'being updated', invalid: 'invalid' }[pool.state]
      if (why) throw new AllocationError(`${prefix}: asks for all devices, but resource pool ${pool.id} is currently ${why}`)
      const own = this.#candidates.filter((candidate) => candidate.pool === pool)
      return own.filter((candidate) => this.#matches(claim, choice, candidate) && this.#hasRoom(choice, candidate))
    })
    return { ...choice, all, count: all.length }
  }

  /** Allocates devices for this request and all later requests and claims. */
  #allocateRequest(claimIndex: number, request: number): SearchResult {
    const plan = this.#plans[claimIndex]
    if (!plan) return true
    const choices = plan.requests[request]
    if (!choices) {
      const found = this.#allocateRequest(claimIndex + 1, 0)
      // 'too many' is not passed up: other devices for this claim may let the next claim use a smaller subrequest.
      return found === true
    }
    let isTooMany = true
    for (const choice of choices) {
      plan.satisfied[request] = choice
      const found = this.#allocateDevices(claimIndex, request, choice, 0, 0)
      if (found === true) return true
      if (found === false) isTooMany = false
    }
    return isTooMany ? 'too many' : false
  }

  /** Allocates a subrequest's remaining devices, starting at candidate `from`, and then all later requests. */
  #allocateDevices(claimIndex: number, request: number, choice: PreparedSubrequest, selected: number, from: number): SearchResult {
    if (this.#options.isOver()) throw new AllocationError(`node ${this.#options.node.metadata.name}: timed out trying to allocate devices`)
    const plan = this.#plans[claimIndex] as ClaimState
    const { all, count } = choice
    if (all?.length === 0) return false
    if (selected >= count) return this.#allocateRequest(claimIndex, request + 1)
    if (plan.allocated.length + count - selected > devicesMax) return 'too many'
    // With allocationMode All no device can be skipped, so only the next one is tried.
    const [candidates, end] = all ? [all, selected + 1] : [this.#candidates, this.#candidates.length]
    for (let i = all ? selected : from; i < end; i++) {
      const candidate = candidates[i]
      if (!candidate || !this.#isFree(claimIndex, choice, candidate)) continue
      if (!this.#matches(plan.claim, choice, candidate) || !this.#hasRoom(choice, candidate)) continue
      const giveBack = this.#take(claimIndex, choice, candidate)
      if (!giveBack) continue
      const found = this.#allocateDevices(claimIndex, request, choice, selected + 1, i + 1)
      if (found === true) return true
      giveBack()
      if (found === 'too many') return found
    }
    return false
  }

  /** Admin access may use devices of other claims, but a claim never gets the same device twice. */
  #isFree(claimIndex: number, { subrequest }: PreparedSubrequest, { key }: Candidate): boolean {
    const holders = this.#taken.get(key) ?? []
    return subrequest.isAdmin ? !holders.includes(claimIndex) : holders.length === 0 && !this.#options.inUse.whole.has(key)
  }

  #matches(claim: ResourceClaim, { subrequest, deviceClass, matchCache }: PreparedSubrequest, candidate: Candidate): boolean {
    const known = matchCache.get(candidate)
    if (known !== undefined) return known
    const { device, slice } = candidate
    const choose = (selectors: Subrequest['selectors'], owner: string): boolean => {
      const result = this.#options.selectors.choose(selectors, slice.driver, device)
      if (typeof result === 'boolean') return result
      throw new AllocationError(`${owner}: ${result.error}`)
    }
    const matches =
      choose(deviceClass.spec.selectors ?? [], `class ${deviceClass.metadata.name}`) &&
      choose(subrequest.selectors, `claim ${nameOf(claim)}`) &&
      (!slice.perDeviceNodeSelection || isAccessible(device, this.#options.node))
    matchCache.set(candidate, matches)
    return matches
  }

  #hasRoom({ subrequest }: PreparedSubrequest, { key, device }: Candidate): boolean {
    return hasRoom(subrequest.capacity, device, sumConsumed([this.#options.inUse.consumed.get(key), ...(this.#shares.get(key) ?? [])]))
  }

  /**
   * Assigns the device to the claim and returns a function that undoes this. Returns undefined if counters, taints or constraints forbid
   * it.
   */
  #take(claimIndex: number, { subrequest, all }: PreparedSubrequest, { key, device, slice, pool }: Candidate): (() => void) | undefined {
    const { claim, constraints, allocated } = this.#plans[claimIndex] as ClaimState
    const isShared = device.allowMultipleAllocations === true
    const undo: (() => void)[] = []
    const giveBack = (): undefined => {
      for (const step of undo.splice(0).reverse()) step()
    }
    // A shared device that is already in use consumes no further counters.
    const isRunning = isShared && (this.#options.inUse.consumed.has(key) || (this.#shares.get(key)?.length ?? 0) > 0)
    if (device.consumesCounters?.length && !isRunning) {
      const counters = this.#countersOf(pool)
      if (!counters.take(device)) return undefined
      undo.push(() => counters.giveBack(device))
    }
    if (hasUntoleratedTaint(device.taints, subrequest.tolerations)) return giveBack()
    for (const constraint of constraints) {
      if (!constraint.add(subrequest, slice.driver, device)) {
        giveBack()
        if (!all) return undefined
        const why = `cannot add device ${key} because a claim constraint would not be satisfied`
        throw new AllocationError(`claim ${nameOf(claim)}, request ${subrequest.name}: ${why}`)
      }
      undo.push(() => constraint.remove(subrequest))
    }
    const consumed = isShared ? consumedBy(subrequest.capacity, device) : undefined
    if (consumed) undo.push(pushUndoable(this.#shares, key, consumed))
    else undo.push(pushUndoable(this.#taken, key, claimIndex))
    allocated.push({ subrequest, device, slice, ...(consumed ? { share: { id: this.#options.shareId(), consumed } } : {}) })
    undo.push(() => void allocated.pop())
    return giveBack
  }

  #countersOf(pool: Pool): Counters {
    const counters = this.#counters.get(pool) ?? countersOf(pool, this.#options.inUse)
    this.#counters.set(pool, counters)
    return counters
  }
}

/** Pushes a value onto the key's stack and returns a function that pops it. */
function pushUndoable<T>(stacks: Map<string, T[]>, key: string, value: T): () => void {
  const stack = stacks.get(key) ?? []
  stacks.set(key, stack)
  stack.push(value)
  return () => void stack.pop()
}
