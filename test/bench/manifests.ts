/** `troupe sim --manifests` with default flags, each size in a new process. The goals on two cores are 5 s, 30 s, and 5 minutes with 2 GiB. */
import { availableParallelism } from 'node:os'
import { autoscaler, budget, node, requests, service, workload } from '../sim/manifests/objects.js'
import { runProgram } from './child.js'
import { report } from './report.js'

const sizes = {
  'one workload': { workloads: 1, replicas: 3, nodes: 0 },
  '12 workloads': { workloads: 12, replicas: 2, nodes: 0 },
  '50 nodes, 500 pods': { workloads: 100, replicas: 5, nodes: 50 },
}

/** Each has a Service and a budget. One in four is a StatefulSet, and one in ten has an autoscaler. */
function application(index: number, replicas: number): object[] {
  const name = `app-${index}`
  const container = { ...requests('100m'), readinessProbe: { httpGet: { port: 80 }, initialDelaySeconds: 5 } }
  const isAutoscaled = index % 10 === 2
  const own = workload(name, { kind: index % 4 === 3 ? 'StatefulSet' : 'Deployment', container, ...(!isAutoscaled && { replicas }) })
  return [own, service(name), budget(name), ...(isAutoscaled ? [autoscaler(name, replicas, replicas + 2)] : [])]
}

async function measure(name: string): Promise<void> {
  const { workloads, replicas, nodes } = sizes[name]
  const { checkManifests } = await import('../../src/entry/sim.js')
  const { outcome, findings, notChecked } = await checkManifests([
    ...Array.from({ length: nodes }, (_, i) => node(`node-${i}`, 'abc'[i % 3])),
    ...Array.from({ length: workloads }, (_, i) => application(i, replicas)).flat(),
  ])
  if (outcome !== 'passed')
    throw new Error(`"${name}" did not pass: ${[...findings.map(({ message }) => message), ...notChecked].join('; ')}`)
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
  report({ bench: 'manifests', what: `${name}: time on ${availableParallelism()} cores`, unit: 'ms' }, [performance.now()])
  report({ bench: 'manifests', what: `${name}: CPU time`, unit: 'ms' }, [(userCPUTime + systemCPUTime) / 1000])
  report({ bench: 'manifests', what: `${name}: peak memory`, unit: 'MiB' }, [maxRSS / 1024])
}

const [size] = process.argv.slice(2)
if (size) await measure(size)
else for (const name of Object.keys(sizes)) await runProgram('manifests', [name], (line) => process.stdout.write(`${line}\n`), 1_800_000)
