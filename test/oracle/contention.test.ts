/** The model of the API must accept what upstream's API server and controllers do under the competing clients. */
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import { allContests, Contention } from '../../src/chaos/contention/contention.js'
import { obligationsOfContention } from '../../src/chaos/contention/result.js'
import { clientOf } from '../../src/chaos/fault-target.js'
import { describeViolation } from '../../src/checks/invariants/violation.js'
import { createSystemClock } from '../../src/nodejs/system-clock.js'
import { until } from '../support/cluster.js'
import { noOracle, Servers } from './servers.js'

/**
 * Upstream acknowledges each of two patches that remove the last finalizer at once. It charges a quota before the write instead of with
 * it, so its controller can recount in between.
 */
const weakerUpstream = ['finalizers', 'quotas']
const timeout = 600_000
t.setTimeout(timeout)

t.test("upstream's histories are legal", { skip: noOracle, timeout }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const { upstream } = await servers.start({}, {})
  await until(
    'the controllers run',
    async () => (await upstream('GET', '/api/v1/namespaces/default/serviceaccounts/default')).status === 200,
  )
  const clock = createSystemClock()
  const client = clientOf({ clock, transport: servers.upstreamTransport() })
  let requests = 0
  const connect = () => {
    requests++
    return client
  }
  const contests = allContests.filter(({ name }) => !weakerUpstream.includes(name))
  const contention = await Contention.start({
    clock,
    random: createRandom(1),
    routes: [{ name: 'upstream', connect }],
    contests,
    pauseMs: 100,
    signal: new AbortController().signal,
  })
  t.equal(contention.whyNotStarted, undefined)
  for (const wanted of [2_000, 4_000, 6_000]) await until(`${wanted} requests`, () => requests >= wanted)
  const result = await contention.finish(60_000, true)
  t.strictSame([...result.violations.map(describeViolation), ...result.stalls, ...result.doubts], [])
  t.strictSame(
    obligationsOfContention(result).filter(({ measured }) => measured === 0),
    [],
  )
})
