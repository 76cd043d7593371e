/** The scenario `everything` has a task for the usage of quotas. Its expectations must also hold on upstream Kubernetes. */
import t from 'tap'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { createRandom } from '../../src/base/random.js'
import { User } from '../../src/cluster/sim/scenarios/controllers/user.js'
import { twoQuotas } from '../../src/cluster/sim/scenarios/everything/quota-task.js'
import { clientOf } from '../../src/faults/fault-target.js'
import { until } from '../support/cluster.js'
import { noOracle, Servers } from './servers.js'

const timeout = 600_000
t.setTimeout(timeout)

t.test("upstream meets the task's expectations", { skip: noOracle, timeout }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const { upstream } = await servers.start({}, {})
  await until(
    'the controllers run',
    async () => (await upstream('GET', '/api/v1/namespaces/default/serviceaccounts/default')).status === 200,
  )
  const [clock, transport] = [createSystemClock(), servers.upstreamTransport()]
  const sim = {
    client: clientOf({ clock, transport }),
    context: { clock, random: createRandom(1) },
    until: (what, check) => until(what, () => check().catch(() => false), 90_000),
  }
  await t.resolves(twoQuotas(new User(sim, Promise.resolve())))
})
