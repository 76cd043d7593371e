/**
 * Measures the time from applying a new cluster's first workload until its pod is Ready, for each kind of workload. Each sample is a new
 * process, which applies the workload as soon as one simulated node has started. With `--baseline DIR`, it alternates with the build in
 * that checkout.
 */
import { workloads } from '../support/workloads.js'
import { alternate } from './child.js'
import { reportBesideBaseline } from './report.js'

const bench = 'first-workload'

async function measure(entry, kind) {
  const { createCluster } = await import(entry)
  await using cluster = await createCluster({ nodes: 1, runtime: 'sim' })
  const began = performance.now()
  await cluster.apply(workloads[kind])
  if (kind === 'CronJob') await cluster.clock.advance('1m')
  for await (const { object } of cluster.client.watch('pods'))
    if (object.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')) return performance.now() - began
  throw new Error('The watch of pods ended')
}

if (process.argv[2]) process.stdout.write(`${await measure(process.argv[2], process.argv[3])}\n`)
else
  for (const kind of Object.keys(workloads))
    reportBesideBaseline({ bench, what: kind, unit: 'ms' }, await alternate(bench, [kind], { warmUps: 1, samples: 5 }))
