import t from 'tap'
import { Explanations } from '../../../src/kubernetes/scheduler/explanations.js'
import { unschedulable } from '../../../src/kubernetes/scheduler/framework/status.js'
import { createSchedulerHarness } from './harness.js'

async function explain(pod, plugin?) {
  const harness = createSchedulerHarness('explain')
  for (let i = 1; i <= 5; i++) await harness.addNode(`n${i}`)
  await harness.addNode('tainted', { taints: [{ key: 'gpu', effect: 'NoSchedule' }] })
  const scheduler = harness.schedule({ plugins: plugin ? [{ factory: () => plugin, weight: 2 }] : [] })
  await harness.addPod('a', pod)
  await harness.run(500)
  const explanation = scheduler.explain(harness.pod('a').metadata.uid)
  const boundTo = harness.nodeOf('a')
  harness.stop()
  return { ...explanation, boundTo }
}

t.test('a placed pod has the weighted scores of the three best nodes, and scoring runs once', async (t) => {
  let calls = 0
  const score = (_state, _pod, { name }) => ++calls && ({ n4: 90, n2: 50, n5: 20 }[name] ?? 0)
  const { scoring, ...rest } = await explain({ cpu: '1' }, { name: 'Favourite', score })
  t.match(rest, { node: 'n4', boundTo: 'n4', feasible: 5, rejections: [{ plugin: 'TaintToleration', count: 1, examples: ['tainted'] }] })
  t.strictSame(scoring.nodes, ['n4', 'n2', 'n5'])
  t.strictSame(scoring.scores.slice(scoring.plugins.indexOf('Favourite') * 3).slice(0, 3), [180, 100, 40])
  t.notOk(rest.filters.includes('NodePorts'), 'a skipped plugin is left out')
  t.equal(calls, 5)
})

t.test('a pending pod has its rejections by plugin', async (t) => {
  const { rejections, node } = await explain({ cpu: '100' })
  t.equal(node, undefined)
  t.match(rejections, [
    { plugin: 'NodeResourcesFit', reason: 'Insufficient cpu', count: 5, examples: { length: 3 } },
    { plugin: 'TaintToleration', count: 1 },
  ])
})

t.test('rejections before and after filtering name their plugin', async (t) => {
  t.match((await explain({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'absent' } }] })).rejections, [
    { plugin: /^Volume/, reason: /"absent" not found/, count: 6 },
  ])
  t.match((await explain({}, { name: 'Late', reserve: () => unschedulable('no licence') })).rejections, [
    { plugin: 'Late', reason: 'no licence' },
  ])
})

t.test('the records of the longest untried pods are dropped', async (t) => {
  const explanations = new Explanations()
  for (let i = 0; i < 12_000; i++) for (const uid of [String(i), 'retried']) explanations.record(uid, 1, i, { type: 'node', node: 'n1' })
  t.strictSame(
    ['0', '1999', '3500', 'retried'].map((uid) => explanations.get(uid)?.at),
    [undefined, undefined, 3500, 11_999],
  )
})
