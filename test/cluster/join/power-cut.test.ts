/** Connections to a host that loses power, which sends no FIN or RST. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import t from 'tap'
import { createHttpTransport } from '../../../src/kubernetes/client/drivers/http.js'
import { connectWebSocket } from '../../../src/kubernetes/http/drivers/websocket.js'
import { dialHost } from '../../../src/kubernetes/node/network/drivers/dial.js'
import { joinCluster } from '../../../src/library/join.js'
import { apiOf, until } from '../../support/cluster.js'
import { bridgeAddress, enterHostNetwork, startHost } from '../../support/hosts.js'

await enterHostNetwork()
t.setTimeout(300_000)
t.jobs = 2

/** The established connections with a peer, from the output of `ss -Htno state established`. */
const connectionsIn = (sockets: string, peer: string) => sockets.split('\n').filter((line) => line.includes(`${peer}:`))
const listSockets = ['ss', '-Htno', 'state', 'established']

t.test('a node runs new pods after its control plane has lost power and returned', async (t) => {
  const host = await startHost('control-plane')
  t.teardown(() => host.kill())
  const troupe = async (line: string) => {
    const { code, stdout, stderr } = await host.troupe(line.split(' ')).exited
    if (code !== 0) throw new Error(stderr)
    return stdout
  }
  const up = () => troupe(`up -d --advertise-address ${host.address} --port 6443 --etcd-port 2379 --data-dir data --start-timeout 3m`)
  await up()
  const { server, token, caCertHash } = JSON.parse(await troupe('token create --json'))
  const node = await joinCluster({ server, token, caCertHash, nodeName: 'far', runtime: 'sim' })
  t.teardown(node.stop)
  const kubeconfig = readFileSync(`${host.dir}/data/kubeconfig`, 'utf8')
  const pods = '/api/v1/namespaces/default/pods'
  async function runPod(name: string, timeoutMs: number) {
    const api = apiOf(kubeconfig)
    await api.request('POST', pods, { metadata: { name }, spec: { containers: [{ name, image: 'nginx' }] } })
    const isRunning = async () => JSON.parse((await api.request('GET', `${pods}/${name}`)).text).status.phase === 'Running'
    await until(`pod ${name} runs`, isRunning, timeoutMs).finally(api.close)
  }
  // Node gives a connection keep-alive when it returns to the pool. After a restart, watches open on connections that never did.
  await troupe('kill apiserver')
  await until('the API server is back', () => runPod('before', 60_000).then(() => true), 90_000)

  const { tls } = apiOf(kubeconfig)
  const transport = createHttpTransport({ server, ...tls })
  const ended = new AbortController()
  t.teardown(() => ended.abort())
  const logs = await transport.open({ method: 'GET', path: `${pods}/before/log?follow=true` }, { signal: ended.signal })
  t.equal(logs.status, 200)
  await connectWebSocket(`${server}${pods}?watch=true`, [], tls, ended.signal)
  await once(
    connect({ host: host.address, port: 2379, keepAlive: true, keepAliveInitialDelay: 5_000, signal: ended.signal }).on('error', () => {}),
    'connect',
  )
  const unprobed = async () =>
    [
      ...connectionsIn(execFileSync('ss', listSockets.slice(1), { encoding: 'utf8' }), host.address),
      ...connectionsIn(await host.ok(listSockets), bridgeAddress),
    ].filter((line) => !/timer:\(keepalive,[\d.]+(sec|ms)?/.test(line) || /min|,[3-5]\dsec/.test(line))
  // A connection with data in flight shows its retransmission timer instead.
  await until('keep-alive everywhere', async () => (await unprobed()).length === 0, 10_000).catch(async () => t.same(await unprobed(), []))

  await host.kill()
  await host.boot()
  await up()
  await t.resolves(runPod('after', 60_000))
})

t.test('a connection to a dead host is closed, and one to a paused process is kept', async (t) => {
  const hosts = await Promise.all([startHost('dead'), startHost('paused')])
  t.teardown(() => Promise.all(hosts.map((host) => host.kill())))
  const echo = "require('net').createServer((socket) => socket.pipe(socket)).listen(7, () => console.log('listening'))"
  const servers = hosts.map((host) => host.spawn([process.execPath, '-e', echo]))
  await Promise.all(servers.map(({ child }) => once(child.stdout, 'data')))
  // The paused one is silent for longer.
  const paused = await dialHost({ host: hosts[1].address, port: 7 })
  t.teardown(() => paused.destroy())
  servers[1].kill('SIGSTOP')
  const dead = await dialHost({ host: hosts[0].address, port: 7 })
  await hosts[0].kill()
  t.match(await once(dead.resume(), 'error'), [{ code: /ETIMEDOUT|EHOSTUNREACH/ }])
  servers[1].kill('SIGCONT')
  paused.write('still here')
  t.equal(String(await once(paused, 'data')), 'still here')
})
