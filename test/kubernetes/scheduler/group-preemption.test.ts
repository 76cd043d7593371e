/** Tests preemption for a whole PodGroup, and victims with disruptionMode PodGroup. */
import t from 'tap'
import { podInfoOf } from '../../../src/kubernetes/api/scheduling/pod-info.js'
import { createCache } from '../../../src/kubernetes/scheduler/cache.js'
import { success, unschedulable } from '../../../src/kubernetes/scheduler/framework/status.js'
import { selectGroupVictims } from '../../../src/kubernetes/scheduler/preemption/group-victims.js'
import type { Loose } from '../../support/resource-harness.js'
import { addGroup, addMember, bound, scheduled } from './groups.js'
import { createSchedulerHarness, kubelets, node, pod, type SchedulerHarness } from './harness.js'
import { at, harnessFor, infoOf } from './plugin-harness.js'

const config = { gatesOn: ['GangScheduling', 'WorkloadAwarePreemption'] }
const high = { priority: 100 }

/** Adds running pods, given as `name@node`. */
const addRunning = async (harness: SchedulerHarness, places: readonly string[], more: Loose = {}): Promise<void> => {
  for (const place of places) {
    const [name = '', nodeName] = place.split('@')
    await harness.addPod(name, { cpu: '2', priority: 1, nodeName, ...more })
  }
}
const left = (harness: SchedulerHarness, ...names: string[]) => names.filter((name) => harness.pod(name) !== undefined)

t.test('a gang preempts the fewest and least important pods that let all of it fit', async (t) => {
  const harness = createSchedulerHarness('gang')
  kubelets(harness)
  for (const name of ['n1', 'n2']) await harness.addNode(name)
  await harness.addNode('free', { cpu: '2' })
  await addRunning(harness, ['lowest@n1', 'middle@n2'], { priority: 1 })
  await addRunning(harness, ['better@n1'], { priority: 5 })
  await addRunning(harness, ['equal@n2'], { priority: 100 })
  await addGroup(harness, 'g', { gang: { minCount: 3 } }, high)
  const { check, context } = harness.schedule({ config })
  for (const name of ['x', 'y', 'z']) await addMember(harness, name, 'g', { cpu: '2', ...high })
  await harness.until('the free node is kept for one', () => harness.pod('x').status.nominatedNodeName === 'free')
  t.strictSame(bound(harness, 'x', 'y', 'z'), [])
  await harness.until('all bound', () => bound(harness, 'x', 'y', 'z').length === 3)
  t.strictSame(left(harness, 'lowest', 'middle', 'better', 'equal'), ['better', 'equal'])
  const { uid } = (harness.api.get('podgroups.scheduling.k8s.io', 'default/g') as Loose).metadata
  t.match(
    context.metrics.text(),
    /\nscheduler_preemption_victims_count 1\n/,
    'victims are selected once, although each deletion requeues the gang',
  )
  t.strictSame(harness.events('Preempted'), Array(2).fill(`Preempted by podgroup ${uid} on node cluster`))
  await harness.run(100)
  t.match(scheduled(harness, 'g'), { status: 'True' })
  check()
  harness.stop()
})

t.test('nothing is preempted for a gang that would still not fit', async (t) => {
  const harness = createSchedulerHarness('in vain')
  kubelets(harness)
  await harness.addNode('n1')
  await addRunning(harness, ['a@n1', 'b@n1'])
  await addGroup(harness, 'g', { gang: { minCount: 2 } }, high)
  const { check } = harness.schedule({ config })
  for (const name of ['x', 'y']) await addMember(harness, name, 'g', high)
  await harness.run(20_000)
  t.strictSame(left(harness, 'a', 'b'), ['a', 'b'])
  t.strictSame(harness.events('Preempted'), [])
  t.match(harness.events('FailedScheduling')[0], /preemption: not eligible due to workload aware preemption enabled$/)
  t.match(scheduled(harness, 'g'), { status: 'False', message: 'pod group is unschedulable, pod group is unschedulable' })
  check()
  harness.stop()
})

t.test("a group with disruptionMode PodGroup is preempted as a unit, by the group's priority", async (t) => {
  for (const [mode, priority, gone] of [
    ['PodGroup', 50, ['w1', 'w2']],
    ['PodGroup', 100, []],
    ['Pod', 50, []],
  ] as const) {
    const harness = createSchedulerHarness(`${mode} ${priority}`)
    kubelets(harness)
    for (const name of ['n1', 'n2']) await harness.addNode(name, { cpu: '2' })
    await addGroup(harness, 'w', { basic: {} }, { disruptionMode: mode, priority })
    // The pods' own priority equals the preemptor's.
    await addRunning(harness, ['w1@n1', 'w2@n2'], { priority: 100, schedulingGroup: { podGroupName: 'w' } })
    await addGroup(harness, 'g', { basic: {} }, high)
    const { check } = harness.schedule({ config })
    await addMember(harness, 'x', 'g', { cpu: '1', ...high })
    await harness.run(20_000)
    t.strictSame(
      left(harness, 'w1', 'w2'),
      ['w1', 'w2'].filter((name) => !(gone as readonly string[]).includes(name)),
      `${mode}, ${priority}`,
    )
    t.strictSame(bound(harness, 'x'), gone.length > 0 ? ['x'] : [])
    check()
    harness.stop()
  }
})

t.test('group members, larger groups and pods with a disruption budget are preempted last', async (t) => {
  const harness = createSchedulerHarness('spared')
  kubelets(harness)
  for (let i = 1; i <= 6; i++) await harness.addNode(`n${i}`, { cpu: '2' })
  const whole = { disruptionMode: 'PodGroup', priority: 1 }
  for (const name of ['small', 'large']) await addGroup(harness, name, { basic: {} }, whole)
  await addRunning(harness, ['s@n1'], { schedulingGroup: { podGroupName: 'small' } })
  await addRunning(harness, ['l1@n2', 'l2@n3'], { schedulingGroup: { podGroupName: 'large' } })
  await addRunning(harness, ['kept@n4'], { labels: { app: 'kept' } })
  await addRunning(harness, ['young@n5'], { status: { startTime: '2020-01-02T00:00:00Z' } })
  await addRunning(harness, ['old@n6'], { status: { startTime: '2020-01-01T00:00:00Z' } })
  await harness.api.put('poddisruptionbudgets.policy', {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'b', namespace: 'default' },
    spec: { selector: { matchLabels: { app: 'kept' } } },
    status: { disruptionsAllowed: 0 },
  })
  const { check } = harness.schedule({ config })
  const all = ['young', 'old', 's', 'l1', 'l2', 'kept']
  // Each new group preempts the next victim.
  for (const [i, gone] of [1, 2, 3, 5, 6].entries()) {
    await addGroup(harness, `g${i}`, { basic: {} }, high)
    await addMember(harness, `x${i}`, `g${i}`, { cpu: '2', ...high })
    await harness.until('it is bound', () => bound(harness, `x${i}`).length === 1)
    t.strictSame(left(harness, ...all), all.slice(gone))
    // Fill the second node that preempting the large group freed.
    if (gone === 5) await addRunning(harness, [`rest@${['n2', 'n3'].find((name) => name !== harness.nodeOf(`x${i}`))}`], { priority: 100 })
  }
  check()
  harness.stop()
})

t.test('a group with a preemptionPolicy=Never pod does not preempt, and a pod without a group does', async (t) => {
  const harness = createSchedulerHarness('never')
  kubelets(harness)
  for (const name of ['n1', 'n2']) await harness.addNode(name, { cpu: '2' })
  await addGroup(harness, 'w', { basic: {} }, { disruptionMode: 'PodGroup', priority: 1 })
  await addRunning(harness, ['w1@n1', 'w2@n2'], { schedulingGroup: { podGroupName: 'w' } })
  await addGroup(harness, 'g', { gang: { minCount: 2 } }, high)
  const { check } = harness.schedule({ config })
  await addMember(harness, 'x', 'g', { cpu: '2', preemptionPolicy: 'Never', ...high })
  await addMember(harness, 'y', 'g', { cpu: '2', ...high })
  await harness.run(20_000)
  t.strictSame(left(harness, 'w1', 'w2'), ['w1', 'w2'])
  t.match(scheduled(harness, 'g').message, /, not eligible due to preemptionPolicy=Never.$/)
  await harness.addPod('alone', { cpu: '2', ...high })
  await harness.until('it is bound', () => bound(harness, 'alone').length === 1)
  t.equal(left(harness, 'w1', 'w2').length, 1, "a single pod ignores its victims' disruptionMode")
  check()
  harness.stop()
})

t.test('victim selection yields, and the cache is consistent whenever it does', async (t) => {
  const names = ['n1', 'n2', 'n3', 'n4']
  const running = names.flatMap((name, i) => Array.from({ length: 8 }, (_, k) => at(`${name}-${k}`, name, { priority: i === 2 ? 0 : 1 })))
  for (const isTaken of [false, true]) {
    const cache = createCache()
    for (const name of names) cache.setNode(node(name))
    for (const one of running) cache.addPod(podInfoOf(one), one.spec?.nodeName ?? '')
    let [now, turns] = [0, 0]
    const clock = {
      now: () => 0,
      monotonic: () => (now += 4),
      every: () => ({ cancel() {} }),
      after(_ms: number, run: () => void) {
        setImmediate(() => {
          turns++
          cache.check()
          if (turns === 1) cache.deletePod(running.find(({ metadata }) => metadata.name === 'n3-7')?.metadata.uid ?? '')
          if (turns === 3 && isTaken) for (const name of names) cache.addPod(podInfoOf(at(`new-${name}`, name, { priority: 100 })), name)
          run()
        })
        return { cancel() {} }
      },
    }
    const { handle } = harnessFor('DefaultPreemption', [], [], { clock, snapshot: () => cache.snapshot(), disruptionBudgets: () => [] })
    const needsNode = () => (cache.snapshot().nodes.some(({ pods }) => pods.size === 0) ? success : unschedulable('no node is free'))
    const { status, pods } = await selectGroupVictims(handle, 10, needsNode)
    t.ok(turns > 2, `${turns} turns`)
    t.equal(status.code, isTaken ? 'Error' : 'Success')
    t.strictSame(
      pods.map(({ name }) => name).sort(),
      isTaken ? [] : Array.from({ length: 7 }, (_, k) => `n3-${k}`),
      'a pod that was deleted meanwhile is not a victim',
    )
    cache.check()
  }
})

t.test('a group that fits without victims is activated immediately', async (t) => {
  const activated: string[] = []
  const overrides = { activate: (key: string) => activated.push(key), disruptionBudgets: () => [], podGroup: () => undefined }
  const { plugin } = harnessFor('DefaultPreemption', [node('n1')], [at('low', 'n1')], overrides as never)
  const group = { metadata: { name: 'g', namespace: 'default', uid: 'u' }, spec: { priority: 1 } }
  const status = await plugin.podGroupPostFilter?.({ group, members: [], placed: [] } as never, [infoOf(pod('x'))], () => success)
  t.equal(status?.code, 'Success')
  t.strictSame(activated, ['default/x'])
})
