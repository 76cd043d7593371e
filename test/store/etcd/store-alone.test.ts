/** The store without a cluster: `troupe store serve` and createStore(), tested with etcd clients. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createStore } from '../../../src/library/index.js'
import { until } from '../../support/cluster.js'
import { grpcClient } from '../../support/etcd-api.js'
import { noTool } from '../../support/real-etcd.js'
import { startTroupe, troupe } from '../../support/troupe.js'

t.setTimeout(120_000)
const home = await mkdtemp(join(tmpdir(), 'troupe-store-alone-'))
t.teardown(() => rm(home, { recursive: true, force: true }))
const bytes = (text: string): Uint8Array => Buffer.from(text)

interface Access {
  readonly endpoints: readonly string[]
  readonly ca: string
  readonly certificate: string
  readonly key: string
  readonly dataDir: string
}

function etcdctl({ endpoints, ca, certificate, key }: Access, ...args: string[]): Promise<string> {
  const flags = [`--endpoints=${endpoints.join(',')}`, `--cacert=${ca}`, `--cert=${certificate}`, `--key=${key}`]
  return new Promise((resolve, reject) => {
    execFile('etcdctl', [...flags, ...args], { env: { ...process.env, ETCDCTL_API: '3' }, timeout: 30_000 }, (error, out) =>
      error ? reject(error) : resolve(out),
    )
  })
}

t.test('troupe store serve', { skip: noTool('etcdctl') }, async (t) => {
  const dataDir = join(home, 'served')
  const args = ['store', 'serve', '--etcd-port', '0', '--data-dir', dataDir, '--json']
  const env = { TMPDIR: home }
  for (const [round, signal, code] of [
    [1, 'SIGTERM', 0],
    [2, 'SIGINT', 130],
  ] as const) {
    const running = startTroupe(args, env)
    const line = await until('it tells where it is', () => running.stdout().split('\n')[0] || undefined)
    const access = JSON.parse(line) as Access
    t.equal(access.endpoints.length, 3)
    t.equal(access.dataDir, dataDir)
    t.equal(await etcdctl(access, 'put', `k${round}`, `${round}`), 'OK\n')
    t.equal(
      await etcdctl(access, 'get', '--prefix', 'k', '--print-value-only'),
      round === 1 ? '1\n' : '1\n2\n',
      'earlier writes survive the restart',
    )
    running.child.kill(signal)
    t.equal((await running.exited).code, code, `${signal} ends it`)
  }
  t.match(await troupe(['store', 'serve', '--replicas', '2'], env), { code: 2, stderr: /replicas/ })
})

t.test('createStore()', async (t) => {
  const store = await createStore({ replicas: 3, raftProfile: 'fast' })
  t.teardown(() => store.stop())
  const { ca, certificate, key, endpoints } = store.etcd
  const [caPem = '', certificatePem = '', keyPem = ''] = await Promise.all([ca, certificate, key].map((file) => readFile(file, 'utf8')))
  const client = grpcClient(new URL(endpoints[0] as string).host, { ca: caPem, certificate: certificatePem, key: keyPem })
  // With the fast profile, a pause of 100 ms starts an election, and a request fails after 300 ms without a leader.
  await until('a write', () => client.call('etcdserverpb.KV/Put', { key: bytes('a'), value: bytes('1') }))
  await store.kill('store-2')
  await until('a majority goes on', () => client.call('etcdserverpb.KV/Put', { key: bytes('b'), value: bytes('1') }).then(() => true))
  t.match(await until('a read', () => client.call('etcdserverpb.KV/Range', { key: bytes('a'), range_end: bytes('z') })), { count: 2 })
  await t.rejects(store.kill('nobody'), { code: 'NoSuchActor' })
  client.close()
  await store.stop()
  t.notOk(existsSync(store.dataDir), 'the temporary data directory is removed')
  const early = new AbortController()
  early.abort()
  await t.rejects(createStore({ signal: early.signal }), { code: 'Aborted' })
})

t.test('if a majority has damaged data, the start fails at once, explains the recovery and changes no files', async (t) => {
  const dataDir = join(home, 'lost')
  await (await createStore({ dataDir, raftProfile: 'fast' })).stop()
  const damaged = new Map<string, Buffer>()
  for (const name of ['store-1', 'store-3']) {
    const [log = ''] = (await readdir(join(dataDir, name))).filter((file) => file.startsWith('wal-'))
    const path = join(dataDir, name, log)
    const content = await readFile(path)
    content[100] = (content[100] ?? 0) ^ 0xff
    await writeFile(path, content)
    damaged.set(path, content)
  }
  await t.rejects(createStore({ dataDir, raftProfile: 'fast' }), {
    code: 'StartFailed',
    message:
      /2 of 3 replicas have unusable.*\n {2}store-1: Cannot read.*\n {2}store-3: Cannot read.*\n.*troupe store snapshot save FILE --data-dir/s,
  })
  for (const [path, content] of damaged) t.ok((await readFile(path)).equals(content), 'the damaged log is unchanged')
})
