/** Run by pods.test.ts, as root and as an ordinary user: the rows of pod-rows.ts, and faults that end before they are healed. */
import t from 'tap'
import { openImageStore } from '../../../src/index.js'
import { startCluster, until } from '../../support/cluster.js'
import { eventually, nodePortService } from '../../support/network-cluster.js'
import { pod } from '../support.js'
import { podRows } from './pod-rows.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 1, replicas: 1 })
const { client, chaos } = cluster
const has = { cgroups: process.getuid() === 0, tracer: process.arch === 'x64' }
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const waitFor = (name, condition) => cluster.waitFor(`pod/${name}`, condition, { timeoutMs: 200_000 })
const named = (...names) => ({ selector: { pods: { default: names } } })

const container = (name, script) => ({
  name,
  image: 'busybox',
  command: ['sh', '-c', script],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
})
const server = container('app', 'cd /data; echo >>starts; hostname >name; tr a-z A-Z <name >loud; exec httpd -f')
const serverSpec = { containers: [server], volumes: [{ name: 'data', emptyDir: {} }], terminationGracePeriodSeconds: 0 }

/** Resolves with the pod's address. */
async function start(name, spec = {}, condition = 'Ready') {
  await cluster.apply(pod(name, { labels: { app: name } }, { ...serverSpec, ...spec }))
  return (await waitFor(name, condition)).status.podIP
}

await cluster.apply(nodePortService('peer', { name: 'http', port: 80 }, { name: 'dns', port: 53, protocol: 'UDP' }))
const [victim, peer, other] = await Promise.all([
  ...['victim', 'peer', 'other'].map((name) => start(name)),
  start('finished', { containers: [container('app', 'true')], restartPolicy: 'Never' }, ({ status }) => status.phase === 'Succeeded'),
])
const variables = `VICTIM=${victim} PEER=${peer} OTHER=${other} SERVICE=${(await client.get('service/peer')).spec.clusterIP}`
const sh = async (name, script) => (await client.exec(`pod/${name}`, ['sh', '-c', `exec 2>&1; ${variables}; ${script}`])).stdout
await until('the Service responds', async () => (await sh('other', 'timeout 5 wget -qO- $SERVICE/name')) === 'peer\n', 100_000)

const run = (fault, duration, onEvent) =>
  chaos.run({ name: 'p', duration, steps: [{ name: 's', fault }] }, { workload: false, checks: false, onEvent }).result

/** Runs the action under a plan's fault. If the machine was too slow for that, it repeats with a longer plan. */
async function during(fault, action, durationMs) {
  const began = performance.now()
  let acting: Promise<{ output: string; isInTime: boolean }> | undefined
  const result = await run(fault, durationMs, ({ type }) => {
    if (type !== 'injected') return
    const isPrompt = performance.now() - began < durationMs / 2
    acting = action().then((output) => ({ output, isInTime: isPrompt && performance.now() - began < durationMs }))
  })
  if (!acting) throw new Error(result.verdict.reasons.join('; '))
  const { output, isInTime } = await acting
  return isInTime ? { ...result, output } : during(fault, action, 2 * durationMs)
}

const summaryOf = ({ verdict, steps, events }) => [verdict.outcome, steps[0].hits > 0, events.some(({ type }) => type === 'acted')]

for (const [type, variants] of Object.entries(podRows))
  for (const [variant, row] of Object.entries(variants)) {
    if (row.needs && !has[row.needs]) continue
    test(`${type}: ${variant}`, async (t) => {
      const name = row.kills ? type : 'victim'
      if (row.kills) await start(name, { initContainers: [container('init', 'true')] })
      const fault = { type, ...named(name), ...row.fault }
      const observe = () => sh(row.from ?? name, row.busy)
      const idle = await during({ ...fault, ...row.idleFault }, () => sh(row.from ?? name, row.idle ?? 'true'), 800)
      t.same(summaryOf(idle), ['inconclusive', false, false], 'with nothing to act on')
      t.same(idle.events.find(({ type }) => type === 'injected').actors.length, type === 'container-kill' ? 0 : 1)

      const busy = row.kills ? await run(fault, 1_000) : await during(fault, observe, 1_800)
      t.same(summaryOf(busy), ['passed', true, true], 'with something to act on', { reasons: busy.verdict.reasons })
      if (row.hits) t.equal(busy.steps[0].hits, row.hits)
      if (row.kills) return eventually(t, observe, row.sees, 'it was restarted')
      t.match(busy.output, row.sees)
      await until('the effect is gone', async () => !row.sees.test(await observe()), 30_000)
    })
  }
