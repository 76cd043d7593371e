/** A user's scenario has zones, node stops and metrics. */
import t from 'tap'
import { deployments, pods, resourceType, simulate } from '../../../src/library/sim.js'
import { autoscaler, requests, workload } from '../../finders/manifests/objects.js'

const namespace = 'default'
const apply = (sim, type, object) => sim.until('it is applied', () => sim.client.apply(type, object, { namespace, fieldManager: 'me' }))
const calm = { name: 'calm', duration: '1s', steps: [] }

t.test('a stopped zone loses its containers, and starts them again', async (t) => {
  const stop = (zones) => ({ ...calm, duration: '70s', steps: [{ at: '5s', for: '60s', fault: { type: 'node-stop', zones } }] })
  let restarts: string[]
  const scenario = {
    topology: 'cluster',
    nodes: 2,
    replicas: 1,
    run: (sim) => apply(sim, deployments, workload('web', { replicas: 2 })),
    finally(objects) {
      restarts = objects
        .filter(({ kind }) => kind === 'Pod')
        .map(({ spec, status }) => `${spec.nodeName} ${status.containerStatuses[0].restartCount}`)
      return []
    },
  }
  t.has(await simulate(scenario, { plan: stop(['zone-b']) }), { outcome: 'passed', message: '' })
  t.same(restarts.sort(), ['node-1 0', 'node-2 1'])
  await t.rejects(simulate(scenario, { plan: stop(['zone-c']) }), /available zones: zone-a, zone-b/)
})

t.test('an autoscaler acts on scripted usage', async (t) => {
  const run = async (sim) => {
    await apply(sim, deployments, workload('web', { container: requests('100m'), annotations: { 'troupe.dev/cpu-usage': '900m' } }))
    await apply(sim, resourceType('autoscaling/v2', 'horizontalpodautoscalers', 'HorizontalPodAutoscaler'), autoscaler('web', 1, 3))
    await sim.until('it has scaled up', async () => (await sim.client.list(pods, { namespace })).items.length === 3)
  }
  t.has(await simulate({ topology: 'cluster', replicas: 1, run }, { plan: calm }), { outcome: 'passed', message: '' })
})
