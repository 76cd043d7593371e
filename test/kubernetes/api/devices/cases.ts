/** Allocation cases: claims, the slices available to node `here`, and the result, which matches Kubernetes' own allocator. */
import type { Node } from '../../../../src/kubernetes/api/types/core-v1.js'
import type {
  Device,
  DeviceClass,
  DeviceConstraint,
  ResourceClaim,
  ResourceSlice,
} from '../../../../src/kubernetes/api/types/resource-v1.js'
import type { Loose } from '../../../support/resource-harness.js'

export interface Case {
  readonly slices: readonly ResourceSlice[]
  readonly claims: readonly ResourceClaim[]
  /** Claims that are already allocated. */
  readonly allocated?: readonly ResourceClaim[]
  /** `request: pool/device` for each claim in order, or the failure message. */
  readonly gets: readonly string[] | string
}

export const here = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'here', labels: { rack: '1' } } } as Node
const driver = 'gpu.example.com'

const classOf = (name: string, spec: Loose = {}) =>
  ({ apiVersion: 'resource.k8s.io/v1', kind: 'DeviceClass', metadata: { name }, spec }) as DeviceClass
const cel = (expression: string) => ({ selectors: [{ cel: { expression } }] })
export const classes: readonly DeviceClass[] = [
  classOf('any'),
  classOf('large', cel(`device.capacity["${driver}"].memory.compareTo(quantity("40Gi")) >= 0`)),
  classOf('broken', cel(`device.attributes["${driver}"].nothing`)),
]

let slices = 0
/** A slice on this node. The third argument can select other nodes, or set the pool's slice count and generation. */
const slice = (pool: string, devices: readonly Loose[], { count = 1, generation = 1, ...more }: Loose = {}): ResourceSlice => ({
  apiVersion: 'resource.k8s.io/v1',
  kind: 'ResourceSlice',
  metadata: { name: `slice-${String(slices++).padStart(3, '0')}` },
  spec: {
    driver,
    pool: { name: pool, generation, resourceSliceCount: count },
    ...(more.sharedCounters || more.allNodes || more.nodeSelector || more.perDeviceNodeSelection ? {} : { nodeName: 'here' }),
    ...(devices.length > 0 ? { devices: devices as Device[] } : {}),
    ...more,
  },
})
const gpu = (name: string, memory: string, more: Loose = {}): Loose => ({ name, capacity: { memory: { value: memory } }, ...more })
const numa = (node: number): Loose => ({ attributes: { numa: { int: node } } })
const claim = (requests: Readonly<Record<string, Loose | readonly Loose[]>>, constraints?: readonly DeviceConstraint[]): ResourceClaim => ({
  apiVersion: 'resource.k8s.io/v1',
  kind: 'ResourceClaim',
  metadata: { name: 'c', namespace: 'default' },
  spec: {
    devices: {
      requests: Object.entries(requests).map(([name, request]) =>
        Array.isArray(request)
          ? { name, firstAvailable: request.map((one, i) => ({ name: `way-${i}`, ...exact(one) })) }
          : { name, exactly: exact(request as Loose) },
      ),
      ...(constraints ? { constraints: [...constraints] } : {}),
    },
  },
})
const exact = ({ of = 'any', count = 1, all, ...more }: Loose) => ({
  deviceClassName: of as string,
  ...(all ? { allocationMode: 'All' } : { allocationMode: 'ExactCount', count }),
  ...more,
})
const allocatedClaim = (...results: readonly Loose[]): ResourceClaim => ({
  ...claim({}),
  status: { allocation: { devices: { results: results.map((one) => ({ request: 'r', driver, pool: 'p', ...one }) as never) } } },
})

const pair = () => [slice('p', [gpu('a', '20Gi'), gpu('b', '40Gi')])]
const four = () => [slice('p', [gpu('a', '1Gi', numa(0)), gpu('b', '1Gi', numa(1)), gpu('c', '1Gi', numa(1)), gpu('d', '1Gi')])]
const tainted = () => [slice('p', [gpu('a', '1Gi', { taints: [{ key: 'sick', value: 'yes', effect: 'NoSchedule' }] })])]
const shared = () => [slice('p', [gpu('a', '10Gi', { allowMultipleAllocations: true })])]
const share = (memory: string): Loose => ({ capacity: { requests: { memory } } })
/** A partitionable board, offered as two halves and as a whole. */
const parts = () => {
  const part = (name: string, value: string) => ({ name, consumesCounters: [{ counterSet: 'board', counters: { memory: { value } } }] })
  const counters = { sharedCounters: [{ name: 'board', counters: { memory: { value: '40Gi' } } }], count: 2 }
  return [slice('p', [], counters), slice('p', [part('half-0', '20Gi'), part('half-1', '20Gi'), part('whole', '40Gi')], { count: 2 })]
}
const none = 'cannot allocate all claims'

export const cases: Readonly<Record<string, Case>> = {
  'the first device that is free': { slices: pair(), claims: [claim({ r: {} })], gets: ['r: p/a'] },
  'a device that the class selects': { slices: pair(), claims: [claim({ r: { of: 'large' } })], gets: ['r: p/b'] },
  'a device that the request selects': {
    slices: pair(),
    claims: [claim({ r: cel(`device.capacity["${driver}"].memory == quantity("40Gi")`) })],
    gets: ['r: p/b'],
  },
  'an allocated device is skipped': {
    slices: pair(),
    allocated: [allocatedClaim({ device: 'a' })],
    claims: [claim({ r: {} })],
    gets: ['r: p/b'],
  },
  'more devices than are available': { slices: pair(), claims: [claim({ r: { count: 3 } })], gets: none },
  'backtracking for a later request': {
    slices: pair(),
    claims: [claim({ a: {}, b: cel(`device.capacity["${driver}"].memory == quantity("20Gi")`) })],
    gets: ['a: p/b', 'b: p/a'],
  },
  'two claims': { slices: pair(), claims: [claim({ r: {} }), claim({ s: {} })], gets: ['r: p/a', 's: p/b'] },
  'all matching devices': { slices: pair(), claims: [claim({ r: { all: true } })], gets: ['r: p/a', 'r: p/b'] },
  'all devices when one is allocated': {
    slices: pair(),
    allocated: [allocatedClaim({ device: 'b' })],
    claims: [claim({ r: { all: true } })],
    gets: none,
  },
  'all devices when there are none': { slices: [], claims: [claim({ r: { all: true } })], gets: none },
  'more devices than the claim limit': {
    slices: pair(),
    claims: [claim({ r: { count: 33 } })],
    gets: 'claim default/c: number of requested devices 33 exceeds the claim limit of 32',
  },
  'the first alternative that can be met': {
    slices: pair(),
    claims: [claim({ r: [{ of: 'large', count: 2 }, { count: 2 }] })],
    gets: ['r/way-1: p/a', 'r/way-1: p/b'],
  },
  'a matchAttribute constraint': {
    slices: four(),
    claims: [claim({ r: { count: 2 } }, [{ matchAttribute: `${driver}/numa` }])],
    gets: ['r: p/b', 'r: p/c'],
  },
  'a distinctAttribute constraint': {
    slices: four(),
    claims: [claim({ a: {}, b: {} }, [{ distinctAttribute: `${driver}/numa` }])],
    gets: ['a: p/a', 'b: p/b'],
  },
  'a constraint on one request': {
    slices: four(),
    claims: [claim({ a: { count: 2 }, b: {} }, [{ requests: ['a'], matchAttribute: `${driver}/numa` }])],
    gets: ['a: p/b', 'a: p/c', 'b: p/a'],
  },
  'a device with a taint': { slices: tainted(), claims: [claim({ r: {} })], gets: none },
  'a taint that is tolerated': {
    slices: tainted(),
    claims: [claim({ r: { tolerations: [{ key: 'sick', operator: 'Exists' }] } })],
    gets: ['r: p/a'],
  },
  'admin access to an allocated device': {
    slices: pair(),
    allocated: [allocatedClaim({ device: 'a' })],
    claims: [claim({ r: { adminAccess: true } })],
    gets: ['r: p/a'],
  },
  'a device allocated only with admin access': {
    slices: pair(),
    allocated: [allocatedClaim({ device: 'a', adminAccess: true })],
    claims: [claim({ r: {} })],
    gets: ['r: p/a'],
  },
  'shares of one device': {
    slices: shared(),
    claims: [claim({ r: share('6Gi'), s: share('4Gi') })],
    gets: ['r: p/a (memory 6Gi)', 's: p/a (memory 4Gi)'],
  },
  'a share larger than the remaining capacity': {
    slices: shared(),
    allocated: [allocatedClaim({ device: 'a', shareID: 'x', consumedCapacity: { memory: '5Gi' } })],
    claims: [claim({ r: share('6Gi') })],
    gets: none,
  },
  'a share without an amount takes the whole capacity': { slices: shared(), claims: [claim({ r: {} })], gets: ['r: p/a (memory 10Gi)'] },
  'a capacity that no device has': { slices: pair(), claims: [claim({ r: { capacity: { requests: { cores: '1' } } } })], gets: none },
  'parts of one board': { slices: parts(), claims: [claim({ r: { count: 2 } })], gets: ['r: p/half-0', 'r: p/half-1'] },
  'the whole board when a part is allocated': {
    slices: parts(),
    allocated: [allocatedClaim({ device: 'half-0' })],
    claims: [claim({ r: cel('false'), s: {} })],
    gets: none,
  },
  'the rest of a board': {
    slices: parts(),
    allocated: [allocatedClaim({ device: 'half-0' })],
    claims: [claim({ r: {} })],
    gets: ['r: p/half-1'],
  },
  'no third part of a board': { slices: parts(), claims: [claim({ r: { count: 3 } })], gets: none },
  'an incomplete pool': { slices: [slice('p', [gpu('a', '1Gi')], { count: 2 })], claims: [claim({ r: {} })], gets: none },
  'all devices of an incomplete pool': {
    slices: [slice('p', [gpu('a', '1Gi')], { count: 2 })],
    claims: [claim({ r: { all: true } })],
    gets: `claim default/c, request r: asks for all devices, but resource pool ${driver}/p is currently being updated`,
  },
  'the newest generation': {
    slices: [slice('p', [gpu('old', '1Gi')]), slice('p', [gpu('new', '1Gi')], { generation: 2 })],
    claims: [claim({ r: {} })],
    gets: ['r: p/new'],
  },
  'a pool with a duplicate device name': {
    slices: [slice('p', [gpu('a', '1Gi'), gpu('a', '1Gi')])],
    claims: [claim({ r: {} })],
    gets: 'invalid resource pools were encountered',
  },
  'devices of other nodes': { slices: [slice('p', [gpu('a', '1Gi')], { nodeName: 'there' })], claims: [claim({ r: {} })], gets: none },
  'devices with a matching node selector': {
    slices: [
      slice('p', [gpu('a', '1Gi')], {
        nodeSelector: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'rack', operator: 'In', values: ['1'] }] }] },
      }),
    ],
    claims: [claim({ r: {} })],
    gets: ['r: p/a', 'where rack In 1'],
  },
  'devices of all nodes': {
    slices: [slice('p', [gpu('a', '1Gi')], { allNodes: true })],
    claims: [claim({ r: {} })],
    gets: ['r: p/a', 'anywhere'],
  },
  'per-device node selection': {
    slices: [slice('p', [gpu('a', '1Gi', { nodeName: 'there' }), gpu('b', '1Gi', { allNodes: true })], { perDeviceNodeSelection: true })],
    claims: [claim({ r: {} })],
    gets: ['r: p/b', 'anywhere'],
  },
  'devices with binding conditions come last': {
    slices: [slice('a', [gpu('late', '1Gi', { bindingConditions: ['ready'] })]), slice('b', [gpu('now', '1Gi')])],
    claims: [claim({ r: {} })],
    gets: ['r: b/now'],
  },
  'a class whose selector fails': {
    slices: pair(),
    claims: [claim({ r: { of: 'broken' } })],
    gets: 'class broken: selector #0: CEL runtime error: no such key: nothing',
  },
  'a missing class': {
    slices: pair(),
    claims: [claim({ r: { of: 'gone' } })],
    gets: 'claim default/c, request r: could not retrieve device class gone: deviceclass.resource.k8s.io "gone" not found',
  },
}
