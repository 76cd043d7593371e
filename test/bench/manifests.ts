/** A default check of manifests, each in a new process. With `--baseline DIR`, it alternates with the build in that checkout. */
import { autoscaler, budget, node, requests, service, workload } from '../finders/manifests/objects.js'
import { entryIn } from './checkout.js'
import { runProgram } from './child.js'
import { median, report, reportRatio } from './report.js'

const sizes = {
  'one workload': { workloads: 1, replicas: 3, nodes: 0, samples: 5 },
  '12 workloads': { workloads: 12, replicas: 2, nodes: 0, samples: 3 },
  '50 nodes, 500 pods': { workloads: 100, replicas: 5, nodes: 50, samples: 1 },
}

/** Each has a Service and a budget. One in four is a StatefulSet, and one in ten has an autoscaler. */
function application(index: number, replicas: number): object[] {
  const name = `app-${index}`
  const container = { ...requests('100m'), readinessProbe: { httpGet: { port: 80 }, initialDelaySeconds: 5 } }
  const isAutoscaled = index % 10 === 2
  const own = workload(name, { kind: index % 4 === 3 ? 'StatefulSet' : 'Deployment', container, ...(!isAutoscaled && { replicas }) })
  return [own, service(name), budget(name), ...(isAutoscaled ? [autoscaler(name, replicas, replicas + 2)] : [])]
}

async function measure(name: string, entry: string): Promise<void> {
  const { workloads, replicas, nodes } = sizes[name]
  const { checkManifests } = await import(entry)
  const { outcome, findings, notChecked } = await checkManifests([
    ...Array.from({ length: nodes }, (_, i) => node(`node-${i}`, 'abc'[i % 3])),
    ...Array.from({ length: workloads }, (_, i) => application(i, replicas)).flat(),
  ])
  if (outcome !== 'passed')
    throw new Error(`"${name}" did not pass: ${[...findings.map(({ message }) => message), ...notChecked].join('; ')}`)
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
  const sample = { time: performance.now(), 'CPU time': (userCPUTime + systemCPUTime) / 1000, 'peak memory': maxRSS / 1024 }
  process.stdout.write(`${JSON.stringify(sample)}\n`)
}

async function compare(baseline: string | undefined): Promise<void> {
  const bench = 'manifests'
  const own = new URL('../../src/library/sim.js', import.meta.url)
  const entries = [own, ...(baseline ? [entryIn(baseline, './sim')] : [])]
  // This fills the code cache.
  await runProgram(bench, ['one workload', own.href], () => {}, 60_000)
  for (const [name, { samples }] of Object.entries(sizes)) {
    const runs = [[], []]
    for (let i = 0; i < samples; i++)
      for (const [side, { href }] of entries.entries())
        await runProgram(bench, [name, href], (line) => runs[side].push(JSON.parse(line)), 1_800_000)
    for (const [what, unit] of Object.entries({ time: 'ms', 'CPU time': 'ms', 'peak memory': 'MiB' })) {
      const [ours, theirs] = runs.map((side) => side.map((run) => run[what]))
      report({ bench, what: `${name}: ${what}`, unit }, ours)
      if (baseline) reportRatio(bench, `${name}: ${what} / the baseline's`, median(ours) / median(theirs))
    }
  }
}

const [size, entry] = process.argv.slice(2)
if (size) await measure(size, entry)
else await compare(process.env['TROUPE_BENCH_BASELINE'])
