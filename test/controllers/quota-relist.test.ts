/** A quota releases an object that its controller never saw. All times are virtual. */
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { inject } from '../../src/chaos/injection.js'
import { parseFault } from '../../src/chaos/plan/parse-fault.js'
import { resourceQuotas, secrets } from '../../src/client/resources.js'
import { playTests } from '../support/simulated-cluster.js'

t.test('quotas', async (t) => {
  await playTests(t, '1', {
    'a Secret that existed only while the watch was broken': async (t, { hand: { context, faultTarget }, create, remove, get }) => {
      const fault = (id, fields) => inject(faultTarget, parseFault(fields), { id, random: context.random })
      const used = async () => (await get(resourceQuotas, 'q')).status.used.secrets
      await create(resourceQuotas, { metadata: { name: 'q' }, spec: { hard: { secrets: '1' } } })
      await sleep(context.clock, 5_000)
      const partition = await fault('cut', { type: 'partition', a: 'resourcequota-controller', b: 'apiserver' })
      await create(secrets, { metadata: { name: 'brief' } })
      await remove(secrets, 'brief')
      t.equal(await used(), '1')
      // The new API server has no history, so the controller must list again.
      await fault('kill', { type: 'kill', actors: ['apiserver'] })
      await sleep(context.clock, 2_000)
      await partition.heal()
      await sleep(context.clock, 60_000)
      t.equal(await used(), '0')
    },
  })
})
