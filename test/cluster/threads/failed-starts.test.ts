/** A start that fails or is interrupted leaves nothing that blocks the next one or keeps running. */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { writeSnapshot } from '../../../src/cluster/threads/store/drivers/backup-files.js'
import { createCluster } from '../../../src/library/index.js'
import { until } from '../../support/cluster.js'
import { expectCrash } from '../../support/crashes.js'
import { enterOwnNetwork } from '../../support/own-network.js'
import { processes, startTroupe, troupe } from '../../support/troupe.js'

await enterOwnNetwork()
t.setTimeout(400_000)
expectCrash(/ENOSPC/)
const root = mkdtempSync(join(tmpdir(), 'starts-'))
const disk = join(root, 'disk')
mkdirSync(disk)
execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=32m', 'none', disk])
t.teardown(() => {
  execFileSync('umount', ['-l', disk])
  rmSync(root, { recursive: true })
})
const env = { TROUPE_STATE_DIR: join(root, 'state'), TMPDIR: root }
const small = { runtime: 'sim', nodes: 0 }
const up = (dataDir: string, ...flags: string[]) => ['up', '--runtime', 'sim', '--nodes', '0', '--data-dir', dataDir, ...flags]
const starts = (t, dataDir: string) => t.resolves(createCluster({ ...small, dataDir }).then((cluster) => cluster.stop()))
/** In this PID namespace, all of them are the test's. */
const clusterProcesses = () => processes().filter(({ command }) => /main\.js|runtime/.test(command))

/** Returns a function that frees the space. */
function fillDisk(freeBlocks: number) {
  const filler = join(disk, 'filler')
  spawnSync('sh', ['-c', 'cat /dev/zero >filler'], { cwd: disk })
  truncateSync(filler, statSync(filler).size - freeBlocks * 4096)
  return () => rmSync(filler)
}

await t.test('a first start on a full disk names the cause and leaves an empty directory, whichever write fails', async (t) => {
  const dataDir = join(disk, 'first')
  for (const freeBlocks of [0, 1, 2, 3, 6, 10, 11, 12, 14, 15, 16, 18]) {
    const free = fillDisk(freeBlocks)
    await t.rejects(createCluster({ ...small, dataDir }), { message: /ENOSPC/ }, `${freeBlocks} free blocks`)
    free()
    t.same(readdirSync(dataDir), [])
  }
  await starts(t, dataDir)
})

await t.test('a detached start names the cause when its log cannot be written', async (t) => {
  t.teardown(fillDisk(0))
  t.match(await troupe(up(join(disk, 'detached'), '-d'), env), { code: 5, stderr: /ENOSPC/ })
})

await t.test('the options of a failed first start do not bind the next, and a failed later start keeps the data', async (t) => {
  const dataDir = join(root, 'options')
  await t.rejects(createCluster({ dataDir, advertiseAddress: '192.0.2.99' }), { code: 'ListenFailed' })
  await t.rejects(createCluster({ ...small, dataDir, federation: true, startTimeoutMs: 1 }), { code: 'StartFailed' })
  await starts(t, dataDir)
  const files = readdirSync(dataDir)
  await t.rejects(createCluster({ ...small, dataDir, startTimeoutMs: 1 }), { code: 'StartFailed' })
  t.same(readdirSync(dataDir), files)
})

await t.test('a start that is aborted at any step rejects and can be repeated', async (t) => {
  for (const step of ['directory', 'certificates', 'actors', 'api', 'nodes']) {
    const aborted = new AbortController()
    const options = { runtime: 'process', nodes: 1, replicas: 1, dataDir: join(root, 'aborted'), signal: aborted.signal }
    const start = createCluster(options, (progress) => progress.step === step && progress.done > 0 && aborted.abort())
    await t.rejects(start, { code: 'Aborted' }, step)
    t.same(clusterProcesses(), [])
  }
  await t.resolves(createCluster({ nodes: 0, replicas: 1, dataDir: join(root, 'aborted') }).then((cluster) => cluster.stop()))
})

await t.test('a kill during the first writes does not block the next start', async (t) => {
  const early = join(root, 'early')
  mkdirSync(early)
  writeFileSync(join(early, 'version.123.new'), '')
  writeFileSync(join(early, '.troupe-0123456789ab.tmp'), '')
  await starts(t, early)

  const dataDir = join(root, 'killed')
  // It kills itself, because a signal from here could arrive after the start has finished.
  const program = `const { createCluster } = await import('${import.meta.resolve('../../../src/library/index.js')}')
    const { existsSync } = await import('node:fs')
    const options = JSON.parse(process.argv[1])
    await createCluster(options, () => existsSync(options.dataDir + '/store-1') && process.kill(process.pid, 'SIGKILL'))`
  t.equal(spawnSync(process.execPath, ['--input-type=module', '-e', program, JSON.stringify({ ...small, dataDir })]).signal, 'SIGKILL')
  t.match(JSON.parse(readFileSync(join(dataDir, 'state.json'), 'utf8')), { founding: true })
  // As if each replica had been killed between creating its log and writing to it.
  const [segment] = readdirSync(join(early, 'store-1')).sort()
  const emptyLogs = () => {
    for (const replica of ['store-1', 'store-2', 'store-3']) {
      rmSync(join(dataDir, replica), { recursive: true, force: true })
      mkdirSync(join(dataDir, replica))
      writeFileSync(join(dataDir, replica, segment), '')
    }
  }
  emptyLogs()
  await starts(t, dataDir)
  emptyLogs()
  await t.rejects(createCluster({ ...small, dataDir }), { message: /unusable data/ }, 'after a successful start, that is a loss')
})

await t.test('a detached start ends with its command, or on troupe down', async (t) => {
  // An etcd that accepts connections and never responds keeps the start waiting, for two seconds per endpoint.
  const endpoints = Array(60).fill('http://127.0.0.1:2379').join(',')
  const silent = createServer((socket) => socket.on('error', () => {}).unref())
  await once(silent.listen(2379, '127.0.0.1').unref(), 'listening')
  for (const end of ['SIGINT', 'SIGKILL', 'down']) {
    const command = startTroupe(up(join(root, 'detached'), '-d', '--store', `etcd=${endpoints}`), env)
    await once(silent, 'connection')
    if (end === 'down') t.match(await troupe(['status'], env), { code: 3, stderr: /not running yet. Process \d+ is starting it/ })
    if (end === 'down') t.match(await troupe(['down'], env), { code: 0, stderr: /is down/ })
    else command.child.kill(end)
    const { stderr } = await command.exited
    if (end === 'SIGKILL') await until('the background process ends', () => clusterProcesses().length === 0)
    else t.match([stderr, clusterProcesses().length], [/aborted/, 0], end)
    t.notMatch(readFileSync(join(root, 'detached.log', 'up.log'), 'utf8'), /etcd/, 'it did not run into its timeout')
  }
})

await t.test('an aborted start tries no further etcd endpoint', async (t) => {
  const aborted = new AbortController()
  const reached = new Set()
  const endpoints = [2479, 2480].map((port) => {
    const silent = createServer((socket) => {
      socket.on('error', () => {}).unref()
      reached.add(port)
      aborted.abort()
    })
    silent.listen(port, '127.0.0.1').unref()
    return `http://127.0.0.1:${port}`
  })
  await t.rejects(createCluster({ ...small, store: { etcd: { endpoints } }, signal: aborted.signal }), { code: 'Aborted' })
  t.same([...reached], [2479])
})

await t.test('a restore that fails, is interrupted, or is followed by a failed start can be repeated', async (t) => {
  const snapshot = join(root, 'snapshot')
  const source = await createCluster({ ...small, replicas: 1 })
  await source.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'saved' }, data: { value: 'x'.repeat(500_000) } })
  await writeSnapshot(snapshot, source.store.snapshot()).finally(source.stop)
  const dataDir = join(disk, 'restored')
  const restore = (...flags: string[]) => troupe(up(dataDir, '--restore', snapshot, '-d', ...flags), env)

  const free = fillDisk(Math.ceil((statSync(snapshot).size * 1.5) / 4096))
  t.match(await restore(), { stderr: /ENOSPC/ })
  free()
  t.same(readdirSync(dataDir).sort(), ['state.json', 'version'])

  mkdirSync(join(dataDir, 'store-1'))
  writeFileSync(join(dataDir, 'state.json'), '{"restoring":true}')
  await t.rejects(createCluster({ ...small, dataDir }), { message: /a restore was interrupted/ }, 'half a restore never starts')

  const occupied = createServer().listen(7443, '127.0.0.1')
  t.match(await restore('--port', '7443'), { code: 5, stderr: /Restored revision[\s\S]*7443/ })
  occupied.close()
  t.match(await restore('--port', '7443'), { code: 0, stderr: /already restored/ })
  await troupe(['down'], env)
  t.match(await restore(), { code: 8, stderr: /already contains a store/ }, 'a store that has run is never replaced')
  const cluster = await createCluster({ ...small, dataDir })
  t.ok(await cluster.client.get('configmap/saved').finally(cluster.stop))
})
