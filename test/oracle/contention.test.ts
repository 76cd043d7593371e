/**
 * Runs the competing clients of a `contention` plan against upstream's API server and controllers. Troupe's model of the API must accept
 * the histories, or it would report false bugs.
 */
import t from 'tap'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { createRandom } from '../../src/base/random.js'
import { allContests, Contention } from '../../src/faults/contention/contention.js'
import { createNamespace } from '../../src/faults/contention/namespace.js'
import { obligationsOfContention } from '../../src/faults/contention/result.js'
import { Round } from '../../src/faults/contention/round.js'
import { clientOf } from '../../src/faults/fault-target.js'
import { createsOnce } from '../../src/faults/verdicts/invariants/kubernetes/creates-once.js'
import { excuseRefusals } from '../../src/faults/verdicts/invariants/models/api-refusals.js'
import { createMonitor, inOrder } from '../../src/faults/verdicts/invariants/monitor.js'
import { describeViolation } from '../../src/faults/verdicts/invariants/violation.js'
import { pods, replicaSets } from '../../src/kubernetes/client/resources.js'
import { until } from '../support/cluster.js'
import { noOracle, Servers } from './servers.js'

/**
 * The workloads in which upstream is weaker than the model. Upstream acknowledges both of two concurrent patches that remove the last
 * finalizer. It also charges a quota before a write instead of together with it, so the quota controller can recount in between.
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
  const stopped = new AbortController()
  t.teardown(() => stopped.abort())
  const changes = await Promise.all([replicaSets, pods].map((resource) => record(client, resource, stopped.signal)))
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

  const monitor = createMonitor({ invariants: [createsOnce] })
  for (const event of inOrder(changes.flat())) monitor.observe(event)
  t.ok(changes[1].filter(({ type, object }) => type === 'ADDED' && object.metadata.ownerReferences).length > 10, 'ReplicaSets created pods')
  t.strictSame(monitor.violations, [])
})

t.test('the model accepts every refusal by a quota that upstream gives', { skip: noOracle, timeout }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  await servers.start({}, {})
  const clock = createSystemClock()
  const client = clientOf({ clock, transport: servers.upstreamTransport() })
  const contest = allContests.find(({ name }) => name === 'quotas')
  let refusals = 0
  // Each round has a new namespace, so that its quota counts nothing older.
  for (let i = 0; refusals < 20 && i < 20; i++) {
    const arena = {
      clock,
      namespace: await createNamespace(client),
      connect: () => client,
      pauseMs: 50,
      signal: new AbortController().signal,
    }
    const { operations } = await new Round(arena, contest, 'round', createRandom(i), { isEnding: () => false }).run()
    const isForbidden = ({ output }) => output?.reason === 'Forbidden'
    refusals += operations.filter(isForbidden).length
    t.strictSame(excuseRefusals(operations, contest.rules, { mayLag: false }).filter(isForbidden), [])
  }
  t.ok(refusals > 0)
})

/** Resolves with a list that grows with each change of the resource. */
async function record(client, resource, signal) {
  const changes = []
  const { resourceVersion } = await client.list(resource)
  const events = await client.watch(resource, { resourceVersion, signal })
  void (async () => {
    for await (const { type, object } of events) changes.push({ type, object, timeMs: 0 })
  })().catch((error) => signal.aborted || t.error(error))
  return changes
}
