/**
 * Measures the resident memory of an idle cluster with three nodes and no pods, five seconds after it is ready. Linux only: it reads /proc.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { createCluster } from '../../src/library/index.js'
import { report } from './report.js'

const restMs = 5_000
const looks = 5

const resident = (pid: number | 'self') => Number(/^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

/** Returns the PID of the runtime server, a child of this process. */
function runtimeServer(): number {
  const found = readdirSync('/proc').find((entry) => {
    if (!/^\d+$/.test(entry)) return false
    try {
      const parent = /^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${entry}/status`, 'utf8'))?.[1]
      return parent === String(process.pid) && readFileSync(`/proc/${entry}/cmdline`, 'utf8').includes('runtime/drivers/process/server')
    } catch {
      // The process exited while it was being read.
      return false
    }
  })
  if (!found) throw new Error('Cannot find the runtime server: no child of this process is one')
  return Number(found)
}

const before = resident('self')
await using cluster = await createCluster()
await new Promise((resolve) => setTimeout(resolve, restMs))
const server = runtimeServer()
const main: number[] = []
const beside: number[] = []
for (let look = 0; look < looks; look++) {
  main.push(resident('self'))
  beside.push(resident(server))
  await new Promise((resolve) => setTimeout(resolve, 200))
}
const actors = await cluster.actors()
report({ bench: 'memory', what: 'resident: the process before the cluster', unit: 'MiB' }, [before])
report({ bench: 'memory', what: `resident: the process, ${actors.length} actors at rest`, unit: 'MiB' }, main)
report({ bench: 'memory', what: 'resident: the runtime server', unit: 'MiB' }, beside)
report(
  { bench: 'memory', what: 'heap used of one actor', unit: 'MiB' },
  actors.flatMap(({ heapBytes }) => (heapBytes === undefined ? [] : [heapBytes / 2 ** 20])),
)
