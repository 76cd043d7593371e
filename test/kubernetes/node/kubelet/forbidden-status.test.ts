/** A kubelet whose requests get 403 for a while must not conclude that its pods were deleted. All times are virtual. */
import t from 'tap'
import { sleep } from '../../../../src/base/clock.js'
import { inject } from '../../../../src/faults/injection.js'
import { parseFault } from '../../../../src/faults/plan/parse-fault.js'
import { pods } from '../../../../src/kubernetes/client/resources.js'
import { podSpec } from '../../../support/manifests.js'
import { playTests } from '../../../support/simulated-cluster.js'

t.test('refusals', async (t) => {
  await playTests(t, '1', {
    'a status that got 403 is sent again': async (t, { hand: { context, faultTarget }, create, get }) => {
      const requests = { actor: ['kubelet-*'], resource: ['pods'], verb: ['get', 'patch'] }
      await inject(faultTarget, parseFault({ type: 'api-error', code: 403, requests, times: 20 }), {
        id: 'refusal',
        random: context.random,
      })
      await create(pods, { metadata: { name: 'web' }, spec: podSpec() })
      await sleep(context.clock, 15_000)
      t.equal((await get(pods, 'web')).status.phase, 'Running')
    },
  })
})
