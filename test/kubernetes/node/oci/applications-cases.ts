/** Run by applications.test.ts, once for each kind of user. */
import { existsSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../../../src/library/index.js'
import { apiOf, until } from '../../../support/cluster.js'
import { run } from '../../../support/kubectl.js'
import { startRegistry } from '../../../support/registry.js'
import { familyOf, survivors } from '../../../support/troupe.js'
import { networkState, writeStdoutSynchronously } from './network-state.js'

writeStdoutSynchronously()

function application(kind, name, port, container, { pod = {}, workload = {}, service = {} } = {}) {
  const labels = { app: name }
  const containers = [{ name, readinessProbe: { tcpSocket: { port }, periodSeconds: 1, timeoutSeconds: 20 }, ...container }]
  const template = { metadata: { labels }, spec: { containers, ...pod } }
  return [
    { apiVersion: 'apps/v1', kind, metadata: { name }, spec: { selector: { matchLabels: labels }, template, ...workload } },
    { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { selector: labels, ports: [{ port }], ...service } },
  ]
}

const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } }
const items = [
  {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'site' },
    data: { 'site.conf': 'server { listen 80; return 200 "configured\\n"; }' },
  },
  ...application(
    'Deployment',
    'web',
    80,
    { image: 'nginx', volumeMounts: [{ name: 'site', mountPath: '/etc/nginx/conf.d' }] },
    {
      pod: { volumes: [{ name: 'site', configMap: { name: 'site' } }] },
      service: { type: 'NodePort', ports: [{ port: 80, nodePort: 30_080 }] },
    },
  ),
  ...['redis-a', 'redis-b'].flatMap((name) => application('Deployment', name, 6379, { image: 'redis:7' })),
  ...application(
    'StatefulSet',
    'db',
    5432,
    {
      image: 'postgres:15',
      env: [{ name: 'POSTGRES_PASSWORD', value: 'secret' }],
      volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }],
    },
    { workload: { serviceName: 'db', volumeClaimTemplates: [claim] } },
  ),
]

// Reuse the archives that the parent has built.
symlinkSync(process.env.ARCHIVES, join(tmpdir(), `troupe-test-images-${process.getuid()}`))
const registry = await startRegistry({ images: ['nginx', 'redis', 'postgres'] })
Object.assign(process.env, registry.env)
const logs = []
const options = { nodes: 2, dataDir: join(tmpdir(), 'cluster'), onLog: (record) => logs.push(record) }
let cluster = await createCluster({ ...options, runtime: 'oci,process' })
const api = apiOf(cluster.kubeconfig)
t.teardown(async () => {
  api.close()
  await cluster.stop()
  await registry.stop()
})

async function kubectl(args, input?) {
  const { code, stdout, stderr } = await run(args, { kubeconfig: cluster.kubeconfigPath, input })
  if (code !== 0) throw new Error(stderr)
  return stdout.trim()
}
const list = async (resource) => (await api.request('GET', `/api/v1/${resource}`)).body.items
const containers = async () => (await list('namespaces/default/pods')).flatMap((pod) => pod.status.containerStatuses)

/** Retries the script until it succeeds. If it never does, the error's `state`, which tap prints, describes the attempts and the network. */
async function inPod(script) {
  const failures = new Map()
  const attempt = () =>
    kubectl(['exec', 'db-0', '--', 'sh', '-ec', script]).catch((error) => {
      const { count = 0, first = Date.now() } = failures.get(error.message) ?? {}
      failures.set(error.message, { count: count + 1, first, last: Date.now() })
      throw error
    })
  // Empty output is a result too.
  const { output } = await until(script, async () => ({ output: await attempt() })).catch(async (error) => {
    const network = await networkState({ cluster, api, pod: 'db-0', service: 'redis-a', logs })
    throw Object.assign(error, { state: `== Attempts\n${JSON.stringify([...failures])}\n${network}` })
  })
  return output
}
const sql = (query) => `psql -qAt postgres://postgres:secret@db -c '${query}'`
const redis = (name, command) => `printf '${command}\\r\\nQUIT\\r\\n' | nc ${name} 6379 | grep -o 'value-.'`
const readAll = () => inPod(['wget -qO- web', redis('redis-a', 'GET k'), redis('redis-b', 'GET k'), sql('table t')].join('\n'))
const expected = 'configured\nvalue-a\nvalue-b\n42'
const fromHost = async () => (await fetch('http://127.0.0.1:30080', { headers: { connection: 'close' } })).text()
const allReady = () =>
  until('all pods are ready', async () => {
    const all = await containers()
    if (all.filter(({ ready }) => ready).length < 4) throw new Error(JSON.stringify(all.map(({ state, lastState }) => [state, lastState])))
    return all.map(({ containerID, restartCount }) => [containerID, restartCount])
  })

t.test('the applications run behind Services', { bail: true }, async (t) => {
  t.equal(cluster.runtime.name, 'oci')
  await kubectl(['create', '--validate=false', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await allReady()
  for (const name of ['a', 'b']) await inPod(redis(`redis-${name}`, `SET k value-${name}\\r\\nGET k`))
  await inPod(sql('create table if not exists t as select 42'))
  t.equal(await readAll(), expected)
  t.equal(await until('the NodePort responds', fromHost), 'configured\n')
  t.match(await kubectl(['logs', 'deployment/web']), /"GET \/ HTTP\/1.1" 200/)
})

t.test('data and traffic survive a kill of each actor', async (t) => {
  const before = await allReady()
  for (const { name, role } of await cluster.actors()) {
    await cluster.kill(name)
    t.equal(await fromHost(), 'configured\n', `traffic right after the kill of ${name}`)
    await until(`${name} is back`, async () => (await cluster.actors()).find((actor) => actor.name === name).state === 'running')
    if (role !== 'controller') t.equal(await readAll(), expected, `data after the kill of ${name}`)
  }
  t.equal(await readAll(), expected)
  t.same(await allReady(), before, 'no container was restarted')
})

t.test('an updated Secret stays readable through fsGroup', async (t) => {
  const secret = (key) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'rotated' }, stringData: { key } })
  const command = ['sh', '-c', 'until grep -q new /s/dir/key; do sleep 0.2; done; stat -Lc "%g %a" /s/dir/key']
  const spec = {
    restartPolicy: 'Never',
    securityContext: { runAsUser: 5, runAsGroup: 5, fsGroup: 2000 },
    containers: [{ name: 'main', image: 'redis:7', command, volumeMounts: [{ name: 's', mountPath: '/s' }] }],
    volumes: [{ name: 's', secret: { secretName: 'rotated', items: [{ key: 'key', path: 'dir/key', mode: 0o400 }] } }],
  }
  const request = (method, path, body?) => api.request(method, `/api/v1/namespaces/default/${path}`, body)
  await request('POST', 'secrets', secret('old'))
  await request('POST', 'pods', { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'reader' }, spec })
  await until('it runs', async () => (await request('GET', 'pods/reader')).body.status.phase === 'Running')
  await request('PUT', 'secrets/rotated', secret('new'))
  t.equal(await until('it logs', async () => (await request('GET', 'pods/reader/log')).text || false), '2000 440\n')
})

t.test('a stopped cluster leaves no container, and restarts with its runtime and its claim', async (t) => {
  const running = familyOf(process.pid).filter(({ command }) => /^(nginx|postgres|\/pause)|redis-server/.test(command))
  t.ok(running.length >= 8)
  await cluster.stop()
  t.same(survivors(running), [])
  cluster = await createCluster(options)
  t.equal(cluster.runtime.name, 'oci')
  t.equal(await inPod(sql('table t')), '42')
})

t.test("deleting the claim removes the database user's files", async (t) => {
  const [{ spec }] = await list('persistentvolumes')
  const { path } = spec.hostPath ?? spec.local
  t.ok(existsSync(path))
  await kubectl(['delete', '--wait=false', 'statefulset/db', 'pvc/data-db-0'])
  await until('the volume is deleted', async () => (await list('persistentvolumes')).length === 0)
  t.notOk(existsSync(path))
})
