/**
 * The simulator's scenario `everything` has tasks, which use the API and check the results. Their expectations must also hold on
 * upstream Kubernetes.
 */
import t from 'tap'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { createRandom } from '../../src/base/random.js'
import { User } from '../../src/cluster/sim/scenarios/controllers/user.js'
import { requestTasks } from '../../src/cluster/sim/scenarios/everything/tasks/requests.js'
import { sequenceTasks } from '../../src/cluster/sim/scenarios/everything/tasks/sequences.js'
import { serviceTasks } from '../../src/cluster/sim/scenarios/everything/tasks/services.js'
import { clientOf } from '../../src/faults/fault-target.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { until } from '../support/cluster.js'
import { noOracle, Servers } from './servers.js'

const timeout = 600_000
t.setTimeout(timeout)

t.test("upstream meets the tasks' expectations", { skip: noOracle, timeout }, async (t) => {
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
    faultTarget: { transport, actors: () => [{ name: 'upstream', role: 'apiserver' }] },
    until: (what, check) => until(what, () => check().catch(() => false), 90_000),
  }
  const plan = parsePlan({ name: 'none', duration: '1s' })
  const tasks = [...requestTasks, ...sequenceTasks, ...serviceTasks]
  await Promise.all(tasks.map((task) => t.resolves(task(new User(sim, Promise.resolve()), plan), task.name || 'a sequence')))
})
