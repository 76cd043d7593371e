/**
 * Benchmarks API servers from a separate client process, over persistent HTTPS connections with client certificates. Each connection has
 * one request in flight and sends the next as soon as the response arrives.
 *
 * Usage: `node dist/test/bench/api.js [--http1] [KUBECONFIG...]`
 *
 * Measures a default cluster with three nodes and no pods, where a write is acknowledged once a majority of three replicas has synced it to
 * disk. The servers of any given kubeconfigs (in JSON) are measured too, alternating within each case, and Troupe's results are reported as
 * a ratio to each. Without --http1, connections use HTTP/2 as client-go does, and watchers share 16 connections.
 */
import { readFileSync } from 'node:fs'
import { createCluster } from '../../src/library/index.js'
import { runProgram } from './child.js'
import { type Access, accessOf, type Connection, connect, connectAll } from './client.js'
import { connectHttp2 } from './client-http2.js'
import { deliveries } from './deliveries.js'
import { peerDirectory, startPeer } from './peer.js'
import { quantile, report, reportRatio } from './report.js'
import { type Case, casesFor, prepare, type Server } from './requests.js'

const bench = 'api'
const connectionCounts = [1, 16, 64]
const audiences = [
  { watchers: 1, writers: 1 },
  { watchers: 16, writers: 1 },
  { watchers: 100, writers: 1 },
  { watchers: 100, writers: 16 },
  { watchers: 100, writers: 64 },
]
const quantiles = [
  ['median', 0.5],
  ['99th percentile', 0.99],
] as const
const slices = 4
const settleMs = 50
const sliceMs = 300
const warmUpRounds = 15
const sharedConnections = 16

const args = process.argv.slice(2)
const speaksHttp2 = !args.includes('--http1')
const connector = speaksHttp2 ? connectHttp2 : async (access: Access) => connect(access)

async function main(others: readonly string[]): Promise<void> {
  await using cluster = await createCluster({ fsync: true })
  await using peer = peerDirectory ? await startPeer() : undefined
  const kubeconfigs = [cluster.kubeconfigPath, ...(peer ? [peer.kubeconfigPath] : []), ...others]
  await runProgram(
    'api',
    [...(speaksHttp2 ? [] : ['--http1']), 'load', ...kubeconfigs],
    (line) => process.stdout.write(`${line}\n`),
    600_000 * kubeconfigs.length,
  )
}

/** Runs in the client process. The first server is Troupe's. */
async function load(kubeconfigs: readonly string[]): Promise<void> {
  const servers: Server[] = kubeconfigs.map((path, i) => {
    const access = accessOf(readFileSync(path, 'utf8'))
    return { access, label: i === 0 ? '' : ` (${new URL(access.server).host})` }
  })
  for (const server of servers) {
    await prepare(server)
    await warmUp(server)
  }
  for (const count of connectionCounts) {
    const connected = await Promise.all(servers.map((server) => connectAll(server.access, count, connector)))
    const cases = servers.map(casesFor)
    // Warm up at this connection count, to exclude the server's allocations for new connections and the garbage from their handshakes.
    for (const [at, all] of cases.entries()) for (const it of all) await closedLoop(it, connected[at] ?? [])
    for (const [i, { what }] of (cases[0] ?? []).entries()) {
      // Alternate in short slices, so that background load affects all servers equally.
      const taken = servers.map(() => [] as number[])
      for (let slice = 0; slice < slices; slice++)
        for (const at of servers.keys()) taken[at]?.push(...(await closedLoop(cases[at]?.[i] as Case, connected[at] ?? [])))
      const rates = taken.map((samples) => (samples.length * 1000) / (slices * sliceMs))
      for (const [at, { label }] of servers.entries())
        report({ bench, what: `${what}, ${connectionsOf(count)}${label}`, unit: 'ms', perSecond: rates[at] ?? 0 }, taken[at] ?? [])
      compare(`${what}, ${connectionsOf(count)}: requests a second`, servers, rates)
    }
    for (const connection of connected.flat()) connection.close()
  }
  for (const { watchers, writers } of audiences) {
    const connections = speaksHttp2 ? sharedConnections : watchers
    const taken = servers.map(() => [] as number[][])
    for (let slice = 0; slice < slices; slice++)
      for (const [at, server] of servers.entries())
        taken[at]?.push(await deliveries(server, watchers, writers, { round: slice, connect: connector, connections }))
    const what = `create to its event, ${watchers} watcher${watchers === 1 ? '' : 's'}, ${connectionsOf(writers)}`
    const samples = taken.map((all) => all.flat().sort((a, b) => a - b))
    for (const [at, { label }] of servers.entries()) report({ bench, what: `${what}${label}`, unit: 'ms' }, samples[at] ?? [])
    for (const [name, q] of quantiles)
      compare(
        `${what}: ${name}`,
        servers,
        samples.map((all) => quantile(all, q)),
      )
  }
}

/** The JIT compiler needs about half a minute of full load to optimize the server. Only a warm server is measured. */
async function warmUp(server: Server): Promise<void> {
  const connections = await connectAll(server.access, 16, connector)
  const cases = casesFor(server)
  for (let round = 0; round < warmUpRounds; round++) for (const it of cases) await closedLoop(it, connections)
  for (const connection of connections) connection.close()
}

/** Reports the ratio of Troupe's value to each other server's. */
function compare(what: string, servers: readonly Server[], values: readonly number[]): void {
  const [ours = Number.NaN, ...theirs] = values
  for (const [i, value] of theirs.entries()) reportRatio(bench, `${what}, ours to${servers[i + 1]?.label}`, ours / value)
}

/** Repeats the case on every connection. Returns the latencies of the requests that completed within the measured interval. */
async function closedLoop({ once }: Case, connections: readonly Connection[]): Promise<number[]> {
  const from = performance.now() + settleMs
  const to = from + sliceMs
  const samples: number[] = []
  const worker = async (connection: Connection, i: number) => {
    for (;;) {
      const startedAt = performance.now()
      if (startedAt >= to || !(await once(connection, i))) return
      const endedAt = performance.now()
      if (endedAt >= from && endedAt < to) samples.push(endedAt - startedAt)
    }
  }
  await Promise.all(connections.map(worker))
  return samples
}

const connectionsOf = (count: number) => `${count} connection${count === 1 ? '' : 's'}`

const [first, ...rest] = args.filter((arg) => arg !== '--http1')
await (first === 'load' ? load(rest) : main(first === undefined ? [] : [first, ...rest]))
