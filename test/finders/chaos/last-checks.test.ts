/** Tests the end of a try in which Troupe tests itself: the check at rest on threads, and the reset. */
import t from 'tap'
import { template } from '../../../src/cluster/sim/scenarios/controllers/user.js'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { checkLiveRest } from '../../../src/cluster/threads/handle/rest.js'
import { addLastChecks } from '../../../src/finders/chaos/last-checks.js'
import { startCluster } from '../../support/cluster.js'
import { troupe } from '../../support/troupe.js'

const timeout = 600_000
t.setTimeout(timeout)
const plan = { name: 'p', seed: 1, duration: '1ms', contention: true, optionalContests: ['*'] }
const options = { runtime: 'sim', nodes: 1, replicas: 1 } as const

t.test('a failed reset fails the run, after the check at rest has passed', { timeout }, async (t) => {
  const cluster = await startCluster(t, options)
  addLastChecks(cluster)
  cluster.reset = () => Promise.reject(new Error('planted'))
  const { verdict, checked } = await cluster.chaos.run(plan).result
  t.match(verdict, { outcome: 'failed', reasons: [/^cannot reset the cluster: .*planted$/] })
  t.match(checked.join(), 'at rest, restarting the controllers')
})

t.test('the check at rest waits until the true time has caught up with a jumped clock', { timeout }, async (t) => {
  const cluster = await startCluster(t, options)
  addLastChecks(cluster)
  const minReadySeconds = 15
  const { chaosRuns } = internals.get(cluster)
  const { lastChecks } = chaosRuns
  chaosRuns.lastChecks = async (...given) => {
    const spec = { minReadySeconds, selector: { matchLabels: { app: 'early' } }, template: template('early') }
    await cluster.apply({ apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata: { name: 'early' }, spec })
    return lastChecks(...given)
  }
  const fault = { type: 'clock-jump', actors: 'replicaset-controller', byMs: 1000 * minReadySeconds }
  const { verdict } = await cluster.chaos.run({ ...plan, steps: [{ fault }] }).result
  t.equal(verdict.outcome, 'passed', { verdict })
})

t.test('the check at rest finds the work of a dormant controller that was not activated', { timeout }, async (t) => {
  const cluster = await startCluster(t, options)
  await internals.get(cluster).supervisor.stopChild('activator')
  await cluster.apply({ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'late' }, spec: { hard: { pods: '1' } } })
  const { violations } = await checkLiveRest(cluster, new AbortController().signal)
  t.match(violations, [{ invariant: 'QuietMeansNoWrites', objects: ['ResourceQuota default/late'] }])
})

t.test('the temporary cluster of a plan without competing clients has no add-ons', { timeout }, async (t) => {
  const dir = t.testdir({
    'plan.json': JSON.stringify({ name: 'p', duration: '1s', steps: [{ fault: { type: 'kill', actors: 'addon' } }] }),
  })
  t.match(await troupe(['chaos', 'run', `${dir}/plan.json`, '--ephemeral'], {}), { code: 2, stderr: 'addon' })
})
