/** Which clusters flush their writes, as strace sees it. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'

t.setTimeout(240_000)

const skip = !process.env.TROUPE_REQUIRE_TOOLS && spawnSync('strace', ['-V']).status !== 0 && 'strace is missing: apt-get install strace'
const scratch = mkdtempSync(join(tmpdir(), 'troupe-fsync-'))
t.teardown(() => rmSync(scratch, { recursive: true, force: true }))

/** The large object is written through the thread pool, and the small one directly. */
const program = (options) => `
  import { createCluster } from ${JSON.stringify(new URL('../../../src/library/index.js', import.meta.url))}
  const cluster = await createCluster({ nodes: 0, runtime: 'sim', ...${JSON.stringify(options)} })
  for (const size of [200000, 1])
    await cluster.client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' + size }, stringData: { a: 'x'.repeat(size) } })
  await Promise.all(['store-1', 'store-2', 'store-3', 'apiserver'].map((name) => cluster.kill(name)))
  console.log((await cluster.client.list('secrets')).map(({ data }) => atob(data.a).length).join())
  await cluster.stop()`

for (const [title, options, flushes] of [
  ['a temporary cluster', {}, false],
  ['a temporary cluster with fsync', { fsync: true }, true],
  ['a data directory', { dataDir: join(scratch, 'kept') }, true],
  ['a data directory without fsync', { dataDir: join(scratch, 'disposable'), fsync: false }, false],
])
  t.test(title, { skip }, async (t) => {
    const log = join(scratch, 'calls')
    const tracing = ['-f', '--seccomp-bpf', '-o', log, '-e', 'trace=fsync,fdatasync,openat']
    const env = { ...process.env, UV_USE_IO_URING: '0' }
    const output = execFileSync('strace', [...tracing, process.execPath, '--input-type=module', '-e', program(options)], { env })
    t.equal(String(output), '1,200000\n', 'killing every replica loses nothing')
    const calls = readFileSync(log, 'utf8')
    t.same(
      [/ fsync\(/, / fdatasync\(/, /wal-.*O_DSYNC/].map((call) => call.test(calls)),
      [flushes, flushes, flushes],
    )
  })
