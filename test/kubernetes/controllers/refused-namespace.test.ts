/** The namespace controller while the API refuses some of its requests. All times are virtual. */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import { namespaces } from '../../../src/kubernetes/client/resources.js'
import { playTests } from '../../support/simulated-cluster.js'

t.test('refusals', async (t) => {
  await playTests(t, '1', {
    'the controller writes changing failures to the status about once a second': async (t, { hand: { context, faultTarget }, client }) => {
      const { metadata } = await client.create(namespaces, { metadata: { name: 'brief' } })
      const requests = { actor: ['namespace-controller'], verb: ['list'], namespace: ['brief'] }
      const fault = parseFault({ type: 'api-error', code: 403, requests, probability: 0.5 })
      await inject(faultTarget, fault, { id: 'refusal', random: context.random })
      await client.delete(namespaces, 'brief')
      await sleep(context.clock, 10_000)
      const last = (await client.get(namespaces, 'brief')).metadata.resourceVersion
      let writes = 0
      for await (const { object } of await client.watch(namespaces, { resourceVersion: metadata.resourceVersion })) {
        if (object.metadata.resourceVersion === last) break
        writes++
      }
      t.ok(writes > 3 && writes < 15, `${writes} writes`)
    },
  })
})
