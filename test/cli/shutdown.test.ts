/** Stopping a cluster ends its containers gracefully, and the next start runs its pods again. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../src/library/index.js'
import { startCluster, until } from '../support/cluster.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { startTroupe, troupe } from '../support/troupe.js'

await enterOwnNetwork()
t.setTimeout(400_000)
const root = mkdtempSync(join(tmpdir(), 'shutdown-'))
t.teardown(() => rmSync(root, { recursive: true, force: true }))
const linesOf = (dir: string, file: string) => (existsSync(join(dir, file)) ? readFileSync(join(dir, file), 'utf8').trim().split('\n') : [])

/** It notes its start and its SIGTERM in a file of the pod's name, and ends when the file `finish` exists. */
const container = (name: string, file: string, onTerm = 'exit 0') => ({
  name,
  image: 'busybox',
  command: [
    'sh',
    '-c',
    `trap 'echo term ${name} >>/out/${file}; ${onTerm}' TERM; echo start ${name} >>/out/${file}; until [ -e /out/finish ]; do sleep 0.1; done`,
  ],
  volumeMounts: [{ name: 'out', mountPath: '/out' }],
})
const spec = (dir: string, fields: object) => ({
  volumes: [{ name: 'out', hostPath: { path: dir } }],
  terminationGracePeriodSeconds: 600,
  ...fields,
})
const pod = (name: string, podSpec: object) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: podSpec })

t.test('hooks and signals come in order, and no Job or pod ends because of them', async (t) => {
  const out = mkdtempSync(join(root, 'out-'))
  const options = { runtime: 'process', dataDir: join(root, 'data'), nodes: 1, replicas: 1, stopGraceMs: 600_000 }
  const preStop = { exec: { command: ['sh', '-c', 'echo hook >>/out/web'] } }
  const job = (restartPolicy: string, onTerm: string, name = restartPolicy.toLowerCase()) => ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name },
    spec: { backoffLimit: 0, template: { spec: spec(out, { restartPolicy, containers: [container('job', name, onTerm)] }) } },
  })
  const first = await startCluster(t, options)
  await first.apply([
    pod(
      'web',
      spec(out, {
        initContainers: [{ ...container('sidecar', 'web'), restartPolicy: 'Always' }],
        containers: [{ ...container('main', 'web', 'sleep 0.3; echo saved >>/out/web; exit 7'), lifecycle: { preStop } }],
      }),
    ),
    pod('once', spec(out, { restartPolicy: 'Never', containers: [container('once', 'once')] })),
    pod('deaf', spec(out, { terminationGracePeriodSeconds: 1, containers: [container('deaf', 'deaf', ':')] })),
    job('Never', 'exit 0'),
    job('OnFailure', 'exit 1'),
  ])
  await until('all have started', () => ['web', 'once', 'deaf', 'never', 'onfailure'].flatMap((file) => linesOf(out, file)).length === 6)
  await until('all are ready', async () => (await first.client.list('pods')).every(({ status }) => status.containerStatuses?.[0].ready))
  await first.stop()
  t.same(linesOf(out, 'web').slice(2), ['hook', 'term main', 'saved', 'term sidecar'])

  const second = await startCluster(t, options)
  const [main] = (await second.waitFor('pod/web', 'Ready', { timeoutMs: 120_000 })).status.containerStatuses
  t.match(main, { restartCount: 1, lastState: { terminated: { exitCode: 7 } } })
  await until('the Jobs run again', () => linesOf(out, 'never').length === 3 && linesOf(out, 'onfailure').length === 3)
  writeFileSync(join(out, 'finish'), '')
  for (const name of ['never', 'onfailure']) {
    t.notOk((await second.waitFor(`job/${name}`, 'Complete', { timeoutMs: 120_000 })).status.failed)
    t.same(linesOf(out, name), ['start job', 'term job', 'start job'])
  }
  await until('the bare pod has failed', async () => (await second.client.get('pod/once')).status.phase === 'Failed')
  t.same(linesOf(out, 'once'), ['start once', 'term once'])
  await t.rejects(second.stop({ graceMs: -1 }), { code: 'InvalidOption' })
  await second.stop({ graceMs: 0 })
})

t.test('a temporary cluster kills its containers', async (t) => {
  const out = mkdtempSync(join(root, 'out-'))
  const cluster = await createCluster({
    runtime: 'process',
    nodes: 1,
    replicas: 1,
    manifests: pod('p', spec(out, { containers: [container('c', 'p')] })),
  })
  await cluster.waitFor('pod/p', 'Ready', { timeoutMs: 120_000 })
  await until('it has started', () => linesOf(out, 'p').length === 1)
  await cluster.stop('SIGINT')
  t.same(linesOf(out, 'p'), ['start c'])
})

t.test('a second interrupt ends the grace period', async (t) => {
  const out = mkdtempSync(join(root, 'out-'))
  const env = { TROUPE_STATE_DIR: join(root, 'state'), TMPDIR: root }
  const manifest = JSON.stringify(pod('p', spec(out, { containers: [container('c', 'p', ':')] })))
  const up = startTroupe(
    ['up', '--ephemeral', '--runtime=process', '--nodes=1', '--replicas=1', '--stop-grace-period=10m', '--manifests', manifest],
    env,
  )
  t.teardown(() => up.child.kill('SIGKILL'))
  await until('it has started', () => linesOf(out, 'p').length === 1 && up.stdout().includes('API server'))
  t.match(await troupe(['down', '--grace-period', '2h'], env), { code: 2, stderr: /from 0 to 1h/ })
  up.child.kill('SIGINT')
  await until('it has got SIGTERM', () => linesOf(out, 'p').includes('term c'))
  await until('its state is reported', async () => /is stopping it/.test((await troupe(['status'], env)).stderr))
  up.child.kill('SIGINT')
  t.match(await up.exited, { code: 130, stderr: /Ctrl-C again/ })
})
