import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { isUp } from '../../../src/cluster/threads/handle/actor-info.js'
import { createSuite } from '../../../src/library/runners/suite.js'
import { WorkerClusters } from '../../../src/library/runners/worker-clusters.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { expectCrash } from '../../support/crashes.js'
import { useEnvironment } from '../../support/environment.js'
import { processes } from '../../support/troupe.js'

const small = { nodes: 0, runtime: 'sim', replicas: 1, disable: ['controllers', 'scheduler', 'dns'] }
const actor = async (cluster, name) => (await cluster.actors()).find((one) => one.name === name)

/** Runs `cause` and waits until the actor runs again. */
async function restarted(cluster, name, cause) {
  const { restarts } = await actor(cluster, name)
  await cause()
  await until(`${name} restarts`, async () => {
    const now = await actor(cluster, name)
    return now.restarts > restarts && isUp(now.state)
  })
}

expectCrash(/^store-\d crashed: .*(null|undefined)/)
/** A message without parameters stands in for a bug: its handler throws a TypeError. */
const hitBug = (cluster, name = 'store-1') =>
  restarted(cluster, name, () =>
    internals
      .get(cluster)
      .context.actor(name)
      .call('txn', null)
      .catch(() => {}),
  )

t.test('kills and faults are not recorded as crashes, and a bug is', async (t) => {
  const cluster = await startCluster(t, { nodes: 0, runtime: 'sim', sharedThreads: ['controller'] })
  const inject = (fault) => cluster.chaos.inject(fault)
  await restarted(cluster, 'scheduler', () => cluster.kill('scheduler'))
  await restarted(cluster, 'scheduler', () => cluster.restart('scheduler'))
  await restarted(cluster, 'scheduler', () => inject({ type: 'out-of-memory', actors: 'scheduler' }))
  await restarted(cluster, 'activator', () => inject({ type: 'hang', actors: 'serviceaccount-controller' }))
  const { id } = await inject({ type: 'disk-full', actors: 'store-2' })
  await until('the full disk stops the replica', async () => {
    await cluster.client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'c' } }).catch(() => {})
    return (await actor(cluster, 'store-2')).restarts > 1
  })
  await cluster.chaos.heal(id)
  await cluster.restart('store-2')
  t.strictSame(cluster.crashes(), [])
  t.notMatch(await cluster.diagnostics(), 'Crashes')

  await hitBug(cluster, 'store-2')
  t.match(cluster.crashes(), [{ actor: 'store-2', type: 'crashed', at: Number, stack: /^TypeError/ }], 'a disk fault excuses no TypeError')
  await cluster.reset()
  const actorLines = /Actors with problems:\n((?: {2}.*\n?)*)/.exec(await cluster.diagnostics())?.[1]
  t.match(actorLines, /^ {2}store-2 running, \d+ restarts; crashed: .*\n?$/, 'a reset dismisses the kills and faults, but not the crash')
  await restarted(cluster, 'store-2', () => cluster.kill('store-2'))
  await cluster.reset()
  t.match(
    await cluster.diagnostics(),
    /^Crashes that no kill or fault caused:\n {2}store-2 crashed: .*\n +at /,
    'a later exit and a reset hide nothing',
  )
  await cluster.stop()
  t.equal(cluster.crashes().length, 1, 'the record outlives the cluster')
})

t.test('crashes of a separate process and of the runtime server are recorded', { skip: process.platform !== 'linux' }, async (t) => {
  expectCrash(/^(apiserver|runtime-server) crashed: .*SIGSEGV/)
  const log = join(t.testdir(), 'crashes')
  useEnvironment(t, { ...process.env, TROUPE_CRASH_LOG: log })
  const cluster = await startCluster(t, { ...small, nodes: 1, runtime: 'process', processes: ['apiserver'] })
  const child = (program) => processes().find(({ parent, command }) => parent === process.pid && command.includes(program))?.pid
  const killServer = async (signal) => {
    const pid = await until('the runtime server runs', async () => (await actor(cluster, 'kubelet-node-1')) && child('server.js'))
    process.kill(pid, signal)
    await until('the runtime server restarts', () => (child('server.js') ?? pid) !== pid)
  }
  await killServer('SIGSEGV')
  await killServer('SIGKILL')
  await restarted(cluster, 'apiserver', () => process.kill(child('process-entry'), 'SIGKILL'))
  await restarted(cluster, 'apiserver', () => process.kill(child('process-entry'), 'SIGSEGV'))
  t.strictSame(
    cluster.crashes().map(({ actor }) => actor),
    ['runtime-server', 'apiserver'],
  )
  t.strictSame(readFileSync(log, 'utf8').trim().split('\n').map(JSON.parse), cluster.crashes())
})

t.test('useCluster() fails the test in which an actor crashed, and no other', async (t) => {
  const clusters = new WorkerClusters()
  t.teardown(() => clusters.stopIdle())
  const suite = createSuite(small, clusters, true)
  const run = async (body) => {
    await suite.beforeEach()
    await body()
    await suite.afterEach()
  }
  await suite.beforeAll()
  await t.resolves(run(() => restarted(suite.cluster, 'store-1', () => suite.cluster.kill('store-1'))))
  await t.rejects(
    run(() => hitBug(suite.cluster)),
    { code: 'ActorCrashed', message: /store-1 crashed/ },
  )
  await t.resolves(run(() => {}))
  await hitBug(suite.cluster)
  await t.rejects(suite.afterAll(), { code: 'ActorCrashed' }, 'a crash after the last test fails the file')
  t.equal(suite.cluster.state, 'stopped', 'the next file does not get this cluster')
})

t.test('with failOnCrash: false a crash is a warning', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const suite = createSuite({ ...small, failOnCrash: false }, new WorkerClusters(), false)
  await suite.beforeAll()
  await hitBug(suite.cluster)
  await suite.afterAll()
  t.match(warnings.args(), [[/store-1 crashed/, { code: 'ActorCrashed' }]])
  t.throws(() => createSuite({ failOnCrash: 'no' }, new WorkerClusters(), false), /failOnCrash must be true or false/)
})

t.test('startCluster() fails a test on a crash that it did not declare', async (t) => {
  let teardown = async () => {}
  const cluster = await startCluster({ teardown: (end) => (teardown = end) }, small)
  t.intercept(cluster, 'crashes', { value: () => [{ actor: 'dns', type: 'hung', message: 'blocked' }] })
  await t.rejects(teardown(), { state: /dns hung: blocked/ })
})

t.test("a controller's invalid status is recorded once, and one that a policy refuses is not", async (t) => {
  expectCrash(/^job-controller status-refused/)
  const logged = []
  const cluster = await startCluster(t, { nodes: 0, runtime: 'sim', replicas: 1, onLog: (record) => logged.push(record) })
  const failures = (name) => logged.filter(({ actor, fields }) => actor === 'job-controller' && fields?.key === `default/${name}`)
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] } }
  const jobOf = (name, spec) => ({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec: { template, ...spec } })
  const policy = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'frozen' } }
  const resourceRules = [{ apiGroups: ['batch'], apiVersions: ['v1'], resources: ['jobs/status'], operations: ['UPDATE'] }]
  const validations = [{ expression: 'object.metadata.name != "frozen"' }]
  await cluster.apply([
    { ...policy, kind: 'ValidatingAdmissionPolicy', spec: { matchConstraints: { resourceRules }, validations } },
    { ...policy, kind: 'ValidatingAdmissionPolicyBinding', spec: { policyName: 'frozen', validationActions: ['Deny'] } },
  ])
  await cluster.settled()
  await cluster.apply([jobOf('frozen'), jobOf('forged', { completionMode: 'Indexed', completions: 3 })])
  await until('the policy refuses', () => failures('frozen').length > 0)
  t.strictSame(cluster.crashes(), [])

  // The controller counts the succeeded indexes itself, and may not lower this count.
  const api = apiOf(cluster.kubeconfig)
  t.teardown(api.close)
  const path = '/apis/batch/v1/namespaces/default/jobs/forged/status'
  await api.request('PATCH', path, { status: { succeeded: 2 } }, { 'content-type': 'application/merge-patch+json' })
  await until('the write is retried', () => failures('forged').length > 2)
  t.match(cluster.crashes(), [{ actor: 'job-controller', type: 'status-refused', message: /"forged" is invalid: status.succeeded/ }])
  t.equal(cluster.crashes().length, 1)
})
