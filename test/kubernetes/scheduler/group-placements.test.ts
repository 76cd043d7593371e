/** Tests that a PodGroup with a topology constraint is scheduled within one domain. */
import t from 'tap'
import { addGroup, addMember, bound, scheduled } from './groups.js'
import { createSchedulerHarness, type SchedulerHarness } from './harness.js'

const config = { gatesOn: ['GangScheduling', 'TopologyAwareWorkloadScheduling'] }
const inOneRack = { schedulingConstraints: { topology: [{ key: 'rack' }] } }
/** Adds nodes with 2 CPUs, named after their racks: a1, a2, b1. */
const addRacks = async (harness: SchedulerHarness, racks: Readonly<Record<string, number>>): Promise<void> => {
  for (const [rack, count] of Object.entries(racks))
    for (let i = 1; i <= count; i++) await harness.addNode(`${rack}${i}`, { cpu: '2', labels: { rack } })
}
const racksOf = (harness: SchedulerHarness, ...names: string[]) => [...new Set(names.map((name) => harness.nodeOf(name)?.[0]))].sort()

t.test('the fullest rack that fits the whole gang is chosen', async (t) => {
  for (const seed of [1, 2, 3, 4, 5]) {
    const harness = createSchedulerHarness(seed)
    await addRacks(harness, { a: 2, b: 3, c: 3, d: 1 })
    await harness.addPod('old-b', { cpu: '2', nodeName: 'b1' })
    await harness.addPod('old-c', { cpu: '1', nodeName: 'c1' })
    await addGroup(harness, 'g', { gang: { minCount: 3 } }, inOneRack)
    const { check } = harness.schedule({ config })
    for (const name of ['x', 'y', 'z']) await addMember(harness, name, 'g', { cpu: '1' })
    await harness.until('all bound', () => bound(harness, 'x', 'y', 'z').length === 3)
    // CPU usage would be 3 of 4 in a, 5 of 6 in b, and 4 of 6 in c. Rack d has only 2.
    t.strictSame(racksOf(harness, 'x', 'y', 'z'), ['b'])
    await harness.run(100)
    t.match(scheduled(harness, 'g'), { status: 'True', reason: 'Scheduled' })
    check()
    harness.stop()
  }
})

t.test('a basic group gets the rack in which most of its pods fit', async (t) => {
  for (const seed of [1, 2, 3, 4, 5]) {
    const harness = createSchedulerHarness(seed)
    await addRacks(harness, { a: 1, b: 2 })
    await harness.addPod('old', { cpu: '1', nodeName: 'b1' })
    await addGroup(harness, 'g', { basic: {} }, inOneRack)
    const { check } = harness.schedule({ config: { gatesOn: ['TopologyAwareWorkloadScheduling'] } })
    for (const name of ['w', 'x', 'y', 'z']) await addMember(harness, name, 'g', { cpu: '1' })
    await harness.run(20_000)
    t.strictSame(racksOf(harness, ...bound(harness, 'w', 'x', 'y', 'z')), ['b'])
    t.equal(bound(harness, 'w', 'x', 'y', 'z').length, 3, 'the fourth pod stays pending although rack a has room')
    check()
    harness.stop()
  }
})

t.test('a gang that fits in no single rack waits until a rack gains a node', async (t) => {
  const harness = createSchedulerHarness('too small')
  await addRacks(harness, { a: 1, b: 1 })
  await harness.addNode('c1', { cpu: '2' })
  await addGroup(harness, 'g', { gang: { minCount: 2 } }, inOneRack)
  const { check } = harness.schedule({ config })
  for (const name of ['x', 'y']) await addMember(harness, name, 'g', { cpu: '2' })
  await harness.run(20_000)
  t.strictSame(bound(harness, 'x', 'y'), [])
  t.match(scheduled(harness, 'g'), {
    status: 'False',
    reason: 'Unschedulable',
    message: '0/2 placements are available, first placement status: pod group is unschedulable',
  })
  t.equal(harness.events('FailedScheduling').length, 2, 'each pod was tried once')
  check()
  await harness.addNode('c1', { cpu: '2', labels: { rack: 'b' } })
  await harness.until('both bound', () => bound(harness, 'x', 'y').length === 2)
  t.strictSame(['x', 'y'].map((name) => harness.nodeOf(name)).sort(), ['b1', 'c1'])
  check()
  harness.stop()
})

t.test("a later pod must use its group's rack until the group has no scheduled pods", async (t) => {
  const harness = createSchedulerHarness('later')
  await addRacks(harness, { a: 1 })
  await addGroup(harness, 'g', { basic: {} }, inOneRack)
  const { check } = harness.schedule({ config })
  await addMember(harness, 'x', 'g', { cpu: '1' })
  await harness.until('the first bound', () => bound(harness, 'x').length === 1)
  await harness.addNode('b1', { cpu: '2', labels: { rack: 'b', disk: 'fast' } })
  await addMember(harness, 'y', 'g', { nodeSelector: { disk: 'fast' }, cpu: '1' })
  await harness.run(20_000)
  t.strictSame(bound(harness, 'y'), [], 'only rack b has its disk')
  await harness.api.remove('pods', 'default/x')
  await harness.until('it is bound', () => bound(harness, 'y').length === 1)
  check()
  harness.stop()
})

t.test('pods stay pending while no node has a rack or their PodGroup is missing', async (t) => {
  const harness = createSchedulerHarness('nowhere')
  await harness.addNode('a1', { cpu: '2' })
  await addGroup(harness, 'g', { basic: {} }, inOneRack)
  harness.schedule({ config: { gatesOn: ['TopologyAwareWorkloadScheduling'] } })
  await addMember(harness, 'x', 'g', { cpu: '1' })
  await addMember(harness, 'lost', 'h', { cpu: '1' })
  await harness.run(1000)
  t.strictSame(bound(harness, 'x', 'lost'), [])
  t.match(scheduled(harness, 'g'), { status: 'False', message: 'no feasible placements found' })
  t.ok(harness.events('FailedScheduling').includes('podgroup.scheduling.k8s.io "h" not found'))
  await addGroup(harness, 'h', { basic: {} })
  await addRacks(harness, { a: 1 })
  await harness.until('both bound', () => bound(harness, 'x', 'lost').length === 2)
  harness.stop()
})

t.test('a pod in a group with a topology constraint does not preempt', async (t) => {
  const harness = createSchedulerHarness('no room')
  await addRacks(harness, { a: 1, b: 1 })
  for (const name of ['a1', 'b1']) await harness.addPod(`low-${name}`, { cpu: '2', nodeName: name })
  await addGroup(harness, 'g', { basic: {} }, inOneRack)
  harness.schedule({ config: { gatesOn: [...config.gatesOn, 'WorkloadAwarePreemption'] } })
  await addMember(harness, 'x', 'g', { cpu: '1', priority: 10 })
  await harness.run(20_000)
  t.strictSame(bound(harness, 'x'), [])
  t.ok(harness.pod('low-a1') && harness.pod('low-b1'))
  t.match(harness.events('FailedScheduling')[0], /preemption: not eligible due to placement-based pod group scheduling limitation/)
  t.match(scheduled(harness, 'g').message, /, workload aware preemption is not supported for pod groups with scheduling constraints$/)
  harness.stop()
})
