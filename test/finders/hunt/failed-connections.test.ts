/** Which failed connections of an isolated command show a need for the machine's network. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { dial, needsNamespaces, openScripted } from './testbed-fixture.js'

t.setTimeout(400_000)
const skip = needsNamespaces.skip || (!findTool('nft') && 'needs nftables')

t.test('only connections that the machine could serve count', { ...needsNamespaces, skip }, async (t) => {
  const { network, run } = await openScripted(t, {})
  const refusal = await network.isolate()
  if (refusal) throw new Error(refusal)
  const servers = [0, 1].map(() =>
    createServer(() => t.fail("a connection reached the machine's port"))
      .listen(0, '127.0.0.1')
      .unref(),
  )
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const [open, closed] = servers.map((server) => server.address().port)
  servers[1].close()
  const own = `(await events.once(net.createServer((socket) => socket.end('own')).listen(${open}), 'listening'), ${dial('127.0.0.1', open)})`
  t.same(await run(`[${dial('127.0.0.1', closed)}, ${dial('127.0.0.2', open)}, ${own}]`), [['ECONNREFUSED', 'ECONNREFUSED', 'own']])
  const hosts = ['10.244.1.9', '10.96.0.9', 'db.default', 'db-0.db.default.svc', 'kubernetes']
  t.same(await run(`[${hosts.map((host) => dial(host, 80))}]`), [['EHOSTUNREACH', 'EHOSTUNREACH', 'ENOTFOUND', 'ENOTFOUND', 'ENOTFOUND']])
  t.same(network.failures(), { refused: 0, unreachable: 0 })
  for (const count of [1, 2]) {
    await run(`[${dial('127.0.0.1', open)}, ${dial('203.0.113.1', 80)}]`)
    t.same(network.failures(), { refused: count, unreachable: count })
  }
  await run(dial('outside.invalid', 80))
  network.share()
  t.ok(network.failures().unreachable > 2, 'another name counts, and the totals outlast the loopback')
})
