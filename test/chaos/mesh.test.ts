/** The translation of Chaos Mesh resources. */
import t from 'tap'
import { parsePlan } from '../../src/chaos/plan/parse-plan.js'
import { roundStarts } from '../../src/chaos/plan/schedule.js'
import { qdiscArguments } from '../../src/node/faults/drivers/traffic.js'
import { mesh } from './support.js'

const web = { mode: 'all', selector: { labelSelectors: { app: 'web' } } }
const failure = { action: 'pod-failure', ...web }
const http = { target: 'Request', port: 80 }

t.test('what cannot be done is refused by name', async (t) => {
  for (const [kind, spec, message] of [
    ['JVMChaos', {}, /"JVMChaos", which is not supported/],
    ['PodChaos', { ...failure, remoteCluster: 'x' }, /spec.remoteCluster is not supported/],
    ['PodChaos', { ...failure, selector: { labelSelector: {} } }, /selector.labelSelector is an unknown field/],
    ['PodChaos', { ...failure, mode: 'fixed-percent', value: '101' }, /spec.value is "101"/],
    ['PodChaos', { action: 'container-kill' }, /containerNames is missing/],
    ['NetworkChaos', { action: 'partition', externalTargets: ['a; flush ruleset'] }, /externalTargets contains/],
    ['NetworkChaos', { action: 'loss', loss: { loss: '5' }, direction: 'from' }, /direction is "from", which needs target/],
    ['NetworkChaos', { action: 'delay', delay: { latency: '0ms', reorder: { reorder: '5' } } }, /reorder needs a latency above zero/],
    ['StressChaos', { stressors: { cpu: { workers: 1, options: ['--hdd 1'] } } }, /cpu.options is not supported/],
    ['DNSChaos', { action: 'error', patterns: ['*.test'] }, /patterns contains/],
    ['HTTPChaos', { ...http, tls: {} }, /tls is not supported/],
    ['HTTPChaos', { ...http, replace: { code: 500 } }, /replace.code does not apply/],
    ['HTTPChaos', { ...http, replace: { headers: { a: 'b\r\nc: d' } } }, /not a valid HTTP header/],
  ])
    t.throws(() => parsePlan(mesh(kind, { ...web, ...spec })), { code: 'InvalidPlan', message })
})

t.test('a field that means nothing for actors gets a warning', async (t) => {
  const spec = {
    action: 'loss',
    mode: 'all',
    selector: { labelSelectors: { 'troupe.dev/actor': 'store-1' } },
    loss: { loss: '5', correlation: '9' },
  }
  t.same(parsePlan(mesh('NetworkChaos', spec)).steps[0].warnings, ['documents[0].spec.loss.correlation has no effect on actors'])
})

t.test("a Workflow's deadline cuts its children short", async (t) => {
  const templates = [
    { name: 'all', templateType: 'Serial', deadline: '15s', children: ['fail', 'fail', 'fail'] },
    { name: 'fail', templateType: 'PodChaos', deadline: '10s', podChaos: failure },
  ]
  const workflow = { entry: 'all', templates }
  t.same(
    parsePlan(mesh('Workflow', workflow)).steps.map(({ atMs, forMs }) => `${atMs}+${forMs}`),
    ['0+10000', '10000+5000'],
  )
  const plan = parsePlan(mesh('Schedule', { schedule: '*/5 * * * *', type: 'Workflow', workflow }))
  t.match(plan, { durationMs: 900_000, steps: [{}, { schedule: { offsetMs: 10_000, exclusiveMs: 15_000 } }] })
  t.same(parsePlan(JSON.parse(JSON.stringify(plan))), plan)
})

t.test('the rounds of a Schedule', async (t) => {
  const starts = (more) => [...roundStarts({ cron: '@every 10s', ...more }, 0, 45_000)].map((ms) => ms / 1000)
  t.same(starts({}), [10, 20, 30, 40])
  t.same(starts({ exclusiveMs: 15_000 }), [10, 25, 40])
  t.same(starts({ exclusiveMs: 15_000, startingDeadlineMs: 1_000 }), [10, 30])
})

t.test('netem arguments', async (t) => {
  const spec = { ...web, action: 'netem', delay: { latency: '90ms', jitter: '1ms', correlation: '25' }, loss: { loss: '2.5' } }
  t.equal(qdiscArguments(parsePlan(mesh('NetworkChaos', spec)).steps[0].fault).join(' '), 'netem delay 90000us 1000us 25% loss 2.5% 0%')
  t.equal(qdiscArguments({ duplicate: { duplicate: 40, correlation: 25 } }).join(' '), 'netem loss 0% 0% duplicate 40% 25%')
})
