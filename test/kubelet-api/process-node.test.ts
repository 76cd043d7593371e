/** A joined node whose runtime has no streaming server, so that the kubelet speaks SPDY and WebSockets itself. */

import { readFileSync } from 'node:fs'
import t from 'tap'
import { startDashboard } from '../../src/entry/dashboard.js'
import { joinCluster } from '../../src/entry/join.js'
import { webSocket } from '../streams/clients.js'
import { testDelivery } from '../streams/delivery.js'
import { apiOf, startCluster, until } from '../support/cluster.js'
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

  const rest = apiOf(readFileSync(cluster.kubeconfigPath, 'utf8'))
  t.teardown(() => rest.close())
  const { hostname: host, port } = new URL(server)
  const api = { to: { host, port: Number(port) }, tls: { ca: rest.tls.ca, cert: rest.tls.cert, key: rest.tls.key, host } }
  await t.test('uploads to a local node', (t) => testDelivery(t, rest, api, 'node-1'))
  // The proxy refuses a joined node's loopback addresses.
  await t.test('uploads to a joined node', (t) => testDelivery(t, rest, api, 'worker', /proxy/))

  await t.test("the dashboard's terminal delivers a paste after the page has left", async (t) => {
    const dashboard = await startDashboard(cluster)
    const page = webSocket({ to: { host: '127.0.0.1', port: dashboard.port } }, '/api/pods/terminal', [
      'troupe-dashboard',
      dashboard.url.split('#token=')[1],
    ])
    const file = `/tmp/paste-${process.pid}`
    const command = ['sh', '-c', `stty -echo; echo ready; sleep 1; head -n 3000 | wc -c >${file}`]
    await page.opened
    page.webSocket.send(JSON.stringify({ namespace: 'default', name: 'p', container: containers[0].name, command }))
    await page.flowing
    page.webSocket.send(JSON.stringify({ text: `${'x'.repeat(99)}\n`.repeat(3_000) }))
    page.webSocket.close(1001)
    const count = async () => (await client.exec('pod/p', ['sh', '-c', `grep . ${file} && rm ${file}`])).stdout || false
    t.equal(Number(await until('the command has read the paste', count)), 300_000)
  })

  await node.kill('kubelet-worker')
  t.equal(await until('the restarted kubelet', () => client.logs('pod/p')), 'started\n')
})
