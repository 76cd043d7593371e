/** Tests how calls are spread over the endpoints of a webhook's Service. */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { createWebhookClient } from '../../../src/kubernetes/apiserver/egress/webhook-client.js'

function start(gates) {
  const hosts = new Set(['10.0.0.1', '10.0.0.2'])
  const metadata = { labels: { 'kubernetes.io/service-name': 'hook' } }
  const lookup = {
    get: () => ({ metadata: {}, spec: { ports: [{ port: 443 }] } }),
    list: () => [...hosts].map((host) => ({ metadata, ports: [{ port: 8443 }], endpoints: [{ addresses: [host] }] })),
  }
  const outbound = { request: async (_, { at }) => ({ status: 200, body: JSON.stringify(at) }) }
  const client = createWebhookClient({ outbound, lookup, random: createRandom(1), gates })
  const call = async () => (await client({ client: { service: { namespace: 'default', name: 'hook' } }, review: {} })).host
  async function inSequence() {
    const reached = new Set()
    for (let i = 0; i < 20; i++) reached.add(await call())
    return reached
  }
  return { hosts, call, inSequence }
}

t.test('1.37 picks an endpoint for each call, from all slices', async (t) => {
  t.equal((await start({ kubernetesVersion: '1.37' }).inSequence()).size, 2)
})

for (const gates of [{}, { kubernetesVersion: '1.37', gatesOff: ['WebhookRoundTripLoadBalancing'] }])
  t.test(`only a new connection picks an endpoint with ${JSON.stringify(gates)}`, async (t) => {
    const { hosts, call, inSequence } = start(gates)
    t.equal((await inSequence()).size, 1)
    t.equal(new Set(await Promise.all(Array.from({ length: 20 }, call))).size, 2, 'concurrent calls')
    hosts.delete(await call())
    t.same(await inSequence(), hosts, 'a removed endpoint gets no more calls')
  })
