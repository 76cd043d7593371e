/** Tests device allocation by the scheduler, against an API that loses responses. */
import t from 'tap'
import { readinessOf } from '../../../src/kubernetes/scheduler/devices/readiness.js'
import { loadDeviceSelectors } from '../../../src/kubernetes/scheduler/devices/selectors.js'
import { writeWithStatus } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'
import { addGroup } from './groups.js'
import { createSchedulerHarness, kubelets, type SchedulerHarness } from './harness.js'

const group = (collection: string): string => `${collection}.resource.k8s.io`
const resource = (kind: string, name: string, more: Loose): Loose => ({
  apiVersion: 'resource.k8s.io/v1',
  kind,
  metadata: { name },
  ...more,
})

/** Adds `count` devices that every node can use, and a DeviceClass that selects them. */
async function addDevices(harness: SchedulerHarness, count: number): Promise<void> {
  const devices = Array.from({ length: count }, (_, i) => ({ name: `d${i}` }))
  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 }
  await harness.api.put(group('deviceclasses'), resource('DeviceClass', 'any', { spec: { extendedResourceName: 'a.com/gpu' } }))
  await harness.api.put(
    group('resourceslices'),
    resource('ResourceSlice', 's', { spec: { driver: 'a.com', pool, allNodes: true, devices } }),
  )
}

/** Adds a pod and a claim with the same name for one device. */
async function addClaimant(harness: SchedulerHarness, name: string, status?: Loose, more: Loose = {}): Promise<void> {
  const requests = [{ name: 'r', exactly: { deviceClassName: 'any', allocationMode: 'ExactCount', count: 1 } }]
  const claim = resource('ResourceClaim', name, { spec: { devices: { requests } }, ...(status ? { status } : {}) })
  await writeWithStatus(harness.api, group('resourceclaims'), { ...claim, metadata: { name, namespace: 'default' } })
  // The scheduler must not see the pod while the claim still lacks its status.
  if (status) await harness.run(100)
  await harness.addPod(name, { resourceClaims: [{ name: 'c', resourceClaimName: name }], ...more })
}

/** A node selector that matches no node. */
const missingNode = { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['gone'] }] }] }
const claimOf = (harness: SchedulerHarness, name: string): Loose => harness.api.get(group('resourceclaims'), `default/${name}`) as Loose
const devicesOf = (harness: SchedulerHarness): string[] =>
  harness.api
    .all(group('resourceclaims'))
    .flatMap(({ status }: Loose) => (status?.allocation?.devices.results ?? []).map((one: Loose) => one.device))
const bound = (harness: SchedulerHarness): Loose[] => harness.api.all('pods').filter((pod: Loose) => pod.spec.nodeName)

t.before(loadDeviceSelectors)

t.test('no device is allocated twice when requests and responses are lost', async (t) => {
  for (const seed of [1, 2, 3]) {
    let harness: SchedulerHarness | undefined
    const created: SchedulerHarness = createSchedulerHarness(`devices ${seed}`, {
      watchDelayMs: () => (harness?.random.below(4) === 0 ? 1000 : 5),
      fate: ({ method, path }) =>
        (method === 'POST' ? path.includes('/binding') : path.includes('/resourceclaims')) && harness?.random.chance(0.3)
          ? harness.random.pick(['lose-answer', 'lose-request', 'refuse', 'time-out'] as const)
          : 'answer',
    })
    harness = created
    for (const name of ['n1', 'n2']) await created.addNode(name)
    await addDevices(created, 12)
    const scheduler = created.schedule()
    for (let i = 0; i < 8; i++) {
      await addClaimant(created, `p${i}`)
      await created.addPod(`plain-${i}`, { containers: [{ name: 'c', image: 'i', resources: { limits: { 'a.com/gpu': '1' } } }] })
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

t.test("a reservation for the same pod on another node is not taken for the scheduler's own write", async (t) => {
  let isOvertaken = false
  const harness: SchedulerHarness = createSchedulerHarness('overtaken', {
    fate({ method, path }) {
      if (isOvertaken || method !== 'PUT' || !path.includes('/resourceclaims/a/status')) return 'answer'
      isOvertaken = true
      const results = [{ request: 'r', driver: 'a.com', pool: 'other', device: 'd0' }]
      const reservedFor = [{ resource: 'pods', name: 'a', uid: harness.pod('a').metadata.uid }]
      const status = { allocation: { devices: { results }, nodeSelector: missingNode }, reservedFor }
      void harness.api.putStatus(group('resourceclaims'), { ...claimOf(harness, 'a'), status })
      return 'answer'
    },
  })
  await harness.addNode('n1')
  await addDevices(harness, 1)
  harness.schedule()
  await addClaimant(harness, 'a')
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1', 60_000)
  t.ok(isOvertaken)
  t.notOk(claimOf(harness, 'a').status.allocation.nodeSelector, "the pod's node can use its device")
  harness.stop()
})

t.test('a claim whose devices are on an unusable node is deallocated', async (t) => {
  const harness = createSchedulerHarness('away')
  await harness.addNode('n1')
  await addDevices(harness, 1)
  const results = [{ request: 'r', driver: 'a.com', pool: 'p', device: 'd0' }]
  harness.schedule()
  await addClaimant(harness, 'a', { allocation: { devices: { results }, nodeSelector: missingNode } })
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1', 60_000)
  t.strictSame(harness.events('FailedScheduling'), [
    '0/1 nodes are available: 1 resourceclaim not available on the node. deallocation of ResourceClaim completed, preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling.',
  ])
  t.notOk(claimOf(harness, 'a').status.allocation.nodeSelector, 'the claim has a new allocation')
  harness.stop()
})

t.test("a group's pods share its claims, which are unreserved when no pod of the group fits", async (t) => {
  const harness = createSchedulerHarness('groups')
  await harness.addNode('n1')
  await addDevices(harness, 2)
  harness.schedule({ config: { gatesOn: ['DRAWorkloadResourceClaims'] } })
  const claiming = { schedulingGroup: { podGroupName: 'g' } }
  await harness.addPod('early', claiming)
  await harness.until('it waits for its group', () => harness.events('FailedScheduling').length === 1, 60_000)
  const second = { name: 'second', resourceClaimName: 'b' }
  const resourceClaims = [{ name: 'c', resourceClaimName: 'a' }, second]
  const group = { apiVersion: 'scheduling.k8s.io/v1alpha2', kind: 'PodGroup', metadata: { name: 'g', namespace: 'default' } }
  await harness.api.put('podgroups.scheduling.k8s.io', { ...group, spec: { schedulingPolicy: { basic: {} }, resourceClaims } })
  await harness.until('early bound', () => harness.nodeOf('early') === 'n1', 60_000)
  // A claim stays reserved while any pod of the group has a node.
  await harness.api.remove('pods', 'default/early')

  const { uid } = (harness.api.get('podgroups.scheduling.k8s.io', 'default/g') as Loose).metadata
  const reservedFor = [{ apiGroup: 'scheduling.k8s.io', resource: 'podgroups', name: 'g', uid }]
  const results = [{ request: 'r', driver: 'a.com', pool: 'p', device: 'd0' }]
  await addClaimant(harness, 'a', { allocation: { devices: { results }, nodeSelector: missingNode }, reservedFor }, claiming)
  await harness.until('a bound', () => harness.nodeOf('a') === 'n1', 60_000)
  // One pod allocates the claim for both, and neither is rejected meanwhile.
  await addClaimant(harness, 'b', undefined, { ...claiming, resourceClaims: [second] })
  await harness.addPod('b2', { ...claiming, resourceClaims: [second] })
  await harness.until('both bound', () => harness.nodeOf('b') === 'n1' && harness.nodeOf('b2') === 'n1', 60_000)
  t.strictSame(claimOf(harness, 'b').status.reservedFor, reservedFor)
  const notHelpful = 'preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling.'
  t.strictSame(harness.events('FailedScheduling'), [
    `0/1 nodes are available: podgroup.scheduling.k8s.io "g" not found. no new claims to deallocate, ${notHelpful}`,
    `0/1 nodes are available: 1 resourceclaim not available on the node. ResourceClaim unreserved for PodGroup`,
    `0/1 nodes are available: 1 resourceclaim not available on the node. deallocation of ResourceClaim completed, ${notHelpful}`,
  ])
  t.strictSame(claimOf(harness, 'a').status.reservedFor, reservedFor, 'the new allocation is reserved for the group')
  harness.stop()
})

t.test('gangs that use placements and preemption get each device once', async (t) => {
  const harness = createSchedulerHarness('gang with devices')
  kubelets(harness)
  for (const name of ['a1', 'b1', 'b2']) await harness.addNode(name, { cpu: '2', labels: { rack: name[0] } })
  await addDevices(harness, 4)
  const ofGroup = (name: string) => ({ cpu: '1', schedulingGroup: { podGroupName: name }, priority: 10 })
  const schedulingPolicy = { gang: { minCount: 2 } }
  await addGroup(harness, 'placed', schedulingPolicy, { schedulingConstraints: { topology: [{ key: 'rack' }] } })
  await addGroup(harness, 'pushing', schedulingPolicy, { priority: 10 })
  const gatesOn = ['GangScheduling', 'TopologyAwareWorkloadScheduling', 'WorkloadAwarePreemption']
  const { check } = harness.schedule({ config: { gatesOn } })
  for (const name of ['x1', 'x2']) await addClaimant(harness, name, undefined, ofGroup('placed'))
  await harness.until('the first gang bound', () => bound(harness).length === 2, 60_000)
  for (let i = 0; i < 4; i++) await harness.addPod(`low${i}`, { cpu: '1' })
  await harness.until('the cluster full', () => bound(harness).length === 6, 60_000)
  for (const name of ['y1', 'y2']) await addClaimant(harness, name, undefined, ofGroup('pushing'))
  await harness.until('the second gang bound', () => ['y1', 'y2'].every((name) => harness.nodeOf(name)), 60_000)
  t.strictSame(devicesOf(harness).sort(), ['d0', 'd1', 'd2', 'd3'])
  t.equal(bound(harness).length, 6)
  check()
  harness.stop()
})

t.test('a claim that lost its allocation is not ready for binding', async (t) => {
  t.equal(readinessOf({ status: { allocation: {} } }), true)
  t.equal(readinessOf({ status: {} }), false)
})
