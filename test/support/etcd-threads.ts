/** Runs store replicas on worker threads. Each serves the etcd API on its own port. */

import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import type { FaultSpec } from '../../src/kernel/faults.js'
import type { Incarnation } from '../../src/kernel/host.js'
import { createThreadHost } from '../../src/kernel/thread/host.js'
import type { EtcdListener, StoreReplicaConfig } from '../../src/store/config.js'
import { recordExit } from './crashes.js'

export interface EtcdThreads {
  readonly names: readonly string[]
  /** host:port of each replica. */
  readonly endpoints: readonly string[]
  start(name: string): Promise<void>
  kill(name: string): Promise<void>
  /** Injects a fault into a replica. If the fault is already active, it is replaced. */
  fault(name: string, spec: FaultSpec): Promise<void>
  heal(name: string, id: string): Promise<void>
  close(): Promise<void>
}

/**
 * Reserves ports that stay free for this process, even while their server restarts. They are below the NodePort and ephemeral ranges, so
 * the kernel never assigns them. A UDP socket on each, held until exit, keeps other test files from choosing it.
 */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) {
    const port = randomInt(21_000, 30_000)
    const reservation = createSocket('udp4').unref()
    const probe = createServer()
    try {
      await once(reservation.bind(port, '127.0.0.1'), 'listening')
      await once(probe.listen(port, '127.0.0.1'), 'listening')
      await once(probe.close(), 'close')
      ports.push(port)
    } catch (error) {
      reservation.close()
      if (error.code !== 'EADDRINUSE') throw error
    }
  }
  return ports
}

export async function etcdThreads(
  directory: string,
  {
    replicas = 3,
    tls,
    settings = {},
    restartMs,
    entry = '../../actors/store-replica.js',
  }: {
    readonly replicas?: number
    readonly tls?: EtcdListener['tls']
    readonly settings?: Partial<StoreReplicaConfig>
    /** Delay before restarting a replica that exited on its own. If unset, the replica is not restarted. */
    readonly restartMs?: number
    /** The entry module of a replica's thread, relative to this file. */
    readonly entry?: string
  } = {},
): Promise<EtcdThreads> {
  const host = createThreadHost({
    entryOf: () => new URL(entry, import.meta.url),
    seed: directory,
    watchdog: {},
    heapMiBDefault: 512,
    ...(process.env['TROUPE_TEST_LOG'] ? { onLog: (record: unknown) => console.error(JSON.stringify(record)) } : {}),
  })
  const names = Array.from({ length: replicas }, (_, i) => `store-${i + 1}`)
  const peers = names.map((name, i) => ({ id: i + 1, name }))
  const ports = await freePorts(replicas)
  const scheme = tls ? 'https' : 'http'
  const clientUrls = Object.fromEntries(peers.map(({ id }, i) => [id, [`${scheme}://127.0.0.1:${ports[i]}`]]))
  const threads = new Map<string, Incarnation>()
  let isClosing = false
  const start = async (name: string): Promise<void> => {
    const id = names.indexOf(name) + 1
    const etcd: EtcdListener = { host: '127.0.0.1', port: ports[id - 1] as number, clientUrls, ...(tls ? { tls } : {}) }
    const config: StoreReplicaConfig = { id, peers, directory: join(directory, name), etcd, ...settings }
    const thread = host.start({ role: 'store-replica', name, entry: 'store-replica', config })
    threads.set(name, thread)
    void thread.exit.then((reason) => {
      recordExit(name, reason)
      if (reason.type === 'killed' || isClosing) return
      if (restartMs !== undefined) setTimeout(() => isClosing || start(name).catch(() => {}), restartMs)
    })
    await thread.ready
  }
  await Promise.all(names.map(start))
  return {
    names,
    endpoints: ports.map((port) => `127.0.0.1:${port}`),
    start,
    async kill(name) {
      threads.get(name)?.kill('killed', 'test')
      await threads.get(name)?.exit
    },
    fault: (name, spec) => host.fault(name, spec),
    heal: async (name, id) => void (await host.heal(name, id)),
    async close() {
      isClosing = true
      await Promise.all([...threads.values()].map((thread) => thread.stop(5_000)))
      await host.close()
    },
  }
}
