/** The verdict on every kind of workload, with real controllers and kubelets, and command probes with real programs. */
import { spawnSync } from 'node:child_process'
import t from 'tap'
import { startCluster, until } from '../support/cluster.js'
import { pod, podSpec, workload } from './support.js'

const timeout = 400_000
t.setTimeout(2 * timeout)
const test = (name, body) => t.test(name, { timeout }, body)
const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim' })
const { client, chaos } = cluster
const pods = () => client.list('pods')
const run = (plan, options) => chaos.run({ name: 'p', duration: '1ms', ...plan }, { workload: false, ...options }).result
const isReady = ({ status }) => status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')

const job = (restartPolicy, more) => ({
  template: { spec: { restartPolicy, containers: [{ name: 'app', image: 'nginx', command: ['pause'] }] } },
  ...more,
})
const batch = (kind, name, spec) => ({ apiVersion: 'batch/v1', kind, metadata: { name }, spec })
const controller = workload('ReplicationController', 'rc', 1)
const sidecar = {
  initContainers: [
    { name: 'init', image: 'busybox', command: ['true'] },
    { ...podSpec.containers[0], restartPolicy: 'Always' },
  ],
}
const workloads = [
  pod('bare'),
  pod('sidecar', {}, { ...sidecar, containers: [{ name: 'main', image: 'nginx' }] }),
  workload('Deployment', 'deploy', 1),
  workload('ReplicaSet', 'rs', 1),
  { ...controller, apiVersion: 'v1', spec: { ...controller.spec, selector: { app: 'rc' } } },
  workload('StatefulSet', 'sts', 1),
  workload('DaemonSet', 'ds'),
  batch('Job', 'job', job('OnFailure')),
  batch('CronJob', 'cron', { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate: { spec: job('OnFailure') } }),
]
const names = workloads.map(({ kind, metadata }) => `${kind} default/${metadata.name}`).sort()
const killAll = { steps: [{ fault: { type: 'container-kill', containerNames: 'app', selector: {} } }] }

async function converged(count) {
  await until('the pods are ready', async () => (await pods()).filter(isReady).length === count, timeout)
  await until('the statuses are current', async () => {
    const monitor = await chaos.monitor()
    monitor.stop()
    return monitor.preexisting.length === 0
  })
}

test('a Job of short pods passes while it runs, and one that a kill ends is inconclusive', async (t) => {
  const short = { restartPolicy: 'Never', containers: [{ name: 'app', image: 'busybox', command: ['sleep', '1'] }] }
  await cluster.apply([batch('Job', 'many', { completions: 10_000, template: { spec: short } })])
  await cluster.waitFor('job/many', ({ status }) => status?.succeeded > 0, { timeoutMs: timeout })
  t.match(await run({ duration: '3s', steps: [{ fault: { type: 'kill', actors: 'scheduler' } }] }), {
    verdict: { outcome: 'passed' },
    worse: { length: 0 },
  })
  await client.delete('job/many', { propagationPolicy: 'Foreground' })
  await until('its pods are gone', async () => (await pods()).length === 0)

  await cluster.apply(batch('Job', 'fragile', job('Never', { backoffLimit: 0 })))
  await converged(1)
  t.match(await run({ ...killAll, settle: '3s' }), {
    verdict: { outcome: 'inconclusive', reasons: [/Job default\/fragile.*BackoffLimitExceeded/] },
  })
  await client.delete('job/fragile', { propagationPolicy: 'Foreground' })
  await until('its pod is gone', async () => (await pods()).length === 0)
})

test('workloads that recover from a kill pass', async (t) => {
  await cluster.apply(workloads)
  await cluster.clock.advance('61s')
  await converged(workloads.length)
  const { verdict, worse, checked } = await run({ ...killAll, stableFor: '1s' })
  t.same([verdict.outcome, verdict.reasons, worse], ['passed', [], []])
  t.match(checked.join('\n'), /recovery of the actors, 1 node and \d+ workloads/)
})

test('workloads that a kill leaves in a crash loop fail, and each is named', async (t) => {
  // The annotations apply from the next start of a container.
  const annotations = { 'troupe.dev/run-seconds': '2', 'troupe.dev/exit-code': '1' }
  for (const { metadata } of await pods()) await client.patch(`pod/${metadata.name}`, { metadata: { annotations } }, { type: 'merge' })
  // The containers start again after 10 s, when settle starts. They crash after 12 s, and stay down until 32 s.
  const { verdict, worse } = await run({ ...killAll, settle: '10s' })
  t.equal(verdict.outcome, 'failed')
  t.same(worse.map((line) => line.split(':')[0]).sort(), names)
})

test('a selector that matches nothing is inconclusive', async (t) => {
  const { verdict } = await run(
    { steps: [{ fault: { type: 'pod-kill', selector: { labelSelectors: { app: 'typo' } } } }] },
    { checks: false },
  )
  t.match(verdict, { outcome: 'inconclusive', reasons: [/never took effect/] })
})

test('command probes', async (t) => {
  const probe = (command, more) =>
    run(
      {
        settle: '1ms',
        probes: [{ name: 'x', phases: 'after', strict: true, check: { type: 'command', command }, timeout: '1m', ...more }],
      },
      { checks: false },
    )
  const sh = (script, more) => probe(['sh', '-c', script], more)
  t.match(await sh('seq 100000; echo 3 rows are missing >&2; exit 3'), {
    verdict: { outcome: 'failed', reasons: [/exited with 3/] },
    probes: [{ lastOutput: /^[\s\S]{2000}$/ }],
  })
  t.match(await probe(['./no-such-check']), {
    verdict: { outcome: 'inconclusive', reasons: [/Cannot run ".\/no-such-check" in .*ENOENT/] },
  })

  const isAlive = (pid) => spawnSync('ps', ['-o', 'stat=', '-p', pid], { encoding: 'utf8' }).stdout.replace('Z', '').trim().length > 0
  const hung = await sh('trap "" TERM; sleep 600 & echo $!; wait', { timeout: '5s' })
  t.match(hung.verdict, { outcome: 'failed', reasons: [/no response within 5000 ms: \d+$/] })
  await until("the hung command's child has ended", async () => !isAlive(hung.probes[0].lastOutput.trim()))

  const background = await sh('sleep 600 & echo $!')
  t.equal(background.verdict.outcome, 'passed', 'a process left in the background does not hold the check up')
  process.kill(Number(background.events.find(({ output }) => output).output))
})
