/** `troupe chaos run --random`, shrinking and `troupe chaos check`, as typed, on simulated pods. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { startCluster } from '../support/cluster.js'
import { docExamples } from '../support/doc-examples.js'

const timeout = 600_000
t.setTimeout(timeout)

function workload(kind, namespace, name) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
  const spec = { selector: { matchLabels: labels }, template, ...(kind === 'StatefulSet' ? { serviceName: name } : {}) }
  return { apiVersion: 'apps/v1', kind, metadata: { name, namespace }, spec }
}
const objects = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
  workload('Deployment', 'shop', 'web'),
  workload('StatefulSet', 'shop', 'db'),
  workload('Deployment', 'default', 'web'),
]

t.test('random plans stay within the namespace and the runtime', { timeout }, async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 1, replicas: 1 })
  for (const object of (await cluster.apply(objects)).slice(1))
    await cluster.waitFor(object, ({ status }) => status.readyReplicas, { timeoutMs: 120_000 })
  const generate = (seed, more = {}, namespace = 'shop') =>
    cluster.chaos.randomPlan({ name: 'p', duration: '30s', seed, ...more }, namespace)
  const plans = await Promise.all(Array.from({ length: 40 }, (_, seed) => generate(seed)))
  const faults = plans.flatMap(({ plan }) => plan.steps.map(({ fault }) => fault))
  t.same([...new Set(faults.map(({ type }) => type))].sort(), ['container-kill', 'pod-failure', 'pod-kill'])
  t.same([...new Set(faults.map(({ selector }) => JSON.stringify(selector)))].sort(), [
    '{"namespaces":["shop"],"labelSelectors":{"app":"web"}}',
    '{"pods":{"shop":["db-0"]}}',
  ])
  for (const type of ['pod-partition', 'pod-pause']) t.match(plans[0].skipped.join('\n'), new RegExp(`${type}.*: .*needs the oci runtime`))
  t.same(await generate(3), plans[3])
  const scope = { namespaces: ['shop'], faults: ['default', 'no-operations', 'no-node-stop', 'no-node-partition', 'no-power-loss'] }
  const { candidates } = await cluster.chaos.searchPlans({ name: 'p', duration: '30s', seed: 3 }, scope)
  t.ok(
    candidates.some(({ plan }) => isDeepStrictEqual(plan, plans[3].plan)),
    'the search tries the same plan',
  )
  const clients = [{ name: 'c', model: 'set', command: 'c', pod: 'shop/db-0' }]
  for (let seed = 0; seed < 4; seed++) t.notMatch(JSON.stringify((await generate(seed, { clients })).plan.steps), /db-0/)
  await t.rejects(generate(1, {}, 'absent'), /no running workload/)
  await t.rejects(generate(1, {}, ''), /not a valid Kubernetes name/)
})

t.test('a failing plan is shrunk and replayed, unless it left damage', { timeout }, async (t) => {
  const { up, sh, dir } = docExamples(t, 'docs/guides/chaos.md')
  const write = (name, value) => writeFileSync(join(dir, name), JSON.stringify(value))
  const kill = (name, actors) => ({ name, fault: { type: 'kill', actors } })
  const common = { name: 'p', duration: '200ms', stableFor: 0, steps: [kill('harmless', 'proxy-node-1'), kill('culprit', 'scheduler')] }
  // It fails once after each crash of the scheduler, unless `seen` cannot be written.
  const probe = (seen) => {
    const script = `troupe events scheduler | grep -c ended >now; cmp -s now seen || { cp now ${seen}; exit 1; }`
    return [{ name: 'crashes', phases: 'after', strict: true, timeout: '2m', check: { type: 'command', command: ['sh', '-c', script] } }]
  }
  writeFileSync(join(dir, 'seen'), '0\n')
  write('plan.json', { ...common, probes: probe('seen') })
  write('damage.json', { ...common, probes: probe('/dev/null') })
  await up('troupe up --runtime sim --nodes 1 --replicas 1')
  const { stdout } = await sh('troupe chaos run plan.json --shrink-runs 9 --verbose', 6)
  t.match(stdout, /^ {2}Faults: +culprit at.*\n {2}Shrinking: +1 of 2 steps.*probe "crashes" failed after the plan$/m)
  t.match((await sh(/^ {2}Replay: +(.*)/m.exec(stdout)[1], 6)).stdout, /probe "crashes" failed/)
  const { shrunk } = JSON.parse((await sh('troupe chaos run damage.json --shrink-runs 9 --json', 6)).stdout)
  t.match(shrunk, { runs: 1, stopped: /damage/, plan: { steps: { length: 2 } } })
})

t.test('a random plan runs on a new cluster with its manifests', { timeout }, async (t) => {
  const { sh, dir } = docExamples(t, 'docs/guides/chaos.md')
  writeFileSync(join(dir, 'app.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }))
  writeFileSync(join(dir, 'base.yaml'), '{name: base, duration: 5s, stableFor: 0}')
  const flags =
    '--random --seed 7 --namespace shop --ephemeral --runtime sim --manifests app.json --start-timeout 5m --save-plan saved.json --json'
  const { verdict, plan, steps } = JSON.parse((await sh(`troupe chaos run base.yaml ${flags}`)).stdout)
  t.equal(verdict.outcome, 'passed')
  t.ok(steps[0].hits > 0)
  t.same(JSON.parse(readFileSync(join(dir, 'saved.json'), 'utf8')), plan)
  t.match((await sh('troupe chaos run base.yaml --ephemeral --start-timeout 1ms 2>&1 || true')).stdout, /--start-timeout/)
  t.match((await sh('troupe chaos run --random', 2)).stderr, /needs --namespace/)
})

t.test('troupe chaos check exits with the verdict', { timeout }, async (t) => {
  const { sh, dir, block } = docExamples(t, 'docs/reference/histories.md')
  const good = block('Histories', 'json')
  for (const [text, code, output] of [
    [good + good, 0, /Outcome: passed/],
    [good + good.replace(/1\}\n$/, '2}\n'), 6, /✗ lines 6-8 +process 1: read → 2/],
    ['', 7, /no operations/],
    [`${good}oops`, 8, /line 5 is not a JSON object/],
  ]) {
    writeFileSync(join(dir, 'h.jsonl'), text)
    t.match((await sh('troupe chaos check h.jsonl --model register 2>&1', code)).stdout, output)
  }
})
