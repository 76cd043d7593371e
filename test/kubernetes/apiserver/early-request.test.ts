import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream, rmSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import t from 'tap'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.test('a request that arrives while the API server starts waits for it', { skip: process.platform === 'win32' }, async (t) => {
  const dir = t.testdir({ 'policy.yaml': 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: None}]\n' })
  const log = join(dir, 'audit.log')
  const cluster = await startCluster(t, {
    nodes: 0,
    runtime: 'sim',
    replicas: 1,
    disable: ['controllers', 'scheduler', 'dns'],
    kubeApiServer: { 'audit-policy-file': join(dir, 'policy.yaml'), 'audit-log-path': log },
  })
  const { agent: _, ...tls } = apiOf(cluster.kubeconfig).tls
  const handshake = async () => {
    const socket = connect({ ...tls, host: '127.0.0.1', port: Number(new URL(cluster.server).port) })
    await once(socket, 'secureConnect')
    return socket.on('error', () => {})
  }

  // The next start listens, and then blocks in opening its audit log until the pipe has a reader.
  rmSync(log)
  execFileSync('mkfifo', [log])
  await cluster.kill('apiserver')
  await until('the old server is gone and the new one starts', async () =>
    (await cluster.actors()).some(({ name, restarts }) => name === 'apiserver' && restarts === 1),
  )
  const early = await until('the new server listens', handshake)
  early.write('GET /version HTTP/1.1\r\nHost: server\r\nConnection: close\r\n\r\n')
  const response = text(early).catch(String)
  // A later handshake shows that the server has had the time to read the request.
  ;(await until('a second handshake', handshake)).destroy()
  createReadStream(log).resume()
  t.match(await response, /^HTTP\/1.1 200/)
  t.same(cluster.crashes(), [])
})
