import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import t from 'tap'
import { probePort } from '../../../../src/cluster/threads/drivers/port.js'
import { enterOwnNetwork } from '../../../support/own-network.js'

await enterOwnNetwork()
writeFileSync('/proc/sys/net/ipv4/ip_local_port_range', '40000 40019')

async function listen(t, host, port) {
  const server = createServer()
  await once(server.listen(port, host), 'listening')
  t.teardown(() => once(server.close(), 'close'))
  return server.address().port
}

for (const host of ['127.0.0.1', '0.0.0.0'])
  t.test(`a port that was picked on ${host} goes to nobody else who asks for a free one`, async (t) => {
    const port = await probePort(host, 0)
    const others = (await Promise.allSettled(Array.from({ length: 20 }, () => listen(t, '127.0.0.1', 0)))).flatMap(
      ({ value }) => value ?? [],
    )
    t.ok(others.length > 0 && others.length < 20, 'they used up the range')
    t.notOk(others.includes(port))
    t.equal(await listen(t, host, port), port)
    await t.rejects(probePort(host, port), { code: 'ListenFailed', message: /the port is in use/ })
  })
