/**
 * A disruption budget's status is correct even if its controller sees new pods before it sees that their Deployment was scaled. All times
 * are virtual.
 */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import { deployments, podDisruptionBudgets } from '../../../src/kubernetes/client/resources.js'
import { deployment } from '../../support/manifests.js'
import { playTests } from '../../support/simulated-cluster.js'

t.test('budgets', async (t) => {
  await playTests(t, '1', {
    'scaling from one pod to three allows one eviction, not three': async (
      t,
      { hand: { context, faultTarget }, client, create, get, settled },
    ) => {
      const { spec } = await create(deployments, deployment('web'))
      await create(podDisruptionBudgets, { metadata: { name: 'web' }, spec: { maxUnavailable: 1, selector: spec.selector } })
      await settled(podDisruptionBudgets, 'web', 'has a healthy pod', ({ status }) => status.currentHealthy === 1)
      const lag = { type: 'view-lagging', requests: { actor: ['disruption-controller'], resource: ['deployments'] }, lagMs: 5_000 }
      await inject(faultTarget, parseFault(lag), { id: 'lag', random: context.random })
      await client.patch(deployments, 'web', 'merge', { spec: { replicas: 3 } }, { namespace: 'default' })
      await sleep(context.clock, 15_000)
      t.match((await get(podDisruptionBudgets, 'web')).status, { currentHealthy: 3, expectedPods: 3, disruptionsAllowed: 1 })
    },
  })
})
