/** Mistakes in the plans, faults and Chaos Mesh resources that users write. */
import t from 'tap'
import { faultCatalog } from '../../src/faults/catalog.js'
import { parseWrittenFault } from '../../src/faults/plan/parse-fault.js'
import { parsePlanText, parseWrittenPlan } from '../../src/faults/plan/parse-plan.js'
import { formatPlan } from '../../src/faults/plan/plan.js'
import { mesh } from './support.js'

const pause = { type: 'pause', actors: 'scheduler' }
const probe = { name: 'a', check: { type: 'object', path: '/a' } }
const web = { labelSelectors: { app: 'web' } }
const planWith = (step = {}, more = {}) => ({ name: 'p', duration: '1m', steps: [{ fault: pause, ...step }], ...more })
const refusal = (path: string, message: string) => ({ code: 'InvalidPlan', details: { path }, message })
const unitless = 'is 30, which has no unit. Write 30s for seconds, or 30ms for milliseconds'

t.test('a duration needs a unit, unless it is zero or its name has one', async (t) => {
  for (const [path, plan] of [
    ...['duration', 'settle', 'stableFor', 'observe'].map((name) => [name, planWith({}, { [name]: 30 })]),
    ...['at', 'for', 'every'].map((name) => [`steps[0].${name}`, planWith({ [name]: 30 })]),
    ...['every', 'timeout'].map((name) => [`probes[0].${name}`, planWith({}, { probes: [{ ...probe, [name]: 30 }] })]),
    ['steps[0].when.hold', planWith({ when: { requests: {}, hold: 30 } })],
    ['clients[0].timeout', planWith({}, { clients: [{ name: 'a', model: 'register', command: 'a', timeout: 30 }] })],
    ['steps[0].fault.delay.jitter', planWith({ fault: { type: 'pod-traffic', selector: web, delay: { latency: '1s', jitter: 30 } } })],
    ['steps[0].fault.selector.role.timeout', planWith({ fault: { type: 'pod-kill', selector: { role: { command: 'a', timeout: 30 } } } })],
    ['documents[0].spec.duration', mesh('PodChaos', { action: 'pod-failure', selector: web, duration: 30 })],
    ['documents[0].spec.templates[0].deadline', mesh('Workflow', { entry: 'a', templates: [{ name: 'a', deadline: 30 }] })],
  ])
    t.throws(() => parsePlanText(JSON.stringify(plan)), refusal(path, unitless), path)
  for (const [type, { parameters }] of Object.entries(faultCatalog))
    for (const [name, parameter] of Object.entries(parameters))
      if (parameter.type === 'duration' && !name.endsWith('Ms'))
        t.throws(() => parseWrittenFault({ type, [name]: 30 }), refusal(`fault.${name}`, unitless), `${type} ${name}`)
  const slow = { type: 'slow', actors: 'scheduler', perMessageMs: 30 }
  t.match(parseWrittenPlan(planWith({ at: 0, forMs: 30, fault: slow })).steps, [{ atMs: 0, forMs: 30, fault: { perMessageMs: 30 } }])
})

t.test("the user's own objects and values may have any fields", async (t) => {
  const manifests = [{ apiVersion: 'a/v1', kind: 'A', metadata: { name: 'a' }, spec: { timeout: 30, nodes: [], path: null } }]
  const check = { ...probe.check, field: 'spec', equals: { delay: 30, none: null } }
  t.doesNotThrow(() => parseWrittenPlan(planWith({ fault: { type: 'apply', manifests } }, { probes: [{ ...probe, check }] })))
  t.doesNotThrow(() => parseWrittenFault({ type: 'pod-kill', selector: { labelSelectors: { role: '', value: 'a' } } }))
})

t.test('a printed plan is read back, and a step that is added to it is checked', async (t) => {
  const plan = parseWrittenPlan(planWith({ fault: { type: 'drain', nodes: 'node-1' } }))
  t.strictSame(parsePlanText(formatPlan(plan)), plan)
  const added = { at: '1s', fault: { type: 'drain', nodes: 'node-1', hold: 30 } }
  t.throws(() => parseWrittenPlan({ ...plan, steps: [...plan.steps, added] }), refusal('steps[1].fault.hold', unitless))
  t.throws(() => parseWrittenPlan({ ...plan, steps: [{ ...plan.steps[0], at: '1s' }] }), refusal('steps[0].at', 'combined with atMs'))
})

t.test('an empty field of a plan is refused', async (t) => {
  for (const [path, plan] of [
    ['probes', planWith({}, { probes: null })],
    ...['for', 'times', 'when', 'schedule'].map((name) => [`steps[0].${name}`, planWith({ [name]: null })]),
    ['steps[0].fault.pick', planWith({ fault: { ...pause, pick: null } })],
    ['steps[0].fault.requests.resource', planWith({ fault: { type: 'api-error', code: 500, requests: { resource: null } } })],
    ['steps[0].fault.selector.labelSelectors', planWith({ fault: { type: 'pod-kill', selector: { labelSelectors: null } } })],
    ['steps[0].fault.target', planWith({ fault: { type: 'pod-partition', selector: web, target: null } })],
    ['probes[0].check.condition', planWith({}, { probes: [{ ...probe, check: { ...probe.check, condition: null } }] })],
  ])
    t.throws(() => parseWrittenPlan(plan), refusal(path, 'has no value'), path)
  for (const [name, value] of Object.entries({ labelSelectors: {}, pods: {}, nodes: [], namespaces: [], expressionSelectors: [] }))
    t.throws(() => parseWrittenFault({ type: 'pod-kill', selector: { [name]: value } }), refusal(`fault.selector.${name}`, 'is empty'))
})

t.test('a setting without effect is refused', async (t) => {
  for (const [path, plan] of [
    ['steps[0].fault.value', planWith({ fault: { type: 'pod-kill', selector: web, value: 2 } })],
    ['syncVolumes', planWith({}, { syncVolumes: true })],
    ['probes[0].tolerance', planWith({}, { probes: [{ ...probe, tolerance: 0.1 }] })],
    ['probes[0].check.field', planWith({}, { probes: [{ ...probe, check: { ...probe.check, exists: false, field: 'a', equals: 1 } }] })],
  ])
    t.throws(() => parseWrittenPlan(plan), refusal(path, 'has no effect'), path)
  t.doesNotThrow(() => parseWrittenPlan({ name: 'for a search', duration: '1m', syncVolumes: true }))
})

t.test('an empty field of a Chaos Mesh resource is refused only if it would widen the fault', async (t) => {
  const failure = { action: 'pod-failure', mode: 'all', selector: web }
  const partition = { ...failure, action: 'partition' }
  for (const empty of [null, '', [], {}])
    for (const [path, kind, spec] of [
      ['selector.labelSelectors', 'PodChaos', { ...failure, selector: { labelSelectors: empty } }],
      ['selector.nodes', 'PodChaos', { ...failure, selector: { ...web, nodes: empty } }],
      [
        'podChaos.selector.pods',
        'Schedule',
        { schedule: '@hourly', type: 'PodChaos', podChaos: { ...failure, selector: { pods: empty } } },
      ],
      ['externalTargets', 'NetworkChaos', { ...partition, externalTargets: empty }],
      ['path', 'IOChaos', { ...failure, action: 'fault', errno: 5, volumePath: '/data', path: empty }],
    ])
      t.throws(() => parseWrittenPlan(mesh(kind, spec)), refusal(`documents[0].spec.${path}`, 'is empty'), path)
  t.throws(() => parseWrittenPlan(mesh('HTTPChaos', { target: 'Request', abort: true, selector: null })), /spec.selector is empty/)
  const harmless = { value: '', remoteCluster: '', containerNames: [], selector: { ...web, namespaces: [] } }
  t.strictSame(parseWrittenPlan(mesh('PodChaos', { ...failure, ...harmless })), parseWrittenPlan(mesh('PodChaos', failure)))
  t.doesNotThrow(() =>
    parseWrittenPlan(mesh('NetworkChaos', { ...partition, externalTargets: [], target: { mode: 'all', selector: web } })),
  )
})

t.test('on actors, a misspelled Chaos Mesh field is refused, and one without a counterpart is not', async (t) => {
  const loss = { action: 'loss', mode: 'all', selector: { labelSelectors: { 'troupe.dev/actor': 'store-1' } }, loss: { loss: '5' } }
  t.throws(
    () => parseWrittenPlan(mesh('NetworkChaos', { ...loss, duraton: '1s' })),
    refusal('documents[0].spec.duraton', 'is an unknown field; did you mean duration?'),
  )
  t.match(parseWrittenPlan(mesh('NetworkChaos', { ...loss, device: 'eth0' })).steps[0].warnings, ['device has no effect on actors'])
})
