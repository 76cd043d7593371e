/** Tests a Node's status.nodeInfo.runningInUserNamespace. */
import { execFileSync, spawnSync } from 'node:child_process'
import t from 'tap'
import { apiOf, startCluster } from '../../support/cluster.js'

const off = { 'feature-gates': 'KubeletInUserNamespace=false' }
for (const [options, expected] of [
  [{}, false],
  [{ kubelet: off }, undefined],
  [{ kubeApiServer: off }, undefined],
])
  await t.test(`a simulated node reports ${expected} with ${JSON.stringify(options)}`, async (t) => {
    const cluster = await startCluster(t, { runtime: 'sim', nodes: 1, replicas: 1, kubernetesVersion: '1.37', ...options })
    const { text } = await apiOf(cluster.kubeconfig).request('GET', '/api/v1/nodes')
    t.equal(JSON.parse(text).items[0].status.nodeInfo.runningInUserNamespace, expected)
  })

const skip = spawnSync('unshare', ['--map-root-user', 'true']).status !== 0 && 'user namespaces are not available'
t.test('a runtime detects its user namespace', { skip }, async (t) => {
  const machine = new URL('../../../src/kubernetes/node/runtime/drivers/machine.js', import.meta.url)
  const script = `import('${machine}').then(({ describeMachine }) => console.log(JSON.stringify(describeMachine('/'))))`
  t.has(JSON.parse(execFileSync('unshare', ['--map-root-user', process.execPath, '-e', script])), { isInUserNamespace: true })
})
