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

t.test('a dormant actor says so, and has no figures or details', async (t) => {
  for (const name of ['proxy-node-1', 'cronjob-controller']) {
    const { role: _, path: __, ...found } = await actor(name)
    t.strictSame(found, { name, state: 'dormant', incarnation: 1, restarts: 0 })
  }
  t.has(await cluster.status(), { state: 'running' })
  t.notMatch(await cluster.diagnostics(), 'dormant', 'it is no problem')
})

t.test('a paused actor says so until it is healed', async (t) => {
  for (const name of ['scheduler', 'job-controller']) {
    const { id } = await cluster.chaos.inject({ type: 'pause', actors: [name] })
    t.equal((await actor(name)).state, 'paused', name)
    await cluster.chaos.heal(id)
    t.not((await actor(name)).state, 'paused', name)
  }
})

t.test('a kill or a fault activates a dormant controller and restarts it alone', async (t) => {
  t.match(await actor('cronjob-controller'), { state: 'dormant', incarnation: 1, restarts: 0 })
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
  await until('it is dormant', async () => (await actor(name)).state === 'dormant')
  t.match(await actor(name), { state: 'dormant', restarts: 0, lastExit: undefined })
})
