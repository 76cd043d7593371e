/**
 * Compares Troupe's store with etcd in one run on one machine. Each has three members that sync to disk. A lightweight gRPC client
 * (support/load-client.ts) sends the requests, with 1 KB values.
 *
 * Usage: `node dist/test/bench/etcd.js [seconds per case] [words that a case's name must contain]`
 *
 * Prints one JSON line per case with each store's requests per second, p50 and p99 latency in milliseconds, and CPU microseconds per
 * request across all members, and the ratios of Troupe to etcd. The load average is included because only CPU time is comparable on a busy
 * machine.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { etcdThreads } from '../support/etcd-threads.js'
import { type LoadClient, type LoadRequest, loadClient, loadRequest } from '../support/load-client.js'
import { realCluster } from '../support/real-etcd.js'

const seconds = Number(process.argv[2] ?? 3)
const words = process.argv.slice(3)
const keys = 10_000
/** The number of clients that share a connection, as the clients in one process do. */
const clientsOfConnection = 8
const value = new Uint8Array(1024).fill(65)
const keyOf = (i: number): Uint8Array => new TextEncoder().encode(`/registry/pods/default/web-${i}`)

const requests = (make: (key: Uint8Array) => LoadRequest): LoadRequest[] => Array.from({ length: keys }, (_, i) => make(keyOf(i)))
const puts = requests((key) => loadRequest('etcdserverpb.KV/Put', { key, value }))
const gets = requests((key) => loadRequest('etcdserverpb.KV/Range', { key }))
const serializable = requests((key) => loadRequest('etcdserverpb.KV/Range', { key, serializable: true }))
const updates = requests((key) =>
  loadRequest('etcdserverpb.KV/Txn', {
    compare: [{ key, target: 2, result: 1, mod_revision: 0 }],
    success: [{ request_put: { key, value } }],
    failure: [{ request_range: { key } }],
  }),
)

/** Returns the i-th request of a workload. */
type Mix = (i: number) => LoadRequest
const from =
  (all: readonly LoadRequest[]): Mix =>
  (i) =>
    all[(i * 7919) % keys] as LoadRequest
const mixed: Mix = (i) => from(i % 5 === 0 ? puts : gets)(i)

interface Case {
  readonly name: string
  readonly clients: number
  readonly mix: Mix
  readonly watchers?: number
}

const cases: Case[] = [
  ...[1, 16, 64, 256].flatMap((clients) => [
    { name: 'put', clients, mix: from(puts) },
    { name: 'get', clients, mix: from(gets) },
    { name: 'mixed, four gets a put', clients, mix: mixed },
  ]),
  { name: 'get serializable', clients: 64, mix: from(serializable) },
  { name: 'update, as an API server does', clients: 64, mix: from(updates) },
  { name: 'put before watchers of all', clients: 16, mix: from(puts), watchers: 100 },
]

/** A cluster under test. `cpuNs` returns the total CPU time of its members. */
interface Measurable {
  readonly endpoints: readonly string[]
  cpuNs(): number
}

/** Returns a process's CPU time in nanoseconds. `others` excludes this process's main thread. */
function cpuNs(pid: number | 'self', others = false): number {
  const tasks = readdirSync(`/proc/${pid}/task`).filter((task) => !others || task !== String(process.pid))
  return tasks.reduce((sum, task) => {
    try {
      return sum + Number(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8').split(' ')[0])
    } catch {
      return sum
    }
  }, 0)
}

interface Measured {
  readonly perSecond: number
  readonly cpuUs: number
  readonly p50: number
  readonly p99: number
}

async function measure({ endpoints, cpuNs }: Measurable, { clients, mix, watchers = 0 }: Case): Promise<Measured> {
  const count = Math.max(endpoints.length, Math.ceil(clients / clientsOfConnection))
  const connections = await Promise.all(Array.from({ length: count }, (_, i) => loadClient(endpoints[i % endpoints.length] as string)))
  const everything = { key: new Uint8Array(1), range_end: new Uint8Array(1) }
  const watch = loadRequest('etcdserverpb.Watch/Watch', { create_request: everything })
  for (let i = 0; i < watchers; i++) connections[i % count]?.stream(watch, () => {})
  const waits: number[] = []
  const spent = cpuNs()
  const began = performance.now()
  const end = began + seconds * 1000
  let next = 0
  await Promise.all(
    Array.from({ length: clients }, async (_, client) => {
      for (let asked = performance.now(); asked < end;) {
        const i = next++
        // A single client rotates through all members.
        await (connections[(clients === 1 ? i : client) % count] as LoadClient).call(mix(i))
        const now = performance.now()
        waits.push(now - asked)
        asked = now
      }
    }),
  )
  const perSecond = Math.round(waits.length / ((performance.now() - began) / 1000))
  const cpuUs = Math.round((cpuNs() - spent) / 1000 / waits.length)
  for (const connection of connections) connection.close()
  waits.sort((a, b) => a - b)
  const share = (of: number): number => Math.round((waits[Math.floor(waits.length * of)] ?? 0) * 100) / 100
  return { perSecond, cpuUs, p50: share(0.5), p99: share(0.99) }
}

/** Waits until each endpoint accepts writes, and writes every key. */
async function fill(endpoints: readonly string[]): Promise<void> {
  for (const endpoint of endpoints) {
    const client = await loadClient(endpoint)
    while (
      !(await client.call(puts[0] as LoadRequest).then(
        () => true,
        () => false,
      ))
    )
      await new Promise((resolve) => setTimeout(resolve, 100))
    if (endpoint === endpoints[0])
      for (let i = 0; i < keys; i += 100) await Promise.all(puts.slice(i, i + 100).map((put) => client.call(put)))
    client.close()
  }
}

const ratio = (a: number, b: number): number => Math.round((a / b) * 100) / 100

const directory = await mkdtemp(join(tmpdir(), 'troupe-bench-etcd-'))
const [ours, theirs] = [await etcdThreads(join(directory, 'ours')), await realCluster(join(directory, 'etcd'))]
await fill(ours.endpoints)
await fill(theirs.endpoints)
const own: Measurable = { endpoints: ours.endpoints, cpuNs: () => cpuNs('self', true) }
const other: Measurable = { endpoints: theirs.endpoints, cpuNs: () => theirs.pids.reduce((sum, pid) => sum + cpuNs(pid), 0) }
for (const one of cases.filter(({ name, clients }) => words.every((word) => `${name} ${clients}`.includes(word)))) {
  // Warm up once, then alternate between the stores.
  await measure(own, one)
  const etcd = await measure(other, one)
  const mine = await measure(own, one)
  const again = await measure(other, one)
  const best = again.perSecond > etcd.perSecond ? again : etcd
  const [load = 0] = loadavg()
  const ratios = { throughput: ratio(mine.perSecond, best.perSecond), p99: ratio(mine.p99, best.p99), cpu: ratio(mine.cpuUs, best.cpuUs) }
  console.log(JSON.stringify({ case: one.name, clients: one.clients, ours: mine, etcd: best, ratios, load: Math.round(load * 10) / 10 }))
}
await Promise.all([ours.close(), theirs.stop()])
await rm(directory, { recursive: true })
