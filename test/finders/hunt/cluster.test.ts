/** The cluster of a hunt: simulated pods skip their waits, and a reset restores a running workload. */
import t from 'tap'
import { createCluster, createHuntCluster, internals } from '../../../src/cluster/threads/cluster.js'
import { readThroughApi } from '../../../src/faults/verdicts/diagnostics/log-source.js'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'
import { createFieldReader } from '../../../src/finders/hunt/fields.js'
import { Observer } from '../../../src/finders/hunt/observer.js'
import { awaitJobs } from '../../../src/finders/hunt/operator/set-up-jobs.js'

const options = { nodes: 1, runtime: 'sim', replicas: 1 }
const hour = 3_600
const probe = { tcpSocket: { port: 80 }, initialDelaySeconds: hour, periodSeconds: hour }
const hook = { sleep: { seconds: hour } }
const plain = { name: 'app', image: 'nginx' }
const slow = {
  ...plain,
  startupProbe: probe,
  readinessProbe: { ...probe, successThreshold: 5 },
  lifecycle: { postStart: hook, preStop: hook },
}
const spec = { terminationGracePeriodSeconds: hour, initContainers: [{ ...plain, name: 'init' }], containers: [slow] }
const podOf = (name, spec, annotations) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, annotations }, spec })
const workloadOf = (kind, more) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: 'web' },
  spec: { minReadySeconds: 500, selector: { matchLabels: { kind } }, template: { metadata: { labels: { kind } }, spec }, ...more },
})
const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } }
const set = workloadOf('StatefulSet', {
  replicas: 2,
  volumeClaimTemplates: [claim],
  persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
})

const cluster = await createHuntCluster(options, true)
t.teardown(() => cluster.stop())
t.afterEach(() => cluster.reset())
const system = internals.get(cluster)
const observer = new Observer(system, system.context.clock, createFieldReader([]), new SecretValues())

t.test('a pod passes through every state, with its spec unchanged', async (t) => {
  await cluster.apply(podOf('slow', spec))
  t.has((await cluster.waitFor('pod/slow', 'Ready')).spec, spec)
  await cluster.delete(podOf('slow'))
  await observer.catchUp()
  const states = observer.events
    .filter(({ object }) => object.kind === 'Pod')
    .map(({ object: { metadata, status } }) => {
      const [{ ready, started } = {}] = status.containerStatuses ?? []
      return metadata.deletionTimestamp ? 'terminating' : ready ? 'ready' : started ? 'started' : status.phase
    })
  t.same([...new Set(states)], ['Pending', 'Running', 'started', 'ready', 'terminating'])
})

t.test('the logs of a deleted pod are kept for its own run only', async (t) => {
  for (const name of ['first', 'second']) {
    await observer.catchUp()
    observer.restartRecorder()
    await cluster.apply(podOf(name, { containers: [plain] }))
    await cluster.pods.writeLog(name, `last words of ${name}`)
    await cluster.delete(podOf(name))
    await observer.catchUp()
    t.strictSame(JSON.stringify(await observer.recorder.collect()).match(/last words of \w+/g), [`last words of ${name}`])
  }
})

t.test("a pod without a node, such as the operator's own with --in-cluster, has no log to miss", async (t) => {
  const [pod] = await cluster.apply(podOf('nowhere', { schedulerName: 'none', containers: [plain] }))
  const request = { namespace: 'default', pod: pod.metadata.name, container: 'app', follow: false, previous: false, tailLines: 9 }
  t.equal((await readThroughApi(system.transport, request, system.signal).next()).done, true)
})

t.test('a failed set-up Job is reported although an earlier one still runs', async (t) => {
  const jobOf = (name, command) => ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name },
    spec: { backoffLimit: 0, template: { spec: { restartPolicy: 'Never', containers: [{ ...plain, command }] } } },
  })
  const jobs = await cluster.apply([jobOf('waits', ['sleep', String(hour)]), jobOf('fails', ['false'])])
  const parts = { observer, system, clock: system.context.clock, settings: { installTimeoutMs: 20_000 } }
  await t.rejects(awaitJobs(parts, jobs), /Job default\/fails failed/)
})

t.test('minReadySeconds is skipped, and scripted times are not', async (t) => {
  await cluster.apply([
    podOf('late', { containers: [plain] }, { 'troupe.dev/start-seconds': String(hour) }),
    podOf('sleeper', { restartPolicy: 'Never', containers: [{ ...plain, command: ['sleep', String(hour)] }] }),
    workloadOf('Deployment'),
    workloadOf('DaemonSet'),
  ])
  await cluster.waitFor('deployment/web', ({ status }) => status.availableReplicas === 1)
  await cluster.waitFor('daemonset/web', ({ status }) => status.numberAvailable === 1)
  const phaseOf = (name) => observer.objects().find(({ metadata }) => metadata.name === name).status.phase
  t.same(['late', 'sleeper'].map(phaseOf), ['Pending', 'Running'])
  await cluster.clock.advance(hour * 1_000)
})

t.test('a reset restores a running StatefulSet, which can be collected again', async (t) => {
  const contents = async () => {
    await observer.catchUp()
    const objects = observer.objects().filter(({ kind }) => /^(Pod|StatefulSet|PersistentVolume.*)$/.test(kind))
    return Object.fromEntries(objects.map(({ metadata, spec, status }) => [metadata.name, { spec, status }]))
  }
  await cluster.apply(set)
  await cluster.waitFor('statefulset/web', ({ status }) => status.availableReplicas === 2)
  const checkpoint = await cluster.checkpoint()
  const saved = await contents()
  const collector = system.supervisor.incarnation('garbage-collector-controller')
  const collect = async () => {
    await cluster.delete(set)
    for (const name of ['pod/web-0', 'pod/web-1', 'pvc/data-web-0', 'pvc/data-web-1']) await cluster.waitFor(name, 'deleted')
  }
  const changes = {
    deleted: collect,
    'a terminating claim': () =>
      cluster.delete({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data-web-0' } }, { wait: false }),
    'a terminating pod': () => cluster.delete(podOf('web-0'), { wait: false }),
    'deleted again': collect,
    'in the middle of a deletion': () => cluster.delete(set, { wait: false }),
  }
  for (const [name, change] of Object.entries(changes)) {
    await change()
    await cluster.reset(checkpoint)
    t.same(await contents(), saved, name)
  }
  await collect()
  t.ok(system.supervisor.incarnation('garbage-collector-controller') === collector, 'the garbage collector kept running')
  t.same(cluster.crashes(), [])
})

t.test('an ordinary cluster waits for the probe', async (t) => {
  const ordinary = await createCluster(options)
  t.teardown(() => ordinary.stop())
  const delayed = (name, initialDelaySeconds) =>
    podOf(name, { containers: [{ ...plain, readinessProbe: { ...probe, initialDelaySeconds } }] })
  await ordinary.apply(delayed('slow', hour))
  await ordinary.waitFor('pod/slow', 'Running')
  await ordinary.apply(delayed('quick', 1))
  await ordinary.waitFor('pod/quick', 'Ready')
  t.equal((await ordinary.waitFor('pod/slow', 'Running')).status.containerStatuses[0].ready, false)
})
