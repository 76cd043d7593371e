/**
 * Kills the whole process with SIGKILL at random points while clients write: during startup, elections, writes, snapshots and recovery.
 * Every acknowledged write must survive, and be applied once. TROUPE_ROUNDS sets the number of rounds (default 4).
 */
import { spawn } from 'node:child_process'
import { mkdtemp, readdir, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import type { StoreProtocol } from '../../src/store/protocol.js'
import { put } from '../support/store-harness.js'
import { type StoreThreads, storeThreads } from '../support/store-threads.js'

const seed = Number(process.env['TROUPE_SEED'] ?? 1)
const rounds = Number(process.env['TROUPE_ROUNDS'] ?? 4)
t.comment(`seed ${seed}, ${rounds} rounds`)
t.setTimeout(3_600_000)

const writer = fileURLToPath(new URL('../support/store-writer.js', import.meta.url))

/** Runs the writer, and kills it after a number of writes or a timeout. Returns the acknowledged writes. */
async function writeAndKill(
  directory: string,
  run: number,
  when: { readonly writes: number; readonly ms: number },
): Promise<[string, number][]> {
  const child = spawn(process.execPath, [writer, directory, String(run)], { stdio: ['ignore', 'pipe', 'inherit'] })
  const acknowledged: [string, number][] = []
  const exited = new Promise((resolve) => child.once('exit', resolve))
  const timer = setTimeout(() => child.kill('SIGKILL'), when.ms)
  for await (const line of createInterface({ input: child.stdout })) {
    const [key, revision] = line.split(' ') as [string, string]
    acknowledged.push([key, Number(revision)])
    if (acknowledged.length === when.writes) child.kill('SIGKILL')
  }
  clearTimeout(timer)
  await exited
  return acknowledged
}

async function lostOf(store: StoreThreads, acknowledged: ReadonlyMap<string, number>): Promise<unknown[]> {
  const { items } = await store.client.range({ key: 'w', end: 'x', keysOnly: true }, { timeoutMs: 60_000 })
  const found = new Map(items.map((item) => [item.key, item]))
  return [...acknowledged].filter(([key, revision]) => found.get(key)?.modRevision !== revision || found.get(key)?.version !== 1)
}

t.test('acknowledged writes survive kill -9 of the whole process at any point', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'troupe-durability-'))
  const random = createRandom(String(seed))
  const acknowledged = new Map<string, number>()
  let early = 0
  for (let round = 0; round < rounds; round++) {
    // Most runs are killed while writing, and some before the first acknowledgement.
    const when = { writes: 1 + random.below(600), ms: random.chance(0.25) ? 100 + random.below(900) : 20_000 }
    const written = await writeAndKill(directory, round, when)
    if (written.length === 0) early++
    for (const [key, revision] of written) acknowledged.set(key, revision)
    if (round % 20 === 19) {
      const store = await storeThreads(directory)
      const lost = await lostOf(store, acknowledged)
      await store.close()
      t.strictSame(lost, [], `round ${round}`)
      if (lost.length > 0) break
      t.comment(`${round + 1} rounds, ${acknowledged.size} writes acknowledged, ${early} killed before the first`)
    }
  }
  const store = await storeThreads(directory)
  t.strictSame(await lostOf(store, acknowledged), [])
  t.comment(`${acknowledged.size} writes acknowledged`)
  await store.close()
  await rm(directory, { recursive: true })
})

t.test('on threads and real files, wiped and damaged replicas rejoin as new members', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'troupe-repair-'))
  const store = await storeThreads(directory, { snapshotEntries: 40, segmentBytesMax: 20_000 })
  t.teardown(async () => {
    await store.close()
    await rm(directory, { recursive: true })
  })
  const status = (name: string) => store.context.actor<StoreProtocol>(name).call('status', {})
  const write = async (from: number): Promise<void> => {
    for (let i = from; i < from + 100; i++) await store.client.txn(put(`w/${i}`, 'x'))
  }
  const voter = async (name: string): Promise<number> => {
    for (;;) {
      const one = await status(name).catch(() => undefined)
      if (one && (one.role === 'follower' || one.role === 'leader') && one.id >= 1024) return one.id
      // Restart it, as a supervisor would.
      if (one === undefined) await store.start(name).catch(() => {})
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
  }
  await write(0)
  await store.kill('store-2')
  await rm(join(directory, 'store-2'), { recursive: true })
  const wiped = await voter('store-2')
  await write(100)
  await store.kill('store-3')
  const [segment = ''] = (await readdir(join(directory, 'store-3'))).filter((name) => name.endsWith('.log'))
  await truncate(join(directory, 'store-3', segment), 100)
  await writeFile(join(directory, 'store-3', 'wal-0000009999.log'), 'no log at all')
  const damaged = await voter('store-3')
  await write(200)
  t.ok(wiped % 1024 === 2 && damaged % 1024 === 3)
  const { items } = await store.client.range({ key: 'w', end: 'x', keysOnly: true })
  t.equal(items.length, 300)
  await store.kill('store-1')
  await write(300)
  t.equal((await store.client.range({ key: 'w', end: 'x', countOnly: true })).count, 400, 'the new members are a majority')
})
