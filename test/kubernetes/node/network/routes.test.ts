import t from 'tap'
import { routesOf } from '../../../../src/kubernetes/node/network/routes.js'

const node = (name, podCIDR, creationTimestamp = '2026-02', address = '192.0.2.7') => ({
  metadata: { name, creationTimestamp },
  spec: { podCIDR },
  status: { addresses: [{ type: 'InternalIP', address }] },
})

t.test("a node gets no route outside the pod range, or over an older node's", async (t) => {
  const routes = routesOf('10.244.0.0/16', [
    node('default-route', '0.0.0.0/0', '2025-01'),
    node('outside', '10.245.0.0/24'),
    node('same', '10.244.1.0/24'),
    node('inside', '10.244.1.128/25'),
    node('around', '10.244.0.0/22'),
    node('unallocated', undefined),
    node('not-an-address', '10.244.9.0/24', '2026-02', '192.0.2.7 dev lo'),
    node('oldest', '10.244.1.0/24', '2026-01'),
    node('neighbour', '10.244.2.0/24'),
  ])
  t.same(routes, [
    { name: 'oldest', ip: '192.0.2.7', podCidr: '10.244.1.0/24' },
    { name: 'neighbour', ip: '192.0.2.7', podCidr: '10.244.2.0/24' },
  ])
})
