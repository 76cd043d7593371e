/** Traces of a running cluster: outside clients, the names of created objects, secrets, and recording from the dashboard. */

import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import t from 'tap'
import { nameCreatedObjects } from '../../../src/kernel/trace/created.js'
import { formatTrace, parseTrace } from '../../../src/kernel/trace/file.js'
import { isHeartbeat } from '../../../src/kernel/trace/focus.js'
import { happenedBefore, readRun } from '../../../src/kernel/trace/run.js'
import { formatShiviz } from '../../../src/kernel/trace/shiviz.js'
import { spansOf } from '../../../src/kernel/trace/spans.js'
import { envelopeOf, fieldOf } from '../../../src/kubernetes/api/codec/protobuf-frames.js'
import { startDashboard } from '../../../src/library/dashboard.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { openPage, withoutChromium } from '../../support/dashboard.js'

const timeout = 240_000
t.setTimeout(timeout)
const cluster = await startCluster(t, { nodes: 1, runtime: 'sim' })
const api = apiOf(cluster.kubeconfig)
t.teardown(() => api.close())
const core = '/api/v1/namespaces/default'
const kubectl = { 'user-agent': 'kubectl/v1.36.0 (linux/amd64)' }
const template = { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'nginx' }] } }
await until('pods can be created', async () => (await api.request('GET', `${core}/serviceaccounts/default`)).status === 200)

const send = (method, path, headers, body?) =>
  new Promise((resolve, reject) =>
    request(api.server + path, { ...api.tls, method, headers }, resolve)
      .on('error', reject)
      .end(body),
  )

async function record() {
  const over = new AbortController()
  const recording = cluster.trace({ signal: over.signal })
  const recorded = []
  void (async () => {
    for await (const record of recording) recorded.push(record)
  })()
  await until('the API server records', async () => (await api.request('GET', '/version')) && recorded.some(({ slot }) => slot < 0))
  return { header: recording.header, recorded, stop: () => over.abort() }
}

const isBinding = ({ actor, detail }) => actor === 'scheduler' && detail?.includes('/binding')

t.test('an outside client is recorded', { timeout }, async (t) => {
  const watch = await send('GET', `${core}/pods?watch=1`, { 'user-agent': 'operator/1' })
  const { header, recorded, stop } = await record()

  const metadata = fieldOf(1, fieldOf(2, Buffer.from('proto-')))
  const protobuf = { ...kubectl, 'content-type': 'application/vnd.kubernetes.protobuf', accept: 'application/vnd.kubernetes.protobuf' }
  const created = await send('POST', `${core}/configmaps?proto`, protobuf, envelopeOf({ apiVersion: 'v1', kind: 'ConfigMap' }, metadata))
  created.resume()
  await api.request('POST', `${core}/secrets`, { metadata: { name: 'login' }, stringData: { password: 'hunter2' } }, kubectl)
  await api.request('GET', `${core}/secrets/login`, undefined, kubectl)
  const { token } = (await api.request('POST', `${core}/serviceaccounts/default/token`, { spec: {} }, kubectl)).body.status
  for (const bearer of [token, 'wrong-bearer'])
    await api.request(
      'GET',
      `${core}/pods?token=in-query`,
      undefined,
      { ...kubectl, authorization: `Bearer ${bearer}` },
      { ca: api.tls.ca },
    )
  await api.request('POST', '/api/v1/namespaces/missing/configmaps', { metadata: { name: 'x' } }, kubectl)
  await api.request('GET', '/readyz', undefined, kubectl)
  const controller = { metadata: { name: 'web' }, spec: { replicas: 1, template } }
  await api.request('POST', `${core}/replicationcontrollers`, controller, kubectl)
  const isCreation = ({ actor, detail }) =>
    actor.endsWith('-controller') && detail === `POST ${core}/pods?fieldManager=kube-controller-manager`
  const isEvent = ({ actor, detail }) => actor.startsWith('operator') && detail?.includes('MODIFIED pods/default/web-')
  await until('the pod is bound', () => [isCreation, isBinding, isEvent].every((is) => recorded.some(is)))
  const isWatched = ({ actor, type, detail }) => actor === 'scheduler' && type === 'item' && detail?.startsWith('ADDED pods/default/web-')
  await until(
    "the scheduler's older watch names the pod, and a replica is polled",
    () => recorded.some(isWatched) && recorded.some(({ method }) => method === 'status'),
  )
  watch.destroy()
  stop()

  const text = formatTrace(nameCreatedObjects({ header, records: recorded }))
  const run = readRun(header, parseTrace(text).records)
  const { records } = run
  const callOf = (path) => records.findIndex(({ kind, detail }) => kind === 'sent' && detail?.startsWith(`POST ${path}`))
  const create = callOf(`${core}/replicationcontrollers`)
  t.match(records[create], { actor: /^kubectl \(\S*admin\)$/, peer: 'apiserver', objects: ['replicationcontrollers/default/web'] })
  const exchange = records.filter(({ request }) => request === records[create].request)
  t.same(
    exchange.map(({ kind, type }) => `${kind} ${type}`),
    ['sent call', 'received call', 'sent result', 'received result'],
  )
  t.equal(exchange[3].detail, '201')
  const probe = records.filter(({ detail }) => detail?.endsWith(' /readyz'))
  t.ok(
    probe.length >= 4 && [...probe, ...records.filter(({ method, type }) => method === 'status' && type !== 'failure')].every(isHeartbeat),
    'health checks fold',
  )
  t.notOk([...exchange, records.find(isWatched), { ...probe.at(-1), detail: '500 /readyz' }].some(isHeartbeat), 'work and failures do not')
  t.ok(happenedBefore(run, create, records.findIndex(isBinding)), 'the request precedes the binding')
  t.ok(happenedBefore(run, create, records.findIndex(isEvent)), "and the event of another client's older watch")
  t.notOk(happenedBefore(run, create, callOf(`${core}/secrets`)))
  t.ok([...spansOf(run).values()].some(({ parent, name }) => parent?.sent === create && name.startsWith('txn')))
  t.match(records[callOf(`${core}/configmaps?proto`)].objects, [/^configmaps\/default\/proto-\w{5}$/])
  t.match(records[callOf(`${core}/pods`)].objects, [/^pods\/default\/web-\w{5}$/], "a controller's generated name")
  t.notOk(records[callOf('/api/v1/namespaces/missing')].objects, 'a missing namespace is not taken for the object')
  t.match(text, '"kubectl (system:serviceaccount:default:default)"')
  t.match(text, '"kubectl (unauthenticated)"')
  for (const secret of ['hunter2', btoa('hunter2'), token.slice(0, 20), 'wrong-bearer', 'in-query', 'PRIVATE KEY'])
    t.notOk(text.includes(secret))
  t.match(formatShiviz(run), /^kubectl_\(\S+\) \{/m)
})

t.test('the dashboard records a trace, which opens on Kubernetes events', { skip: withoutChromium, timeout }, async (t) => {
  const { page, problems, screenshot } = await openPage(t)
  await page.setViewportSize({ width: 1366, height: 768 })
  await page.goto((await startDashboard(cluster)).url)
  const click = (name, role = 'button') => page.getByRole(role, { name, exact: true }).click()
  await click('Trace', 'link')
  await click('Record')
  await page.getByText(/Recording: [1-9]/).waitFor()
  // A second reader gets the same records, and so tells when the page has them.
  const { recorded, stop } = await record()
  await click('Raft', 'link')
  const spec = { selector: { matchLabels: { app: 'shop' } }, template: { ...template, metadata: { labels: { app: 'shop' } } } }
  const deployments = '/apis/apps/v1/namespaces/default/deployments'
  await api.request('POST', deployments, { metadata: { name: 'shop' }, spec }, kubectl)
  await until('it is ready', async () => (await api.request('GET', `${deployments}/shop`)).body.status.readyReplicas === 1)
  await until('it is recorded', () => recorded.some(isBinding) && recorded.some(({ method }) => method === 'raft'))
  stop()
  await click('Trace', 'link')
  await page.reload()
  await click('Stop')
  await click('Record')
  await click('Cancel')
  await page.reload()
  t.match(await page.locator('#details').textContent(), /POST \S+\/deployments.*Follow deployments\/default\/shop.*kubectl \(/)
  const lanes = await page.locator('#actors label:has(:checked)').allTextContents()
  t.match(lanes.join(), /kubectl.*apiserver.*scheduler/)
  t.notMatch(lanes.join(), 'store-')
  await page.getByLabel('Search events').fill('POST pods/default/shop')
  t.match(await page.locator('#found').textContent(), /^\d+ of [1-9]/, 'the search finds the text of a row')
  await screenshot('trace')

  const status = page.locator('#status')
  await click('All actors')
  await status.getByText(/ (\d+) of \1 actors .* Raft and heartbeat events folded/).waitFor()
  const shown = async () => Number.parseInt((await status.textContent()).replaceAll(',', ''), 10)
  const folded = await shown()
  await click('Raft')
  await until('the Raft messages are shown', async () => (await shown()) > folded)

  const [download] = await Promise.all([page.waitForEvent('download'), click('Save')])
  t.ok(parseTrace(readFileSync(await download.path(), 'utf8')).records.some(({ actor }) => actor.startsWith('kubectl')))
  t.same(problems, [])
})
