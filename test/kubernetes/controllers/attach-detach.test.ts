/** The attach-detach controller with real kubelets. The test acts as the attacher. */
import { createHash } from 'node:crypto'
import t from 'tap'
import { createCluster } from '../../../src/library/index.js'
import { eventOf } from '../../support/events.js'

const driver = 'disk.cloud.troupe.dev'
let cluster = await createCluster({ nodes: 2, runtime: 'sim' })
t.teardown(() => cluster.stop())
let { client } = cluster

const attachment = (volume, node) => `volumeattachment/csi-${createHash('sha256').update(`${volume}${driver}${node}`).digest('hex')}`
const attachedNodes = async (volume) =>
  (await client.list('volumeattachments'))
    .filter(({ spec }) => spec.source.persistentVolumeName === volume)
    .map(({ spec }) => spec.nodeName)

async function createVolume(name, mode = 'ReadWriteOnce', csi = {}) {
  const common = { storageClassName: '', accessModes: [mode] }
  const size = { storage: '1Gi' }
  await cluster.apply([
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name },
      spec: { ...common, capacity: size, csi: { driver, volumeHandle: name, ...csi } },
    },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name },
      spec: { ...common, volumeName: name, resources: { requests: size } },
    },
  ])
  await cluster.waitFor(`pvc/${name}`, ({ status }) => status.phase === 'Bound')
}
const pod = (name, claimName, nodeName) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { nodeName, containers: [{ name: 'main', image: 'app' }], volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }] },
})
async function respond(volume, node, status = { attached: true }) {
  await cluster.waitFor(attachment(volume, node), Boolean)
  await client.patch(attachment(volume, node), { status }, { subresource: 'status' })
}
async function run(name, volume, node) {
  await cluster.apply(pod(name, volume, node))
  await respond(volume, node)
  await cluster.waitFor(`pod/${name}`, 'Ready')
}

t.test('a ReadWriteOnce volume is attached to one node at a time, and pods wait for it', async (t) => {
  await createVolume('once')
  await cluster.apply(pod('first', 'once', 'node-1'))
  await respond('once', 'node-1', { attached: false, attachError: { message: 'no free slot' } })
  t.match(await eventOf(cluster, 'first', 'FailedAttachVolume'), 'no free slot')
  t.equal((await client.get('pod/first')).status.phase, 'Pending')
  await run('first', 'once', 'node-1')
  const name = `kubernetes.io/csi/${driver}^once`
  t.match((await client.get('node/node-1')).status, { volumesInUse: [name], volumesAttached: [{ name }] })

  await cluster.kill('persistentvolume-attach-detach-controller')
  await cluster.apply(pod('second', 'once', 'node-2'))
  t.equal(
    await eventOf(cluster, 'second', 'FailedAttachVolume'),
    'Multi-Attach error for volume "once" Volume is already used by pod(s) first',
  )
  t.same(await attachedNodes('once'), ['node-1'])
  await client.delete('pod/first')
  await run('second', 'once', 'node-2')
  const { volumesInUse, volumesAttached } = (await client.get('node/node-1')).status
  t.same([volumesInUse, volumesAttached, await attachedNodes('once')], [undefined, undefined, ['node-2']])
})

t.test('ReadWriteMany attaches to every node, and attachRequired: false to none', async (t) => {
  await cluster.apply({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: 'nfs.example.com' },
    spec: { attachRequired: false },
  })
  await createVolume('nfs', 'ReadWriteMany', { driver: 'nfs.example.com' })
  await cluster.apply(pod('nfs', 'nfs', 'node-1'))
  await createVolume('many', 'ReadWriteMany')
  for (const node of ['node-1', 'node-2']) await run(`many-${node}`, 'many', node)
  t.same([(await attachedNodes('many')).length, await attachedNodes('nfs')], [2, []])
})

t.test('a volume stays attached for its pod when the binding breaks', async (t) => {
  await createVolume('unbound')
  // Without a kubelet, volumesInUse does not hold the volume.
  const { annotations } = (await client.get('node/node-1')).metadata
  await client.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'silent', annotations } })
  await cluster.apply(pod('unbound', 'unbound', 'silent'))
  await cluster.waitFor(attachment('unbound', 'silent'), Boolean)
  await client.delete('pvc/unbound')
  await client.patch('pvc/unbound', { metadata: { finalizers: null } })
  await cluster.waitFor('pv/unbound', ({ status }) => status.phase === 'Released')
  await respond('unbound', 'silent')
  await cluster.waitFor('node/silent', ({ status }) => status.volumesAttached?.length === 1)
  await client.delete('pod/unbound', { gracePeriodSeconds: 0 })
  await cluster.waitFor(attachment('unbound', 'silent'), 'deleted')
  t.equal((await client.get('node/silent')).status.volumesAttached, undefined)
  await client.delete('node/silent')
})

t.test('a volume in use on a Ready node is never forced off', async (t) => {
  await createVolume('held')
  await run('held', 'held', 'node-1')
  const { metadata, status } = await client.get('node/node-1')
  const [inUse] = status.volumesInUse.filter((name) => name.endsWith('^held'))
  // A Node without a kubelet, whose status only this test writes, stands for a healthy node on which an unmount hangs.
  const ready = () => ({ conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime: cluster.clock.now().toISOString() }] })
  await client.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'busy', annotations: metadata.annotations }, status: ready() })
  const heartbeat = () => client.patch('node/busy', { status: { ...ready(), volumesInUse: [inUse] } }, { subresource: 'status' })
  await client.delete('pod/held')
  await cluster.waitFor(attachment('held', 'node-1'), 'deleted')
  await cluster.apply(pod('held-busy', 'held', 'busy'))
  await respond('held', 'busy')
  await heartbeat()
  await client.delete('pod/held-busy', { gracePeriodSeconds: 0 })
  for (let seconds = 0; seconds < 7 * 60; seconds += 30) {
    await heartbeat()
    await cluster.clock.advance('30s')
  }
  t.match((await client.get('node/busy')).status, { conditions: [{ status: 'True' }], volumesAttached: [{ name: inUse }] })
  t.same(await attachedNodes('held'), ['busy'])
  await client.patch('node/busy', { status: { volumesInUse: null } }, { subresource: 'status' })
  await cluster.waitFor(attachment('held', 'busy'), 'deleted')
  await client.delete('node/busy')
})

/** Leaves a volume in use on a stopped node, without a pod. */
async function strand(name) {
  await cluster.nodes.start('node-1')
  await createVolume(name)
  await run(name, name, 'node-1')
  await cluster.nodes.stop('node-1')
  await client.delete(`pod/${name}`, { gracePeriodSeconds: 0 })
}

const forces = {
  timeout: () => cluster.clock.advance('2m'),
  taint: () => client.patch('node/node-1', { spec: { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] } }),
}
for (const [name, force] of Object.entries(forces))
  t.test(`a volume in use on a dead node stays attached until the ${name} forces it off`, async (t) => {
    await strand(name)
    await cluster.clock.advance('5m')
    t.same(await attachedNodes(name), ['node-1'])
    await force()
    await cluster.waitFor(attachment(name, 'node-1'), 'deleted')
  })

t.test('with --disable-force-detach-on-timeout, only the taint forces a volume off', async (t) => {
  await cluster.stop()
  const kubeControllerManager = { 'disable-force-detach-on-timeout': true }
  cluster = await createCluster({ nodes: 1, replicas: 1, runtime: 'sim', kubeControllerManager })
  client = cluster.client
  await strand('kept')
  for (let i = 0; i < 3; i++) await cluster.clock.advance('5m')
  t.same(await attachedNodes('kept'), ['node-1'])
  await forces.taint()
  await cluster.waitFor(attachment('kept', 'node-1'), 'deleted')
})
