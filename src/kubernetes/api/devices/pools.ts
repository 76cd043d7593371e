/**
 * Gathers ResourceSlices into the pools that a node can access (the structured allocator's pools.go). Only a pool's newest generation
 * counts. No device is allocated from an incomplete or invalid pool.
 */
import { matchesNodeSelector } from '../meta/node-selector.js'
import type { Node, NodeSelector } from '../types/core-v1.js'
import type { CounterSet, Device, ResourceSlice } from '../types/resource-v1.js'

export interface Pool {
  /** `driver/pool` */
  readonly id: string
  readonly state: 'usable' | 'incomplete' | 'invalid'
  /** The slices with devices that the node may access, sorted by name. */
  readonly slices: readonly ResourceSlice[]
  /** The pool's other slices, whose devices consume the same counters. */
  readonly others: readonly ResourceSlice[]
  readonly counterSets: ReadonlyMap<string, CounterSet>
}

/** Slices indexed by node and by pool. `ofNoNode` has those that are not local to one node, and those with shared counters. */
export interface SliceIndex {
  readonly ofNode: ReadonlyMap<string, readonly ResourceSlice[]>
  readonly ofNoNode: readonly ResourceSlice[]
  readonly ofPool: ReadonlyMap<string, readonly ResourceSlice[]>
}

const poolOf = ({ spec }: ResourceSlice): string => `${spec.driver}/${spec.pool.name}`

export function indexSlices(slices: Iterable<ResourceSlice>): SliceIndex {
  const ofNode = new Map<string, ResourceSlice[]>()
  const ofPool = new Map<string, ResourceSlice[]>()
  const ofNoNode = [] as ResourceSlice[]
  const append = (map: Map<string, ResourceSlice[]>, key: string, slice: ResourceSlice): void => {
    const list = map.get(key)
    if (list) list.push(slice)
    else map.set(key, [slice])
  }
  for (const slice of slices) {
    const { nodeName, sharedCounters = [] } = slice.spec
    append(ofPool, poolOf(slice), slice)
    if (nodeName && sharedCounters.length === 0) append(ofNode, nodeName, slice)
    else ofNoNode.push(slice)
  }
  return { ofNode, ofNoNode, ofPool }
}

interface NodeAccess {
  readonly nodeName?: string | undefined
  readonly allNodes?: boolean | undefined
  readonly nodeSelector?: NodeSelector | undefined
}

/** Reports whether a slice or device is accessible from the node. */
export function isAccessible({ nodeName, allNodes, nodeSelector }: NodeAccess, node: Node): boolean {
  if (nodeName) return nodeName === node.metadata.name
  return allNodes || (nodeSelector !== undefined && matchesNodeSelector(nodeSelector, node))
}

/** Returns the node's pools in search order: by driver and name, with pools that have binding conditions last. */
export function poolsOf({ ofNode, ofNoNode, ofPool }: SliceIndex, node: Node): Pool[] {
  const found = new Map<string, ResourceSlice[]>()
  for (const slice of [...(ofNode.get(node.metadata.name) ?? []), ...ofNoNode]) {
    if (!isRelevant(slice, node)) continue
    const known = found.get(poolOf(slice))
    const newest = known?.[0]?.spec.pool.generation ?? -1
    if (!known || newest < slice.spec.pool.generation) found.set(poolOf(slice), [slice])
    else if (newest === slice.spec.pool.generation) known.push(slice)
  }
  const pools = [...found].flatMap(([id, slices]) => poolFrom(id, slices, ofPool.get(id) ?? []) ?? [])
  const rank = (pool: Pool): string[] => [needsBinding(pool) ? '1' : '0', ...pool.id.split(/\/(.*)/s)]
  return sortedBy(pools, rank)
}

/** Reports whether the node needs this slice. Slices with shared counters are always needed. */
function isRelevant({ spec }: ResourceSlice, node: Node): boolean {
  if (spec.sharedCounters?.length || isAccessible(spec, node)) return true
  return spec.perDeviceNodeSelection === true && (spec.devices ?? []).some((device) => isAccessible(device, node))
}

const needsBinding = ({ slices }: Pool): boolean => slices.some(({ spec }) => spec.devices?.some((device) => device.bindingConditions))

/** Returns undefined if the pool has a newer generation for other nodes, because the driver is about to replace these slices. */
function poolFrom(id: string, slices: ResourceSlice[], all: readonly ResourceSlice[]): Pool | undefined {
  const { generation = 0, resourceSliceCount = 0 } = slices[0]?.spec.pool ?? {}
  const pool = { id, slices: [], others: [], counterSets: new Map() }
  const current = slices.length === resourceSliceCount ? slices : all.filter(({ spec }) => spec.pool.generation >= generation)
  if (current.some(({ spec }) => spec.pool.generation > generation)) return undefined
  if (current.length !== resourceSliceCount) return { ...pool, state: 'incomplete' }
  const sets = slices.flatMap(({ spec }) => spec.sharedCounters ?? [])
  const counterSets = new Map(sets.map((set) => [set.name, set]))
  const withDevices = sortedBy(
    slices.filter(({ spec }) => !spec.sharedCounters?.length),
    ({ metadata }) => [metadata.name],
  )
  const names = devicesOf(withDevices).map(({ name }) => name)
  const others = current.filter((slice) => !slices.includes(slice))
  const isValid =
    new Set(names).size === names.length &&
    counterSets.size === sets.length &&
    devicesOf([...slices, ...others]).every((device) => countersExist(device, counterSets))
  return isValid ? { ...pool, state: 'usable', slices: withDevices, others, counterSets } : { ...pool, state: 'invalid' }
}

/** Sorts lexicographically by a list of keys. */
const sortedBy = <T>(items: readonly T[], keysOf: (item: T) => readonly string[]): T[] =>
  items
    .map((item) => ({ item, keys: keysOf(item) }))
    .sort((a, b) => {
      const index = a.keys.findIndex((key, i) => key !== b.keys[i])
      return index < 0 ? 0 : (a.keys[index] ?? '') < (b.keys[index] ?? '') ? -1 : 1
    })
    .map(({ item }) => item)

const devicesOf = (slices: readonly ResourceSlice[]): Device[] => slices.flatMap(({ spec }) => spec.devices ?? [])

const countersExist = ({ consumesCounters = [] }: Device, sets: ReadonlyMap<string, CounterSet>): boolean =>
  consumesCounters.every(({ counterSet, counters }) => {
    const known = sets.get(counterSet)?.counters
    return known !== undefined && Object.keys(counters).every((name) => Object.hasOwn(known, name))
  })
