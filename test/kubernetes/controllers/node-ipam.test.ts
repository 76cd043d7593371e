/** Pod ranges: the flags that set them, and the controller that hands them out. */
import t from 'tap'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import { nodeIpamOf, withPodNetwork } from '../../../src/cluster/threads/topology/pod-network.js'
import { nodes } from '../../../src/kubernetes/client/resources.js'
import { nodeIpamController } from '../../../src/kubernetes/controllers/node-ipam/controller.js'
import { createControllerHarness } from '../../support/controller-harness.js'

t.test('nodes get disjoint ranges, also after a restart and when ranges run out', async (t) => {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  const add = (name, spec = {}) => harness.api.put('nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name }, spec })
  const rangeOf = (name) => harness.api.get('nodes', name).spec.podCIDR
  const settings = { nodeIpam: { clusterCidr: '10.8.0.0/21', maskSize: 24, reserved: ['10.8.0.0/23', '10.8.2.10/32'] } }
  await add('wide', { podCIDR: '10.8.6.0/23' })
  await add('foreign', { podCIDR: '10.9.0.0/24' })
  for (const name of 'abc') await add(name)
  const first = harness.start(nodeIpamController, { settings })
  await harness.run(1_000)
  t.same([...'abc'].map(rangeOf).sort(), ['10.8.3.0/24', '10.8.4.0/24', '10.8.5.0/24'])
  first.kill()
  await add('d')
  const { client } = harness.start(nodeIpamController, { settings })
  await harness.run(1_000)
  t.equal(rangeOf('d'), undefined)
  t.match(harness.api.all('events'), [{ reason: 'CIDRNotAvailable' }])
  void client.delete(nodes, 'wide')
  await harness.run(1_000)
  t.equal(rangeOf('d'), '10.8.7.0/24')
})

t.test('range flags', async (t) => {
  const settings = (kubeControllerManager, runtime = 'oci') => ({
    runtime,
    nodes: [{}, {}],
    components: componentSettings({ kubeControllerManager }, { simulated: true, controllers: [] }),
  })
  const plan = (range, size = 24) => withPodNetwork(settings({ 'cluster-cidr': range, 'node-cidr-mask-size': size }))
  t.match(plan('10.8.0.0/24', 26).nodes, [{ podCidr: '10.8.0.64/26' }, { podCidr: '10.8.0.128/26' }])
  t.throws(() => plan('10.8.0.0/23'), /room for 1 nodes/)
  t.throws(() => plan('10.0.0.0/8'), /Service range .* overlaps the pod range/)
  t.throws(() => plan('fd00::/48'), /one IPv4 range/)
  t.throws(() => nodeIpamOf(settings({ 'cluster-cidr': '10.8.0.0/16' }, 'sim')), /need --allocate-node-cidrs/)
})
