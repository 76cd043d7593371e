/** The error of a failed wait and the report of a failed test begin with the causes that `why` finds, and state each cause once. */
import t from 'tap'
import { failureReport } from '../../../src/cluster/threads/handle/failure-report.js'
import { gistOf } from '../../../src/faults/verdicts/diagnostics/repeats.js'
import { startCluster } from '../../support/cluster.js'

t.setTimeout(300_000)
const cluster = await startCluster(t, { nodes: 1, runtime: 'sim' })
const deployment = (name, replicas, container, namespace = 'default') => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name, tier: 'all' } }, spec: { containers: [{ name: 'app', image: 'app', ...container }] } },
  },
})
const reads = (name) => ({ envFrom: [{ configMapRef: { name } }] })
const errorOf = (...[ref, condition, options]) =>
  cluster.waitFor(ref, condition, { ...options, timeoutMs: 1_000 }).then(
    () => t.fail('the wait ended'),
    (error) => error,
  )
const countOf = (text, part) => text.split(part).length - 1
const notFound = /configmap \\?"settings\\?" not found/

await cluster.apply([
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } },
  deployment('web', 21, reads('settings')),
  deployment('worker', 2, reads('settings')),
  deployment('zeta', 6, { resources: { requests: { cpu: '500' } } }),
  deployment('web', 1, reads('settings'), 'other'),
  deployment('fine', 1, {}),
])
const hasReason = ({ status }) => status.containerStatuses?.[0].state.waiting?.reason === 'CreateContainerConfigError'
await cluster.waitFor('pods', (pods) => pods.filter(hasReason).length === 23, { labelSelector: 'tier=all', timeoutMs: 120_000 })
await cluster.waitFor('pods', (pods) => pods.some(hasReason), { labelSelector: 'tier=all', namespace: 'other' })
await cluster.waitFor('pods', 'PodScheduled=False', { labelSelector: 'app=zeta' })
await cluster.waitFor('deployment/fine', 'Available')

t.test('a cause that 21 pods share is stated once, at the start', async (t) => {
  const { code, message, details } = await errorOf('deployment/web', 'Available')
  t.equal(code, 'WaitTimeout')
  t.equal(details.object.metadata.name, 'web')
  t.match(message, /^Cannot wait for deployment\/web .*\nStuck:\n {2}Deployment web /)
  t.equal(countOf(message, /ConfigMap settings\b/), 1, message)
  t.ok(countOf(message, notFound) <= 1, 'the message of the kubelet is not repeated')
  t.match(message, /^Pods:\n {2}default\/web-\S+ and 20 more Pending.*\nRecent events:/m)
})

t.test('a wait for several objects shows each different cause', async (t) => {
  const { message } = await errorOf('pods', 'Ready', { labelSelector: 'tier=all' })
  t.equal(countOf(message, /ConfigMap settings\b/), 1, message)
  t.equal(countOf(message, 'Insufficient cpu'), 1, 'the cause of the last pods is not lost')
  t.match(message, /The same cause as for Pod default\/web-\S+: Pod default\/worker-/)
})

t.test('the diagnostics have every cause once, and keep those of two namespaces apart', async (t) => {
  const text = await cluster.diagnostics()
  t.match(text, /^Stuck in the namespace default:\n.*^Stuck in the namespace other:\n {2}Deployment web /ms)
  t.equal(countOf(text, /ConfigMap settings\b/), 2, text)
  t.equal(countOf(text, 'Insufficient cpu'), 1)
  t.match(text, /^The same cause as for Deployment default\/web: Deployment default\/worker$/m)
  t.notMatch(text, 'Deployment fine')
})

t.test('messages that differ in an image or an amount are different causes, even if the image is named like the pod', async (t) => {
  const message = (name) => `cannot pull the image "example.com/${name}:1"`
  t.not(gistOf(message('api'), 'api'), gistOf(message('web'), 'web'))
  t.not(gistOf('the pod requests 500m'), gistOf('the pod requests 900m'))
  t.equal(gistOf('back-off 10s restarting pod=db-0_shop', 'db-0'), gistOf('back-off 1m20s restarting pod=db-1_shop', 'db-1'))
})

t.test("a failed test's report does not repeat the causes that its error has", async (t) => {
  const error = await errorOf('deployment/zeta', 'Available')
  const report = await failureReport(cluster, [new Error('wrapped', { cause: error })])
  t.equal(countOf(error.message + report, 'Insufficient cpu'), 1, report)
  t.match(report, /when the test failed:\nStuck in the namespace default:\n.*ConfigMap settings/s)
  t.match(await failureReport(cluster, [undefined]), 'Insufficient cpu')
})
