/** Certificates that live for seconds. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { expiryOf } from '../../../src/cluster/join/certificates.js'
import { joinCluster } from '../../../src/library/join.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.setTimeout(200_000)
const dataDir = mkdtempSync(join(tmpdir(), 'join-'))
t.teardown(() => rmSync(dataDir, { recursive: true }))
const cluster = await startCluster(t, {
  nodes: 0,
  runtime: 'sim',
  replicas: 1,
  // A renewal may begin with only a tenth of this left, and must finish before the certificate expires.
  kubeControllerManager: { 'cluster-signing-duration': '40s' },
})
const { server, token, caCertHash } = await cluster.tokens.create()
const renewals = []
const files = ['kubelet.conf', 'kubelet-server.pem'].map((name) => join(dataDir, name))
const node = await joinCluster({
  server,
  token,
  caCertHash,
  dataDir,
  nodeName: 'n',
  runtime: 'sim',
  onLog: ({ message }) => renewals.push(message),
})
t.teardown(node.stop)
await until('the first renewals', () => ['client', 'server'].every((usage) => renewals.includes(`Renewed the ${usage} certificate`)))
const old = files.map((file) => readFileSync(file, 'utf8'))
const expiry = Math.max(expiryOf(atob(JSON.parse(old[0]).users[0].user['client-certificate-data'])), expiryOf(old[1]))

await t.test('a node outlives its certificates without restarting an actor', async (t) => {
  await until('expiry', () => Date.now() > expiry + 1_000)
  // New connections, so that certificates are verified again.
  await cluster.restart('apiserver')
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { nodeName: 'n', containers: [{ name: 'c', image: 'busybox' }] },
  })
  await cluster.waitFor('pod/p', 'Ready')
  const api = apiOf(cluster.kubeconfig)
  t.teardown(api.close)
  t.match(await api.request('GET', '/api/v1/nodes/n/proxy/healthz'), { status: 200, text: 'ok' })
  t.match((await node.actors())[0], { name: 'kubelet-n', restarts: 0 })
})

await t.test('a node that was off for too long needs a token, and keeps its Node', async (t) => {
  await node.stop()
  for (const [i, file] of files.entries()) writeFileSync(file, old[i])
  await t.rejects(joinCluster({ dataDir }), { code: 'CertificateExpired', message: /new token/ })
  const again = await joinCluster({ dataDir, token, caCertHash })
  await again.stop()
  t.match(again, { name: 'n', podCidr: node.podCidr })
})
