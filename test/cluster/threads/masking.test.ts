/** No text that a cluster reports has the value of a Secret, and the data that a caller asks for still has it. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { inspect } from 'node:util'
import t from 'tap'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { failureReport } from '../../../src/cluster/threads/handle/failure-report.js'
import { connectCluster, createCluster } from '../../../src/library/index.js'
import { reportHtml, reportJunit } from '../../support/chaos-reports.js'
import { startCluster, until } from '../../support/cluster.js'

t.setTimeout(300_000)
const password = 'Tr0ut-Ladder-91'
const logged = []
const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', replicas: 3, onLog: (record) => logged.push(record) })
const { client } = cluster

const object = (kind, name, more = {}) => ({ apiVersion: 'v1', kind, metadata: { name }, ...more })
const secret = (name, stringData) => object('Secret', name, { stringData })
/** As a test runner prints it, with the stack, the details and the causes. */
const printed = (value) =>
  typeof value === 'string' ? value : inspect(value, { depth: null, maxStringLength: null, maxArrayLength: null })
const errorOf = (call) =>
  Promise.resolve()
    .then(call)
    .then(
      () => 'no error',
      (error) => error,
    )

/** Asserts that the printed value lacks `hidden` and has the mark `<secret>`. The mark proves that there was something to mask. */
function isMasked(t, value, title, hidden = password) {
  const text = printed(value)
  t.match(text, /<secret>|&lt;secret&gt;|&#60;secret&#62;/, `${title} has the mark`)
  t.notOk(text.includes(hidden), `${title} lacks the value`, { text })
}

async function failPod(on, name, text) {
  await on.apply(object('Pod', name, { spec: { restartPolicy: 'Never', containers: [{ name: 'app', image: 'app' }] } }))
  await on.waitFor(`pod/${name}`, 'Ready')
  await on.pods.writeLog(name, `${text}\n`)
  await on.pods.crash(name, { message: text })
}

await cluster.apply(secret('db', { url: `postgres://app:${password}@db/shop` }))
await failPod(cluster, 'app', `login failed with ${password}`)
const prepared = await cluster.checkpoint()
t.afterEach(() => cluster.reset(prepared))

function methodsOf(owner, prefix = '') {
  return Object.entries(owner).flatMap(([name, member]) => {
    if (typeof member === 'function') return [[prefix + name, member.bind(owner)]]
    return prefix === '' && name !== 'events' && typeof member === 'object' ? methodsOf(member, `${name}.`) : []
  })
}
const methods = new Map(methodsOf(cluster))
const collect = async (items) => {
  const all = []
  for await (const item of items) all.push(item)
  return all
}

const plan = {
  name: 'masked',
  duration: '100ms',
  probes: [
    {
      name: 'message',
      phases: ['before'],
      check: { type: 'object', path: '/api/v1/namespaces/default/pods/app', field: 'status.containerStatuses', equals: [] },
    },
  ],
  settle: '1s',
}

/** Kills the scheduler with an exit reason that contains the password, because ordinary exit reasons never quote a Secret. */
async function endActor() {
  await internals.get(cluster).supervisor.kill('scheduler', `cannot parse ${password}`)
  await until('the scheduler runs again', async () => (await cluster.status()).state === 'running')
}

/** For each method that returns a report on the cluster, a function that produces a report in which the password would appear. */
const reports = {
  diagnostics: () => cluster.diagnostics(),
  why: () => cluster.why('pod/app'),
  'chaos.run': () => cluster.chaos.run(plan, { workload: false }).result,
  actors: () => endActor().then(cluster.actors),
  journal: () => endActor().then(() => collect(cluster.journal())),
  async trace() {
    const ended = new AbortController()
    const records = collect(cluster.trace({ signal: ended.signal }))
    await endActor()
    ended.abort()
    return records
  },
}
/** These methods quote the password only after a crash, so they are checked in the test of a crash. */
const reportsOfCrash = ['status', 'crashes']
/** The findings of this method have only names and counts, so this file cannot make them quote a value. */
const maskedWithoutExample = ['chaos.monitor']
/** These methods return data that the caller asked for, or nothing, so their results are not masked. */
const notReports = `
  apply delete waitFor settled checkpoint reset kubeconfigFor kill restart stop logs.search webhooks.install
  client.get client.list client.watch client.create client.update client.patch client.delete client.logs client.exec client.portForward
  client.apiResources client.apiVersions client.version client.raw pods.crash pods.setReady pods.writeLog pods.finish clock.now clock.advance
  clock.sleep nodes.list nodes.add nodes.stop nodes.start nodes.remove cloud.instances cloud.deleteInstance
  tokens.create tokens.list tokens.delete
  chaos.randomPlan chaos.searchPlans chaos.inject chaos.heal chaos.healAll chaos.active chaos.install
  store.status store.members store.changeMember store.moveLeader store.snapshot store.defragment
  federation.join federation.unjoin federation.members`.match(/\S+/g)

t.test('a new method must be listed here as a report, with an example, or as no report', async (t) => {
  t.strictSame([...methods.keys()].sort(), [...Object.keys(reports), ...reportsOfCrash, ...maskedWithoutExample, ...notReports].sort())
})

t.test('the reports are masked', async (t) => {
  for (const [name, get] of Object.entries(reports)) isMasked(t, await get(), name)
  isMasked(t, await failureReport(cluster), "a test runner's report")
})

t.test('the events and every format of a chaos run are masked', async (t) => {
  const events = []
  const run = cluster.chaos.run(plan, { workload: false, onEvent: (event) => events.push(event) })
  const [iterated, result] = await Promise.all([collect(run), run.result])
  for (const [title, text] of Object.entries({ events, iterated, html: reportHtml(result), junit: reportJunit(result) }))
    isMasked(t, text, title)
})

t.test('the errors of methods are masked, also through connectCluster()', async (t) => {
  const remote = await connectCluster({ kubeconfig: cluster.kubeconfigPath })
  t.teardown(() => remote.close())
  const invalid = object('ConfigMap', 'copy', { data: { [`${password}!`]: '' } })
  for (const one of [cluster, remote]) {
    isMasked(t, await errorOf(() => one.waitFor('pod/app', 'Ready', { timeoutMs: 1_000 })), 'waitFor')
    isMasked(t, await errorOf(() => one.waitFor('pod/app', () => false, { timeoutMs: 1_000 })), 'waitFor with a predicate')
    isMasked(t, await errorOf(() => one.apply(invalid)), 'apply')
    isMasked(t, await errorOf(() => one.client.create(invalid)), 'client.create')
    isMasked(t, await one.diagnostics(), 'diagnostics')
  }
  isMasked(t, await errorOf(() => cluster.reset(undefined, { timeoutMs: password })), 'reset')
  isMasked(t, await errorOf(() => cluster.journal({ tail: password })), 'a method that throws')
  isMasked(
    t,
    await errorOf(() => cluster.waitFor('secret/db', 'Ready', { timeoutMs: 1_000 })),
    'a Secret in the details',
    btoa('postgres:'),
  )
  const manifests = [invalid, secret('db', { password })]
  isMasked(t, await errorOf(() => createCluster({ nodes: 0, runtime: 'sim', replicas: 1, manifests })), 'a failed start')
})

t.test('data that the caller asks for is not masked', async (t) => {
  t.match(atob((await client.get('secret/db')).data.url), password)
  t.match(await client.logs('app'), password)
  t.match(printed(await cluster.waitFor('pod/app', 'Failed')), password)
})

t.test('a refused Secret is masked in its own error', async (t) => {
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources: ['secrets'] }]
  const clientConfig = { service: { namespace: 'default', name: 'hooks' } }
  const serving = await cluster.webhooks.install({
    ...object('ValidatingWebhookConfiguration', 'echo', { apiVersion: 'admissionregistration.k8s.io/v1' }),
    webhooks: [{ name: 'echo.example.com', clientConfig, sideEffects: 'None', admissionReviewVersions: ['v1'], rules }],
  })
  const server = createServer(serving, async (incoming, outgoing) => {
    const { request, ...review } = await json(incoming)
    const status = { message: `weak: ${atob(request.object.data.pin)}` }
    outgoing.end(JSON.stringify({ ...review, response: { uid: request.uid, allowed: false, status } }))
  }).listen(serving.port, serving.host)
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const asYaml = 'apiVersion: v1\nkind: Secret\nmetadata: {name: new}\nstringData: {pin: in-yaml-text}\n'
  isMasked(t, await errorOf(() => cluster.apply(asYaml)), 'apply', 'in-yaml-text')
  isMasked(t, await errorOf(() => client.create(secret('new', { pin: 'in-an-object' }))), 'create', 'in-an-object')
  isMasked(t, await errorOf(() => client.patch('secret/db', { stringData: { pin: 'in-a-patch' } })), 'patch', 'in-a-patch')
})

async function masksEarlierValues(t, on) {
  await on.apply(secret('rotated', { token: 'the-replaced-value' }))
  await on.apply(secret('rotated', { token: 'the-deleted-value' }))
  await on.client.delete('secret/rotated')
  await failPod(on, 'late', 'tried the-replaced-value and the-deleted-value')
  t.match(await on.diagnostics(), 'late/app: tried <secret> and <secret>')
}

t.test('values that were replaced or deleted are masked', (t) => masksEarlierValues(t, cluster))

t.test('replaced or deleted values are also masked when the store is encrypted', async (t) => {
  const resources = [{ resources: ['secrets'], providers: [{ aesgcm: { keys: [{ name: 'k', secret: `${'A'.repeat(43)}=` }] } }] }]
  const folder = t.testdir({
    keys: JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources }),
  })
  const kubeApiServer = { 'encryption-provider-config': join(folder, 'keys') }
  const encrypted = await startCluster(t, { nodes: 1, runtime: 'sim', replicas: 1, kubeApiServer })
  await masksEarlierValues(t, encrypted)
  await encrypted.chaos.inject({ type: 'api-error', code: 500, requests: { resource: 'secrets' } })
  const text = await encrypted.diagnostics()
  t.match(
    text,
    /^Logs:\n {2}Not shown, because it could quote a Secret\. Cannot read the Secrets/m,
    'text is withheld if the Secrets cannot be read',
  )
  t.notMatch(text, 'tried')
})

t.test('a Secret is masked even if the API refuses to list it, or a store replica is paused', async (t) => {
  for (const [i, paused] of ['store-1', 'store-2', 'store-3'].entries()) {
    const { id } = await cluster.chaos.inject({ type: 'pause', actors: [paused] })
    const value = `written-in-pause-${i}`
    await until('the write succeeds', () => cluster.apply(secret(`paused-${i}`, { value }), { timeoutMs: 5_000 }).catch(() => false))
    await until('the store serves reads', () => client.list('secrets', { timeoutMs: 5_000 }).catch(() => false))
    isMasked(t, await errorOf(() => client.create(object('ConfigMap', `${value}!`))), `an error without ${paused}`, value)
    await cluster.chaos.heal(id)
  }
  await cluster.chaos.inject({ type: 'api-error', code: 500, requests: { resource: 'secrets' } })
  isMasked(t, await cluster.diagnostics(), 'diagnostics')
})

t.test('no part of a value is left where a long line is cut', async (t) => {
  const lines = [3, 6, 9, 12].map((kept) => `${'-'.repeat(500 - 'long/app: '.length - kept)}${password}${'-'.repeat(540)}cause`)
  await failPod(cluster, 'long', lines.join('\n'))
  const text = await cluster.diagnostics()
  t.match(text, /-<secre \(\d+ characters are left out\) -+cause$/m, 'the cause at the end is kept')
  t.notMatch(text, '-Tr0')
})

t.test('names stay readable where a Secret has the same word', async (t) => {
  await cluster.apply([secret('names', { user: 'orders', namespace: 'default', password: 'secret' }), object('ConfigMap', 'orders')])
  await failPod(cluster, 'orders', 'user orders is unknown')
  const text = await cluster.diagnostics()
  for (const line of ['default/orders Failed', 'orders/app: user <secret> is unknown', 'Scheduled pod/orders:']) t.match(text, line)
  await t.rejects(client.get('deployment/orders'), { message: 'Cannot get deployment/orders: deployments.apps "orders" not found' })
  await t.rejects(client.get('secret/missing'), { message: 'Cannot get secret/missing: secrets "missing" not found' })
})

t.test('the report of a crash is masked, also when the store cannot be read', async (t) => {
  const { journal, context } = internals.get(cluster)
  context.log.warn(`cannot use ${password}`, { error: password })
  isMasked(t, logged, 'onLog')
  await cluster.chaos.inject({ type: 'pause', actors: ['store-*'] })
  // A crash that was really recorded would fail the test suite.
  const crash = { actor: 'scheduler', at: Date.now(), type: 'crashed', message: `bad ${password}`, stack: `Error: bad ${password}` }
  const restore = t.capture(journal.crashes, 'list', () => [crash, crash, crash]).restore
  for (const name of [...reportsOfCrash, 'diagnostics']) isMasked(t, await cluster[name](), name)
  restore()
  await cluster.chaos.healAll()
})

t.test('a damaged Secret in the store does not keep later ones from being masked', async (t) => {
  // Without this gate, a damaged value crashes the API server.
  const kubeApiServer = { 'feature-gates': 'AllowUnsafeMalformedObjectDeletion=true' }
  const own = await startCluster(t, { nodes: 1, runtime: 'sim', replicas: 1, kubeApiServer })
  const store = internals.get(own).context.actor('store-1')
  const write = (operation) => store.call('txn', { compare: [], success: [operation], failure: [] })
  const key = '/registry/secrets/default/damaged'
  await write({ type: 'put', key, value: new TextEncoder().encode('{"data":') })
  await write({ type: 'delete', key })
  await own.apply(secret('later', { password }))
  await failPod(own, 'later', `login failed with ${password}`)
  isMasked(t, await own.diagnostics(), 'diagnostics()')
})
