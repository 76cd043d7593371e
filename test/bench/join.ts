/** Time from `troupe join` to a Ready node, and the memory of its process. Needs root and containerd. */
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { createCluster } from '../../src/library/index.js'
import { missingContainerd, startContainerd } from '../support/containerd.js'
import { bridgeAddress, enterHostNetwork, missingForHosts, startHost } from '../support/hosts.js'
import { joinArguments, joinHost, webPod, webService } from '../support/join.js'
import { report } from './report.js'

const missing = missingForHosts() || missingContainerd
if (missing) throw new Error(missing)
await enterHostNetwork()
const rounds = Number(process.argv[2] ?? 5)
const podCount = 20
const settleMs = 30_000
const cluster = await createCluster({ advertiseAddress: bridgeAddress })
const args = joinArguments(await cluster.tokens.create())
const hosts = []
const times = []
let worker: Awaited<ReturnType<typeof joinHost>>
for (let round = 0; round < rounds; round++) {
  const host = await startHost(`worker-${round}`)
  hosts.push(host)
  await startContainerd(host)
  const startedAt = performance.now()
  worker = await joinHost(host, args)
  times.push(performance.now() - startedAt)
}
report({ bench: 'join', what: 'troupe join until the node is Ready', unit: 'ms' }, times)

function reportMemory(what: string, field = 'VmRSS'): void {
  const kiB = new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${worker.pid()}/status`, 'utf8'))[1]
  report({ bench: 'join', what: `resident memory of a worker, ${what}`, unit: 'MiB' }, [Number(kiB) / 1024])
}
await delay(settleMs)
reportMemory('idle')
const names = Array.from({ length: podCount }, (_, i) => `web-${i}`)
await cluster.apply(names.flatMap((name) => [webPod(name, hosts.at(-1).name), webService(name)]))
for (const name of names) await cluster.waitFor(`pod/${name}`, 'Ready', { timeoutMs: 120_000 })
await delay(settleMs)
reportMemory(`${podCount} probed pods and Services`)
reportMemory('peak', 'VmHWM')
await Promise.all(hosts.map((host) => host.kill()))
await cluster.stop()
