/** Plans: parsing and its error messages, random generation, shrinking, and conversion from Chaos Mesh resources. */
import t from 'tap'
import { codeOf, messageOf } from '../../src/base/errors.js'
import { faultCatalog, faultTypes } from '../../src/faults/catalog.js'
import { checkPlan } from '../../src/faults/plan/check-plan.js'
import { parsePlan, parsePlanText } from '../../src/faults/plan/parse-plan.js'
import { formatPlan, type Plan } from '../../src/faults/plan/plan.js'
import { randomPlan, safeKinds, shrinkPlan } from '../../src/faults/plan/random-plan.js'
import { formatDuration, parseDuration } from '../../src/faults/verdicts/duration.js'
import type { TargetActor } from '../../src/faults/vocabulary.js'

const actors: TargetActor[] = [
  ...['store-1', 'store-2', 'store-3'].map((name) => ({ name, role: 'store-replica', running: true })),
  { name: 'apiserver', role: 'apiserver', running: true },
  { name: 'scheduler', role: 'scheduler', running: true },
  { name: 'deployment-controller', role: 'controller', running: true },
  { name: 'kubelet-node-1', role: 'kubelet', running: true },
]

const refusal = (work: () => unknown): string => {
  try {
    work()
  } catch (error) {
    return codeOf(error) === 'InvalidPlan' ? messageOf(error).replace('Invalid plan: ', '') : `not a refusal: ${messageOf(error)}`
  }
  return 'it was taken'
}
const step = (fault: unknown, more: object = {}) => ({ name: 'p', duration: '10s', steps: [{ fault, ...more }] })

t.test('a plan gets every default and survives JSON', async (t) => {
  const plan = parsePlanText(`
name: leader-dies
duration: 20s
steps:
  - name: kill
    at: 1.5s
    every: 5s
    times: 3
    fault: {type: kill, actors: store-*, pick: leader}
  - fault: {type: api-error, requests: {actor: deployment-controller, verb: write}, code: 409, times: 2}
    when: {requests: {actor: deployment-controller, verb: create, resource: replicasets}, count: 3, moment: before}
    for: 2s
probes:
  - name: api
    check: {type: object, path: /readyz}
`)
  t.same(plan.steps[0], {
    name: 'kill',
    fault: { type: 'kill', actors: ['store-*'], pick: 'leader' },
    atMs: 1500,
    everyMs: 5000,
    times: 3,
  })
  t.same(plan.steps[1]?.when, {
    type: 'requests',
    requests: { actor: ['deployment-controller'], resource: ['replicasets'], verb: ['create'] },
    count: 3,
    moment: 'before',
    holdMs: 50,
  })
  t.match(plan.steps[1]?.fault, { probability: 1, skip: 0, times: 2, code: 409 })
  t.match(plan.probes[0], { phases: ['before', 'after'], everyMs: 1000, abort: false })
  t.same(parsePlan(JSON.parse(formatPlan(plan))), plan)
})

t.test('an invalid plan is rejected with the path of the error', async (t) => {
  const kill = { type: 'kill', actors: ['store-1'] }
  const pause = { type: 'pause', actors: ['store-1'] }
  const cases: [unknown, string][] = [
    [{ name: 'p' }, 'duration is missing'],
    [{ name: 'p', duration: 'soon' }, 'duration is "soon", but must be a duration such as 250ms or 1.5s from 1 to 86400000 ms'],
    [
      { name: 'p', duration: '1s', stpes: [] },
      'stpes is an unknown field; valid fields: clients, contention, duration, name, observe, observeMs, probes, seed, settle, stableFor, stage, steps, syncVolumes',
    ],
    [step({ type: 'explode' }), `steps[0].fault.type is "explode", but must be one of ${faultTypes.join(', ')}`],
    [step({ type: 'kill' }), 'steps[0].fault.actors is missing'],
    [step({ ...kill, pick: 'some' }), 'steps[0].fault.pick is "some", but must be all, one, leader or a number of at least 1'],
    [step({ ...kill, force: true }), 'steps[0].fault.force is an unknown field; valid fields: actors, pick, type'],
    [step(kill, { for: '1s' }), 'steps[0].for is not allowed: kill is a one-time fault'],
    [step(kill, { times: 3 }), 'steps[0].times requires "every" or "when"'],
    [step(kill, { at: '10s' }), 'steps[0].at is 10000 ms, but the plan ends at 10000 ms'],
    [step(pause, { every: '1s' }), 'steps[0].for must be shorter than "every" (1000 ms), so that injections do not overlap'],
    [step(pause, { every: '1s', for: '2s' }), 'steps[0].for must be shorter than "every" (1000 ms), so that injections do not overlap'],
    [step({ type: 'partition', a: ['store-1'], b: ['store-2', 'store-1'] }), 'steps[0].fault puts "store-1" on both sides of a partition'],
    [step({ type: 'drop', from: ['a'], to: ['b'], probability: 2 }), 'steps[0].fault.probability is 2, but must be a number from 0 to 1'],
    [step({ type: 'api-error', requests: {}, code: 200 }), 'steps[0].fault.code is 200, but must be an integer from 400 to 599'],
    [
      step({ type: 'api-latency', requests: { verb: 'look' }, delayMs: 1 }),
      'steps[0].fault.requests.verb contains "look"; valid values: get, list, watch, create, update, patch, delete, deletecollection, connect, read, write, *',
    ],
    [step(kill, { when: { count: 2 } }), 'steps[0].when must set "requests" or "actors"'],
    [
      {
        name: 'p',
        duration: '1s',
        steps: [
          { name: 'x', fault: kill },
          { name: 'x', fault: kill },
        ],
      },
      'steps[1].name is "x", but steps must have unique names',
    ],
    [
      { name: 'p', duration: '1s', probes: [{ name: 'a', check: { type: 'http', url: 'ftp://x' } }] },
      'probes[0].check.url is "ftp://x", but must begin with http:// or https://',
    ],
  ]
  for (const [plan, words] of cases)
    t.equal(
      refusal(() => parsePlan(plan)),
      words,
    )
  t.match(
    refusal(() => parsePlanText('a: [')),
    /^Cannot read the plan: yaml: /,
  )
  t.equal(
    refusal(() => parsePlanText('')),
    'Cannot read the plan: the file is empty',
  )
})

t.test('a plan is validated against the cluster before it starts', async (t) => {
  const here = (plan: unknown, stage: 'threads' | 'sim' = 'sim') => refusal(() => checkPlan(parsePlan(plan), stage, actors))
  const names = actors.map(({ name }) => name).join(', ')
  t.equal(
    here(step({ type: 'kill', actors: ['etcd-*'] })),
    `steps[0].fault.actors contains "etcd-*", which matches no actor; available actors: ${names}`,
  )
  t.equal(
    here(step({ type: 'api-latency', requests: { actor: 'job-controler' }, delayMs: 1 })),
    `steps[0].fault.requests.actor contains "job-controler", which matches no actor; available actors: ${names}, cluster`,
  )
  t.equal(
    here(step({ type: 'disk-full', actors: ['scheduler'] })),
    'steps[0].fault.actors matches "scheduler", but disk faults apply only to store replicas',
  )
  t.equal(here(step({ type: 'kill', actors: ['store-*'], pick: 4 })), 'steps[0].fault.pick is 4, but only 3 actors match')
  t.equal(here({ ...step({ type: 'kill', actors: ['store-1'] }), stage: 'threads' }), 'stage is "threads", but the execution mode is "sim"')
  t.equal(
    here({ ...step({ type: 'kill', actors: ['store-1'] }), probes: [{ name: 'x', check: { type: 'command', command: ['true'] } }] }),
    'probes[0].check.type is "command", which the simulator does not support: it cannot run programs or open sockets',
  )
  const safetyOf = (fault: unknown) => checkPlan(parsePlan(step(fault)), 'threads', actors).within
  t.equal(safetyOf({ type: 'disk-lost-fsync', actors: ['store-1'] }), 'safe', 'a minority')
  t.equal(safetyOf({ type: 'disk-lost-fsync', actors: ['store-*'] }), 'unsafe', 'all')
  const safetyOfLiars = (...targets) =>
    checkPlan(
      parsePlan({ name: 'p', duration: 1, steps: targets.map((one) => ({ fault: { type: 'disk-lost-fsync', ...one } })) }),
      'sim',
      actors,
    )
  t.equal(safetyOfLiars({ actors: 'store-1' }, { actors: 'store-1' }).within, 'safe', 'the same replica twice')
  t.equal(safetyOfLiars({ actors: 'store-1' }, { actors: 'store-2' }).unsafeSteps.length, 2, 'a majority in two steps')
  t.equal(safetyOfLiars({ actors: 'store-1' }, { actors: 'store-*', pick: 'one' }).within, 'unsafe', 'the second may be another')
  t.equal(safetyOf({ type: 'view-frozen', requests: {}, scope: 'all' }), 'unsafe')
  t.equal(safetyOf({ type: 'view-frozen', requests: {} }), 'safe')
})

t.test('a request selector accepts troupe:client and its deprecated name cluster', async (t) => {
  const planFor = (actor) =>
    parsePlan({
      name: 'p',
      duration: '1s',
      steps: [{ when: { requests: { actor } }, fault: { type: 'api-error', code: 500, requests: { actor: [actor, 'scheduler'] } } }],
    })
  t.same(planFor('troupe:client'), planFor('cluster'))
  t.doesNotThrow(() => checkPlan(planFor('troupe:client'), 'sim', actors))
  t.throws(() => checkPlan(planFor('troupe:other'), 'sim', actors), { code: 'InvalidPlan' })
})

t.test('the seed determines a random plan', async (t) => {
  const kinds = new Set<string>()
  const shapes = new Set<string>()
  for (let i = 0; i < 60; i++) {
    const options = { seed: String(i), stage: 'sim', actors, durationMs: 90_000 }
    const plan = randomPlan(options)
    t.same(randomPlan(options), plan, `seed ${i}`)
    t.same(parsePlan(JSON.parse(formatPlan(plan))), plan)
    t.equal(checkPlan(plan, 'sim', actors).within, 'safe')
    for (const { fault } of plan.steps) kinds.add(fault.type)
    shapes.add(JSON.stringify(plan.steps))
  }
  t.same([...kinds].sort(), [...safeKinds].sort(), 'every safe fault type is generated')
  t.equal(shapes.size, 60)
})

t.test('a random plan targets only actors that exist', async (t) => {
  const few = actors.filter(({ name }) => name === 'store-1' || name === 'apiserver')
  for (let i = 0; i < 60; i++)
    t.doesNotThrow(() => checkPlan(randomPlan({ seed: String(i), stage: 'sim', actors: few }), 'sim', few), `seed ${i}`)
})

t.test('with one replica, a random plan has message faults only where messages flow', async (t) => {
  const few = actors.filter(({ name, role }) => role !== 'store-replica' || name === 'store-1')
  const faults = Array.from({ length: 60 }, (_, i) => randomPlan({ seed: String(i), stage: 'sim', actors: few }).steps)
    .flat()
    .map(({ fault }) => fault)
    .filter((fault) => 'from' in fault)
  t.same([...new Set(faults.map(({ type }) => type))].sort(), ['clog', 'delay'], 'the others act only on Raft messages')
  t.same(
    faults.filter(({ from, to }) => ![...from, ...to].includes('apiserver')),
    [],
  )
})

t.test('a random plan draws no fault that cannot act, and its steps are optional', async (t) => {
  const steps = Array.from({ length: 300 }, (_, i) => randomPlan({ seed: String(i), stage: 'sim', actors }).steps).flat()
  const isFutile = ({ type, requests }) => type === 'api-bookmark-withheld' || (/watch|view/.test(type) && requests.verb?.includes('write'))
  t.same(
    steps.filter(({ fault, optional }) => !optional || isFutile(fault)),
    [],
  )
})

t.test('shrinking keeps the failing steps', async (t) => {
  const plan = randomPlan({ seed: 'many', stage: 'sim', actors, stepsMax: 8, kinds: ['kill', 'pause', 'slow'] })
  const steps = [...plan.steps, ...parsePlan(step({ type: 'pause', actors: ['store-2'] }, { name: 'guilty', for: '4s' })).steps]
  let runs = 0
  const fails = async ({ steps }: Plan) => {
    runs++
    return steps.some(({ name, forMs = 0 }) => name === 'guilty' && forMs >= 900)
  }
  const small = await shrinkPlan({ ...plan, steps }, fails)
  t.same(
    small.steps.map(({ name, forMs }) => [name, forMs]),
    [['guilty', 1000]],
  )
  t.ok(runs < 60, `${runs} runs`)
})

t.test("Chaos Mesh's kinds become steps", async (t) => {
  const plan = parsePlanText(`
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata: {name: lag}
spec:
  action: delay
  mode: all
  selector: {pods: {kube-system: [store-1]}}
  target: {mode: all, selector: {labelSelectors: {troupe.dev/role: store-replica}}}
  delay: {latency: 90ms, jitter: 10ms}
  duration: 12s
---
apiVersion: chaos-mesh.org/v1alpha1
kind: Schedule
metadata: {name: often}
spec:
  schedule: '@every 10s'
  type: PodChaos
  podChaos: {action: pod-kill, mode: one, selector: {labelSelectors: {troupe.dev/actor: 'kubelet-*'}}}
---
apiVersion: chaos-mesh.org/v1alpha1
kind: Workflow
metadata: {name: flow}
spec:
  entry: all
  templates:
    - {name: all, templateType: Serial, children: [wait, skew, lost]}
    - {name: wait, templateType: Suspend, deadline: 2s}
    - {name: skew, templateType: TimeChaos, deadline: 3s, timeChaos: {mode: all, selector: {pods: {x: [scheduler]}}, timeOffset: -10m, duration: 1m}}
    - {name: lost, templateType: HTTPChaos, deadline: 1s, httpChaos: {target: Response, method: POST, abort: true}}
`)
  t.equal(plan.name, 'lag+often+flow')
  t.equal(plan.durationMs, 30_000)
  t.same(
    plan.steps.map(({ name, fault, atMs, forMs, everyMs }) => [name, fault.type, atMs, forMs, everyMs]),
    [
      ['lag', 'delay', 0, 12_000, undefined],
      ['often', 'kill', 0, undefined, 10_000],
      ['flow-skew-1', 'clock-skew', 2_000, 3_000, undefined],
      ['flow-lost-2', 'api-response-lost', 5_000, 1_000, undefined],
    ],
  )
  t.match(plan.steps[0]?.fault, { from: ['store-1'], to: ['store-replica'], delayMs: 90, jitterMs: 10 })
  t.match(plan.steps[2]?.fault, { offsetMs: -600_000 })
  const mesh = (kind: string, spec: string) =>
    refusal(() => parsePlanText(`{apiVersion: chaos-mesh.org/v1alpha1, kind: ${kind}, spec: ${spec}}`))
  t.equal(mesh('KernelChaos', '{}'), 'kind is "KernelChaos", which is not supported')
  t.equal(
    mesh('IOChaos', '{action: mistake, mode: all, selector: {}}'),
    'documents[0].spec.action is "mistake", which is not supported for pods; use latency or fault',
  )
})

t.test('every fault type and parameter has a description', async (t) => {
  for (const type of faultTypes) {
    const { about, stages, parameters } = faultCatalog[type]
    t.ok(about.endsWith('.') && stages.length > 0, type)
    for (const [name, { about }] of Object.entries(parameters)) t.ok(about, `${type} ${name}`)
  }
  t.equal(parseDuration('1h30m'), 5_400_000)
  t.equal(parseDuration('-1.5s'), -1_500)
  t.equal(parseDuration('5 s'), undefined)
  t.equal(formatDuration(90_000), '90 s')
})

t.test('in a stored object, a field without a value counts as not set', async (t) => {
  const fault = { type: 'pause', actors: 'scheduler' }
  const probe = { name: 'a', check: { type: 'object', path: '/a' } }
  const parse = (step = {}, more = {}) => parsePlan({ name: 'p', duration: '5s', steps: [{ fault, ...step }], probes: [probe], ...more })
  const empty = (...names) => Object.fromEntries(names.map((name) => [name, null]))
  const probes = [{ ...probe, ...empty('every', 'timeout', 'phases') }]
  const plan = parse(empty('name', 'at', 'every', 'optional'), {
    ...empty('settle', 'settleMs', 'stableFor', 'clients'),
    probes,
  })
  t.strictSame(plan, parse())
  const withoutNulls = (value = {}) => JSON.parse(JSON.stringify(value, (_, one) => one ?? undefined))
  for (const [path, step, more] of [
    ...['for', 'times', 'when', 'schedule'].map((name) => [`steps[0].${name}`, empty(name)]),
    ['steps[0].fault.pick', { fault: { ...fault, pick: null } }],
    ['steps[0].fault.requests.resource', { fault: { type: 'api-error', code: 500, requests: empty('resource') } }],
    ['steps[0].fault.selector.labelSelectors', { fault: { type: 'pod-kill', selector: empty('labelSelectors') } }],
    ['steps[0].fault.mode', { fault: { type: 'node-stop', nodes: '*', mode: null } }],
    ['steps[0].fault.target', { fault: { type: 'pod-partition', selector: {}, target: null } }],
    ['steps[0].when.count', { when: { requests: {}, count: null } }],
    ['probes[0].check.condition', {}, { probes: [{ ...probe, check: { ...probe.check, condition: null } }] }],
    ['clients[0].pod', {}, { clients: [{ name: 'a', model: 'register', command: 'a', pod: null }] }],
  ]) {
    const parsed = parse(step, more)
    const expected = parse(withoutNulls(step), withoutNulls(more))
    t.strictSame(parsed, expected, path)
    t.strictSame(parsePlan(parsed), expected, 'it is the same when parsed again')
  }
  for (const [path, step] of [
    ['fault', empty('fault')],
    ['loss.loss', { fault: { type: 'pod-traffic', selector: {}, loss: empty('loss') } }],
    ['when.actors', { when: { requests: {}, actors: null } }],
  ])
    t.throws(() => parse(step), { code: 'InvalidPlan', message: `${path} has no value` })
  t.throws(() => parse({ att: '1s' }), /att is an unknown field; valid fields: at, /)
})
