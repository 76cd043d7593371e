/** Node faults that select by zone, in the simulator. pods.test.ts has them on threads. */
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import { clientOf } from '../../src/faults/fault-target.js'
import { inject } from '../../src/faults/injection.js'
import { parseFault } from '../../src/faults/plan/parse-fault.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { resolvePlan } from '../../src/faults/plan/resolve-plan.js'
import { nodes } from '../../src/kubernetes/client/resources.js'
import { runScenario } from './sim-support.js'

t.setTimeout(120_000)

t.test('a fault without nodes or zones does not select every node', async (t) => {
  t.throws(() => parseFault({ type: 'node-stop' }), /nodes is missing/)
  t.throws(() => parseFault({ type: 'node-stop', zones: [] }), /zones is \[\]/)
})

t.test('zones', async (t) => {
  const scenario = async (sim) => {
    const { faultTarget } = sim
    const client = clientOf(faultTarget)
    const resolve = (fields: object) =>
      resolvePlan(faultTarget, parsePlan({ name: 'p', duration: 1, steps: [{ fault: { type: 'node-partition', ...fields } }] }))
    const select = async (fields: object): Promise<string> => {
      const injection = await inject(faultTarget, (await resolve(fields)).steps[0].fault, { id: 'f', random: createRandom(1) })
      await injection.heal()
      return injection.actors.join()
    }
    const refusal = (fields: object) => resolve(fields).catch(({ message }) => message)
    await sim.until('the nodes', async () => (await client.list(nodes)).items.length === 3)
    t.equal(await select({ zones: 'zone-b' }), 'node-2')
    for (const i of [1, 2, 3])
      await client.patch(nodes, `node-${i}`, 'merge', { metadata: { labels: { 'topology.kubernetes.io/zone': null } } })
    t.match(await refusal({ zones: 'a' }), /set the node label topology.kubernetes.io\/zone/)
    for (const [i, zone] of ['a', 'b', 'a'].entries())
      await client.patch(nodes, `node-${i + 1}`, 'merge', { metadata: { labels: { 'topology.kubernetes.io/zone': zone } } })
    t.equal(await select({ zones: 'a' }), 'node-1,node-3')
    t.equal(await select({ zones: ['a', 'b'], nodes: ['node-2', '*-3'] }), 'node-2,node-3')
    t.match(await select({ zones: 'a', mode: 'one' }), /^node-[13]$/)
    t.match(await refusal({ zones: ['a', 'c'] }), /zone "c", which matches no node; available zones: a, b/)
    t.match(await refusal({ zones: 'b', nodes: 'node-1' }), /matches no node among node-1/)
  }
  await runScenario('zones', scenario, 3)
})
