import t from 'tap'
import { createAddressPool, ipv4Range } from '../../../../src/kubernetes/node/network/ipam.js'

t.test('a /24 has addresses for 253 pods, and the lowest ones are used last', async (t) => {
  const pool = createAddressPool(ipv4Range('10.244.1.0/24'), 10)
  const addresses = Array.from({ length: 253 }, () => pool.allocate())
  t.equal(new Set(addresses).size, 253)
  t.strictSame(
    [0, 244, 245, 252].map((index) => addresses[index]),
    ['10.244.1.10', '10.244.1.254', '10.244.1.2', '10.244.1.9'],
  )
  t.equal(pool.allocate(), undefined)
  pool.release('10.244.1.5')
  t.equal(pool.allocate(), '10.244.1.5')
})
