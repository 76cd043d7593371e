/** A joined node whose runtime has no streaming server, so that the kubelet speaks SPDY and WebSockets itself. */
import t from 'tap'
import { joinCluster } from '../../src/entry/join.js'
import { startCluster, until } from '../support/cluster.js'
import { noKubectl, shellFor } from '../support/kubectl.js'
import { shell, webServer } from '../support/real-pods.js'

await t.test('exec, logs and port-forward over HTTPS', { skip: noKubectl() }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'process' })
  const { server, token, caCertHash } = await cluster.tokens.create()
  const node = await joinCluster({ server, token, caCertHash, runtime: 'process', nodeName: 'worker' })
  t.teardown(() => node.stop())
  const { client } = cluster
  const { ok } = shellFor(cluster.kubeconfigPath)
  const containers = [shell('echo started; exec sleep 600'), { ...webServer, name: 'web' }]
  await client.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { nodeName: 'worker', containers } })
  await ok('wait pod/p --for=condition=Ready --timeout=90s')

  const stdin = 'x'.repeat(3_000_000)
  t.same(await client.exec('pod/p', ['sh', '-c', 'wc -c; exit 3'], { stdin }), { stdout: '3000000\n', stderr: '', exitCode: 3 })
  process.env['KUBECTL_REMOTE_COMMAND_WEBSOCKETS'] = 'false'
  t.equal(await ok('exec -i p -- cat', 'over SPDY'), 'over SPDY')
  const forward = await client.portForward('pod/p', 8080)
  t.equal(await (await fetch(`${forward.url}/echo?msg=hello`)).text(), 'hello')

  await node.kill('kubelet-worker')
  t.equal(await until('the restarted kubelet', () => client.logs('pod/p')), 'started\n')
})
