/**
 * reset() after small and large changes, against the start of the same cluster. Each cluster has its own process. With `--baseline DIR`,
 * it alternates with the build in that checkout.
 */
import { configMap, deployment, service, widget, widgetCrd } from '../support/manifests.js'
import { entryIn } from './checkout.js'
import { runProgram } from './child.js'
import { median, report, reportRatio } from './report.js'

const bench = 'reset'
const clusters = 3
const many = (count, make) => Array.from({ length: count }, (_, i) => make(`object-${i}`))

const hundredObjects = (deployments) => ({
  after: '100 objects',
  resets: 3,
  async change(cluster) {
    await cluster.apply([
      widgetCrd(),
      ...many(39, (name) => widget(name, { finalizers: ['example.com/hold'] })),
      ...many(10, service),
      ...many(deployments, deployment),
      ...many(50 - deployments, configMap),
    ])
    for (const object of many(deployments, deployment)) await cluster.waitFor(object, 'Available')
  },
})

const sim = { runtime: 'sim' }
const cases = [
  { what: 'default cluster, no pods', options: {}, ...hundredObjects(0) },
  { what: 'sim runtime, 10 running Deployments', options: sim, ...hundredObjects(10) },
  { what: 'sim runtime, no pods', options: sim, after: 'one ConfigMap', resets: 15, change: (cluster) => cluster.apply(configMap('one')) },
  {
    what: 'sim runtime, 1 running Deployment',
    options: sim,
    after: 'deleting a Deployment of the checkpoint',
    resets: 7,
    async checkpoint(cluster) {
      await cluster.apply(deployment('web'))
      await cluster.waitFor('deployment/web', 'Available')
      return cluster.checkpoint()
    },
    async change(cluster) {
      const pods = await cluster.client.list('pods')
      await cluster.client.delete('deployment/web')
      for (const pod of pods) await cluster.waitFor(pod, 'deleted')
    },
  },
]

async function measure(entry, { options, checkpoint, change, resets }) {
  const { createCluster } = await import(entry)
  let began = performance.now()
  await using cluster = await createCluster(options)
  const times = { start: performance.now() - began, resets: [] }
  const saved = await checkpoint?.(cluster)
  for (let round = 0; round < resets; round++) {
    await change(cluster)
    began = performance.now()
    await cluster.reset(saved)
    times.resets.push(performance.now() - began)
    if ((await cluster.client.list('configmaps')).length !== 1) throw new Error('The reset left objects behind')
  }
  return times
}

async function compare(baseline) {
  const entries = [new URL('../../src/library/index.js', import.meta.url), ...(baseline ? [entryIn(baseline)] : [])]
  for (const [index, { what, after }] of cases.entries()) {
    const runs = [[], []]
    for (let i = 0; i < clusters; i++)
      for (const [side, { href }] of entries.entries())
        await runProgram(bench, [href, String(index)], (line) => runs[side].push(JSON.parse(line)), 300_000)
    const starts = runs[0].map(({ start }) => start)
    const [ours, theirs] = runs.map((side) => side.flatMap(({ resets }) => resets))
    const title = `${what}: reset after ${after}`
    report({ bench, what: `${what}: start`, unit: 'ms' }, starts)
    report({ bench, what: title, unit: 'ms' }, ours)
    reportRatio(bench, `${what}: reset / start`, median(ours) / median(starts))
    if (!baseline) continue
    report({ bench, what: `${title} (baseline)`, unit: 'ms' }, theirs)
    reportRatio(bench, `${title} / the baseline's`, median(ours) / median(theirs))
  }
}

const [entry, index] = process.argv.slice(2)
if (entry) process.stdout.write(`${JSON.stringify(await measure(entry, cases[index]))}\n`)
else await compare(process.env['TROUPE_BENCH_BASELINE'])
