/** A joined node whose runtime has no streaming server, so that the kubelet speaks SPDY and WebSockets itself. */

import { readFileSync } from 'node:fs'
import t from 'tap'
import { startDashboard } from '../../../src/library/dashboard.js'
import { joinCluster } from '../../../src/library/join.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { noKubectl, shellFor } from '../../support/kubectl.js'
import { shell, webServer } from '../../support/real-pods.js'
import { webSocket } from './streams/clients.js'
import { testDelivery } from './streams/delivery.js'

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

  const dashboard = await startDashboard(cluster)
  const terminal = async (script) => {
    const protocols = ['troupe-dashboard', dashboard.url.split('#token=')[1]]
    const page = webSocket({ to: { host: '127.0.0.1', port: dashboard.port } }, '/api/pods/terminal', protocols)
    await page.opened
    page.webSocket.send(JSON.stringify({ namespace: 'default', name: 'p', container: containers[0].name, command: ['sh', '-c', script] }))
    await page.flowing
    return page
  }

  await t.test("the dashboard's terminal closes when too much input is unread", async (t) => {
    // The parent is script(1), which would take any amount of input.
    const { webSocket: page } = await terminal('stty raw -echo; echo ready; head -c1; kill -STOP $PPID; sleep 300')
    let last = ''
    page.on('message', (message) => (last = String(message)))
    const paste = JSON.stringify({ text: 'x'.repeat(2 ** 19) })
    for (let sent = 0; sent < 400 && page.readyState === page.OPEN; sent++) await new Promise((resolve) => page.send(paste, resolve))
    await t.resolves(until('the page is told why', () => last.includes('over 16 MiB of input unread')))
  })

  await t.test("the dashboard's terminal delivers a paste after the page has left", async (t) => {
    const file = `/tmp/paste-${process.pid}`
    const page = await terminal(`stty -echo; echo ready; for i in 1 2 3 4 5 6; do sleep 0.2; head -n 500; done | wc -c >${file}`)
    page.webSocket.send(JSON.stringify({ text: `${'x'.repeat(99)}\n`.repeat(3_000) }))
    page.webSocket.close(1001)
    const count = async () => (await client.exec('pod/p', ['sh', '-c', `grep . ${file} && rm ${file}`])).stdout || false
    t.equal(Number(await until('the command has read the paste', count)), 300_000)
  })

  await node.kill('kubelet-worker')
  t.equal(await until('the restarted kubelet', async () => (await client.logs('pod/p')) || undefined), 'started\n')
})
