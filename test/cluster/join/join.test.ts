/** Tokens, joins and their refusals, with simulated nodes on loopback. */
import 'reflect-metadata'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { createServer } from 'node:https'
import { createServer as createTcpServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SubjectAlternativeNameExtension } from '@peculiar/x509'
import t from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { createCluster } from '../../../src/library/index.js'
import { joinCluster, leaveCluster } from '../../../src/library/join.js'
import { createRequest } from '../../support/certificate-request.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.setTimeout(200_000)
const root = mkdtempSync(join(tmpdir(), 'join-'))
t.teardown(() => rmSync(root, { recursive: true }))
const cluster = await startCluster(t, { advertiseAddress: '127.0.0.1', replicas: 1, dataDir: join(root, 'plane') })
const { client, tokens } = cluster
const { server, token, caCertHash } = await tokens.create()
const good = { server, token, caCertHash, runtime: 'sim' }
const first = await joinCluster({ ...good, nodeName: 'first', dataDir: join(root, 'first'), kubelet: { 'node-labels': 'disk=ssd' } })
t.teardown(first.stop)
const asNode = apiOf(readFileSync(first.kubeconfigPath, 'utf8'))
t.teardown(asNode.close)
const nodeNames = async () => (await client.list('nodes')).map(({ metadata }) => metadata.name)

async function refuses(t, changes, code, message) {
  const dataDir = mkdtempSync(join(root, 'refused-'))
  await t.rejects(
    joinCluster({ ...good, nodeName: 'refused', dataDir, ...changes }).then((node) => node.stop()),
    { code, message },
    String(message),
  )
  t.same([await nodeNames(), readdirSync(dataDir).filter((name) => name !== 'version')], [['first'], []], 'nothing is left')
}

async function fakeServer(t, handle) {
  const pki = await createPki({ clusterName: 'fake', dnsNames: [], ipAddresses: ['127.0.0.1'] })
  const fake = createServer({ cert: pki.serverCertificate, key: pki.serverKey }, handle).listen(0, '127.0.0.1')
  t.teardown(() => fake.close())
  await once(fake, 'listening')
  return `https://127.0.0.1:${fake.address().port}`
}

await t.test('a node gets a pod range, and stores private credentials but no token', async (t) => {
  t.match(await client.get('node/first'), { metadata: { labels: { disk: 'ssd' } }, spec: { podCIDR: '10.244.255.0/24' } })
  t.equal(first.nodeIp, '127.0.0.1')
  for (const name of ['kubelet.conf', 'kubelet-server.pem', 'state.json']) {
    t.equal(statSync(join(first.dataDir, name)).mode & 0o077, 0)
    t.notMatch(readFileSync(join(first.dataDir, name), 'utf8'), token.split('.')[1])
  }
})

await t.test('expired, deleted and mistyped tokens', async (t) => {
  const short = await tokens.create({ ttlMs: 1_000 })
  const endless = await tokens.create({ ttlMs: 0, description: 'für rack 7' })
  t.strictSame(
    (await tokens.list()).find(({ id }) => id === endless.id),
    { id: endless.id, description: 'für rack 7' },
  )
  await tokens.delete(endless.token)
  await t.rejects(tokens.delete(endless.id), { code: 'NotFound' })
  await t.rejects(tokens.delete('../x'), { code: 'InvalidOption' })
  await t.rejects(tokens.create({ ttlMs: -1 }), { code: 'InvalidOption' })
  await until('expiry', () => Date.now() > Date.parse(short.expires))
  for (const { token } of [short, endless]) await refuses(t, { token }, 'InvalidToken', /has expired, or does not exist/)
  await refuses(t, { token: token.replace(/\..*/, '.0000000000000000') }, 'InvalidToken', /wrong secret/)
})

await t.test('other bad input', async (t) => {
  await refuses(t, { caCertHash: `sha256:${'0'.repeat(64)}` }, 'CaMismatch', /CA does not have the hash/)
  await refuses(t, { nodeName: 'first' }, 'NodeNameInUse', /"first" is in use/)
  await refuses(
    t,
    { runtime: 'cri', containerRuntimeEndpoint: `unix://${root}/none.sock` },
    'RuntimeUnavailable',
    /none.sock.*does not exist/,
  )
  await refuses(t, { runtime: 'process' }, 'JoinRefused', /loopback addresses/)
  await refuses(t, { kubeletPort: Number(new URL(server).port) }, 'ListenFailed', /port is in use/)
  await refuses(t, { dataDir: first.dataDir }, 'DataDirInUse', /is using it/)
  await refuses(t, { signal: AbortSignal.abort() }, 'Aborted', /aborted/)
  const invalid = {
    runtime: 'oci',
    caCertHash: undefined,
    token: 'abc',
    nodeName: 'A_b',
    server: server.replace('https', 'http'),
    podNetwork: 'external',
  }
  for (const [option, value] of Object.entries(invalid)) await refuses(t, { [option]: value }, 'InvalidOption', new RegExp(`: ${option} `))
  await refuses(t, { nodename: 'x' }, 'InvalidOption', /unknown option "nodename"; did you mean "nodeName"/)
})

await t.test('a server with a wrong clock, another certificate or no API', async (t) => {
  const info = JSON.stringify(await client.get('configmap/cluster-info', { namespace: 'kube-public' }))
  const credentials = new Set()
  let respond = (_response) => {}
  const server = await fakeServer(t, ({ headers }, response) => {
    credentials.add(headers.authorization)
    respond(response)
  })
  const dated = (offsetMs) => (response) => response.setHeader('date', new Date(Date.now() + offsetMs).toUTCString()).end(info)
  for (const [handler, code, message, timeoutMs] of [
    [dated(650_000), 'ClockSkew', /clock is 6\d\d s behind/],
    [dated(-650_000), 'ClockSkew', /clock is 6\d\d s ahead/],
    [dated(0), 'ServerUnreachable', /certificate/],
    [(response) => response.end('<html>'), 'JoinRefused', /not a Kubernetes cluster-info/],
    [(response) => response.end(Buffer.alloc(3e6)), 'JoinRefused', /larger than 2 MiB/],
    [() => {}, 'DeadlineExceeded', /waiting for https/, 300],
  ]) {
    respond = handler
    await refuses(t, { server, timeoutMs }, code, message)
  }
  t.same([...credentials], [undefined], 'the token was never sent')
})

await t.test('a node without a proxy runs only its kubelet', async (t) => {
  const node = await joinCluster({ ...good, nodeName: 'bare', disable: ['proxy'] })
  t.teardown(node.stop)
  t.same(
    (await node.actors()).map(({ name }) => name),
    ['kubelet-bare'],
  )
})

await t.test('of two joins with one name, one succeeds', async (t) => {
  const results = await Promise.allSettled([1, 2].map(() => joinCluster({ ...good, nodeName: 'second' })))
  await Promise.all(results.map(({ value }) => value?.stop()))
  t.same(results.map(({ reason }) => reason?.code).sort(), ['NodeNameInUse', undefined])
})

await t.test("a node reads the Secrets of its own pods, and no other node's", async (t) => {
  for (const name of ['first', 'second']) {
    const spec = { nodeName: name, containers: [{ name, image: 'busybox', envFrom: [{ secretRef: { name } }] }] }
    await cluster.apply([
      { apiVersion: 'v1', kind: 'Secret', metadata: { name } },
      { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec },
    ])
  }
  await cluster.waitFor('pod/first', 'Ready')
  const status = async (path) => (await asNode.request('GET', `/api/v1/namespaces/${path}`)).status
  t.equal(await status('default/secrets/first'), 200)
  for (const path of ['default/secrets/second', 'default/secrets', 'kube-system/secrets']) t.equal(await status(path), 403, path)
})

await t.test("only the node's own reserved name is approved for a serving certificate", async (t) => {
  const dns = (node) => ({ type: 'dns', value: `${node}.kubelet.invalid` })
  const cases = {
    address: ['first', [dns('first'), { type: 'ip', value: '127.0.0.1' }]],
    'other-name': ['first', [dns('second')]],
    own: ['first', [dns('first')]],
  }
  for (const [name, [node, names]] of Object.entries(cases)) {
    const { request } = await createRequest(`CN=system:node:${node}, O=system:nodes`, [new SubjectAlternativeNameExtension(names)])
    const spec = { request, signerName: 'kubernetes.io/kubelet-serving', usages: ['digital signature', 'server auth'] }
    await asNode.request('POST', '/apis/certificates.k8s.io/v1/certificatesigningrequests', { metadata: { name }, spec })
  }
  await cluster.waitFor('csr/own', ({ status }) => status?.certificate)
  for (const name of ['address', 'other-name']) t.notOk((await client.get(`csr/${name}`)).status?.conditions, name)
})

await t.test('a reset keeps joined nodes and their permissions, and brings back none that left', async (t) => {
  const checkpoint = await cluster.checkpoint()
  const before = await client.get('node/first')
  await client.delete('node/second')
  await client.patch('node/first', { spec: { unschedulable: true } })
  await cluster.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'made-up' } })
  for (const to of [checkpoint, undefined]) {
    await cluster.reset(to)
    t.same(await nodeNames(), ['bare', 'first'])
    const { metadata, spec } = await client.get('node/first')
    t.same([metadata.uid, spec], [before.metadata.uid, before.spec])
  }
  t.same([await client.list('pods'), await tokens.list()], [[], []])
  for (const path of ['/api/v1/namespaces/kube-system/configmaps/troupe-config', '/apis/discovery.k8s.io/v1/endpointslices'])
    t.equal((await asNode.request('GET', path)).status, 200, path)
})

await t.test("a running node neither re-creates its deleted Node nor takes over its successor's", async (t) => {
  const options = { ...good, token: (await tokens.create()).token, nodeName: 'reused' }
  const old = await joinCluster(options)
  t.teardown(old.stop)
  const reported = async () => (await old.actors()).flatMap(({ problems = [] }) => problems).join()
  const problem = (pattern) => until(String(pattern), async () => pattern.test(await reported()), 40_000)
  await client.delete('node/reused')
  await problem(/was deleted/)
  t.notOk((await nodeNames()).includes('reused'))
  await (await joinCluster(options)).stop()
  const { labels } = (await client.get('node/reused')).metadata
  await problem(/belongs to another host/)
  t.same((await client.get('node/reused')).metadata.labels, labels)
})

await t.test('a server that is down is tried once per start, since each try can take a connection timeout', async (t) => {
  let tries = 0
  const down = createTcpServer((socket) => {
    tries++
    socket.destroy()
  })
  await once(down.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => down.close())
  const dataDir = join(root, 'patient')
  const servers = [`https://127.0.0.1:${down.address().port}`, server]
  const firstJoin = { ...good, token: (await tokens.create()).token, nodeName: 'patient', server: servers }
  for (const options of [firstJoin, {}]) {
    tries = 0
    // Counted until the bootstrap ends: later, a slow health check may probe the other servers too.
    let triesAtBootstrap = 0
    const onLog = ({ message }) => message.includes('the serving certificate') && (triesAtBootstrap = tries)
    await using _node = await joinCluster({ ...options, dataDir, onLog })
    t.equal(triesAtBootstrap, 1)
  }
  await client.delete('node/patient')
})

await t.test('a node restarts from its data directory, and waits for its control plane', async (t) => {
  const { dataDir } = first
  const { uid } = (await client.get('node/first')).metadata
  await first.stop()
  await cluster.stop()
  await t.rejects(joinCluster({ dataDir, nodeName: 'renamed' }), { message: /nodeName cannot change from "first"/ })
  await t.rejects(joinCluster({ dataDir, caCertHash: `sha256:${'0'.repeat(64)}` }), { code: 'CaMismatch' })
  await t.rejects(createCluster({ dataDir }), { message: /belongs to a node/ })
  await t.rejects(createCluster({ dataDir: cluster.dataDir }), { message: /Start it with --advertise-address/ })
  await t.rejects(leaveCluster({ dataDir: cluster.dataDir }), { message: /belongs to a control plane/ })
  const [node, again] = await Promise.all([
    joinCluster({ dataDir, timeoutMs: 60_000 }),
    startCluster(t, { advertiseAddress: '127.0.0.1', replicas: 1, dataDir: cluster.dataDir }),
  ])
  await node.stop()
  t.equal((await again.client.get('node/first')).metadata.uid, uid)
  t.equal(await leaveCluster({ dataDir }), 'first')
})

await t.test('control-plane options that cannot span hosts', async (t) => {
  await t.rejects(createCluster({ advertiseAddress: '127.0.0.1', nodes: 1 }), { code: 'InvalidOption', message: /troupe join/ })
  await t.rejects(createCluster({ advertiseAddress: '0.0.0.0' }), { message: /must be an IPv4 address/ })
  await t.rejects(createCluster({ advertiseAddress: '192.0.2.1', host: '127.0.0.1' }), { message: /listen only on/ })
  await t.rejects(createCluster({ advertiseAddress: '10.244.3.3' }), { message: /overlaps the pod range/ })
})
