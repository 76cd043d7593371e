/** The installation of an application before a chaos run. */
import t from 'tap'
import { deploy } from '../../../src/finders/chaos/deploy.js'
import { startCluster } from '../../support/cluster.js'

t.setTimeout(600_000)

t.test('a custom resource that is not Ready is awaited, although it has no pods yet', async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', replicas: 1, nodes: 0 })
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  await cluster.apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'databases.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Database', plural: 'databases' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  const database = (name, status) => ({
    apiVersion: 'example.com/v1',
    kind: 'Database',
    metadata: { name },
    status: { conditions: [{ type: 'Ready', status }] },
  })
  const warnings = await Promise.all(
    [database('slow', 'False'), database('done', 'True')].map((one) => deploy(cluster, [one], { timeoutMs: 10_000 })),
  )
  t.strictSame(warnings, ['Warning: the run starts although Database slow is not Ready', undefined])
  const spec = { containers: [{ name: 'db', image: 'troupe-missing-image' }] }
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'of-the-operator' }, spec })
  await t.rejects(deploy(cluster, [database('broken', 'True')], { timeoutMs: 3_000 }), { code: 'WaitTimeout', message: /of-the-operator/ })
})

t.test('Jobs and pods that set an application up', { timeout: 400_000 }, async (t) => {
  const cluster = await startCluster(t, { runtime: 'process', replicas: 1, nodes: 1 })
  const spec = (script, restartPolicy = 'Never') => ({
    restartPolicy,
    terminationGracePeriodSeconds: 1,
    containers: [
      { name: 'c', image: 'troupe.local/shell', command: ['sh', '-c', script], readinessProbe: { exec: { command: ['false'] } } },
    ],
  })
  const pod = (name, ...args) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: spec(...args) })
  const job = (name, script, more = {}, annotations = {}) => ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, annotations },
    spec: { backoffLimit: 0, template: { metadata: { labels: { app: name } }, spec: spec(script) }, ...more },
  })
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' }, stringData: { password: 'hunter2-hunter2' } }
  const plan = { probes: [], steps: [{ fault: { selector: { labelSelectors: { app: 'target' } } } }] }
  const lasting = [
    job('target', 'sleep 999'),
    job('load', 'sleep 999', {}, { 'troupe.dev/wait': 'false' }),
    job('later', 'true', { suspend: true }),
  ]
  await deploy(
    cluster,
    [secret, pod('done', 'true'), job('slow', 'sleep 4'), job('brief', 'true', { ttlSecondsAfterFinished: 0 }), ...lasting],
    { plan, timeoutMs: 60_000 },
  )
  t.equal((await cluster.client.get('job/slow')).status.succeeded, 1)

  const failing = 'echo cannot use hunter2-hunter2; exit 3'
  const error = await deploy(cluster, [job('broken', failing)], {}).catch((error) => error)
  t.match(error, { code: 'StartFailed', message: /Job default\/broken failed.*exit code 3\n +cannot use <secret>/s })
  t.match(JSON.stringify(error.details.diagnostics.logs), 'cannot use <secret>')
  await t.rejects(deploy(cluster, [job('vanishes', failing, { ttlSecondsAfterFinished: 0 })], {}), { code: 'StartFailed' })

  const seed = pod('seed', 'sleep 3; exit 1')
  seed.spec.containers[0].readinessProbe = undefined
  await t.rejects(deploy(cluster, [seed, job('beside', 'sleep 30')], {}), { message: /pod seed failed/ }, 'a pod that was ready at first')

  await cluster.reset()
  const refused = job('refused', 'true', { template: { spec: { ...spec('true'), serviceAccountName: 'absent' } } })
  const notices = []
  const stuck = deploy(cluster, [refused, pod('loop', 'echo no settings; exit 1', 'Always')], {
    timeoutMs: 3_600_000,
    onNotice: (text) => notices.push(text),
  })
  await t.rejects(stuck, { code: 'WaitTimeout', message: /"absent" not found.*no settings/s }, 'it gives up before its timeout')
  for (const line of ['"absent" not found', 'no settings']) t.match(notices.join(), line)
})
