/** Leader election in a simulated cluster. The test plays the other host by writing the Leases. */

import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import { compactRegularly } from '../../../src/kubernetes/apiserver/resource/compaction.js'
import { defaultElection } from '../../../src/kubernetes/client/leadership.js'
import { configMaps, deployments, leases, namespaces, pods, replicaSets } from '../../../src/kubernetes/client/resources.js'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'
import { Candidate } from '../../../src/kubernetes/controllers/framework/election/candidate.js'
import { createMemoryStore } from '../../support/memory-store.js'
import { playScenarios, podOf } from '../../support/simulated-cluster.js'

const names = ['kube-controller-manager', 'kube-scheduler']
const system = { namespace: 'kube-system' }
const settingsOf = (given, file = '') => componentSettings(given, { read: () => file, simulated: true, controllers: controllerNames })
const play = (flags, scenario) =>
  playScenarios('election', [scenario], 1, settingsOf({ kubeScheduler: flags, kubeControllerManager: flags }))
const labels = { app: 'web' }
const web = {
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podOf('').spec } },
}

/** The other host's clock is decades behind. */
async function holdLeases(client, second = 0) {
  const renewTime = new Date(second * 1000).toISOString().replace('Z', '000Z')
  for (const name of names) await client.patch(leases, name, 'merge', { spec: { holderIdentity: 'other', renewTime } }, system)
}

t.test('a standby waits while the Lease is renewed, and then does the work that it missed', (t) =>
  play({ 'leader-elect': true }, async ({ hand, client, create, get, settled }) => {
    const { clock } = hand.context
    await sleep(clock, 30_000)
    await holdLeases(client)
    await sleep(clock, 5000)
    await create(deployments, web)
    await create(pods, podOf('bare'))
    await create(namespaces, { metadata: { name: 'new' } })
    for (let second = 1; second < 5; second++) {
      await holdLeases(client, second)
      await sleep(clock, 14_000)
    }
    t.same((await client.list(replicaSets)).items, [])
    t.notOk((await get(pods, 'bare')).spec.nodeName)
    t.notOk(
      hand.context.running().some(({ name }) => name === 'deployment-controller'),
      'its controllers stay dormant',
    )
    await settled(deployments, 'web', 'ready', ({ status }) => status.readyReplicas === 1)
    t.ok(await client.get(configMaps, 'kube-root-ca.crt', { namespace: 'new' }))
    for (const name of names) t.match((await client.get(leases, name, system)).spec, { leaseTransitions: 1, leaseDurationSeconds: 15 })
  }),
)

t.test('a leader that has not noticed its loss cannot write', (t) =>
  play(
    { 'leader-elect-lease-duration': '3h', 'leader-elect-renew-deadline': '2h', 'leader-elect-retry-period': '1h' },
    async ({ hand, client, create, get, settled }) => {
      await create(deployments, web)
      await settled(deployments, 'web', 'ready', ({ status }) => status.readyReplicas === 1)
      await holdLeases(client)
      await create(pods, podOf('bare'))
      await client.patch(deployments, 'web', 'merge', { spec: { replicas: 2 } }, { namespace: 'default' })
      await sleep(hand.context.clock, 10_000)
      t.notOk((await get(pods, 'bare')).spec.nodeName, 'no binding')
      t.equal((await client.list(replicaSets)).items[0].spec.replicas, 1, 'no update')
    },
  ),
)

t.test('candidates', (t) =>
  play({}, async ({ hand, client }) => {
    const { clock, signal } = hand.context
    const candidate = (identity) => new Candidate({ client, clock, identity, election: defaultElection('test'), onChange() {} })
    const leaders = async (...all) => {
      await sleep(clock, 10)
      await Promise.all(all.map((one) => one.attempt(signal)))
      return all.filter(({ term }) => term)
    }
    const both = [candidate('a'), candidate('b')]
    const [first, ...more] = await leaders(...both)
    t.equal(more.length, 0, 'one wins a race')
    const other = both.find((one) => one !== first)
    const restarted = candidate(first.term.holderIdentity)
    t.equal((await leaders(restarted)).length, 1, 'a restarted host takes its Lease back at once')
    t.equal((await leaders(first, other)).length, 0, 'which ends the earlier term')
    await sleep(clock, 10_001)
    t.notOk(restarted.term, 'a term ends at the renew deadline')
    t.equal((await leaders(other)).length, 0, 'before the Lease expires')
    await restarted.resign({ signal })
    t.equal((await leaders(other)).length, 1, 'a released Lease is free')
  }),
)

t.test('the renew deadline counts from the request, however late its response is', (t) =>
  play({}, async ({ hand, client }) => {
    const { clock, signal } = hand.context
    let lateMs = 4000
    const late =
      (verb) =>
      (...args) =>
        client[verb](...args).finally(() => sleep(clock, lateMs))
    const slow = { get: (...args) => client.get(...args), create: late('create'), update: late('update') }
    const candidate = new Candidate({ client: slow, clock, identity: 'a', election: defaultElection('test'), onChange() {} })
    const leadsAfter = (ms) => sleep(clock, ms).then(() => candidate.term !== undefined)
    await candidate.attempt(signal)
    t.same([await leadsAfter(5000), await leadsAfter(1100)], [true, false], 'an acquisition')
    await candidate.attempt(signal)
    await candidate.attempt(signal)
    t.same([await leadsAfter(5000), await leadsAfter(1100)], [true, false], 'a renewal')
    lateMs = 10_001
    await candidate.attempt(signal)
    t.notOk(candidate.term, 'a response after the deadline begins no term')
  }),
)

t.test('hosts whose clocks are an hour apart compact once per interval', (t) =>
  play({}, async ({ hand: { context } }) => {
    const { clock } = context
    const times = []
    const store = { ...createMemoryStore(), compact: async () => times.push(clock.monotonic()) }
    for (const skewMs of [3_600_000, 0]) {
      const skewed = { now: () => clock.now() + skewMs, after: (ms, run) => clock.after(ms, run) }
      void compactRegularly({ context: { ...context, clock: skewed }, store, watchCache: { compacted: 0 }, everyMs: 1000 })
      await sleep(clock, 900)
    }
    await sleep(clock, 4000)
    t.same(
      times.slice(-4).map((at) => Math.round((at - times.at(-4)) / 100)),
      [0, 10, 20, 30],
    )
    const { items } = await store.range({ key: '/troupe/compaction' })
    t.equal(items[0].version, 6, 'and the second host never moves the mark')
  }),
)

t.test('flags and the scheduler configuration', async (t) => {
  const file = JSON.stringify({
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    leaderElection: { leaderElect: true, leaseDuration: '1m', resourceName: 'file' },
  })
  t.same(settingsOf({ kubeScheduler: { config: 'x', 'leader-elect-resource-name': 'flag' } }, file).elections, {
    'kube-scheduler': { enabled: true, leaseDurationMs: 60_000, name: 'flag' },
    'kube-controller-manager': {},
  })
  for (const [flag, value, message] of [
    ['lease-duration', '10s', /greater than the renew deadline/],
    ['retry-period', '9s', /1.2 times the retry period/],
    ['resource-name', 'a b', /valid names/],
    ['resource-lock', 'endpoints', /only kind of lock/],
  ])
    t.throws(() => settingsOf({ kubeControllerManager: { [`leader-elect-${flag}`]: value } }), message)
})
