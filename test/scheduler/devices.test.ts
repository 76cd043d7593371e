/** Tests device allocation by the scheduler, against an in-memory API that loses responses. */
import t from 'tap'
import { readinessOf } from '../../src/scheduler/devices/readiness.js'
import { loadDeviceSelectors } from '../../src/scheduler/devices/selectors.js'
import { writeWithStatus } from '../support/controller-world.js'
import type { Loose } from '../support/memory-api.js'
import { addGroup } from './groups.js'
import { createSchedulerWorld, kubelets, type SchedulerWorld } from './world.js'

const group = (collection: string): string => `${collection}.resource.k8s.io`
const resource = (kind: string, name: string, more: Loose): Loose => ({
  apiVersion: 'resource.k8s.io/v1',
  kind,
  metadata: { name },
  ...more,
})

/** Adds `count` devices that every node can use, and a DeviceClass that selects them. */
function addDevices(world: SchedulerWorld, count: number): void {
  const devices = Array.from({ length: count }, (_, i) => ({ name: `d${i}` }))
  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 }
  world.api.put(group('deviceclasses'), resource('DeviceClass', 'any', { spec: { extendedResourceName: 'a.com/gpu' } }))
  world.api.put(group('resourceslices'), resource('ResourceSlice', 's', { spec: { driver: 'a.com', pool, allNodes: true, devices } }))
}

/** Adds a pod and a claim with the same name for one device. */
function addClaimant(world: SchedulerWorld, name: string, status?: Loose, more: Loose = {}): void {
  const requests = [{ name: 'r', exactly: { deviceClassName: 'any', allocationMode: 'ExactCount', count: 1 } }]
  const claim = resource('ResourceClaim', name, { spec: { devices: { requests } }, ...(status ? { status } : {}) })
  writeWithStatus(world.api, group('resourceclaims'), { ...claim, metadata: { name, namespace: 'default' } })
  world.addPod(name, { resourceClaims: [{ name: 'c', resourceClaimName: name }], ...more })
}

/** A node selector that matches no node. */
const missingNode = { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['gone'] }] }] }
const claimOf = (world: SchedulerWorld, name: string): Loose => world.api.get(group('resourceclaims'), `default/${name}`) as Loose
const devicesOf = (world: SchedulerWorld): string[] =>
  world.api
    .all(group('resourceclaims'))
    .flatMap(({ status }: Loose) => (status?.allocation?.devices.results ?? []).map((one: Loose) => one.device))
const bound = (world: SchedulerWorld): Loose[] => world.api.all('pods').filter((pod: Loose) => pod.spec.nodeName)

t.before(loadDeviceSelectors)

t.test('no device is allocated twice when requests and responses are lost', async (t) => {
  for (const seed of [1, 2, 3]) {
    let world: SchedulerWorld | undefined
    const created: SchedulerWorld = createSchedulerWorld(`devices ${seed}`, {
      watchDelayMs: () => (world?.random.below(4) === 0 ? 1000 : 5),
      fate: ({ method, path }) =>
        (method === 'POST' ? path.includes('/binding') : path.includes('/resourceclaims')) && world?.random.chance(0.3)
          ? world.random.pick(['lose-answer', 'lose-request', 'refuse'] as const)
          : 'answer',
    })
    world = created
    for (const name of ['n1', 'n2']) created.addNode(name)
    addDevices(created, 12)
    const scheduler = created.schedule()
    for (let i = 0; i < 8; i++) {
      addClaimant(created, `p${i}`)
      created.addPod(`plain-${i}`, { requests: { 'a.com/gpu': '1' } })
    }
    await created.until('12 bound', () => bound(created).length === 12, 600_000)
    await created.run(30_000)
    const given = devicesOf(created)
    t.equal(new Set(given).size, given.length, `each device has one claim (seed ${seed})`)
    t.equal(bound(created).length, 12, 'each device has one pod')
    for (const { metadata, status } of bound(created))
      t.strictSame(claimOf(created, status.extendedResourceClaimStatus?.resourceClaimName ?? metadata.name).status.reservedFor, [
        { resource: 'pods', name: metadata.name, uid: metadata.uid },
      ])
    scheduler.check()
    created.stop()
  }
})

t.test('a claim whose devices are on an unusable node is deallocated', async (t) => {
  const world = createSchedulerWorld('away')
  world.addNode('n1')
  addDevices(world, 1)
  const results = [{ request: 'r', driver: 'a.com', pool: 'p', device: 'd0' }]
  world.schedule()
  addClaimant(world, 'a', { allocation: { devices: { results }, nodeSelector: missingNode } })
  await world.until('a bound', () => world.nodeOf('a') === 'n1', 60_000)
  t.strictSame(world.events('FailedScheduling'), [
    '0/1 nodes are available: 1 resourceclaim not available on the node. deallocation of ResourceClaim completed, preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling.',
  ])
  t.notOk(claimOf(world, 'a').status.allocation.nodeSelector, 'the claim has a new allocation')
  world.stop()
})

t.test("a group's pods share its claims, which are unreserved when no pod of the group fits", async (t) => {
  const world = createSchedulerWorld('groups')
  world.addNode('n1')
  addDevices(world, 2)
  world.schedule({ config: { gatesOn: ['DRAWorkloadResourceClaims'] } })
  const claiming = { schedulingGroup: { podGroupName: 'g' } }
  world.addPod('early', claiming)
  await world.until('it waits for its group', () => world.events('FailedScheduling').length === 1, 60_000)
  const second = { name: 'second', resourceClaimName: 'b' }
  const resourceClaims = [{ name: 'c', resourceClaimName: 'a' }, second]
  const group = { apiVersion: 'scheduling.k8s.io/v1alpha2', kind: 'PodGroup', metadata: { name: 'g', namespace: 'default' } }
  world.api.put('podgroups.scheduling.k8s.io', { ...group, spec: { schedulingPolicy: { basic: {} }, resourceClaims } })
  await world.until('early bound', () => world.nodeOf('early') === 'n1', 60_000)
  // A claim stays reserved while any pod of the group has a node.
  world.api.remove('pods', 'default/early')

  const { uid } = (world.api.get('podgroups.scheduling.k8s.io', 'default/g') as Loose).metadata
  const reservedFor = [{ apiGroup: 'scheduling.k8s.io', resource: 'podgroups', name: 'g', uid }]
  const results = [{ request: 'r', driver: 'a.com', pool: 'p', device: 'd0' }]
  addClaimant(world, 'a', { allocation: { devices: { results }, nodeSelector: missingNode }, reservedFor }, claiming)
  await world.until('a bound', () => world.nodeOf('a') === 'n1', 60_000)
  // One pod allocates the claim for both, and neither is rejected meanwhile.
  addClaimant(world, 'b', undefined, { ...claiming, resourceClaims: [second] })
  world.addPod('b2', { ...claiming, resourceClaims: [second] })
  await world.until('both bound', () => world.nodeOf('b') === 'n1' && world.nodeOf('b2') === 'n1', 60_000)
  t.strictSame(claimOf(world, 'b').status.reservedFor, reservedFor)
  const notHelpful = 'preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling.'
  t.strictSame(world.events('FailedScheduling'), [
    `0/1 nodes are available: podgroup.scheduling.k8s.io "g" not found. no new claims to deallocate, ${notHelpful}`,
    `0/1 nodes are available: 1 resourceclaim not available on the node. ResourceClaim unreserved for PodGroup`,
    `0/1 nodes are available: 1 resourceclaim not available on the node. deallocation of ResourceClaim completed, ${notHelpful}`,
  ])
  t.strictSame(claimOf(world, 'a').status.reservedFor, reservedFor, 'the new allocation is reserved for the group')
  world.stop()
})

t.test('gangs that use placements and preemption get each device once', async (t) => {
  const world = createSchedulerWorld('gang with devices')
  kubelets(world)
  for (const name of ['a1', 'b1', 'b2']) world.addNode(name, { cpu: '2', labels: { rack: name[0] } })
  addDevices(world, 4)
  const ofGroup = (name: string) => ({ cpu: '1', schedulingGroup: { podGroupName: name }, priority: 10 })
  const schedulingPolicy = { gang: { minCount: 2 } }
  addGroup(world, 'placed', schedulingPolicy, { schedulingConstraints: { topology: [{ key: 'rack' }] } })
  addGroup(world, 'pushing', schedulingPolicy, { priority: 10 })
  const gatesOn = ['GangScheduling', 'TopologyAwareWorkloadScheduling', 'WorkloadAwarePreemption']
  const { check } = world.schedule({ config: { gatesOn } })
  for (const name of ['x1', 'x2']) addClaimant(world, name, undefined, ofGroup('placed'))
  await world.until('the first gang bound', () => bound(world).length === 2, 60_000)
  for (let i = 0; i < 4; i++) world.addPod(`low${i}`, { cpu: '1' })
  await world.until('the cluster full', () => bound(world).length === 6, 60_000)
  for (const name of ['y1', 'y2']) addClaimant(world, name, undefined, ofGroup('pushing'))
  await world.until('the second gang bound', () => ['y1', 'y2'].every((name) => world.nodeOf(name)), 60_000)
  t.strictSame(devicesOf(world).sort(), ['d0', 'd1', 'd2', 'd3'])
  t.equal(bound(world).length, 6)
  check()
  world.stop()
})

t.test('a claim that lost its allocation is not ready for binding', async (t) => {
  t.equal(readinessOf({ status: { allocation: {} } }), true)
  t.equal(readinessOf({ status: {} }), false)
})
