/** A joined node's directory and the collected logs of commit 3b4467b open whole. Both need the addresses that they were written with. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { joinCluster, leaveCluster } from '../../src/library/join.js'
import { startCluster, until } from '../support/cluster.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { lastingPart, unpack } from './unpack.js'

await enterOwnNetwork()
t.setTimeout(290_000)
const options = { runtime: 'process', nodes: 1, replicas: 1 }

t.test('a joined node restarts without a token or options', { timeout: 280_000 }, async (t) => {
  const { dir, json } = unpack('3b4467b-join')
  const [oldNode, oldPod] = json('objects.json')
  const { client } = await startCluster(t, { ...options, dataDir: join(dir, 'data'), port: 6443 })
  const dataDir = join(dir, 'node')
  const node = await joinCluster({ dataDir, timeoutMs: 120_000 })
  t.teardown(node.stop)
  t.same([node.name, node.podCidr, node.nodeIp], ['worker', oldNode.spec.podCIDR, oldPod.status.hostIP])
  t.has(await client.get(oldNode), {
    metadata: { uid: oldNode.metadata.uid, labels: { disk: 'ssd' } },
    status: { capacity: { pods: '17' } },
  })

  await until('the pod restarts', async () => (await client.get(oldPod)).status.containerStatuses[0].restartCount === 1)
  t.has(lastingPart(await client.get(oldPod)), lastingPart(oldPod))
  t.equal(await until('its output', async () => (await client.logs(oldPod)) || undefined), 'run 2\n', 'it counts its runs in an emptyDir')
  t.equal(await client.logs(oldPod, { previous: true }), 'run 1\n')

  await node.stop()
  t.same(node.crashes(), [])
  t.equal(await leaveCluster({ dataDir }), 'worker')
  t.notOk(existsSync(dataDir), 'leaving recognizes every file')
})

t.test('collected logs are kept, and not collected twice', { timeout: 280_000 }, async (t) => {
  const { dir, json } = unpack('3b4467b-logs')
  const records = json('records.json')
  const { client, logs } = await startCluster(t, { ...options, dataDir: join(dir, 'data'), addons: ['logs'] })
  const spec = { restartPolicy: 'Never', containers: [{ name: 'main', image: 'busybox', command: ['echo', 'new'] }] }
  await client.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'new' }, spec })
  await until('a new line is collected', async () => (await logs.search({ pod: 'new' })).records.length > 0)
  t.strictSame(await logs.search({ until: records.at(-1).at }), { records, truncated: false })
  const found = await logs.search({ selector: 'app=deleted', text: 'größe' })
  t.same(
    found.records.map(({ message }) => message),
    ['größe "deleted"'],
  )
})
