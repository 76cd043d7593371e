/** Run by test-api-runtimes.test.ts. */
import { randomUUID } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import t from 'tap'
import { createCluster, openImageStore } from '../../../src/library/index.js'
import { deployment, service } from '../../support/manifests.js'
import { eventually } from '../../support/network-cluster.js'
import { until } from '../../support/until.js'

const runtime = process.env.RUNTIME
if (runtime === 'oci') await (await openImageStore()).import(process.env.ARCHIVE)
const options = { runtime, nodes: 1, replicas: 1, dataDir: `${tmpdir()}/cluster` }
let cluster = await createCluster(options)
const { client } = cluster
t.teardown(() => cluster.stop())
const test = (name, body) => t.test(name, { timeout: 200_000 }, body)

const marker = randomUUID()
const script = `trap 'exit' TERM; cd $(mktemp -d); echo hello | tee index.html; busybox httpd -f -p $BIND:8080 & wait # ${marker}`
const container = {
  name: 'main',
  image: 'busybox',
  imagePullPolicy: 'IfNotPresent',
  command: ['sh', '-c', script],
  env: [{ name: 'BIND', ...(runtime === 'oci' ? { value: '0.0.0.0' } : { valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }) }],
  ports: [{ name: 'http', containerPort: 8080 }],
  readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 20 },
}

async function serve(name, nodeName) {
  await cluster.apply([
    deployment(name, 1, { nodeName, containers: [container] }),
    service(name, { ports: [{ port: 80, targetPort: 'http' }] }),
  ])
  await cluster.waitFor(`deployment/${name}`, 'Available', { timeoutMs: 90_000 })
}

async function page() {
  await using forward = await client.portForward('service/web', 80)
  return await (await fetch(forward.url)).text()
}

test('only simulated pods can be changed', (t) =>
  t.rejects(cluster.pods.crash('web'), { code: 'NotSimulated', message: `the cluster's runtime is ${runtime}` }))

async function hasContainers() {
  const commands = await Promise.all((await readdir('/proc')).map((pid) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')))
  return commands.some((command) => command.includes(marker))
}

await test('logs, exec and port-forward on an added node', async (t) => {
  await cluster.nodes.add({ name: 'extra' })
  await serve('web', 'extra')
  t.equal(await client.logs('deployment/web'), 'hello\n')
  const result = await client.exec('deployment/web', ['sh', '-c', 'wc -c; echo é >&2; exit 3'], { stdin: 'x'.repeat(300_000) })
  t.same(result, { stdout: '300000\n', stderr: 'é\n', exitCode: 3 })
  await t.rejects(client.exec('deployment/web', ['no-such-program']), { code: 'ExecFailed' })
  await t.rejects(client.logs('deployment/web', { container: 'other' }), { code: 'BadRequest' })
  t.equal(await page(), 'hello\n')
})

await test('stopping a node kills its containers, and start and reset bring them back', async (t) => {
  const serving = await cluster.checkpoint()
  t.ok(await hasContainers())
  await cluster.nodes.stop('extra')
  t.notOk(await hasContainers())
  await cluster.nodes.start('extra')
  await eventually(t, page, /hello/, 'after start')
  await cluster.reset()
  t.notOk(await hasContainers())
  await cluster.reset(serving)
  t.equal(await page(), 'hello\n')
  await cluster.reset()
})

await test('a new node reuses the addresses of a removed one, and reset stops containers', async (t) => {
  await cluster.nodes.add({ name: 'second' })
  const empty = await cluster.checkpoint()
  await Promise.all([serve('web', 'second'), serve('client', 'node-1')])
  const { clusterIP } = (await client.get('service/web')).spec
  if (runtime === 'oci')
    await eventually(
      t,
      async () => (await client.exec('deploy/client', ['timeout', '3', 'wget', '-qO-', clusterIP])).stdout,
      /hello/,
      'across nodes',
    )
  await cluster.reset(empty)
  t.notOk(await hasContainers())
})

await test("a reset holds other writers through a restored pod's probe delay, and brings a finished pod back unchanged", async (t) => {
  const pod = (name, spec) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
  const pods = [
    pod('slow', { containers: [{ ...container, readinessProbe: { ...container.readinessProbe, initialDelaySeconds: 7 } }] }),
    pod('done', { restartPolicy: 'Never', containers: [{ ...container, command: ['true'] }] }),
  ]
  const empty = await cluster.checkpoint()
  await cluster.apply(pods)
  await cluster.waitFor('pod/slow', 'Ready')
  await cluster.waitFor('pod/done', 'Succeeded')
  await cluster.settled()
  const { status } = await client.get('pod/done')
  const checkpoint = await cluster.checkpoint()
  await cluster.delete(pods)
  const reset = cluster.reset(checkpoint)
  await cluster.waitFor('pod/slow', 'exists')
  const late = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'late' } }
  await until('a write is accepted', () => client.create(late))
  t.ok((await client.get('pod/slow')).status.containerStatuses[0].ready, 'only when the pod is Ready')
  await reset
  t.same((await client.get('pod/done')).status, status)
  await cluster.reset(empty)
})

await test('what is written while a restored pod waits for another writer does not survive', async (t) => {
  // The pod serves only after a connection to port 8081, which this test makes once it has been able to write.
  const command = ['sh', '-c', `busybox nc -l -p 8081 </dev/null; ${script}`]
  const app = [
    deployment('web', 1, { containers: [{ ...container, command }] }),
    service('web', { ports: [{ port: 80, targetPort: 'http' }] }),
  ]
  const podOfApp = async () => (await client.list('pods')).find(({ metadata }) => !metadata.deletionTimestamp)
  const unblock = () =>
    until('the pod is Ready', async () => {
      const { metadata, status } = await podOfApp()
      await using forward = await client.portForward(`pod/${metadata.name}`, 8081)
      await fetch(forward.url, { signal: AbortSignal.timeout(1000) }).catch(() => {})
      return status.containerStatuses[0].ready
    })
  const empty = await cluster.checkpoint()
  await cluster.apply(app)
  await unblock()
  await cluster.waitFor('deployment/web', 'Available')
  await cluster.settled()
  const { status } = await client.get('deployment/web')
  const checkpoint = await cluster.checkpoint()
  await cluster.delete(app)
  await until('the pod is gone', async () => (await client.list('pods')).length === 0)

  const reset = cluster.reset(checkpoint, { timeoutMs: 90_000 })
  await cluster.waitFor('deployment/web', 'exists')
  await until('a write is accepted', () => client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'late' } }))
  await client.patch('endpoints/web', { metadata: { annotations: { late: 'true' } } })
  await unblock()
  const started = await podOfApp()
  await reset
  await t.rejects(client.get('configmap/late'), { code: 'NotFound' })
  t.notOk((await client.get('endpoints/web')).metadata.annotations?.late)
  t.same((await client.get('deployment/web')).status, status)
  t.equal(await page(), 'hello\n')
  await cluster.reset(checkpoint)
  t.same((await podOfApp()).status.containerStatuses, started.status.containerStatuses, 'the pod has started only once')
  await cluster.reset(empty)
})

await test('advancing the clock ends a crash loop back-off', async (t) => {
  const containers = [{ ...container, command: ['sh', '-c', 'echo broken; exit 1'] }]
  await cluster.clock.advance('1h')
  const createdAt = Number(await cluster.clock.now())
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'crash' }, spec: { containers } })
  // The third back-off alone is longer than the timeout of waitFor().
  for (let restarts = 1; restarts <= 4; restarts++) {
    if (restarts > 1) await cluster.clock.advance('1m')
    await cluster.waitFor(
      'pod/crash',
      ({
        status: {
          containerStatuses: [one],
        },
      }) => one.restartCount >= restarts && !one.state.running,
    )
  }
  t.match(await cluster.diagnostics(), 'crash/main: broken')
  const [{ restartCount, lastState }] = (await client.get('pod/crash')).status.containerStatuses
  t.equal(restartCount, 4, 'a back-off that begins after an advance is not skipped')
  t.ok(Date.parse(lastState.terminated.finishedAt) > createdAt - 1_000, "exits have the cluster's time, which Job back-offs count from")
  t.equal(await client.logs('pod/crash', { sinceSeconds: 600 }), 'broken\n', 'sinceSeconds finds a line that was just written')
})

await test('an added node returns with the data directory', async (t) => {
  await cluster.stop()
  cluster = await createCluster(options)
  t.match(await cluster.actors().then((actors) => actors.find(({ name }) => name === 'kubelet-second')), { state: 'running' })
})
