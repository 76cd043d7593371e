/** A quota's usage drops again after the deletion of an object that the quota controller never saw. All times are virtual. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import { resourceQuotas, secrets } from '../../../src/kubernetes/client/resources.js'
import { tools } from '../../support/simulated-cluster.js'

setMaxListeners(0)

t.test('the quota stops counting a Secret that existed only while the watch was broken', async (t) => {
  const counts = []
  const { message } = await simulate({ seed: '1', turn: nextTurn, nodes: 1, apiServer: { compactionMs: 500 } }, async (sim) => {
    const { context, faultTarget } = sim
    const { create, remove, get } = tools(sim)
    const fault = (fields) => inject(faultTarget, parseFault(fields), { id: fields.type, random: context.random })
    const countAfter = async (ms) => {
      await sleep(context.clock, ms)
      counts.push((await get(resourceQuotas, 'q')).status.used.secrets)
    }
    await create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { secrets: '1' } } })
    await countAfter(5_000)
    const partition = await fault({ type: 'partition', a: 'resourcequota-controller', b: 'apiserver' })
    await fault({ type: 'kill', actors: ['apiserver'] })
    await countAfter(2_000)
    await create(secrets, { metadata: { name: 'brief' } })
    await remove(secrets, 'brief')
    // Both events are compacted meanwhile, so the controller must list again.
    await countAfter(3_000)
    await partition.heal()
    await countAfter(60_000)
  })
  t.strictSame(message || counts, ['0', '0', '1', '0'])
})
