/**
 * Several API servers on one store, in virtual time: the endpoints of the `kubernetes` Service, and the cluster after one server fails
 * permanently.
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { deployments, endpointSlices, endpoints } from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { tools } from '../../support/simulated-cluster.js'

t.setTimeout(120_000)
setMaxListeners(0)

t.test('when one of two API servers fails permanently, its endpoint is removed and the cluster uses the other', async (t) => {
  let starts = 0
  const { outcome, message } = await simulate(
    {
      seed: 'several',
      turn: nextTurn,
      nodes: 1,
      replicas: 1,
      apiServers: 2,
      // Every restart of the first server fails.
      wrapBinding: (spec, binding) => {
        if (spec.name !== 'apiserver' || ++starts === 1) return binding
        return { ...binding, behaviour: { ...binding.behaviour, init: () => Promise.reject(new Error('its disk is gone')) } }
      },
    },
    async (hand) => {
      const { create, get, settled } = tools(hand)
      const ports = async () => {
        const { items } = await hand.client.list(endpointSlices, {
          namespace: 'default',
          labelSelector: 'kubernetes.io/service-name=kubernetes',
        })
        const inSlices = items.flatMap((slice) => slice.ports?.map(({ port }) => port)).sort()
        const { subsets } = await get(endpoints, 'kubernetes')
        return `${inSlices} ${subsets.map((subset: Loose) => subset.ports[0].port)}`
      }
      await hand.until('both are there', async () => (await ports()) === '6443,6444 6443,6444')
      const labels = { app: 'web' }
      const spec = (replicas: number) => ({
        replicas,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'pause' }] } },
      })
      await create(deployments, { metadata: { name: 'before' }, spec: spec(1) })
      await settled(deployments, 'before', 'available', ({ status }) => status.availableReplicas === 1)
      hand.kill('apiserver')
      // A request that was in flight when the server died has an unknown outcome, so retry.
      await hand.until('it can be changed', async () =>
        Boolean(await hand.client.patch(deployments, 'before', 'merge', { spec: { replicas: 3 } }, { namespace: 'default' })),
      )
      await settled(deployments, 'before', 'grown', ({ status }) => status.availableReplicas === 3)
      await hand.until('the dead one is taken out', async () => (await ports()) === '6444 6444')
    },
  )
  t.equal(outcome, 'passed', message)
})
