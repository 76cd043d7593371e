/** Tests that a PodGroup with a topology constraint is scheduled within one domain. */
import t from 'tap'
import { addGroup, addMember, bound, scheduled } from './groups.js'
import { createSchedulerWorld, type SchedulerWorld } from './world.js'

const config = { gatesOn: ['GangScheduling', 'TopologyAwareWorkloadScheduling'] }
const inOneRack = { schedulingConstraints: { topology: [{ key: 'rack' }] } }
/** Adds nodes with 2 CPUs, named after their racks: a1, a2, b1. */
const addRacks = (world: SchedulerWorld, racks: Readonly<Record<string, number>>): void => {
  for (const [rack, count] of Object.entries(racks))
    for (let i = 1; i <= count; i++) world.addNode(`${rack}${i}`, { cpu: '2', labels: { rack } })
}
const racksOf = (world: SchedulerWorld, ...names: string[]) => [...new Set(names.map((name) => world.nodeOf(name)?.[0]))].sort()

t.test('the fullest rack that fits the whole gang is chosen', async (t) => {
  for (const seed of [1, 2, 3, 4, 5]) {
    const world = createSchedulerWorld(seed)
    addRacks(world, { a: 2, b: 3, c: 3, d: 1 })
    world.addPod('old-b', { cpu: '2', nodeName: 'b1' })
    world.addPod('old-c', { cpu: '1', nodeName: 'c1' })
    addGroup(world, 'g', { gang: { minCount: 3 } }, inOneRack)
    const { check } = world.schedule({ config })
    for (const name of ['x', 'y', 'z']) addMember(world, name, 'g', { cpu: '1' })
    await world.until('all bound', () => bound(world, 'x', 'y', 'z').length === 3)
    // CPU usage would be 3 of 4 in a, 5 of 6 in b, and 4 of 6 in c. Rack d has only 2.
    t.strictSame(racksOf(world, 'x', 'y', 'z'), ['b'])
    await world.run(100)
    t.match(scheduled(world, 'g'), { status: 'True', reason: 'Scheduled' })
    check()
    world.stop()
  }
})

t.test('a basic group gets the rack in which most of its pods fit', async (t) => {
  for (const seed of [1, 2, 3, 4, 5]) {
    const world = createSchedulerWorld(seed)
    addRacks(world, { a: 1, b: 2 })
    world.addPod('old', { cpu: '1', nodeName: 'b1' })
    addGroup(world, 'g', { basic: {} }, inOneRack)
    const { check } = world.schedule({ config: { gatesOn: ['TopologyAwareWorkloadScheduling'] } })
    for (const name of ['w', 'x', 'y', 'z']) addMember(world, name, 'g', { cpu: '1' })
    await world.run(20_000)
    t.strictSame(racksOf(world, ...bound(world, 'w', 'x', 'y', 'z')), ['b'])
    t.equal(bound(world, 'w', 'x', 'y', 'z').length, 3, 'the fourth pod stays pending although rack a has room')
    check()
    world.stop()
  }
})

t.test('a gang that fits in no single rack waits until a rack gains a node', async (t) => {
  const world = createSchedulerWorld('too small')
  addRacks(world, { a: 1, b: 1 })
  world.addNode('c1', { cpu: '2' })
  addGroup(world, 'g', { gang: { minCount: 2 } }, inOneRack)
  const { check } = world.schedule({ config })
  for (const name of ['x', 'y']) addMember(world, name, 'g', { cpu: '2' })
  await world.run(20_000)
  t.strictSame(bound(world, 'x', 'y'), [])
  t.match(scheduled(world, 'g'), {
    status: 'False',
    reason: 'Unschedulable',
    message: '0/2 placements are available, first placement status: pod group is unschedulable',
  })
  t.equal(world.events('FailedScheduling').length, 2, 'each pod was tried once')
  check()
  world.addNode('c1', { cpu: '2', labels: { rack: 'b' } })
  await world.until('both bound', () => bound(world, 'x', 'y').length === 2)
  t.strictSame(['x', 'y'].map((name) => world.nodeOf(name)).sort(), ['b1', 'c1'])
  check()
  world.stop()
})

t.test("a later pod must use its group's rack until the group has no scheduled pods", async (t) => {
  const world = createSchedulerWorld('later')
  addRacks(world, { a: 1 })
  addGroup(world, 'g', { basic: {} }, inOneRack)
  const { check } = world.schedule({ config })
  addMember(world, 'x', 'g', { cpu: '1' })
  await world.until('the first bound', () => bound(world, 'x').length === 1)
  world.addNode('b1', { cpu: '2', labels: { rack: 'b', disk: 'fast' } })
  addMember(world, 'y', 'g', { nodeSelector: { disk: 'fast' }, cpu: '1' })
  await world.run(20_000)
  t.strictSame(bound(world, 'y'), [], 'only rack b has its disk')
  world.api.remove('pods', 'default/x')
  await world.until('it is bound', () => bound(world, 'y').length === 1)
  check()
  world.stop()
})

t.test('pods stay pending while no node has a rack or their PodGroup is missing', async (t) => {
  const world = createSchedulerWorld('nowhere')
  world.addNode('a1', { cpu: '2' })
  addGroup(world, 'g', { basic: {} }, inOneRack)
  world.schedule({ config: { gatesOn: ['TopologyAwareWorkloadScheduling'] } })
  addMember(world, 'x', 'g', { cpu: '1' })
  addMember(world, 'lost', 'h', { cpu: '1' })
  await world.run(1000)
  t.strictSame(bound(world, 'x', 'lost'), [])
  t.match(scheduled(world, 'g'), { status: 'False', message: 'no feasible placements found' })
  t.ok(world.events('FailedScheduling').includes('podgroup.scheduling.k8s.io "h" not found'))
  addGroup(world, 'h', { basic: {} })
  addRacks(world, { a: 1 })
  await world.until('both bound', () => bound(world, 'x', 'lost').length === 2)
  world.stop()
})

t.test('a pod in a group with a topology constraint does not preempt', async (t) => {
  const world = createSchedulerWorld('no room')
  addRacks(world, { a: 1, b: 1 })
  for (const name of ['a1', 'b1']) world.addPod(`low-${name}`, { cpu: '2', nodeName: name })
  addGroup(world, 'g', { basic: {} }, inOneRack)
  world.schedule({ config: { gatesOn: [...config.gatesOn, 'WorkloadAwarePreemption'] } })
  addMember(world, 'x', 'g', { cpu: '1', priority: 10 })
  await world.run(20_000)
  t.strictSame(bound(world, 'x'), [])
  t.ok(world.pod('low-a1') && world.pod('low-b1'))
  t.match(world.events('FailedScheduling')[0], /preemption: not eligible due to placement-based pod group scheduling limitation/)
  t.match(scheduled(world, 'g').message, /, workload aware preemption is not supported for pod groups with scheduling constraints$/)
  world.stop()
})
