/**
 * The cluster copes with a wall clock that jumps forward, as after the machine has slept, or is set back. The test runs itself again under
 * libfaketime, which moves the wall clock of all processes but not the monotonic clock.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { apiOf, startCluster, until } from '../../support/cluster.js'

const folders = process.platform === 'linux' ? readdirSync('/usr/lib') : []
const library = folders.map((name) => `/usr/lib/${name}/faketime/libfaketimeMT.so.1`).find(existsSync)
const offsetFile = process.env.FAKETIME_TIMESTAMP_FILE
if (library && !offsetFile) {
  const file = join(mkdtempSync(join(tmpdir(), 'troupe-clock-')), 'offset')
  writeFileSync(file, '+0')
  const settings = { FAKETIME_CACHE_DURATION: '1', FAKETIME_DONT_FAKE_MONOTONIC: '1', FAKETIME_FORCE_MONOTONIC_FIX: '0', NO_FAKE_STAT: '1' }
  const env = { ...process.env, ...settings, LD_PRELOAD: library, FAKETIME_TIMESTAMP_FILE: file }
  const { status } = spawnSync(process.execPath, process.argv.slice(1), { env, stdio: 'inherit' })
  rmSync(dirname(file), { recursive: true })
  process.exit(status ?? 1)
}
const { default: t } = await import('tap')
const timeout = 500_000
t.setTimeout(timeout)

const hourMs = 3_600_000
const isCurrent = (time) => Math.abs(new Date(time).getTime() - Date.now()) < hourMs
async function setOffset(hours: number): Promise<void> {
  writeFileSync(`${offsetFile}.new`, `${hours < 0 ? '' : '+'}${hours}h`)
  renameSync(`${offsetFile}.new`, offsetFile)
  await until('the jump', () => isCurrent(performance.timeOrigin + performance.now() + hours * hourMs))
}

const object = (apiVersion, kind, name, spec) => ({ apiVersion, kind, metadata: { name }, spec })
const podSpec = (script, more = {}) => ({
  terminationGracePeriodSeconds: 0,
  containers: [{ name: 'main', image: 'troupe.local/shell', command: ['sh', '-c', script] }],
  ...more,
})
const pod = (name, script, more?) => object('v1', 'Pod', name, podSpec(script, more))
const template = { spec: podSpec('true', { restartPolicy: 'Never' }) }
const lastLogTime = async ({ client }) => (await client.logs('pod/counter', { timestamps: true, tailLines: 1 })).split(' ')[0]

async function traceTime(cluster, actor: string): Promise<number> {
  const trace = cluster.trace({ signal: AbortSignal.timeout(30_000) })
  await cluster.restart(actor)
  for await (const record of trace) if (record.actor === actor && record.kind === 'sent') return trace.header.epochMs + record.at
}

/** Creates a pod, and checks each time that is reported about it and about the cluster. */
async function checkTimes(t, cluster, name: string, auditLog: string): Promise<void> {
  const { client } = cluster
  const api = apiOf(cluster.kubeconfig)
  t.teardown(api.close)
  await until("a running container's log", async () => isCurrent(await lastLogTime(cluster)))
  await cluster.apply(pod(name, 'echo hello; sleep 999'))
  const { metadata, status } = await cluster.waitFor(`pod/${name}`, 'Ready')
  const times = {
    creation: () => metadata.creationTimestamp,
    container: () => status.containerStatuses[0].state.running.startedAt,
    log: async () => (await client.logs(`pod/${name}`, { timestamps: true, sinceSeconds: 600 })).split(' ')[0],
    collected: async () => (await cluster.logs.search({ pod: name })).records[0].at,
    event: async () => (await client.list('events', { fieldSelector: `involvedObject.name=${name},reason=Started` }))[0].lastTimestamp,
    lease: async () => (await client.get('lease/node-1', { namespace: 'kube-node-lease' })).spec.renewTime,
    metrics: async () => (await api.request('GET', '/apis/metrics.k8s.io/v1beta1/namespaces/default/pods/counter')).body.timestamp,
    why: async () => (await cluster.why(`pod/${name}`)).steps[0].time,
    audit: () => JSON.parse(readFileSync(auditLog, 'utf8').trim().split('\n').at(-1)).stageTimestamp,
    trace: () => traceTime(cluster, 'scheduler'),
    token: async () => {
      const { stdout } = await client.exec('pod/counter', ['cat', '/var/run/secrets/kubernetes.io/serviceaccount/token'])
      return JSON.parse(Buffer.from(stdout.split('.')[1], 'base64url')).nbf * 1000
    },
  }
  await Promise.all(
    Object.entries(times).map(([what, read]) =>
      t.resolves(
        until(what, async () => isCurrent(await read()), 60_000),
        `${name}: ${what}`,
      ),
    ),
  )
  t.strictSame(await client.list('events', { fieldSelector: 'reason=NodeNotReady' }), [])
  t.strictSame((await cluster.status()).problems, [])
}

t.test('times follow clock jumps', { skip: !library && 'libfaketime is missing: apt-get install libfaketime', timeout }, async (t) => {
  const directory = t.testdir({ policy: '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata, verbs: [create]}]}' })
  const auditLog = join(directory, 'audit')
  const kubeApiServer = { 'audit-policy-file': join(directory, 'policy'), 'audit-log-path': auditLog }
  const cluster = await startCluster(t, { nodes: 1, runtime: 'process', addons: ['logs', 'metrics'], kubeApiServer })
  const schedule = `0 ${new Date(Date.now() + 4 * hourMs).getUTCHours()} * * *`
  await cluster.apply([
    pod('counter', 'i=0; while echo $i; do i=$((i + 1)); sleep 1; done'),
    pod('limited', 'sleep 999', { activeDeadlineSeconds: 7_200 }),
    object('batch/v1', 'Job', 'kept', { template, ttlSecondsAfterFinished: 7_200 }),
    object('batch/v1', 'CronJob', 'daily', { schedule, timeZone: 'Etc/UTC', jobTemplate: { spec: { template } } }),
  ])
  await Promise.all([
    cluster.waitFor('pod/counter', 'Ready'),
    cluster.waitFor('pod/limited', 'Ready'),
    cluster.waitFor('job/kept', 'Complete'),
  ])

  await setOffset(9)
  await checkTimes(t, cluster, 'forward', auditLog)
  const options = { timeoutMs: 90_000 }
  await cluster.waitFor('pod/limited', ({ status }) => status.reason === 'DeadlineExceeded', options)
  await cluster.waitFor('job/kept', 'deleted', options)
  await cluster.waitFor('cronjob/daily', ({ status }) => Boolean(status?.lastSuccessfulTime), options)

  // The log collector resumes from a timestamp, so it is restarted both before and after the clock is set back.
  await cluster.restart('logs-addon')
  await setOffset(-5)
  await checkTimes(t, cluster, 'back', auditLog)
  await cluster.restart('logs-addon')
  const next = Number(await cluster.client.logs('pod/counter', { tailLines: 1 })) + 1
  const collected = async () => (await cluster.logs.search({ pod: 'counter' })).records.map(({ message }) => Number(message))
  await until('the next line', async () => (await collected()).includes(next))
  const numbers = (await collected()).sort((a, b) => a - b)
  t.strictSame(numbers, [...numbers.keys()], 'each line is collected once')
})
