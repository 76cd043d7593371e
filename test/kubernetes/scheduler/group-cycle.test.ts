/** Tests that trying a group leaves no reservations, and that trials during preemption do not run PostFilter. */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { createCache } from '../../../src/kubernetes/scheduler/cache.js'
import { createCycle } from '../../../src/kubernetes/scheduler/cycle.js'
import type { GroupView, Plugin } from '../../../src/kubernetes/scheduler/framework/plugin.js'
import { Framework, type Services } from '../../../src/kubernetes/scheduler/framework/runtime.js'
import { success, unschedulable } from '../../../src/kubernetes/scheduler/framework/status.js'
import { createGroupCycle, decisionFor } from '../../../src/kubernetes/scheduler/group-cycle.js'
import { createNominator } from '../../../src/kubernetes/scheduler/nominator.js'
import { gangScheduling } from '../../../src/kubernetes/scheduler/plugins/gang-scheduling.js'
import { prioritySort } from '../../../src/kubernetes/scheduler/plugins/priority-sort.js'
import type { QueuedPod } from '../../../src/kubernetes/scheduler/queue.js'
import { node, pod } from './harness.js'
import { infoOf } from './plugin-harness.js'

t.test('a gang of three fails on two nodes and fits in a preemption trial with three', async (t) => {
  const cache = createCache()
  for (const name of ['n1', 'n2']) cache.setNode(node(name))
  const entries = ['a', 'b', 'c'].map(
    (name) => ({ pod: infoOf(pod(name, { schedulingGroup: { podGroupName: 'g' } })), state: 'in-flight' }) as QueuedPod,
  )
  const members = entries.map((entry) => entry.pod)
  const groupView = () =>
    ({
      group: { metadata: { name: 'g' }, spec: { schedulingPolicy: { gang: { minCount: 3 } } } },
      members,
      placed: members.filter(({ uid }) => cache.nodeOf(uid)),
    }) as unknown as GroupView
  const postFiltered: string[] = []
  const oneEach: Plugin = {
    name: 'OneEach',
    filter: (_state, _pod, { pods }) => (pods.size === 0 ? success : unschedulable('taken')),
    postFilter(_state, { name }) {
      postFiltered.push(name)
      return { status: unschedulable('no help') }
    },
    async podGroupPostFilter(_group, _pods, fits) {
      t.equal(fits().code, 'Unschedulable')
      cache.setNode(node('n3'))
      return fits()
    },
  }
  const random = createRandom('group cycle')
  const clock = { monotonic: () => 0, after: () => ({ cancel() {} }) }
  const services = { random, clock, podGroup: groupView, nominated: () => [] } as unknown as Services
  const framework = new Framework('s', [{ factory: prioritySort }, { factory: () => oneEach }, { factory: gangScheduling }], services)
  const pods = createCycle({ random, percentageOfNodesToScore: 0 })
  const nominator = createNominator()
  const groups = createGroupCycle({
    gatesOn: ['GangScheduling', 'WorkloadAwarePreemption'],
    random,
    binding: { cache },
    nominator,
    decide: (entry, search) => pods.schedule(framework, entry.pod, cache.snapshot(), search),
  })
  const [a, , c] = entries as [QueuedPod, QueuedPod, QueuedPod]
  nominator.nominate(a.pod, 'n2')
  const found = groups.schedule(framework, entries, groupView())
  t.equal(found.status.code, 'Unschedulable')
  t.strictSame(postFiltered, ['c'])

  const preempted = await groups.preempt(framework, entries, groupView(), found)
  t.ok(preempted?.waits, 'the group waits for the preemption')
  t.strictSame(postFiltered, ['c'])
  const nominated = [0, 1, 2]
    .map((index) => preempted && decisionFor(preempted, index))
    .map((one) => one?.type === 'unschedulable' && one.nominatedNode)
  t.strictSame(nominated.sort(), ['n1', 'n2', undefined], 'the pods that fit are nominated to their nodes')

  t.equal(nominator.nodeOf(a.pod.uid), 'n2')
  t.strictSame(groupView().placed, [])
  t.ok(members.every(({ uid }) => framework.waitingPod(uid) === undefined))
  cache.check()

  c.state = 'gone'
  cache.deleteNode('n3')
  t.notOk((await groups.preempt(framework, entries, groupView(), found))?.waits, 'the gang is incomplete without its third pod')
})
