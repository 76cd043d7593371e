/** Run by applications.test.ts, in its own network. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { until } from '../support/cluster.js'
import { docExamples } from '../support/doc-examples.js'

const { sh, up, block, dir } = docExamples(t, 'docs/guides/chaos.md')
const test = (name, body) => t.test(name, { timeout: 400_000 }, body)
await sh(block('Next: test a real database', 'sh'))
await sh(`troupe image import ${process.env.ETCD_ARCHIVE}; troupe image import ${process.env.REDIS_ARCHIVE}`)
await up('troupe up --runtime oci --nodes 1 --replicas 1')

/** Resolves with the result, whatever the verdict. */
async function run(plan) {
  writeFileSync(join(dir, 'plan.json'), JSON.stringify({ name: 'p', duration: '100ms', stableFor: 0, ...plan }))
  return JSON.parse((await sh('troupe chaos run plan.json --json || true')).stdout)
}

/** A pause of the machine rightly makes a run inconclusive. No other result is retried. */
const unlessStalled = (work) =>
  work().catch((error) => (/^Inconclusive: .*(too slow|overloaded)/m.test(error.message) ? unlessStalled(work) : Promise.reject(error)))

test('etcd passes', async (t) => {
  const { stdout } = await unlessStalled(() => sh(block('etcd survives a partition', 'sh')))
  t.match(stdout, /^Application: [\s\S]*^Checked: .*client "registers": linearizability of \d\d+ successful[\s\S]*^Outcome: passed \(plan/m)
  t.match(stdout, /^Outcome: passed \(histories\/registers.jsonl: /m)
})

test('Redis loses acknowledged writes', async (t) => {
  const { stdout } = await sh(block('Redis loses writes in a failover', 'sh'), 6)
  t.match(stdout, /^\d+ of \d+ acknowledged writes were lost \(client "numbers"\)$.*the read in line \d+ lacks/ms)
  t.match(readFileSync(join(dir, 'redis.html'), 'utf8'), /<svg[^>]*Operations that cannot be ordered.*acknowledged, but missing/s)
})

test('a probe sees the faults of the pod that it connects from', async (t) => {
  const service = 'etcd/etcd'
  const during = { phases: 'during', every: '500ms', timeout: '1s' }
  const { events, verdict } = await run({
    duration: '5m',
    steps: [{ fault: { type: 'pod-partition', selector: { pods: { redis: ['client'] } }, direction: 'both' } }],
    probes: [
      { name: 'healed', timeout: '30s', check: { type: 'http', service, path: '/version', from: 'redis/client' } },
      {
        name: 'exec',
        timeout: '30s',
        check: { type: 'exec', pod: { namespace: 'redis', labels: { app: 'redis' } }, command: ['redis-cli', 'ping'] },
      },
      { name: 'pod', ...during, abort: true, check: { type: 'tcp', service, from: 'redis/client' } },
      { name: 'node', ...during, timeout: '30s', check: { type: 'tcp', service, port: 2379 } },
    ],
  })
  const checks = (name) => events.filter(({ probe }) => probe === name)
  t.match(verdict, { outcome: 'failed', reasons: [/^probe "pod" failed: no response/] })
  t.match(checks('healed').at(-1), { phase: 'after', ok: true })
  t.match(checks('exec').at(-1), { phase: 'after', ok: true, output: 'PONG' })
  t.ok(checks('node').length > 0 && checks('node').every(({ ok }) => ok))
})

test('a probe that cannot run is inconclusive, and one that the application fails is not', async (t) => {
  await sh('kubectl create service clusterip empty --tcp=80')
  const checks = {
    status: { type: 'http', service: 'etcd/etcd', path: '/nothing' },
    refused: { type: 'tcp', service: 'empty' },
    exit: { type: 'exec', pod: 'redis/client', command: 'false' },
    program: { type: 'exec', pod: 'redis/client', command: 'absent' },
    pod: { type: 'exec', pod: 'redis/absent', command: 'true' },
    service: { type: 'tcp', service: 'absent' },
    headless: { type: 'tcp', service: 'redis/redis' },
  }
  const probes = Object.entries(checks).map(([name, check]) => ({ name, check, phases: 'during', timeout: '30s' }))
  const { verdict, notChecked } = await run({ duration: '2s', probes })
  const named = (lines) => lines.flatMap((line) => /^probe "(\w+)" (failed|could not be checked)/.exec(line)?.[1] ?? []).sort()
  t.same(named(verdict.reasons), ['exit', 'refused', 'status'])
  t.same(named(notChecked), ['headless', 'pod', 'program', 'service'])
})

test('a client that hangs in its pod is killed', async (t) => {
  const script = 'touch /tmp/started; echo oops; exec sleep 4321'
  const { verdict } = await run({ clients: [{ name: 'c', model: 'set', pod: 'redis/client', command: ['sh', '-c', script] }] })
  t.match(verdict, { outcome: 'inconclusive', reasons: [/line 1 is not a JSON object: "oops"/] })
  await until('it is gone', () => sh(`kubectl exec -n redis client -- sh -c 'test -e /tmp/started && ! ps | grep -q "[s]leep 4321"'`))
})

test('a random plan on oci has network faults', async (t) => {
  let hasNetworkFault = false
  for (let seed = 1; seed <= 20 && !hasNetworkFault; seed++) {
    const { steps } = JSON.parse((await sh(`troupe chaos run --random --seed ${seed} --namespace etcd --dry-run`)).stdout)
    hasNetworkFault = steps.some(({ fault }) => ['pod-partition', 'pod-split', 'pod-traffic'].includes(fault.type))
  }
  t.ok(hasNetworkFault)
})
