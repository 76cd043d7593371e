/**
 * Measures event loop stalls and memory overhead of one replica with 100,000 keys of 1 KB, through 1,000,000 revisions, the resulting
 * snapshots and a compaction.
 *
 * Usage: `node dist/test/bench/store-scale.js [revisions, default 1,000,000] [keys, default 100,000]`
 *
 * Prints one JSON line per phase. `stood` is the longest event loop stall in milliseconds, and `ran` is the most CPU time used during one
 * stall. On a busy machine, `stood` reflects the machine's load and `ran` reflects the store. `over` counts the stalls that used more than
 * 10, 20 and 50 ms of CPU time. `ofLive` is the growth in resident memory divided by the size of the readable keys and values.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { BroadcastChannel } from 'node:worker_threads'
import type { Vitals } from '../support/actors/measured-replica.js'
import { etcdThreads } from '../support/etcd-threads.js'
import { type LoadClient, loadClient, loadRequest } from '../support/load-client.js'

const clients = 256
const value = new Uint8Array(1024).fill(65)
const keyOf = (i: number): Uint8Array => new TextEncoder().encode(`/registry/pods/namespace-${i % 50}/web-${String(i).padStart(6, '0')}`)
const itemBytes = keyOf(0).length + value.length
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
const round = (value: number) => Math.round(value * 10) / 10

/** A job for the client process: send the puts numbered `from` up to `to`, spread over `keys` keys. */
interface Work {
  readonly endpoint: string
  readonly from: number
  readonly to: number
  readonly keys: number
}

/** The client runs in a separate process, so that its memory is not counted. */
function serveClient(): void {
  let connection: LoadClient | undefined
  process.on('message', async ({ endpoint, from, to, keys }: Work) => {
    while (!connection) connection = await loadClient(endpoint).catch(() => sleep(20).then(() => undefined))
    const client = connection
    const put = (i: number) => client.call(loadRequest('etcdserverpb.KV/Put', { key: keyOf((i * 7919) % keys), value }))
    // Puts are rejected until there is a leader.
    const isTaken = () =>
      put(from).then(
        () => true,
        () => false,
      )
    while (!(await isTaken())) await sleep(20)
    let next = from + 1
    const one = async () => {
      while (next < to) await put(next++)
    }
    await Promise.all(Array.from({ length: clients }, one))
    process.send?.('done')
  })
}

async function measure(revisions: number, keys: number): Promise<void> {
  const channel = new BroadcastChannel('measured-replica')
  const vitals = (): Promise<Vitals> =>
    new Promise((resolve) => {
      channel.onmessage = (event) => resolve((event as { data: Vitals }).data)
      channel.postMessage('')
    })
  const directory = await mkdtemp(join(tmpdir(), 'troupe-scale-'))
  const before = process.memoryUsage.rss()
  const store = await etcdThreads(directory, { replicas: 1, entry: './actors/measured-replica.js' })
  const [endpoint = ''] = store.endpoints
  const writer: ChildProcess = fork(fileURLToPath(import.meta.url), ['client'])
  const write = (from: number, to: number): Promise<unknown> => {
    writer.send({ endpoint, from, to, keys } satisfies Work)
    return new Promise((resolve) => writer.once('message', resolve))
  }
  let began = performance.now()
  const say = async (what: string, readable: number): Promise<void> => {
    const { stood, ran, over, collections, heapUsed } = await vitals()
    const memory = process.memoryUsage.rss() - before
    const seconds = round((performance.now() - began) / 1000)
    const figures = { what, seconds, stood: round(stood), ran: round(ran), over, collections }
    const mebibytes = { heap: Math.round(heapUsed / 2 ** 20), memory: Math.round(memory / 2 ** 20) }
    console.log(
      JSON.stringify({ ...figures, ...mebibytes, ofLive: round(memory / (readable * itemBytes)), load: round(loadavg()[0] ?? 0) }),
    )
    began = performance.now()
  }
  await write(0, keys)
  await say(`${keys} keys`, keys)
  const parts = 4
  for (let part = 0; part < parts; part++) {
    const at = (end: number) => Math.round(keys + ((revisions - keys) * end) / parts)
    await write(at(part), at(part + 1))
    await say(`${at(part + 1)} revisions`, at(part + 1))
  }
  const client = await loadClient(endpoint)
  await client.call(loadRequest('etcdserverpb.KV/Compact', { revision: revisions }))
  // Keep writing while the compacted revisions are freed.
  const more = Math.round(revisions / 50)
  for (let i = 1; i <= 5; i++) {
    await write(revisions + (i - 1) * more, revisions + i * more)
    await say(`compacted, and ${i * more} more`, keys + i * more)
  }
  // Memory is released incrementally.
  await sleep(30_000)
  await say('at rest', keys + 5 * more)
  client.close()
  writer.kill()
  await store.close()
  await rm(directory, { recursive: true })
  process.exit(0)
}

if (process.argv[2] === 'client') serveClient()
else await measure(Number(process.argv[2] ?? 1_000_000), Number(process.argv[3] ?? 100_000))
