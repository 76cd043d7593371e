/** The translation of Chaos Mesh resources. */
import t from 'tap'
import { pathPattern } from '../../src/base/container-effects.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { roundStarts } from '../../src/faults/plan/schedule.js'
import { regexOf } from '../../src/kubernetes/api/regex.js'
import { qdiscArguments } from '../../src/kubernetes/node/faults/drivers/traffic.js'
import { mesh } from './support.js'

const web = { mode: 'all', selector: { labelSelectors: { app: 'web' } } }
const failure = { action: 'pod-failure', ...web }
const io = { action: 'fault', errno: 5, volumePath: '/data' }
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
    ['IOChaos', { ...io, action: 'attrOverride' }, /action is "attrOverride", which is not supported for pods/],
    ['IOChaos', { ...io, action: 'mistake' }, /action is "mistake", which is not supported for pods/],
    ['IOChaos', { ...io, delay: '1s' }, /delay does not apply to action fault/],
    ['IOChaos', { ...io, action: 'latency', delay: '1s' }, /errno does not apply to action latency/],
    ['IOChaos', { ...io, errno: undefined }, /errno is missing/],
    ['IOChaos', { ...io, errno: 512 }, /errno is 512/],
    ['IOChaos', { ...io, percent: 101 }, /percent is 101/],
    ['IOChaos', { ...io, volumePath: undefined }, /volumePath is missing/],
    ['IOChaos', { ...io, volumePath: '/data/..' }, /volumePath .* must be an absolute path/],
    ['IOChaos', { ...io, path: '*.log' }, /path .* must be an absolute path/],
    ['IOChaos', { ...io, path: '/database/*' }, /path .* is outside volumePath/],
    ['IOChaos', { ...io, path: '/data/[a' }, /not a valid glob/],
    ['IOChaos', { ...io, path: '/data/a**' }, /not a valid glob/],
    ['IOChaos', { ...io, methods: ['BMAP'] }, /methods contains "BMAP", which is not supported/],
    ['IOChaos', { ...io, methods: ['send'] }, /methods contains "send"; valid values: lookup/],
    ['TimeChaos', { timeOffset: '1000000h' }, /timeOffset .* within 100 years/],
    ['TimeChaos', { timeOffset: '1h', clockIds: ['CLOCK_TAI'] }, /clockIds contains "CLOCK_TAI"/],
    ['HTTPChaos', { ...http, tls: {} }, /tls is not supported/],
    ['HTTPChaos', { ...http, replace: { code: 500 } }, /replace.code does not apply/],
    ['HTTPChaos', { ...http, replace: { headers: { a: 'b\r\nc: d' } } }, /not a valid HTTP header/],
  ])
    t.throws(() => parsePlan(mesh(kind, { ...web, ...spec })), { code: 'InvalidPlan', message })
})

t.test("IOChaos and TimeChaos become pod faults with Chaos Mesh's defaults", async (t) => {
  const target = { mode: 'all', selector: { ...web.selector, namespaces: ['default'] } }
  const filter = { path: '/data/**/*', percent: 50, containerNames: ['db'] }
  for (const [kind, spec, fault] of [
    ['IOChaos', { ...io, path: '', methods: [] }, { type: 'pod-io-error', volumePath: '/data', percent: 100, errno: 5 }],
    [
      'IOChaos',
      { ...filter, action: 'latency', volumePath: '/data/', methods: ['READ', 'fsync'], delay: '0.1s' },
      { ...filter, type: 'pod-io-latency', volumePath: '/data', methods: ['read', 'fsync'], delay: 100 },
    ],
    ['TimeChaos', { timeOffset: '-1h30m', clockIds: [] }, { type: 'pod-clock-skew', timeOffset: -5_400_000, clockIds: ['CLOCK_REALTIME'] }],
  ]) {
    const plan = parsePlan(mesh(kind, { ...web, ...spec }))
    t.strictSame(plan.steps[0].fault, { ...target, ...fault })
    t.same(parsePlan(JSON.parse(JSON.stringify(plan))), plan)
  }
})

t.test('the glob of an I/O fault', async (t) => {
  const paths = ['/d', '/d/a.log', '/d/b.log', '/d/axlog', '/d/e/f/a.log', '/d/(a)+']
  for (const [glob, expected] of Object.entries({
    '/d/*.log': ['/d/a.log', '/d/b.log'],
    '/d/**/a.log': ['/d/a.log', '/d/e/f/a.log'],
    '/d/**': paths.slice(1),
    '/d/**/**/f/*': ['/d/e/f/a.log'],
    '/d/[!b-z]?log': ['/d/a.log', '/d/axlog'],
    '/d?a.log': [],
    '/d/(a)+': ['/d/(a)+'],
  }))
    t.same(
      paths.filter((path) => regexOf(pathPattern(glob)).matches(path)),
      expected,
      glob,
    )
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
  t.match(plan, { durationMs: 900_000, steps: [Object, { schedule: { offsetMs: 10_000, exclusiveMs: 15_000 } }] })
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

t.test('an empty field of a stored object counts as not set', async (t) => {
  const stress = { stressors: { cpu: { workers: 1 } } }
  for (const [kind, spec, path] of [
    ['NetworkChaos', { action: 'partition' }, 'externalTargets'],
    ['NetworkChaos', { action: 'partition' }, 'delay'],
    ['NetworkChaos', { action: 'loss', loss: { loss: '5' } }, 'loss.correlation'],
    ['PodChaos', failure, 'selector.podPhaseSelectors'],
    ['PodChaos', failure, 'selector.annotationSelectors'],
    ['PodChaos', failure, 'remoteCluster'],
    ['StressChaos', stress, 'containerNames'],
    ['StressChaos', stress, 'stressors.cpu.options'],
    ['HTTPChaos', { ...http, abort: true }, 'tls'],
  ])
    for (const empty of [null, '', []]) {
      const written = structuredClone({ ...web, ...spec })
      const keys = path.split('.')
      keys.slice(0, -1).reduce((parent, key) => parent[key], written)[keys.at(-1)] = empty
      const [{ fault }] = parsePlan(mesh(kind, written)).steps
      t.strictSame(fault, parsePlan(mesh(kind, { ...web, ...spec })).steps[0].fault, path)
    }
  const kept = { selector: { labelSelectors: { app: '' }, namespaces: ['a'] }, replace: { body: '' } }
  t.hasStrict(parsePlan(mesh('HTTPChaos', { ...http, ...kept })).steps[0].fault, kept)
  const aborting = (selector) => parsePlan(mesh('HTTPChaos', { ...http, abort: true, selector }))
  t.throws(() => aborting({ labelSelectors: { app: null } }), /has no value/)
})

t.test('PodChaos takes the fields of its other actions', async (t) => {
  const stepOf = (spec) => parsePlan(mesh('PodChaos', { ...failure, ...spec })).steps[0]
  t.strictSame(stepOf({ gracePeriod: 0 }), stepOf({}))
  const both = { gracePeriod: 5, containerNames: ['a'] }
  t.match(stepOf({ ...both, action: 'pod-kill' }), { fault: { gracePeriod: 5 }, warnings: ['containerNames has no effect'] })
  t.match(stepOf({ ...both, action: 'container-kill' }), { fault: { containerNames: ['a'] }, warnings: ['gracePeriod has no effect'] })
})

t.test('a schedule may start with seconds', async (t) => {
  const scheduleOf = (schedule) =>
    parsePlan(mesh('Schedule', { schedule, type: 'PodChaos', podChaos: { ...web, action: 'pod-kill' } })).steps[0].schedule
  const seconds = (cron) => [...roundStarts(scheduleOf(cron), 10_000, 170_000)].map((ms) => ms / 1000)
  t.same(seconds('*/30 * * * * *'), [30, 60, 90, 120, 150])
  t.same(seconds('TZ=Asia/Tokyo 45,10 */2 9 * * ?'), [45, 130, 165])
  t.throws(() => scheduleOf('60 * * * * *'), /above maximum \(59\)/)
  t.throws(() => scheduleOf('* * * * * * *'), /expected 5 to 6 fields/)
})
