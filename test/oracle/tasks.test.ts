/**
 * The simulator's scenario `everything` consists of tasks, which use the API and check the results. Their expectations must also hold on
 * upstream Kubernetes. Upstream runs here without a kubelet or a provisioner, so the tasks of ownership.ts and those in `needNodes` are
 * left out.
 */
import t from 'tap'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { createRandom } from '../../src/base/random.js'
import { User } from '../../src/cluster/sim/scenarios/controllers/user.js'
import { lifecycleTasks } from '../../src/cluster/sim/scenarios/everything/tasks/lifecycles.js'
import { requestTasks } from '../../src/cluster/sim/scenarios/everything/tasks/requests.js'
import { sequenceTasks } from '../../src/cluster/sim/scenarios/everything/tasks/sequences.js'
import { serviceTasks } from '../../src/cluster/sim/scenarios/everything/tasks/services.js'
import { volumeTasks } from '../../src/cluster/sim/scenarios/everything/tasks/volumes.js'
import { clientOf } from '../../src/faults/fault-target.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { until } from '../support/cluster.js'
import { noOracle, Servers } from './servers.js'

const needNodes = ['rollback', 'provisioning']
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
  const tasks = [...requestTasks, ...sequenceTasks, ...serviceTasks, ...volumeTasks, ...lifecycleTasks]
  const chosen = tasks.filter(({ name }) => !needNodes.includes(name))
  t.equal(chosen.length, tasks.length - needNodes.length)
  await Promise.all(chosen.map((task) => t.resolves(task(new User(sim, Promise.resolve()), plan), task.name || 'a sequence')))
})
