/**
 * Backups: replaying a replica's files to a revision or time, snapshots of running and stopped clusters, restores, and the `troupe store`
 * commands.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { codeOf } from '../../src/base/errors.js'
import { createRandom } from '../../src/base/random.js'
import { createSimDisk } from '../../src/cluster/sim/disk.js'
import { mostUpToDate, readReplica, replay, snapshotBytes } from '../../src/store/backup/replica-copy.js'
import { stateAt } from '../../src/store/backup/rewind.js'
import { defragment, writeReplica } from '../../src/store/backup/write-replica.js'
import { createSnapshotReceiver } from '../../src/store/snapshot-file.js'
import { until } from '../support/cluster.js'
import { always, put, type StoreHarness, turnClock, withStore } from '../support/store-harness.js'
import { startTroupe } from '../support/troupe.js'

t.setTimeout(280_000)
const failure = (promise: Promise<unknown>): Promise<string | undefined> => promise.then(() => 'ok', codeOf)

/** Performs writes, and returns the keyspace's hash and the time after each revision. */
async function history({ client, clock, status, names }: StoreHarness, writes: number): Promise<Map<number, { hash: number; at: number }>> {
  const seen = new Map<number, { hash: number; at: number }>()
  for (let i = 0; i < writes; i++) {
    const { revision } = await client.txn(i % 5 === 4 ? always({ type: 'delete', key: `key-${i % 7}` }) : put(`key-${i % 7}`, `value ${i}`))
    while (!seen.has(revision)) {
      const one = await status(names[0] as string)
      if (one.revision === revision) seen.set(revision, { hash: one.hash, at: clock.now() })
      else if (one.revision > revision) break
      else await sleep(clock, 5)
    }
    await sleep(clock, 150)
  }
  return seen
}

t.test('a stopped replica can be replayed to any revision or time that its log covers', async (t) => {
  await withStore({ seed: 'backup', settings: { snapshotEntries: 40, segmentBytesMax: 4000 } }, async (harness) => {
    const seen = await history(harness, 70)
    const { names, disks, clock, kill } = harness
    for (const name of names) kill(name)
    const copies = await Promise.all(
      names.map(async (name) => readReplica((disks.get(name) as NonNullable<ReturnType<typeof disks.get>>).mount(clock), 3)),
    )
    const copy = mostUpToDate(copies)
    if (!copy) return void t.fail('a replica can be read')
    const newest = Math.max(...seen.keys())
    t.equal((await replay(copy)).state.keyspace.hash, seen.get(newest)?.hash)
    for (const [revision, { hash }] of seen) t.equal((await replay(copy, { revision })).state.keyspace.hash, hash, `revision ${revision}`)
    t.equal(await failure(replay(copy, { revision: newest + 1 })), 'FutureRevision')
    t.equal(await failure(replay(copy, { timeMs: 1000 })), 'TooEarly')
    // The log has one timestamp per second, so a replay to a time may include up to a second of later writes.
    const [revision, { at }] = [...seen][60] as [number, { at: number }]
    const then = (await replay(copy, { timeMs: at })).state.keyspace.revision
    t.ok(then >= revision - 1 && then <= revision + 8, `expected about revision ${revision}, got ${then}`)
  })
})

t.test('a new cluster can be restored from a snapshot and accepts writes', async (t) => {
  await withStore({ seed: 'restore', settings: { snapshotEntries: 30 } }, async (harness) => {
    const seen = await history(harness, 45)
    const { names, disks, clock, kill, powerCut, client, status } = harness
    for (const name of names) kill(name)
    const mount = (name: string) => (disks.get(name) as NonNullable<ReturnType<typeof disks.get>>).mount(clock)
    const whole = await replay(await readReplica(mount('store-2'), 3))
    const receiver = createSnapshotReceiver()
    for await (const chunk of snapshotBytes(whole)) receiver.chunk(chunk)
    const state = stateAt(receiver.finish(), 20)
    t.equal(state.keyspace.hash, seen.get(20)?.hash, 'the state is rewound to revision 20')
    state.keyspace.check()
    for (const [i, name] of names.entries()) {
      const disk = mount(name)
      t.equal(await failure(writeReplica(disk, { state, marker: whole.marker }, i + 1, 3)), 'NotEmpty')
      for (const file of await disk.list()) await disk.remove(file)
      await writeReplica(disk, { state, marker: whole.marker }, i + 1, 3)
    }
    await powerCut()
    for (const name of names) await harness.start(name)
    t.equal((await client.range({ key: 'key-0' })).revision, 20)
    const { revision } = await client.txn(put('key-new', 'x'))
    t.equal(revision, 21)
    await harness.converged()
    const hashes = await Promise.all(names.map(async (name) => (await status(name)).hash))
    t.equal(new Set(hashes).size, 1)
    t.equal(
      (await client.range({ key: 'key-', end: 'key.', revision: 12 })).items.length,
      stateAt(state, 12).keyspace.keys,
      'the history is restored too',
    )
  })
})

t.test('defragmenting shrinks a log and preserves its state', async (t) => {
  await withStore({ seed: 'defrag', settings: { segmentBytesMax: 600 } }, async (harness) => {
    await history(harness, 40)
    const before = await harness.converged()
    const { names, disks, clock, kill } = harness
    for (const name of names) kill(name)
    for (const name of names) {
      const disk = disks.get(name)?.mount(clock)
      if (!disk) continue
      const files = (await disk.list()).length
      const bytes = await defragment(disk, 3)
      t.ok(bytes.after < bytes.before && (await disk.list()).length < files)
      t.equal((await replay(await readReplica(disk, 3))).state.keyspace.hash, before[0]?.hash)
    }
    for (const name of names) await harness.start(name)
    t.equal((await harness.client.txn(put('more', 'x'))).revision, (before[0]?.revision ?? 0) + 1)
    await harness.converged()
  })
})

t.test('an empty directory cannot be read as a replica', async (t) => {
  t.equal(await failure(readReplica(createSimDisk(createRandom('none')).mount(turnClock), 3)), 'LogMissing')
})

const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))

t.test('troupe store works on a running cluster and on its files', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'troupe-store-cli-'))
  const env = { TROUPE_STATE_DIR: join(home, 'state') }
  const troupe = (...args: string[]) =>
    new Promise<{ code: number | null; stdout: string; stderr: string }>((resolve) => {
      const child = spawn(process.execPath, [main, ...args], { env: { ...process.env, ...env } })
      let [stdout, stderr] = ['', '']
      child.stdout.on('data', (chunk) => (stdout += chunk))
      child.stderr.on('data', (chunk) => (stderr += chunk))
      child.once('close', (code) => resolve({ code, stdout, stderr }))
    })
  const up = async (dir: string, ...more: string[]) => {
    const running = startTroupe(['up', '--name', 'keep', '--nodes', '0', '--data-dir', join(home, dir), '--json', ...more], env)
    while (!running.stdout().includes('\n')) await Promise.race([running.exited, new Promise((resolve) => setTimeout(resolve, 20))])
    return running
  }
  const keys = (text: string) =>
    text
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line) as { key: string; modRevision: number })
  t.teardown(() => rmSync(home, { recursive: true, force: true, maxRetries: 5 }))

  const first = await up('data', '--backup-dir', join(home, 'backups'), '--backup-interval', '1s', '--backup-keep', '2')
  const status = JSON.parse((await troupe('store', 'status', '--name', 'keep', '--json')).stdout)
  t.match(status, { leader: /^store-/, replicas: [{ health: 'healthy' }, { health: 'healthy' }, { health: 'healthy' }] })
  const follower = ['store-1', 'store-2', 'store-3'].find((name) => name !== status.leader) as string
  t.equal((await troupe('store', 'move-leader', follower, '--name', 'keep')).stdout, `${follower}\n`)
  t.match(await troupe('store', 'members', 'remove', follower, '--name', 'keep'), { code: 9, stderr: /is the leader; run/ })
  t.match(await troupe('store', 'members', 'remove', 'store-9', '--name', 'keep'), { code: 9, stderr: /unknown replica "store-9"/ })
  t.match(await troupe('store', 'members', 'remove', status.leader, '--name', 'keep'), { code: 0, stderr: /was removed/ })
  t.match(await troupe('store', 'status', '--name', 'keep'), { code: 9, stdout: /removed/ })
  t.match(await troupe('store', 'members', 'add', status.leader, '--name', 'keep'), { code: 0, stderr: /was added as a learner/ })
  for (let voters = 0; voters < 3;) {
    const { stdout } = await troupe('store', 'members', '--name', 'keep', '--json')
    voters = (JSON.parse(stdout || '[]') as { role: string }[]).filter(({ role }) => role === 'voter').length
  }
  t.equal((await troupe('store', 'snapshot', 'save', join(home, 'live'), '--name', 'keep')).code, 0)
  const live = JSON.parse((await troupe('store', 'snapshot', 'status', join(home, 'live'), '--json')).stdout)
  t.match(await troupe('store', 'verify', join(home, 'data')), { code: 5, stderr: /is using it/ })
  const backups = () => readdirSync(join(home, 'backups')).filter((name) => name.endsWith('.snapshot'))
  const oldest = await until('a backup', () => backups().sort()[0])
  await until('the oldest backup is removed', () => !backups().includes(oldest))
  await troupe('down', '--name', 'keep')
  await first.exited
  // Count after shutdown, because a running cluster briefly has one more before it removes the oldest.
  t.equal(backups().length, 2, '--backup-keep limits the number of backups')

  const verified = await troupe('store', 'verify', join(home, 'data'), '--json')
  t.equal(verified.code, 0, verified.stderr)
  const dumped = keys((await troupe('store', 'dump', join(home, 'data'))).stdout)
  t.ok(
    dumped.some(({ key }) => key === '/registry/namespaces/default'),
    'the dump has the default namespace',
  )
  t.equal(dumped.length, JSON.parse(verified.stdout)[0].keys, 'no key is lost when the dump is piped')
  t.equal((await troupe('store', 'defrag', '--data-dir', join(home, 'data'))).code, 0)
  const again = await troupe('store', 'verify', join(home, 'data'))
  t.equal(again.code, 0, again.stdout)
  t.equal((await troupe('store', 'snapshot', 'save', join(home, 'cold'), '--data-dir', join(home, 'data'), '--revision', '5')).code, 0)
  t.equal(JSON.parse((await troupe('store', 'snapshot', 'status', join(home, 'cold'), '--json')).stdout).revision, 5)

  t.match(await troupe('store', 'snapshot', 'restore', join(home, 'live'), '--data-dir', join(home, 'data')), {
    code: 8,
    stderr: /already/,
  })
  const bytes = readFileSync(join(home, 'live'))
  bytes[1000] = (bytes[1000] as number) ^ 1
  writeFileSync(join(home, 'bad'), bytes)
  t.match(await troupe('store', 'snapshot', 'restore', join(home, 'bad'), '--data-dir', join(home, 'new')), { code: 8, stderr: /checksum/ })
  t.match(await troupe('store', 'snapshot', 'status', join(home, 'nowhere')), { code: 8, stderr: /Cannot read/ })
  t.match(await troupe('store', 'verify', join(home, 'backups')), { code: 8, stderr: /contains no store/ })
  t.equal((await troupe('store', 'snapshot', 'restore', join(home, 'live'), '--data-dir', join(home, 'new'), '--revision', '-1')).code, 2)

  const second = await up('other', '--restore', join(home, 'live'))
  t.match(JSON.parse((await troupe('store', 'status', '--name', 'keep', '--json')).stdout), { replicas: [{ health: 'healthy' }] })
  await troupe('down', '--name', 'keep')
  await second.exited
  t.equal((await troupe('store', 'snapshot', 'restore', join(home, 'live'), '--data-dir', join(home, 'new'), '--replicas', '1')).code, 0)
  const [only] = JSON.parse((await troupe('store', 'verify', join(home, 'new'), '--json')).stdout)
  t.match(only, { ok: true, revision: live.revision, keys: live.keys, hash: live.hash })
})
