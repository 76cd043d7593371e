/** Tests all-or-nothing scheduling of a PodGroup's pods. */
import t from 'tap'
import type { Loose } from '../support/memory-api.js'
import { addGroup, addMember, bound, scheduled } from './groups.js'
import { createSchedulerWorld, kubelets } from './world.js'

const config = { gatesOn: ['GangScheduling'] }

t.test('a gang waits for its PodGroup, for minCount pods, and for enough nodes', async (t) => {
  const world = createSchedulerWorld('gang')
  for (const name of ['n1', 'n2']) world.addNode(name)
  const { check } = world.schedule({ config })
  for (const name of ['a', 'b', 'c']) addMember(world, name, 'g')
  world.addPod('alone', { cpu: '100m' })
  await world.until('the other pod bound', () => world.nodeOf('alone') !== undefined)
  await world.run(1000)
  t.strictSame(bound(world, 'a', 'b', 'c'), [], 'the PodGroup does not exist')
  t.strictSame(world.events('FailedScheduling'), [], 'no pod was tried')

  addGroup(world, 'g', { gang: { minCount: 4 } })
  await world.run(1000)
  t.strictSame(bound(world, 'a', 'b', 'c'), [], 'only three of the four pods exist')
  t.strictSame(world.events('FailedScheduling'), [])

  addMember(world, 'd', 'g')
  await world.until('the group has its condition', () => scheduled(world, 'g') !== undefined)
  t.match(scheduled(world, 'g'), { status: 'False', reason: 'Unschedulable', message: 'pod group is unschedulable' })
  await world.run(20_000)
  t.strictSame(bound(world, 'a', 'b', 'c', 'd'), [], 'only two pods fit')
  t.equal(
    world.events('FailedScheduling').filter((text) => text === 'pod group is unschedulable').length,
    2,
    'the two pods that fit were tried once',
  )
  check()

  world.addNode('n3')
  await world.run(20_000)
  t.strictSame(bound(world, 'a', 'b', 'c', 'd'), [])
  world.addNode('n4')
  await world.until('all bound', () => bound(world, 'a', 'b', 'c', 'd').length === 4)
  await world.run(100)
  t.match(scheduled(world, 'g'), { status: 'True', reason: 'Scheduled' })
  t.equal(new Set(['a', 'b', 'c', 'd'].map((name) => world.nodeOf(name))).size, 4)

  world.addNode('n5')
  addMember(world, 'late', 'g')
  await world.until('a later pod is bound alone', () => world.nodeOf('late') === 'n5')
  addMember(world, 'later', 'g')
  await world.run(5000)
  t.match(scheduled(world, 'g'), { status: 'True' }, 'a later unschedulable pod does not change the condition')
  check()
  world.stop()
})

t.test('when two gangs do not fit together, one of them is scheduled completely', async (t) => {
  const world = createSchedulerWorld('two gangs')
  for (const name of ['n1', 'n2', 'n3']) world.addNode(name)
  for (const group of ['x', 'y']) addGroup(world, group, { gang: { minCount: 2 } })
  // Interleaved, as two Jobs would create them.
  for (const name of ['x1', 'y1', 'x2', 'y2']) addMember(world, name, name.slice(0, 1))
  const { check } = world.schedule({ config })
  await world.run(30_000)
  t.strictSame(bound(world, 'x1', 'x2', 'y1', 'y2'), ['x1', 'x2'])
  for (const name of ['x1', 'x2']) world.api.remove('pods', `default/${name}`)
  await world.until('the second gang is bound', () => bound(world, 'y1', 'y2').length === 2)
  check()
  world.stop()
})

t.test('the pods of a basic group are scheduled as far as they fit', async (t) => {
  const world = createSchedulerWorld('basic')
  world.addNode('n1')
  addGroup(world, 'g', { basic: {} })
  world.schedule({ config })
  addMember(world, 'low', 'g')
  addMember(world, 'high', 'g', { priority: 10 })
  await world.until('one bound', () => bound(world, 'low', 'high').length === 1)
  await world.run(5000)
  t.equal(bound(world, 'low', 'high').length, 1)
  t.match(scheduled(world, 'g'), { status: 'True' })
  world.stop()
})

t.test("a gang's pod preempts on its own, and is not retried during the preemption", async (t) => {
  const world = createSchedulerWorld('by itself', { delayMs: 50 })
  kubelets(world, 1)
  world.addNode('n1')
  addGroup(world, 'g', { gang: { minCount: 1 } })
  world.schedule({ config })
  for (const name of ['v1', 'v2', 'v3', 'v4']) world.addPod(name, { cpu: '1', nodeName: 'n1' })
  await world.run(500)
  addMember(world, 'boss', 'g', { cpu: '4', priority: 10 })
  await world.until('it is bound', () => world.nodeOf('boss') === 'n1', 10_000)
  await world.run(1000)
  const failures = world.api.all('events').filter(({ reason }: Loose) => reason === 'FailedScheduling')
  t.strictSame(
    failures.map(({ count }: Loose) => count),
    [1],
  )
  world.stop()
})
