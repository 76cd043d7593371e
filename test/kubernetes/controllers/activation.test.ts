/** On-demand activation in the simulator: no work is missed, however it falls around an activation or a release. */

import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { limits } from '../../../src/base/limits.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { idleCheckMs } from '../../../src/kubernetes/controllers/framework/activation/actor.js'
import { playScenarios, playTests, podOf } from '../../support/simulated-cluster.js'
import { isTestedSince } from '../../support/version.js'

const alwaysActive = [
  'activator',
  'garbage-collector-controller',
  ...(isTestedSince(37) ? ['kube-apiserver-serving-clustertrustbundle-publisher-controller'] : []),
  'node-lifecycle-controller',
  'serviceaccount-controller',
]

const workers = (node) => (node.type === 'worker' ? [node] : node.children.flatMap(workers))
const info = (hand, name) => workers(hand.supervisor.tree()).find((one) => one.name === name)
const untilDormant = (hand, name) => hand.until(`${name} is dormant`, async () => info(hand, name).dormant === true)
const lag = (hand, actor, lagMs) =>
  hand.faultTarget.faults.fault('apiserver', {
    id: 'lag',
    layer: 'api',
    type: 'lagging',
    requests: { actor: [actor] },
    lagMs,
    scope: 'allowed',
  })

// Nothing holds this controller active, so each change has to wake it: the hardest case.
const publisher = 'root-ca-certificate-publisher-controller'
const troubles = {
  'no fault': () => {},
  "the controller's watch lags": (hand) => lag(hand, publisher, 20_000),
  "the activator's watch lags": (hand) => lag(hand, 'activator', 40),
  'the activator is killed': (hand) => hand.kill('activator'),
  'the controller is killed': (hand) => hand.kill(publisher),
}
const offsetsMs = [-2_000, -20, -2, 5, 25, 45, 49, 51, 55, 500]

for (const [title, trouble] of Object.entries(troubles))
  await t.test(`a change around the moment of release is acted on: ${title}`, async (t) => {
    const states = new Set()
    const race = async ({ hand, get, remove, settled }) => {
      for (const offsetMs of offsetsMs) {
        await untilDormant(hand, publisher)
        const { uid } = (await get(api.configMaps, 'kube-root-ca.crt')).metadata
        await hand.supervisor.activate(publisher)
        await sleep(hand.context.clock, idleCheckMs + offsetMs)
        states.add(info(hand, publisher).dormant ?? false)
        await trouble(hand)
        await remove(api.configMaps, 'kube-root-ca.crt')
        await settled(api.configMaps, 'kube-root-ca.crt', `restored at ${offsetMs} ms`, ({ metadata }) => metadata.uid !== uid)
        await hand.faultTarget.faults.heal('apiserver', 'lag')
      }
    }
    await playScenarios(title, [race], 0)
    t.equal(states.size, 2, 'changes fell on both sides of the release')
  })

await playTests(t, 'activation', {
  'only controllers with work keep a thread': async (t, { hand }) => {
    await sleep(hand.context.clock, 3 * idleCheckMs)
    const controllers = workers(hand.supervisor.tree()).filter(({ role }) => role === 'controller')
    t.same(
      controllers
        .filter(({ dormant }) => !dormant)
        .map(({ name }) => name)
        .sort(),
      alwaysActive,
    )
    t.same(
      controllers.filter(({ state, incarnation, restarts, lastExit }) => state !== 'running' || incarnation !== 1 || restarts || lastExit),
      [],
    )
  },
  'a Deployment activates the ReplicaSet controller before a ReplicaSet exists': async (t, { hand, create }) => {
    await hand.supervisor.stopChild('deployment-controller')
    const labels = { app: 'web' }
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podOf('').spec } }
    await create(api.deployments, { metadata: { name: 'web' }, spec })
    await sleep(hand.context.clock, 1_000)
    t.notOk(info(hand, 'replicaset-controller').dormant)
    t.ok(info(hand, 'statefulset-controller').dormant)
    await hand.supervisor.restart('deployment-controller')
  },
  'a kill activates a dormant controller and counts as one restart': async (t, { hand }) => {
    hand.kill('cronjob-controller')
    await hand.until('it runs', async () => hand.supervisor.incarnation('cronjob-controller')?.isReady)
    await untilDormant(hand, 'cronjob-controller')
    t.match(info(hand, 'cronjob-controller'), { state: 'running', incarnation: 2, restarts: 1, lastExit: { type: 'killed' } })
  },
  'a fault activates a controller and keeps it active': async (t, { hand }) => {
    await hand.faultTarget.faults.fault('daemonset-controller', { id: 'slow', layer: 'actor', type: 'slow', perMessageMs: 1 })
    await sleep(hand.context.clock, 3 * idleCheckMs)
    t.notOk(info(hand, 'daemonset-controller').dormant)
    t.ok((await hand.faultTarget.faults.heal('daemonset-controller', 'slow')) > 0)
    await untilDormant(hand, 'daemonset-controller')
  },
  'what a deleted object left behind while the activator was down is cleaned up': async (t, { hand, create, remove, gone }) => {
    await hand.supervisor.stopChild('activator')
    await create(api.endpoints, { metadata: { name: 'left', labels: { 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' } } })
    await create(api.pods, { ...podOf('left'), metadata: { name: 'left', finalizers: ['batch.kubernetes.io/job-tracking'] } })
    await remove(api.pods, 'left')
    t.ok(info(hand, 'job-controller').dormant)
    await hand.supervisor.restart('activator')
    await gone(api.endpoints, 'left')
    await gone(api.pods, 'left')
    await untilDormant(hand, 'job-controller')
  },
  'a pending timer keeps a controller active': async (t, { hand, create, remove }) => {
    const template = { spec: { ...podOf('').spec, restartPolicy: 'Never' } }
    await create(api.cronJobs, { metadata: { name: 'noon' }, spec: { schedule: '0 12 * * *', jobTemplate: { spec: { template } } } })
    await sleep(hand.context.clock, 1_000)
    await remove(api.cronJobs, 'noon')
    await sleep(hand.context.clock, 3 * idleCheckMs)
    t.notOk(info(hand, 'cronjob-controller').dormant)
  },
})

const collector = 'pod-garbage-collector-controller'

for (const isWatched of [true, false])
  await playTests(t, 'orphans', {
    [`the pod garbage collector sleeps until a pod's node is gone${isWatched ? '' : ', even if the activator missed that'}`]: async (
      t,
      { hand, create, remove, gone },
    ) => {
      await create(api.nodes, { metadata: { name: 'doomed' } })
      await sleep(hand.context.clock, 1_000)
      await create(api.pods, podOf('orphan', {}, { nodeName: 'doomed' }))
      await sleep(hand.context.clock, 1_000)
      t.ok(info(hand, collector).dormant)
      if (!isWatched) await hand.supervisor.stopChild('activator')
      await remove(api.nodes, 'doomed')
      if (!isWatched) await hand.supervisor.restart('activator')
      await gone(api.pods, 'orphan')
    },
  })

await playTests(
  t,
  'large',
  {
    'many pods activate no workload controller, but keep the disruption controller active, which caches them all': async (
      t,
      { hand, create, remove },
    ) => {
      const names = ['deployment', 'replicaset', 'statefulset', 'daemonset', 'job', 'endpoints', 'endpointslice', 'cronjob', 'disruption']
      const activeAfter = async (ms) => {
        await sleep(hand.context.clock, ms)
        return names.filter((name) => !info(hand, `${name}-controller`).dormant)
      }
      for (let i = 0; i <= limits.cheapListMax; i++) await create(api.pods, podOf(`p${i}`, {}, { schedulerName: 'none' }))
      t.same(await activeAfter(2_000), [])
      for (const name of names) await hand.supervisor.activate(`${name}-controller`)
      t.same(await activeAfter(3 * idleCheckMs), ['disruption'])
      await remove(api.pods, 'p0')
      t.same(await activeAfter(3 * idleCheckMs), [])
    },
  },
  0,
)
