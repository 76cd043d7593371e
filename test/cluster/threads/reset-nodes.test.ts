/** With every add-on, a reset undoes any change to the nodes, and returns to a checkpoint that was taken after it. */
import t from 'tap'
import { addonCatalog } from '../../../src/kubernetes/addons/catalog.js'
import type { Cluster } from '../../../src/library/index.js'
import { startCluster } from '../../support/cluster.js'
import { deployment, service } from '../../support/manifests.js'

t.setTimeout(900_000)
const cluster = await startCluster(t, { nodes: 2, replicas: 1, runtime: 'sim', addons: addonCatalog.map(({ name }) => name) })
const { client, nodes, cloud } = cluster
await cluster.apply([deployment('web', 2), service('web', { type: 'LoadBalancer' })])
await cluster.waitFor('deployment/web', 'Available')
const before = await cluster.checkpoint()

async function inTurn(...steps: (() => Promise<unknown>)[]): Promise<void> {
  for (const step of steps) await step()
}
const add = (name: string) => () => nodes.add({ name })
const stop = (name: string) => () => nodes.stop(name)
const remove = (name: string) => () => nodes.remove(name)

const changes = {
  'removing the first node': [remove('node-1')],
  'removing all nodes': [remove('node-2'), remove('node-1')],
  'stopping the first node': [stop('node-1')],
  'stopping all nodes': [stop('node-1'), stop('node-2')],
  'recreating the first node': [remove('node-1'), add('node-1')],
  'replacing all nodes': [add('b'), add('a'), remove('node-1'), remove('node-2')],
  'stopping an added node that has become the first': [add('a'), remove('node-1'), remove('node-2'), add('b'), stop('a')],
  "deleting the first node's instance": [() => cloud.deleteInstance('node-1')],
}

/** The lists are not sorted, because a test can depend on their order. */
async function observe({ client, nodes, cloud, actors }: Cluster) {
  const pods = await client.list('pods', { namespace: 'kube-system' })
  return {
    nodes: nodes.list(),
    instances: cloud.instances(),
    kubelets: (await actors()).filter(({ role }) => role === 'kubelet').map(({ name, state }) => `${name} is ${state}`),
    systemPods: pods.map(({ metadata, spec }) => `${metadata.name} on ${spec.nodeName}`),
  }
}

async function observeSettled() {
  await cluster.settled()
  return observe(cluster)
}

const original = await observeSettled()

for (const [name, steps] of Object.entries(changes))
  t.test(name, { timeout: 300_000 }, async (t) => {
    await inTurn(...steps)
    const changed = await observeSettled()
    const after = await cluster.checkpoint()
    await cluster.reset(before)
    t.strictSame(await observeSettled(), original, 'a reset undoes it')
    await inTurn(...nodes.list().map((node) => remove(node.name)))
    await cluster.reset(after)
    t.strictSame(await observeSettled(), changed, 'a checkpoint keeps it, although all nodes were removed since')
    await cluster.reset(before)
    t.strictSame(await observeSettled(), original, 'that can be undone too')
  })

t.test('a kubelet may register again if its Node was deleted just before the checkpoint', async (t) => {
  await client.delete('node/node-1')
  const after = await cluster.checkpoint()
  await nodes.remove('node-1')
  await cluster.reset(after)
  await cluster.waitFor('node/node-1', 'Ready')
  await cluster.reset(before)
  t.strictSame(await observeSettled(), original)
})
