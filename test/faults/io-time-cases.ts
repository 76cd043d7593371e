/** Run by io-time.test.ts, as root and as an ordinary user. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { attempt, descendants } from '../../src/kubernetes/node/runtime/drivers/processes.js'
import { openImageStore } from '../../src/library/index.js'
import { startCluster, until } from '../support/cluster.js'
import { meshFault } from './support.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 1, replicas: 1 })
const { client, chaos } = cluster
const isRoot = process.getuid() === 0
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const eventually = (what, condition) => until(what, condition, 100_000)

const container = (name, script) => ({
  name,
  image: 'tools:1',
  command: ['sh', '-c', script],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
})
const containers = [
  container('redis', 'exec redis-server --dir /data --save ""'),
  container('etcd', 'exec etcd --data-dir /data/etcd --election-timeout 500 --log-level error'),
  container('shell', 'echo $(date +%Y) $(touch /data/started 2>&1); trap "exit 7" USR1; sleep 9999 & wait'),
]
await cluster.apply({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'app' },
  spec: {
    containers,
    volumes: [{ name: 'data', emptyDir: {} }],
    terminationGracePeriodSeconds: 0,
    securityContext: isRoot ? { runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } } : {},
  },
})
await cluster.waitFor('pod/app', 'Ready', { timeoutMs: 200_000 })

const exec = (script, container = 'redis') => client.exec('pod/app', ['sh', '-c', `exec 2>&1; ${script}`], { container })
const sh = async (script, container) => (await exec(script, container)).stdout.trim()
const selector = { fieldSelectors: { 'metadata.name': 'app' } }
const io = (spec) => meshFault('IOChaos', { mode: 'all', selector, volumePath: '/data', ...spec })
const eio = (spec) => io({ action: 'fault', errno: 5, ...spec })
const skew = (timeOffset, spec) => meshFault('TimeChaos', { mode: 'all', selector, timeOffset, ...spec })
const diskFull = { type: 'pod-disk-full', selector, volumePath: '/data' }

async function under(fault, action) {
  const { id } = await chaos.inject(fault)
  return action().finally(() => chaos.heal(id))
}

const procFile = (pid, name) => attempt(() => readFileSync(`/proc/${pid}/${name}`, 'utf8')) ?? ''
const processes = (pattern) => descendants(process.pid).filter((pid) => pattern.test(procFile(pid, 'cmdline')))
const tracers = () => processes(/tracer\/main\.js/)
const isTraced = (pid) => /TracerPid:\s*[1-9]/.test(procFile(pid, 'status'))
const daysAhead = (seconds) => Math.round((seconds - Date.now() / 1000) / 86_400) || 0
const redisDays = async () => daysAhead(Number.parseInt(await sh('redis-cli time', 'etcd'), 10))
const etcdPut = () => sh(`wget -qO- --post-data '{"key":"YQ==","value":"Yg=="}' 127.0.0.1:2379/v3/kv/put`)
const statusOf = async (name) => (await client.get('pod/app')).status.containerStatuses.find((one) => one.name === name)
await eventually('etcd and Redis serve', async () => /revision/.test(await etcdPut()) && (await sh('redis-cli ping')) === 'PONG')

if (isRoot)
  test('without koffi, a plan is refused before it starts', async (t) => {
    const koffi = fileURLToPath(new URL('../../../node_modules/koffi', import.meta.url))
    const [server] = processes(/oci\/server\.js/).slice(-1)
    const inServer = (...command) => execFileSync('nsenter', ['-m', '-t', String(server), ...command])
    inServer('mount', '-t', 'tmpfs', 'none', koffi)
    const { result } = chaos.run({ name: 'p', duration: '1m', steps: [{ fault: diskFull }] })
    await t.rejects(result, { code: 'InvalidPlan', message: /optional dependency koffi/ })
    await t.rejects(chaos.inject(diskFull), { code: 'InjectionFailed', message: /optional dependency koffi/ })
    inServer('umount', koffi)
  })

test('an error hits only the selected container, files and methods', async (t) => {
  await sh('cd /data; mkdir logs; echo old >logs/a.log; echo old >b.txt; ln -s /data/logs /tmp/link')
  await under(eio({ path: '/data/**/*.log', methods: ['WRITE'] }), async () => {
    t.match(await sh('echo new >>/data/logs/a.log'), /Input\/output error/)
    t.equal(await sh('echo new >>/data/b.txt; echo new >/tmp/c.log; cat /data/logs/a.log /data/b.txt /tmp/c.log'), 'old\nold\nnew\nnew')
    t.equal(await sh('echo other >>/data/logs/a.log', 'etcd'), '')
    t.same(processes(/^etcd/).map(isTraced), [false])
  })
  await under(eio({ errno: 13, volumePath: '/tmp/link' }), async () => {
    const denied = ['cat logs/a.log', 'ls logs', 'mkdir logs/d', 'rm /tmp/link/a.log', 'mv b.txt logs', 'stat ../data/logs/a.log']
    const output = await sh(`cd /data; ${denied.join(';')}; cat b.txt`)
    t.match(output, new RegExp(`^(.*Permission denied\n){${denied.length},}old\nnew$`))
  })
  t.equal(await sh('echo healed >>/data/logs/a.log; cat /data/logs/*'), 'old\nother\nhealed')
  t.same([tracers(), descendants(process.pid).filter(isTraced)], [[], []])
})

test('percent affects a share of the calls', async (t) => {
  const script = 'for i in $(seq 200); do echo x >>/data/share; done 2>/dev/null; wc -l </data/share'
  const written = Number(await under(eio({ methods: ['write'], percent: 50 }), () => sh(script)))
  t.ok(written > 20 && written < 180, `${written} of 200`)
})

test('a full disk fails the writes of a running server and its children, but not reads or deletions', async (t) => {
  await under(diskFull, async () => {
    t.match(await sh('redis-cli save'), /ERR/)
    await sh('redis-cli bgsave')
    await eventually('the child fails', async () =>
      /bgsave_in_progress:0.*last_bgsave_status:err/s.test(await sh('redis-cli info persistence')),
    )
    t.match(await sh('mkdir /data/d; cat /data/b.txt; rm /data/share; stat -fc %a /data'), /^mkdir.*No space left on device\nold\nnew\n0$/)
  })
  t.match(await sh('redis-cli save; stat -fc %a /data'), /^OK\n[1-9]/)
})

test("latency holds a Go server's fsync, and healing releases it", async (t) => {
  const slow = (delay) => io({ action: 'latency', delay, methods: ['fsync'], containerNames: ['etcd'] })
  await under(slow('300ms'), async () => {
    let began = 0
    await eventually('etcd acknowledges a write', async () => {
      began = performance.now()
      return /revision/.test(await etcdPut())
    })
    t.ok(performance.now() - began >= 300)
  })
  const { id } = await chaos.inject(io({ action: 'latency', delay: '1h', path: '/data/b.txt', methods: ['open'] }))
  const held = sh('cat /data/b.txt')
  await eventually('cat is held', () => processes(/cat.\/data\/b/).some((pid) => /^257 /.test(procFile(pid, 'syscall')) && isTraced(pid)))
  t.equal(await sh('cat /tmp/c.log'), 'new', 'other threads go on')
  await chaos.heal(id)
  t.equal(await held, 'old\nnew')
})

test('clock offsets reach C and Go programs, add up, and end', async (t) => {
  const etcdDays = async () => daysAhead(Date.parse(/Date: (.*)/.exec(await sh('wget -SqO- 127.0.0.1:2379/version'))[1]) / 1000)
  const all = async () => [await redisDays(), daysAhead(Number(await sh('date +%s'))), await etcdDays()]
  await under(skew('-240h', { containerNames: ['redis', 'etcd'] }), async () => {
    t.same(await all(), [-10, -10, -10])
    t.same(await under(skew('72h0.999s'), all), [-7, -7, -10])
    t.same(await under(skew('72h', { clockIds: ['CLOCK_BOOTTIME'] }), all), [-10, -10, -10])
  })
  t.same(await all(), [0, 0, 0])
})

test('signals, job control and exit codes are unchanged, and a restarted container has the faults from its start', async (t) => {
  const containerNames = ['shell']
  const jobs = `sleep 999 & state() { until grep -q "^State:.$1" /proc/$!/status; do sleep 0.05; done; }
    kill -STOP $!; state [tT]; kill $!; sleep 0.2; state [tT]; kill -CONT $!; wait $! 2>/dev/null; echo $?; exit 3`
  await under(skew('87660h', { containerNames }), () =>
    under({ ...diskFull, containerNames }, async () => {
      t.match(await exec(jobs, 'shell'), { stdout: /143\n$/, exitCode: 3 })
      await sh('rm /data/started; kill -USR1 1', 'shell')
      await eventually('it restarts', async () => (await statusOf('shell')).restartCount === 1)
      t.match(await statusOf('shell'), { lastState: { terminated: { exitCode: 7 } } })
      const log = () => client.logs('pod/app', { container: 'shell' })
      await eventually('it logs a line', async () => (await log()).endsWith('\n'))
      const [year] = (await log()).split(' ')
      t.ok(year >= new Date().getFullYear() + 9, year)
      t.match(await log(), /No space left on device/)
    }),
  )
})

test('a killed tracer stops nothing, is replaced, and is reported', async (t) => {
  const clock = await chaos.inject(skew('240h'))
  const slow = await chaos.inject(io({ action: 'latency', delay: '1h', path: '/data/b.txt', methods: ['open'] }))
  const held = sh('cat /data/b.txt')
  await eventually('cat is held', () => processes(/cat.\/data\/b/).some((pid) => /^257 /.test(procFile(pid, 'syscall'))))
  const [first] = tracers()
  process.kill(first, 'SIGKILL')
  t.equal(await held, 'old\nnew')
  await eventually('Redis is traced again', () => tracers().some((pid) => pid !== first) && processes(/^redis-server/).every(isTraced))
  for (const { id } of [slow, clock]) await t.rejects(chaos.heal(id), { code: 'InjectionFailed', message: /tracer was killed by SIGKILL/ })
  t.same([await redisDays(), tracers()], [0, []])
  const { id } = await chaos.inject(skew('240h'))
  process.kill(tracers()[0], 'SIGKILL')
  await t.rejects(chaos.heal(id), { code: 'InjectionFailed' }, 'healed before it is replaced')
  t.same([await redisDays(), tracers()], [0, []])
})

test('a wrong volumePath is refused', async (t) => {
  await t.rejects(chaos.inject(eio({ volumePath: '/dat' })), /volumePath "\/dat" is not a directory in container "redis"/)
  t.same([(await statusOf('redis')).restartCount, (await statusOf('etcd')).restartCount, tracers()], [0, 0, []])
})

test('a fault ends with its pod', async (t) => {
  const { id } = await chaos.inject(skew('1h'))
  await sh('date')
  await client.delete('pod/app')
  await eventually('the tracer exits', () => tracers().length === 0)
  t.ok((await chaos.heal(id)) > 0)
})
