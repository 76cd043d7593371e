/** A chaos object has only its writer's rights. The user `dev` may do anything in the namespace `team`, and nothing elsewhere. */
import t from 'tap'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { chaosDefinitions, chaosKinds } from '../../src/faults/resources/definitions.js'
import { planOf } from '../../src/faults/resources/experiment.js'
import { requiredRights } from '../../src/faults/resources/rights.js'
import { apiOf, startCluster, until } from '../support/cluster.js'
import { mesh, pod, workload } from './support.js'

const timeout = 300_000
t.setTimeout(3 * timeout)
const test = (name, body) => t.test(name, { timeout }, body)
const cluster = await startCluster(t, { nodes: 1, runtime: 'sim' })
const api = apiOf(cluster.kubeconfig)
t.teardown(async () => api.close())

const mark = 'troupe.dev/chaos-rights'
const pause = 'experiment.chaos-mesh.org/pause'
const collectionOf = ({ apiVersion, kind }) => `/apis/${apiVersion}/namespaces/team/${chaosKinds.find((one) => one.kind === kind).plural}`
const pathOf = (object) => `${collectionOf(object)}/${object.metadata.name}`

function as(user) {
  const send = (method, path, body, type = 'json') =>
    api.request(method, path, body, { 'content-type': `application/${type}`, ...(user && { 'impersonate-user': user }) })
  return {
    send,
    create: (object) => send('POST', collectionOf(object), object),
    dryRun: (object) => send('POST', `${collectionOf(object)}?dryRun=All`, object),
    patch: (object, patch, subresource = '') => send('PATCH', pathOf(object) + subresource, patch, 'merge-patch+json'),
  }
}
const [admin, dev, tester] = [as(), as('dev'), as('tester')]

async function grant(user, namespace, apiGroups, resources) {
  const common = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: user, namespace } }
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: user }
  await cluster.apply([
    { ...common, kind: 'Role', rules: [{ verbs: ['*'], apiGroups, resources }] },
    { ...common, kind: 'RoleBinding', roleRef, subjects: [{ kind: 'User', name: user }] },
  ])
}

const read = async (object) => (await admin.send('GET', pathOf(object))).body
const statusMatches = (object, pattern) =>
  until(`${pattern} in ${pathOf(object)}`, async () => pattern.test(JSON.stringify((await read(object)).status)))
const restarts = async (name) => (await cluster.actors()).find((one) => one.name === name).restarts
const refused = (t, { status, body }, message) => t.match([status, body.message], [403, message], String(message))
const ready = (name, namespace) => cluster.waitFor(`pod/${name}`, 'Ready', { namespace, timeoutMs: timeout })

const [own, foreign, actor] = [
  { namespaces: ['team'] },
  { namespaces: ['default'] },
  { labelSelectors: { 'troupe.dev/actor': 'scheduler' } },
]
const kill = (selector, name = 'x', metadata = {}) => mesh('PodChaos', { action: 'pod-kill', mode: 'all', selector }, { name, ...metadata })
const plan = (spec, name = 'x') => ({ ...mesh('ChaosPlan', { duration: '100ms', ...spec }, { name }), apiVersion: 'troupe.dev/v1alpha1' })
const step = (fault, more = {}) => plan({ steps: [{ fault, ...more }] })
const probe = (check) => plan({ probes: [{ name: 'p', check }] })
const get = (path) => probe({ type: 'object', path })

await cluster.apply(['team', 'shop'].map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })))
await grant('dev', 'team', ['*'], ['*'])
for (const namespace of ['team', 'shop']) await grant('tester', namespace, ['troupe.dev'], ['chaosplans'])
await cluster.apply(pod('bystander'))

test('objects written before the controller starts', async (t) => {
  const [podChaos, ...others] = chaosDefinitions()
  await cluster.apply([{ ...podChaos, metadata: { name: podChaos.metadata.name } }, others.at(-1)])
  const [early, host] = [kill(foreign, 'early', { annotations: { [mark]: 'namespaced' } }), probe({ type: 'command', command: 'true' })]
  for (const object of [early, host]) await until('it is served', async () => (await dev.send('GET', collectionOf(object))).status === 200)
  refused(t, await dev.create(host), /cluster administrator/)
  t.equal((await dev.create(early)).status, 201, "another project's CRD is not checked")
  await cluster.chaos.install()
  await statusMatches(early, /was not authorized/)
  t.ok(await cluster.client.get('pod/bystander'))
})

test('every Chaos Mesh kind, alone and nested', async (t) => {
  for (const [kind, field, fields] of [
    ['PodChaos', 'podChaos', { action: 'pod-failure' }],
    ['NetworkChaos', 'networkChaos', { action: 'delay', delay: { latency: '1s' } }],
    ['IOChaos', 'ioChaos', { action: 'latency', delay: '1s', volumePath: '/data' }],
    ['TimeChaos', 'timeChaos', { timeOffset: '1s' }],
    ['StressChaos', 'stressChaos', { stressors: { cpu: { workers: 1 } } }],
    ['DNSChaos', 'dnsChaos', { action: 'error' }],
    ['HTTPChaos', 'httpChaos', { target: 'Request', port: 80, abort: true }],
  ]) {
    const spec = (selector) => ({ mode: 'all', selector, ...fields })
    const schedule = (selector) => ({ schedule: '@every 1m', type: kind, [field]: spec(selector) })
    const workflow = (selector) => ({ entry: 'a', templates: [{ name: 'a', templateType: 'Schedule', schedule: schedule(selector) }] })
    for (const [outer, specOf, path] of [
      [kind, spec, 'spec'],
      ['Schedule', schedule, `spec.${field}`],
      ['Workflow', workflow, `spec.templates[0].schedule.${field}`],
    ]) {
      const write = (selector) => dev.dryRun(mesh(outer, specOf(selector)))
      t.equal((await write({})).status, 201)
      refused(t, await write(foreign), `${path}.selector.namespaces: User "dev" cannot create resource "${outer.toLowerCase()}`)
      refused(t, await write(actor), kind === 'DNSChaos' ? 'not supported for actors' : `${path}: User "dev" cannot inject`)
    }
  }
})

test('what reaches beyond the namespace is refused, except to an administrator', async (t) => {
  const podKill = { type: 'pod-kill', selector: own }
  const partition = { action: 'partition', mode: 'all', selector: own, target: { mode: 'all', selector: foreign } }
  for (const [object, message] of [
    [kill({ ...own, pods: { default: ['bystander'] } }), /spec.selector.pods: .* namespace "default"/],
    [kill({ namespaces: ['team', '*'] }), /not a valid pod or namespace name/],
    [kill({ pods: { '': ['a'] } }), /not a valid pod or namespace name/],
    [kill({ pods: { team: ['a/log'] } }), /not a valid pod or namespace name/],
    [kill({ namespace: 'team' }), /cannot be authorized.*selector.namespace is an unknown field/],
    [mesh('NetworkChaos', partition), /spec.target.selector.namespaces/],
    [mesh('HTTPChaos', { target: 'Request', abort: true }), /api-error/],
    [step({ ...podKill, selector: {} }), /steps\[0\].fault.selector.namespaces: .* "default"/],
    [step({ type: 'node-stop', nodes: '*' }), /node-stop.*cluster administrator/],
    [step({ type: 'node-partition', zones: 'a' }), /node-partition.*cluster administrator/],
    [step({ type: 'pod-pause', selector: foreign }), /fault.selector.namespaces: .* "default"/],
    [step({ type: 'pod-split', selector: own, around: foreign }), /fault.around.namespaces: .* "default"/],
    [step({ type: 'pod-stress', selector: own, stressors: { memory: { oomScoreAdj: -1 } } }), /oomScoreAdj/],
    [step(podKill, { when: { requests: {} } }), /steps\[0\].when/],
    [step(podKill, { ifPods: { names: { team: 'a' }, step: { fault: { type: 'kill', actors: '*' } } } }), /steps\[0\].ifPods/],
    [plan(kill(actor)), /inject the fault kill/],
    [plan({ workload: true }), /spec.workload: .*"configmaps"/],
    [plan({ clients: [{ name: 'c', model: 'register', command: 'true' }] }), /on the host/],
    [probe({ type: 'command', command: 'true' }), /check.type: .*command/],
    [probe({ type: 'http', url: api.server }), /check.url/],
    [probe({ type: 'actor', actors: '*' }), /check.type: .*actor/],
    [get('/api/v1/namespaces/default/secrets/a'), /check.path: .*cannot get resource "secrets"/],
    [get('/api/v1/secrets'), /cannot list resource "secrets".*cluster scope/],
    ...['../default/secrets', 'pods/a%2Fexec', 'pods/a/exec', 'pods/a/proxy', 'pods?watch=1'].map((rest) => [
      get(`/api/v1/namespaces/team/${rest}`),
      /not a plain read/,
    ]),
    [get('/metrics'), /not a plain read/],
  ]) {
    refused(t, await dev.dryRun(object), message)
    const { status, body } = await admin.dryRun(object)
    t.strictSame([status, body.metadata.annotations], [201, undefined])
  }
})

test('probes, clients, role commands and file damage need their own rights', async (t) => {
  const role = { command: 'true' }
  for (const [object, resource] of [
    [get('/api/v1/namespaces/team/secrets/a'), 'secrets'],
    [get('/apis/apps/v1/namespaces/team/deployments?labelSelector=a%3Db'), 'deployments'],
    [step({ type: 'pod-kill', selector: { ...own, role } }), 'pods/exec'],
    [step({ type: 'pod-partition', selector: own, target: { selector: { pods: { team: 'a' }, role } } }), 'pods/exec'],
    [step({ type: 'pod-split', selector: own, around: { role } }), 'pods/exec'],
    [step({ type: 'pod-file-truncate', selector: own, volume: 'data' }), 'pods/exec'],
    [step({ type: 'pod-file-bitflip', selector: own, path: '*' }), 'pods/exec'],
    [probe({ type: 'exec', pod: 'team/a', command: 'true' }), 'pods/exec'],
    [probe({ type: 'http', service: 'team/a', from: 'team/b' }), 'services/proxy'],
    [plan({ clients: [{ name: 'c', model: 'register', command: 'true', pod: 'team/a' }] }), 'pods/exec'],
  ]) {
    t.equal((await dev.dryRun(object)).status, 201)
    refused(t, await tester.dryRun(object), `resource "${resource}"`)
  }
  for (const object of [
    get('/readyz'),
    step({ type: 'pod-pause', selector: own }),
    step({ type: 'pod-split', selector: own, around: {} }),
    step({ type: 'pod-kill', selector: { namespaces: ['shop'] } }),
  ])
    t.equal((await tester.dryRun(object)).status, 201)
})

test('a fault, check or field that declares no scope needs an administrator', async (t) => {
  const object = step({ type: 'pod-kill', selector: own })
  const parsed = planOf(object)
  const [{ fault }] = parsed.plan.steps
  const steps = [{ fault: { ...fault, type: 'later' } }, { fault: { ...fault, later: 1 } }]
  const rights = requiredRights(object, { ...parsed, plan: { later: 1, steps, probes: [{ check: { type: 'later' } }] } })
  t.same(
    rights.filter(({ type }) => type === 'administrator').map(({ field }) => field),
    ['spec.later', 'spec.steps[0].fault', 'spec.steps[1].fault.later', 'spec.probes[0].check.type'],
  )
})

test("a user's object runs, never selects an actor, and cannot be widened", async (t) => {
  await grant('dev', 'kube-system', ['chaos-mesh.org'], ['podchaos'])
  await cluster.apply(pod('store-1', { namespace: 'team' }))
  const object = kill({ pods: { team: ['store-1'] } }, 'own')
  await dev.create(object)
  await statusMatches(object, /team\/store-1/)
  await t.rejects(cluster.client.get('pod/store-1', { namespace: 'team' }), { code: 'NotFound' })
  const selector = { pods: { team: null, 'kube-system': ['scheduler'] } }
  const unmarked = await dev.patch(object, { metadata: { annotations: null }, spec: { selector } })
  t.equal(unmarked.body.metadata.annotations[mark], 'namespaced')
  await statusMatches(object, /NobodySelected/)
  t.same([await restarts('store-1'), await restarts('scheduler')], [0, 0])

  const [wide, path] = [kill(foreign, 'own'), pathOf(object)]
  refused(t, await dev.patch(object, wide), /"default"/)
  refused(t, await dev.send('PATCH', path, [{ op: 'replace', path: '/spec', value: wide.spec }], 'json-patch+json'), /"default"/)
  for (const one of [wide, kill(foreign, 'new')])
    refused(t, await dev.send('PATCH', `${pathOf(one)}?fieldManager=m&force=true`, one, 'apply-patch+yaml'), /"default"/)
  const replaced = await until('there is no conflict', async () => {
    const response = await dev.send('PUT', path, { ...(await read(object)), spec: wide.spec })
    return response.status !== 409 && response
  })
  refused(t, replaced, /"default"/)

  const taken = await admin.patch(object, { spec: { selector: { pods: { 'kube-system': ['job-controller'] } } } })
  t.notOk(taken.body.metadata.annotations?.[mark])
  await statusMatches(object, /"id":"job-controller"/)
  await dev.send('DELETE', `${path}?propagationPolicy=Foreground`)
  await until('it is gone', async () => (await read(object)).code === 404)
})

test("a user cannot restart an administrator's object", async (t) => {
  const object = kill(actor, 'paused', { annotations: { [pause]: 'true' }, finalizers: ['example.com/hold'] })
  await admin.create(object)
  refused(t, await dev.patch(object, { metadata: { annotations: { [pause]: null } } }), /inject the fault kill/)
  refused(t, await dev.patch(object, { status: { observedGeneration: 0 } }, '/status'), /status: .*cluster administrator/)
  t.equal((await dev.patch(object, { metadata: { finalizers: null } })).status, 200)
  t.equal((await dev.send('DELETE', pathOf(object))).status, 200)
})

test("a pod's status cannot point a fault at another pod's container", async (t) => {
  await cluster.apply(pod('decoy', { namespace: 'team' }))
  await Promise.all([ready('decoy', 'team'), ready('bystander', 'default')])
  const { containerStatuses } = (await cluster.client.get('pod/bystander')).status
  // The kubelet would correct the status.
  const { id } = await cluster.chaos.inject({ type: 'node-partition', nodes: '*' })
  const forged = await dev.send('PATCH', '/api/v1/namespaces/team/pods/decoy/status', { status: { containerStatuses } }, 'merge-patch+json')
  t.equal(forged.status, 200)
  t.same((await cluster.chaos.inject({ type: 'container-kill', containerNames: 'app', selector: own })).actors, [])
  await cluster.chaos.heal(id)
})

test("a user's verdict reports their own failure, and nothing of other namespaces", async (t) => {
  const stuck = (name, namespace) => ({
    ...workload('Deployment', name, 1, { nodeSelector: { no: 'node' } }),
    metadata: { name, namespace },
  })
  // The probe keeps the plan running until both Deployments exist.
  const check = { type: 'object', path: '/apis/apps/v1/namespaces/team/deployments/mine', exists: false }
  const steps = [{ fault: { type: 'pod-kill', selector: own } }]
  const spec = {
    duration: '5m',
    settle: '1ms',
    stableFor: 0,
    steps,
    probes: [{ name: 'p', phases: 'during', every: '100ms', abort: true, check }],
  }
  const object = plan(spec, 'verdict')
  await dev.create(object)
  await statusMatches(object, /team\/decoy/)
  await cluster.apply(stuck('confidential', 'shop'))
  await cluster.apply(stuck('mine', 'team'))
  const verdict = await until('the verdict', async () => (await read(object)).status.verdict)
  t.match(verdict, { outcome: 'failed', acknowledged: 0 })
  t.match(verdict.reasons.join(), /team\/mine\S* did not recover/)
  t.match(verdict.notChecked.join(), /other namespaces/)
  t.notMatch(JSON.stringify(verdict), /confidential/)
})

test("an administrator's mistyped pod selector selects no actor", async (t) => {
  await cluster.apply(pod('store-2', { namespace: 'shop' }))
  const run = (pods) => cluster.chaos.run(kill({ pods })).result
  await t.rejects(run({ shop: ['store-3'] }), /no pod named "store-3" in the namespace "shop"/)
  for (const pods of [{ shpo: ['store-2'] }, { default: ['store-2'] }, { default: ['store-*'] }])
    await t.rejects(run(pods), /did you mean shop\/store-2/)
  t.throws(() => parsePlan(mesh('HTTPChaos', { target: 'Request', abort: true, selectors: own })), /selectors is an unknown field/)
})

test('nested Workflows share one size limit', async (t) => {
  const workflow = (leaf) => ({
    entry: 'all',
    templates: [
      { name: 'all', templateType: 'Parallel', children: Array(40).fill('leaf') },
      { name: 'leaf', ...leaf },
    ],
  })
  const schedule = { schedule: '@every 1m', type: 'Workflow', workflow: workflow({ templateType: 'Suspend', deadline: '1s' }) }
  refused(t, await dev.dryRun(mesh('Workflow', workflow({ templateType: 'Schedule', schedule }))), /more than 1000 nodes/)
})
