/** Forwarding on a host that has only its loopback interface. */
import { Resolver } from 'node:dns/promises'
import t from 'tap'
import { dnsActor } from '../../../../src/kubernetes/node/dns/actor.js'
import { createNameSockets } from '../../../../src/kubernetes/node/dns/drivers/sockets.js'
import { enterOwnNetwork } from '../../../support/own-network.js'
import { realApi, realContext, until } from '../support/kubelet-harness.js'

await enterOwnNetwork()

t.test('DNS answers SERVFAIL when there is no route to any resolver', async (t) => {
  const { context, stop } = realContext('dns', 'dns')
  const { transport } = realApi(t)
  const servers = ['198.51.100.1', '2001:db8::1'].map((ip) => ({ ip, port: 53 }))
  const ports = { sockets: () => createNameSockets(servers), transport: () => transport }
  const dns = await dnsActor.init(context, { ip: '127.0.0.1', port: 53, domain: 'cluster.local' }, ports)
  t.teardown(() => Promise.all([stop(), dns.terminate()]))
  await until('it listens', () => dns.inspect().listening)
  const resolver = new Resolver({ tries: 1, timeout: 20_000 })
  resolver.setServers(['127.0.0.1'])
  await t.rejects(resolver.resolve4('example.test'), { code: 'ESERVFAIL' })
  t.equal((await resolver.resolveTxt('dns-version.cluster.local')).length, 1, 'and goes on serving')
})
