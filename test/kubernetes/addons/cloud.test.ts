/** The cloud controllers on the sim runtime. traffic.test.ts has real traffic and files. */
import { readdirSync } from 'node:fs'
import t from 'tap'
import { createCluster } from '../../../src/library/index.js'
import { until } from '../../support/cluster.js'
import { eventOf } from '../../support/events.js'
import { addressOf, backend, claim, ingress, loadBalancer, object } from '../../support/ingress.js'

t.setTimeout(300_000)
const options = { nodes: 2, replicas: 1, runtime: 'sim', dataDir: t.testdir() }
const cluster = await createCluster({ ...options, addons: ['cloud', 'ingress'] })
t.teardown(() => cluster.stop())
const { client } = cluster
const zone = 'topology.kubernetes.io/zone'
const files = (folder) => readdirSync(`${cluster.dataDir}/addons/cloud/${folder}`)
const hasNoAddress = ({ status }) => !status.loadBalancer.ingress
const podWith = (name, claimName, spec = {}) =>
  object('v1', 'Pod', name, {
    spec: { containers: [{ name: 'main', image: 'app' }], volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }], ...spec },
  })
const storageClass = (name, fields) =>
  object('storage.k8s.io/v1', 'StorageClass', name, { provisioner: 'disk.cloud.troupe.dev', ...fields })

t.test('Nodes get their zone, provider ID and route', async (t) => {
  const nodes = (await client.list('nodes')).map(({ metadata, spec }) => `${spec.providerID} ${metadata.labels[zone]}`)
  t.same(nodes, ['troupe://node-1 local-a', 'troupe://node-2 local-b'])
  t.match(
    (await cluster.actors()).find(({ name }) => name === 'ingress-addon'),
    { state: 'dormant' },
  )
  await cluster.nodes.add({
    name: 'edge',
    labels: { [zone]: 'mine' },
    taints: ['node.cloudprovider.kubernetes.io/uninitialized=true:NoSchedule'],
  })
  const node = await cluster.waitFor('node/edge', ({ status }) => status.conditions.some(({ reason }) => reason === 'RouteCreated'))
  t.same([node.metadata.labels[zone], node.spec.taints, cluster.cloud.instances()[2].zone], ['mine', undefined, 'mine'])
})

t.test('a stopped instance taints its Node, and a deleted one removes it and frees its disk', async (t) => {
  const isShutDown = ({ spec }) => spec.taints?.some(({ key }) => key.endsWith('/shutdown'))
  await cluster.nodes.stop('edge')
  await cluster.waitFor('node/edge', isShutDown)
  await cluster.nodes.start('edge')
  await cluster.apply([object('v1', 'Node', 'foreign'), claim('data'), podWith('first', 'data', { nodeSelector: { [zone]: 'mine' } })])
  await cluster.waitFor('pod/first', 'Ready')
  await cluster.kill('cloud-addon')
  await cluster.cloud.deleteInstance('edge')
  await cluster.waitFor('node/edge', 'deleted')
  await cluster.apply(podWith('second', 'data'))
  await cluster.waitFor('pod/second', 'Ready')
  t.same(files('attachments/edge'), [])
  await until('the route is deleted', () => files('routes').length === 2)
  t.same((await client.get('node/foreign')).spec.providerID, undefined)
  await t.rejects(cluster.cloud.deleteInstance('foreign'), { code: 'NoSuchNode' })
})

t.test('reset() brings a deleted instance back', async (t) => {
  await cluster.cloud.deleteInstance('node-2')
  await cluster.waitFor('node/node-2', 'deleted')
  await cluster.reset()
  t.equal((await cluster.waitFor('node/node-2', 'Ready')).metadata.labels[zone], 'local-b')
  t.same(
    cluster.cloud.instances().map(({ state }) => state),
    ['running', 'running'],
  )
})

t.test('disks follow their StorageClass, and bad claims get events', async (t) => {
  const used = [claim('zonal', { storageClassName: 'zonal' }), podWith('zonal', 'zonal', { nodeSelector: { [zone]: 'local-b' } })]
  const kept = claim('kept', { storageClassName: 'retain' })
  const csi = { driver: 'disk.cloud.troupe.dev', volumeHandle: '../routes' }
  await cluster.apply([
    storageClass('zonal', { parameters: { zonal: 'true' }, volumeBindingMode: 'WaitForFirstConsumer' }),
    storageClass('retain', { reclaimPolicy: 'Retain' }),
    storageClass('gp3', { parameters: { type: 'gp3' } }),
    object('v1', 'PersistentVolume', 'outside', { spec: { csi, accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } } }),
    claim('outside', { storageClassName: '' }),
    podWith('outside', 'outside'),
    claim('block', { storageClassName: 'gp3', volumeMode: 'Block' }),
    kept,
    ...used,
  ])
  t.match(await eventOf(cluster, 'block', 'ProvisioningFailed', /support/), 'volumeMode Block, parameter type=gp3')
  t.match(await eventOf(cluster, 'outside', 'FailedAttachVolume'), 'has no disk "../routes"')
  await cluster.waitFor('pod/zonal', 'Ready')
  const volumeOf = async (name) => (await cluster.waitFor(`pvc/${name}`, ({ status }) => status.phase === 'Bound')).spec.volumeName
  const [zonal, retained] = [await volumeOf('zonal'), await volumeOf('kept')]
  t.same((await client.get(`pv/${zonal}`)).spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions[0].values, ['local-b'])
  await cluster.delete([...used, kept, podWith('outside', 'outside')])
  await client.delete(`pv/${retained}`)
  for (const name of [zonal, retained]) await cluster.waitFor(`pv/${name}`, 'deleted')
  t.same([files('disks').includes(zonal), files('disks').includes(retained)], [false, true])
})

t.test('load balancers keep their address across a kill, and leave those of others alone', async (t) => {
  await cluster.apply([loadBalancer('web'), loadBalancer('theirs'), loadBalancer('classed', { loadBalancerClass: 'example.com/lb' })])
  const { ip } = await addressOf(cluster, 'service/web')
  await client.patch(
    'service/theirs',
    { status: { loadBalancer: { ingress: [{ hostname: 'lb.example.com' }] } } },
    { subresource: 'status' },
  )
  await cluster.kill('cloud-addon')
  await cluster.apply([loadBalancer('bad', { loadBalancerIP: '192.0.2.1' }), loadBalancer('shared', { loadBalancerIP: ip })])
  t.match(await eventOf(cluster, 'bad', 'SyncLoadBalancerFailed'), 'must be 127.0.0.1 or in 127.254.0.0/16')
  t.match(await eventOf(cluster, 'shared', 'PortUnavailable'), `Connect to ${ip}:20080`)
  t.equal((await addressOf(cluster, 'service/web')).ip, ip)
  t.same(await addressOf(cluster, 'service/theirs'), { hostname: 'lb.example.com' })
  t.ok(hasNoAddress(await client.get('service/classed')))
  await addressOf(cluster, 'service/shared')
  await client.patch('service/shared', { spec: { type: 'ClusterIP' } })
  await cluster.waitFor('service/shared', ({ metadata }) => !metadata.annotations?.['cloud.troupe.dev/host-ports'])
})

t.test("it gives way to the user's own manager or MetalLB, and comes back", async (t) => {
  const lease = (leaseDurationSeconds) =>
    object(
      'coordination.k8s.io/v1',
      'Lease',
      'cloud-controller-manager',
      { spec: { holderIdentity: 'mine', leaseDurationSeconds } },
      { namespace: 'kube-system' },
    )
  await cluster.apply(lease(600))
  await cluster.waitFor('service/web', hasNoAddress)
  await cluster.apply(lease(1))
  await addressOf(cluster, 'service/web')
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  const pools = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'ipaddresspools.metallb.io', {
    spec: { group: 'metallb.io', scope: 'Namespaced', names: { plural: 'ipaddresspools', kind: 'IPAddressPool' }, versions },
  })
  await cluster.apply(pools)
  t.match(await eventOf(cluster, 'web', 'DeletedLoadBalancer', /MetalLB/), 'takes over')
  await cluster.delete(pools)
  await addressOf(cluster, 'service/web')
})

t.test('a restart without the add-ons removes their addresses and finalizers', async (t) => {
  await cluster.apply([ingress('web', { defaultBackend: backend('web') }), claim('last'), podWith('last', 'last')])
  t.match(await addressOf(cluster, 'ingress/web'), { ip: '127.0.0.1', ports: [{ port: 80 }, { port: 443 }] })
  await cluster.waitFor('pod/last', 'Ready')
  await cluster.stop()
  await using bare = await createCluster(options)
  for (const ref of ['service/web', 'ingress/web']) t.ok(hasNoAddress(await bare.client.get(ref)), ref)
  const held = [...(await bare.client.list('pv')), ...(await bare.client.list('volumeattachments'))]
  t.same([...new Set(held.flatMap(({ metadata }) => metadata.finalizers ?? []))], ['kubernetes.io/pv-protection'])
  t.throws(() => bare.cloud.instances(), { code: 'AddonDisabled' })
})
