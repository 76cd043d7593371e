/** On real threads, a fault in one controller or simulated node touches no other actor. */
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'

const cluster = await startCluster(t, { nodes: 12, runtime: 'sim' })
const actor = async (name) => (await cluster.actors()).find((one) => one.name === name)
const untilRestarted = (name) =>
  until(`${name} is back`, async () => {
    const found = await actor(name)
    return found.restarts === 1 && found.state === 'running' && found
  })

t.test('a dormant proxy or controller has the details that programs read from an active one', async (t) => {
  t.has(await actor('proxy-node-1'), { dormant: true, details: { shared: false, listening: 0, connections: 0 } })
  const controller = await actor('cronjob-controller')
  t.has(controller, { dormant: true, details: { controller: 'cronjob-controller', queue: 0 } })
  t.strictSame(controller.details.caches, [])
})

t.test('a kill or a fault activates a dormant controller and restarts it alone', async (t) => {
  t.match(await actor('cronjob-controller'), { state: 'running', dormant: true, incarnation: 1, restarts: 0 })
  await cluster.kill('statefulset-controller')
  t.match(await untilRestarted('statefulset-controller'), { incarnation: 2, lastExit: /^killed/ })
  await cluster.chaos.inject({ type: 'hang', actors: ['cronjob-controller'] })
  t.match(await untilRestarted('cronjob-controller'), { lastExit: /^hung/ })
  await cluster.chaos.inject({ type: 'out-of-memory', actors: ['daemonset-controller'] })
  t.match(await untilRestarted('daemonset-controller'), { lastExit: /^out-of-memory/ })
  await cluster.kill('kubelet-node-7')
  await untilRestarted('kubelet-node-7')
  t.equal((await cluster.actors()).filter(({ restarts }) => restarts > 0).length, 4)
})

t.test('an idle controller releases its thread without a restart', async (t) => {
  const name = 'clusterrole-aggregation-controller'
  await until('it is dormant', async () => (await actor(name)).dormant)
  t.match(await actor(name), { state: 'running', restarts: 0, lastExit: undefined })
})
