/**
 * Pod start on containerd, under Troupe's kubelet and under upstream's from $TROUPE_UPSTREAM_BIN. The two take turns on one host, with
 * the same containerd, CNI configuration and control plane. Needs root.
 */
import { uptime } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { createCluster } from '../../src/library/index.js'
import { busyboxImage, missingContainerd, startContainerd } from '../support/containerd.js'
import { bridgeAddress, enterHostNetwork, missingForHosts, startHost } from '../support/hosts.js'
import { joinArguments, joinHost } from '../support/join.js'
import { missingUpstream, startUpstreamKubelet } from '../support/upstream-kubelet.js'
import { report } from './report.js'

const missing = missingForHosts() || missingContainerd
if (missing) throw new Error(missing)
await enterHostNetwork()
const rounds = Number(process.argv[2] ?? 10)
const burst = 2 * rounds
const patience = { timeoutMs: 120_000 }
const cluster = await createCluster({ advertiseAddress: bridgeAddress })
const token = await cluster.tokens.create()
const host = await startHost('upstream')
await startContainerd(host, { podCidr: '10.250.0.0/24' })

let count = 0
/** The container logs the kernel's uptime, which shows when it ran, however late its kubelet reports that. */
async function startPod(nodeName: string) {
  const name = `pod-${++count}`
  const containers = [{ name: 'main', image: busyboxImage, command: ['sh', '-c', 'cat /proc/uptime; trap exit TERM; sleep 999 & wait'] }]
  const [createdAt, createdUptime] = [performance.now(), uptime()]
  await cluster.client.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { nodeName, containers } })
  await cluster.waitFor(`pod/${name}`, 'Ready', patience)
  const runningMs = async () => (Number.parseFloat(await cluster.client.logs(`pod/${name}`)) - createdUptime) * 1000
  return { readyMs: performance.now() - createdAt, runningMs }
}

async function measure(node: string, kubelet): Promise<void> {
  const figure = (what: string, samples: number[]) => report({ bench: 'cri', what: `${node} kubelet: ${what}`, unit: 'ms' }, samples)
  await cluster.waitFor(`node/${node}`, 'Ready', patience)
  await startPod(node)
  const pods = []
  // Upstream's kubelet polls the runtime once a second, so the starts are spread over that period.
  for (let round = 0; round < rounds; round++) pods.push(await delay((1000 * round) / rounds).then(() => startPod(node)))
  const together = await Promise.all(Array.from({ length: burst }, () => startPod(node)))
  figure('pod created until its process runs', await Promise.all(pods.map(({ runningMs }) => runningMs())))
  figure(
    'pod created until Ready',
    pods.map(({ readyMs }) => readyMs),
  )
  figure(`${burst} pods at once until all are Ready`, [Math.max(...together.map(({ readyMs }) => readyMs))])
  for (const { metadata } of await cluster.client.list('pods')) await cluster.client.delete(`pod/${metadata.name}`)
  while ((await cluster.client.list('pods')).length > 0) await delay(200)
  kubelet.kill()
  await kubelet.exited
}

await measure('troupe', await joinHost(host, [...joinArguments(token), '--node-name=troupe', '--pod-network=external', '--disable=proxy']))
if (missingUpstream) console.error(missingUpstream)
else await measure('upstream', startUpstreamKubelet(host, cluster, token.token))
await host.kill()
await cluster.stop()
