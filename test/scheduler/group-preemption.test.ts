/** Tests preemption for a whole PodGroup, and victims with disruptionMode PodGroup. */
import t from 'tap'
import { createCache } from '../../src/scheduler/cache.js'
import { podInfoOf } from '../../src/scheduler/framework/pod-info.js'
import { success, unschedulable } from '../../src/scheduler/framework/status.js'
import { selectGroupVictims } from '../../src/scheduler/preemption/group-victims.js'
import type { Loose } from '../support/memory-api.js'
import { addGroup, addMember, bound, scheduled } from './groups.js'
import { at, harnessFor, infoOf } from './plugin-harness.js'
import { createSchedulerWorld, kubelets, node, pod, type SchedulerWorld } from './world.js'

const config = { gatesOn: ['GangScheduling', 'WorkloadAwarePreemption'] }
const high = { priority: 100 }

/** Adds running pods, given as `name@node`. */
const addRunning = (world: SchedulerWorld, places: readonly string[], more: Loose = {}): void => {
  for (const place of places) {
    const [name = '', nodeName] = place.split('@')
    world.addPod(name, { cpu: '2', priority: 1, nodeName, ...more })
  }
}
const left = (world: SchedulerWorld, ...names: string[]) => names.filter((name) => world.pod(name) !== undefined)

t.test('a gang preempts the fewest and least important pods that let all of it fit', async (t) => {
  const world = createSchedulerWorld('gang')
  kubelets(world)
  for (const name of ['n1', 'n2']) world.addNode(name)
  world.addNode('free', { cpu: '2' })
  addRunning(world, ['lowest@n1', 'middle@n2'], { priority: 1 })
  addRunning(world, ['better@n1'], { priority: 5 })
  addRunning(world, ['equal@n2'], { priority: 100 })
  addGroup(world, 'g', { gang: { minCount: 3 } }, high)
  const { check, context } = world.schedule({ config })
  for (const name of ['x', 'y', 'z']) addMember(world, name, 'g', { cpu: '2', ...high })
  await world.until('the free node is kept for one', () => world.pod('x').status.nominatedNodeName === 'free')
  t.strictSame(bound(world, 'x', 'y', 'z'), [])
  await world.until('all bound', () => bound(world, 'x', 'y', 'z').length === 3)
  t.strictSame(left(world, 'lowest', 'middle', 'better', 'equal'), ['better', 'equal'])
  const { uid } = (world.api.get('podgroups.scheduling.k8s.io', 'default/g') as Loose).metadata
  t.match(
    context.metrics.text(),
    /\nscheduler_preemption_victims_count 1\n/,
    'victims are selected once, although each deletion requeues the gang',
  )
  t.strictSame(world.events('Preempted'), Array(2).fill(`Preempted by podgroup ${uid} on node cluster`))
  await world.run(100)
  t.match(scheduled(world, 'g'), { status: 'True' })
  check()
  world.stop()
})

t.test('nothing is preempted for a gang that would still not fit', async (t) => {
  const world = createSchedulerWorld('in vain')
  kubelets(world)
  world.addNode('n1')
  addRunning(world, ['a@n1', 'b@n1'])
  addGroup(world, 'g', { gang: { minCount: 2 } }, high)
  const { check } = world.schedule({ config })
  for (const name of ['x', 'y']) addMember(world, name, 'g', high)
  await world.run(20_000)
  t.strictSame(left(world, 'a', 'b'), ['a', 'b'])
  t.strictSame(world.events('Preempted'), [])
  t.match(world.events('FailedScheduling')[0], /preemption: not eligible due to workload aware preemption enabled$/)
  t.match(scheduled(world, 'g'), { status: 'False', message: 'pod group is unschedulable, pod group is unschedulable' })
  check()
  world.stop()
})

t.test("a group with disruptionMode PodGroup is preempted as a unit, by the group's priority", async (t) => {
  for (const [mode, priority, gone] of [
    ['PodGroup', 50, ['w1', 'w2']],
    ['PodGroup', 100, []],
    ['Pod', 50, []],
  ] as const) {
    const world = createSchedulerWorld(`${mode} ${priority}`)
    kubelets(world)
    for (const name of ['n1', 'n2']) world.addNode(name, { cpu: '2' })
    addGroup(world, 'w', { basic: {} }, { disruptionMode: mode, priority })
    // The pods' own priority equals the preemptor's.
    addRunning(world, ['w1@n1', 'w2@n2'], { priority: 100, schedulingGroup: { podGroupName: 'w' } })
    addGroup(world, 'g', { basic: {} }, high)
    const { check } = world.schedule({ config })
    addMember(world, 'x', 'g', { cpu: '1', ...high })
    await world.run(20_000)
    t.strictSame(
      left(world, 'w1', 'w2'),
      ['w1', 'w2'].filter((name) => !(gone as readonly string[]).includes(name)),
      `${mode}, ${priority}`,
    )
    t.strictSame(bound(world, 'x'), gone.length > 0 ? ['x'] : [])
    check()
    world.stop()
  }
})

t.test('group members, larger groups and pods with a disruption budget are preempted last', async (t) => {
  const world = createSchedulerWorld('spared')
  kubelets(world)
  for (let i = 1; i <= 6; i++) world.addNode(`n${i}`, { cpu: '2' })
  const whole = { disruptionMode: 'PodGroup', priority: 1 }
  for (const name of ['small', 'large']) addGroup(world, name, { basic: {} }, whole)
  addRunning(world, ['s@n1'], { schedulingGroup: { podGroupName: 'small' } })
  addRunning(world, ['l1@n2', 'l2@n3'], { schedulingGroup: { podGroupName: 'large' } })
  addRunning(world, ['kept@n4'], { labels: { app: 'kept' } })
  addRunning(world, ['young@n5'], { status: { startTime: '2020-01-02T00:00:00Z' } })
  addRunning(world, ['old@n6'], { status: { startTime: '2020-01-01T00:00:00Z' } })
  world.api.put('poddisruptionbudgets.policy', {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'b', namespace: 'default' },
    spec: { selector: { matchLabels: { app: 'kept' } } },
    status: { disruptionsAllowed: 0 },
  })
  const { check } = world.schedule({ config })
  const all = ['young', 'old', 's', 'l1', 'l2', 'kept']
  // Each new group preempts the next victim.
  for (const [i, gone] of [1, 2, 3, 5, 6].entries()) {
    addGroup(world, `g${i}`, { basic: {} }, high)
    addMember(world, `x${i}`, `g${i}`, { cpu: '2', ...high })
    await world.until('it is bound', () => bound(world, `x${i}`).length === 1)
    t.strictSame(left(world, ...all), all.slice(gone))
    // Fill the second node that preempting the large group freed.
    if (gone === 5) addRunning(world, [`rest@${['n2', 'n3'].find((name) => name !== world.nodeOf(`x${i}`))}`], { priority: 100 })
  }
  check()
  world.stop()
})

t.test('a group with a preemptionPolicy=Never pod does not preempt, and a pod without a group does', async (t) => {
  const world = createSchedulerWorld('never')
  kubelets(world)
  for (const name of ['n1', 'n2']) world.addNode(name, { cpu: '2' })
  addGroup(world, 'w', { basic: {} }, { disruptionMode: 'PodGroup', priority: 1 })
  addRunning(world, ['w1@n1', 'w2@n2'], { schedulingGroup: { podGroupName: 'w' } })
  addGroup(world, 'g', { gang: { minCount: 2 } }, high)
  const { check } = world.schedule({ config })
  addMember(world, 'x', 'g', { cpu: '2', preemptionPolicy: 'Never', ...high })
  addMember(world, 'y', 'g', { cpu: '2', ...high })
  await world.run(20_000)
  t.strictSame(left(world, 'w1', 'w2'), ['w1', 'w2'])
  t.match(scheduled(world, 'g').message, /, not eligible due to preemptionPolicy=Never.$/)
  world.addPod('alone', { cpu: '2', ...high })
  await world.until('it is bound', () => bound(world, 'alone').length === 1)
  t.equal(left(world, 'w1', 'w2').length, 1, "a single pod ignores its victims' disruptionMode")
  check()
  world.stop()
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
