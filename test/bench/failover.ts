/**
 * Measures how long writes are unavailable after the leader is killed. Alternates between Troupe's store and etcd, each with three members
 * and default timeouts. The time runs from the kill to the first successful put on a surviving member. The killed member is restarted
 * before the next kill.
 *
 * Usage: `node dist/test/bench/failover.js [kills, default 20]`
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type EtcdClient, grpcClient } from '../support/etcd-api.js'
import { etcdThreads } from '../support/etcd-threads.js'
import { realCluster } from '../support/real-etcd.js'
import { median, report, reportRatio } from './report.js'

const kills = Number(process.argv[2] ?? 20)
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

interface Members {
  readonly endpoints: readonly string[]
  /** Resolves with the leader's endpoint. */
  leader(): Promise<string>
  kill(endpoint: string): Promise<void>
  start(endpoint: string): Promise<void> | void
}

const put = (client: EtcdClient, key: string): Promise<boolean> =>
  client.call('etcdserverpb.KV/Put', { key: new TextEncoder().encode(key) }).then(
    () => true,
    () => false,
  )

/**
 * Resolves when a put succeeds on any client. Sends puts periodically without waiting for earlier ones: etcd holds a request that arrives
 * while there is no leader until its 7 s timeout, which would hide an earlier recovery.
 */
function untilWritten(clients: readonly EtcdClient[]): Promise<number> {
  return new Promise((resolve) => {
    const timer = setInterval(() => {
      for (const client of clients)
        void put(client, 'failover').then((isWritten) => {
          if (!isWritten) return
          clearInterval(timer)
          resolve(performance.now())
        })
    }, 20)
  })
}

/** Kills the leader once and returns the milliseconds until a write succeeds. */
async function failover(members: Members, clients: readonly EtcdClient[]): Promise<number> {
  const leader = await members.leader()
  await Promise.all(clients.map((client) => untilWritten([client])))
  const others = clients.filter((_, i) => members.endpoints[i] !== leader)
  // Randomize the kill's position within the heartbeat interval. About half of the kills meet a quiescent group.
  await sleep(Math.random() * 400)
  const began = performance.now()
  const killed = members.kill(leader)
  await killed
  const written = await untilWritten(others)
  await members.start(leader)
  return written - began
}

const directory = await mkdtemp(join(tmpdir(), 'troupe-failover-'))
const [threads, theirs] = [await etcdThreads(join(directory, 'ours')), await realCluster(join(directory, 'etcd'))]
const nameOf = (endpoint: string): string => threads.names[threads.endpoints.indexOf(endpoint)] as string
const ours: Members = {
  endpoints: threads.endpoints,
  async leader() {
    for (;;) {
      const all = await Promise.all(clients.ours.map((one) => one.call('etcdserverpb.Maintenance/Status', {}).catch(() => undefined)))
      const at = all.findIndex((one) => one && one.leader === one.header?.member_id)
      if (at >= 0 && all.every((one) => one?.leader === all[at]?.leader)) return threads.endpoints[at] as string
      await sleep(50)
    }
  },
  kill: (endpoint) => threads.kill(nameOf(endpoint)),
  start: (endpoint) => threads.start(nameOf(endpoint)),
}
const waits = { ours: [] as number[], etcd: [] as number[] }
const clients = { ours: ours.endpoints.map((one) => grpcClient(one)), etcd: theirs.endpoints.map((one) => grpcClient(one)) }
for (let i = 0; i < kills; i++) {
  waits.ours.push(await failover(ours, clients.ours))
  waits.etcd.push(await failover(theirs, clients.etcd))
}
const bench = 'failover'
report({ bench, what: 'leader killed until a write succeeds', unit: 'ms' }, waits.ours)
report({ bench, what: 'leader killed until a write succeeds (etcd)', unit: 'ms' }, waits.etcd)
reportRatio(bench, "Troupe's median time / etcd's", median(waits.ours) / median(waits.etcd))
for (const client of [...clients.ours, ...clients.etcd]) client.close()
await Promise.all([threads.close(), theirs.stop()])
await rm(directory, { recursive: true })
