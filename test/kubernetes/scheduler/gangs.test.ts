/** Tests all-or-nothing scheduling of a PodGroup's pods. */
import t from 'tap'
import type { Loose } from '../../support/resource-harness.js'
import { addGroup, addMember, bound, scheduled } from './groups.js'
import { createSchedulerHarness, kubelets } from './harness.js'

const config = { gatesOn: ['GangScheduling'] }

t.test('a gang waits for its PodGroup, for minCount pods, and for enough nodes', async (t) => {
  const harness = createSchedulerHarness('gang')
  for (const name of ['n1', 'n2']) await harness.addNode(name)
  const { check } = harness.schedule({ config })
  for (const name of ['a', 'b', 'c']) await addMember(harness, name, 'g')
  await harness.addPod('alone', { cpu: '100m' })
  await harness.until('the other pod bound', () => harness.nodeOf('alone') !== undefined)
  await harness.run(1000)
  t.strictSame(bound(harness, 'a', 'b', 'c'), [], 'the PodGroup does not exist')
  t.strictSame(harness.events('FailedScheduling'), [], 'no pod was tried')

  await addGroup(harness, 'g', { gang: { minCount: 4 } })
  await harness.run(1000)
  t.strictSame(bound(harness, 'a', 'b', 'c'), [], 'only three of the four pods exist')
  t.strictSame(harness.events('FailedScheduling'), [])

  await addMember(harness, 'd', 'g')
  await harness.until('the group has its condition', () => scheduled(harness, 'g') !== undefined)
  t.match(scheduled(harness, 'g'), { status: 'False', reason: 'Unschedulable', message: 'pod group is unschedulable' })
  await harness.run(20_000)
  t.strictSame(bound(harness, 'a', 'b', 'c', 'd'), [], 'only two pods fit')
  t.equal(
    harness.events('FailedScheduling').filter((text) => text === 'pod group is unschedulable').length,
    2,
    'the two pods that fit were tried once',
  )
  check()

  await harness.addNode('n3')
  await harness.run(20_000)
  t.strictSame(bound(harness, 'a', 'b', 'c', 'd'), [])
  await harness.addNode('n4')
  await harness.until('all bound', () => bound(harness, 'a', 'b', 'c', 'd').length === 4)
  await harness.run(100)
  t.match(scheduled(harness, 'g'), { status: 'True', reason: 'Scheduled' })
  t.equal(new Set(['a', 'b', 'c', 'd'].map((name) => harness.nodeOf(name))).size, 4)

  await harness.addNode('n5')
  await addMember(harness, 'late', 'g')
  await harness.until('a later pod is bound alone', () => harness.nodeOf('late') === 'n5')
  await addMember(harness, 'later', 'g')
  await harness.run(5000)
  t.match(scheduled(harness, 'g'), { status: 'True' }, 'a later unschedulable pod does not change the condition')
  check()
  harness.stop()
})

t.test('when two gangs do not fit together, one of them is scheduled completely', async (t) => {
  const harness = createSchedulerHarness('two gangs')
  for (const name of ['n1', 'n2', 'n3']) await harness.addNode(name)
  for (const group of ['x', 'y']) await addGroup(harness, group, { gang: { minCount: 2 } })
  // Interleaved, as two Jobs would create them.
  for (const name of ['x1', 'y1', 'x2', 'y2']) await addMember(harness, name, name.slice(0, 1))
  const { check } = harness.schedule({ config })
  await harness.run(30_000)
  t.strictSame(bound(harness, 'x1', 'x2', 'y1', 'y2'), ['x1', 'x2'])
  for (const name of ['x1', 'x2']) await harness.api.remove('pods', `default/${name}`)
  await harness.until('the second gang is bound', () => bound(harness, 'y1', 'y2').length === 2)
  check()
  harness.stop()
})

t.test('the pods of a basic group are scheduled as far as they fit', async (t) => {
  const harness = createSchedulerHarness('basic')
  await harness.addNode('n1')
  await addGroup(harness, 'g', { basic: {} })
  harness.schedule({ config })
  await addMember(harness, 'low', 'g')
  await addMember(harness, 'high', 'g', { priority: 10 })
  await harness.until('one bound', () => bound(harness, 'low', 'high').length === 1)
  await harness.run(5000)
  t.equal(bound(harness, 'low', 'high').length, 1)
  t.match(scheduled(harness, 'g'), { status: 'True' })
  harness.stop()
})

t.test("a gang's pod preempts on its own, and is not retried during the preemption", async (t) => {
  const harness = createSchedulerHarness('by itself', { delayMs: 50 })
  kubelets(harness, 1)
  await harness.addNode('n1')
  await addGroup(harness, 'g', { gang: { minCount: 1 } })
  harness.schedule({ config })
  for (const name of ['v1', 'v2', 'v3', 'v4']) await harness.addPod(name, { cpu: '1', nodeName: 'n1' })
  await harness.run(500)
  await addMember(harness, 'boss', 'g', { cpu: '4', priority: 10 })
  await harness.until('it is bound', () => harness.nodeOf('boss') === 'n1', 10_000)
  await harness.run(1000)
  const failures = harness.api.all('events').filter(({ reason }: Loose) => reason === 'FailedScheduling')
  t.strictSame(
    failures.map(({ series }: Loose) => series?.count ?? 1),
    [1],
  )
  harness.stop()
})
