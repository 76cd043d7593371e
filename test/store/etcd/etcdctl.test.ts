/** Runs real etcdctl against a cluster's store over TLS, and compares a script's output with a real etcd's. */
import { execFile, spawn } from 'node:child_process'
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { type Cluster, createCluster } from '../../../src/library/index.js'
import { noTool, type RealEtcd, realEtcd } from '../../support/real-etcd.js'

t.setTimeout(300_000)

interface Ran {
  readonly code: number
  readonly out: string
  readonly error: string
}

type Ctl = (command: string, input?: string) => Promise<Ran>

const env = { ...process.env, ETCDCTL_API: '3' }

function etcdctl(endpoints: string, flags: readonly string[] = []): Ctl {
  return (command, input = '') =>
    new Promise((resolve) => {
      const args = [
        `--endpoints=${endpoints}`,
        '--dial-timeout=10s',
        '--command-timeout=15s',
        ...flags,
        ...(command.match(/"[^"]*"|\S+/g) ?? []),
      ]
      const child = execFile(
        'etcdctl',
        args.map((one) => one.replace(/"/g, '')),
        { env, timeout: 30_000 },
        (error, out, failure) => resolve({ code: error ? Number(error.code ?? 1) : 0, out, error: failure }),
      )
      // A command that reads no input may already have exited.
      child.stdin?.on('error', () => {})
      child.stdin?.end(input)
    })
}

/** Commands whose output does not depend on the server's identity or on timing. */
const script: readonly (readonly [command: string, input?: string])[] = [
  ['put a 1'],
  ['put b 2'],
  ['put a 3 --prev-kv'],
  ['get a'],
  ['get a --rev=2'],
  ['get "" --prefix'],
  ['get "" --from-key --keys-only'],
  ['get a c --sort-by=MODIFY --order=DESCEND'],
  ['get a z --limit=1 --print-value-only'],
  ['get a --rev=99'],
  ['put --ignore-value none'],
  ['txn', 'value("a") = "3"\nver("b") > "0"\n\nput c 1\nget a\ndel b --prev-kv\n\nget z\n\n'],
  ['txn', 'mod("a") = "1"\n\nput never 1\n\nget a\nget c\n\n'],
  ['txn', '\nput d 1\nput d 2\n\n\n'],
  ['get "" --prefix'],
  ['del c --prev-kv'],
  ['del nothing'],
  ['del "" --prefix'],
  ['lease timetolive 1234'],
  ['lease revoke 1234'],
  ['put l v --lease=1234'],
  ['lease list'],
  ['compaction 4'],
  ['compaction 4'],
  ['compaction 999'],
  ['get a --rev=2'],
  ['watch a --rev=2'],
  ['alarm list'],
  ['alarm disarm'],
  ['lock l echo inside'],
  ['user add u:pw'],
  ['user add u:pw'],
  ['user add root:rp'],
  ['role add r'],
  ['role grant-permission r readwrite a b'],
  ['role grant-permission r read --prefix p'],
  ['role get r'],
  ['user grant-role u r'],
  ['user get u --detail'],
  ['user list'],
  ['role list'],
  ['auth enable'],
  ['user grant-role root root'],
  ['role add root'],
  ['auth enable'],
  ['put x 1'],
  ['--user u:wrong get a'],
  ['--user u:pw put a1 yes'],
  ['--user u:pw get a1'],
  ['--user u:pw put p1 no'],
  ['--user u:pw get p1'],
  ['--user u:pw get "" --prefix'],
  ['--user u:pw user list'],
  ['--user root:rp role revoke-permission r a b'],
  ['--user root:rp role revoke-permission r a b'],
  ['--user u:pw get a1'],
  ['--user root:rp user revoke-role u r'],
  ['--user root:rp role delete r'],
  ['--user root:rp user delete u'],
  ['--user root:rp auth disable'],
  ['user list'],
]

/** A command's result, without etcdctl's own log lines. */
const said = ({ code, out, error }: Ran): unknown => ({
  code,
  out,
  error: error
    .split('\n')
    .filter((line) => line.startsWith('Error:'))
    .join('\n'),
})

let cluster: Cluster
let ours: Ctl
let one: (replica: number) => Ctl

t.before(async () => {
  if (noTool('etcdctl')) return
  cluster = await createCluster({ name: 'etcdctl', nodes: 0, runtime: 'sim', etcdPort: 0 })
  const { endpoints, ca, certificate, key } = cluster.etcd as NonNullable<Cluster['etcd']>
  const flags = [`--cacert=${ca}`, `--cert=${certificate}`, `--key=${key}`]
  ours = etcdctl(endpoints.join(','), flags)
  one = (replica) => etcdctl(endpoints[replica - 1] as string, flags)
})

t.teardown(async () => {
  await cluster?.stop()
})

t.test("replicas serve the cluster's state only to clients with a certificate", { skip: noTool('etcdctl') }, async (t) => {
  const { endpoints, ca, key } = cluster.etcd as NonNullable<Cluster['etcd']>
  t.equal(endpoints.length, 3)
  const { out } = await ours('get /registry/namespaces --prefix --keys-only')
  t.match(out, /\/registry\/namespaces\/kube-system/)
  t.equal((await stat(key)).mode & 0o777, 0o600)
  const bare = etcdctl(endpoints[0] as string, [`--cacert=${ca}`, '--dial-timeout=2s', '--command-timeout=2s'])
  t.not((await bare('get a')).code, 0, 'no certificate')
  t.match(await readFile(ca, 'utf8'), /BEGIN CERTIFICATE/)
})

t.test('member, endpoint and maintenance commands work on three replicas', { skip: noTool('etcdctl') }, async (t) => {
  const list = JSON.parse((await ours('member list -w json')).out)
  t.match(list.members, [{ name: 'store-1' }, { name: 'store-2' }, { name: 'store-3' }])
  const health = await ours('endpoint health')
  t.equal(health.code, 0)
  const status = JSON.parse((await ours('endpoint status -w json')).out) as { Status: { leader: number; header: { member_id: number } } }[]
  t.equal(status.length, 3)
  const leader = status[0]?.Status.leader ?? 0
  t.ok(status.every((each) => each.Status.leader === leader))
  const hashes = JSON.parse((await ours('endpoint hashkv -w json')).out) as { HashKV: { hash: number; header: { revision: number } } }[]
  t.equal(hashes.length, 3)
  const target = (leader % 3) + 1
  t.equal((await ours(`move-leader ${target.toString(16)}`)).code, 0)
  t.equal(JSON.parse((await one(leader)('endpoint status -w json')).out)[0].Status.leader, target)
  t.equal((await ours('defrag')).code, 0)
  const directory = await mkdtemp(join(tmpdir(), 'troupe-etcdctl-'))
  t.equal((await one(2)(`snapshot save ${directory}/copy`)).code, 0)
  t.equal((await stat(join(directory, 'copy'))).size % 512, 32)
  await rm(directory, { recursive: true })
})

t.test('leases, locks, elections and watches work for etcdctl', { skip: noTool('etcdctl') }, async (t) => {
  const lease = /lease (\S+) granted with TTL\(60s\)/.exec((await ours('lease grant 60')).out)?.[1] ?? ''
  t.match((await ours(`put t/leased v --lease=${lease}`)).out, /OK/)
  t.match((await ours(`lease keep-alive ${lease} --once`)).out, /keepalived with TTL\(60\)/)
  t.match((await ours(`lease timetolive ${lease} --keys`)).out, /attached keys\(\[t\/leased\]\)/)
  t.match((await ours('lease list')).out, new RegExp(lease))
  t.match((await ours(`lease revoke ${lease}`)).out, /revoked/)
  t.equal((await ours('get t/leased')).out, '')
  const { endpoints, ca, certificate, key } = cluster.etcd as NonNullable<Cluster['etcd']>
  const flags = [`--endpoints=${endpoints.join(',')}`, `--cacert=${ca}`, `--cert=${certificate}`, `--key=${key}`]
  const running = (...args: string[]) => {
    const child = spawn('etcdctl', [...flags, ...args], { env })
    let out = ''
    child.stdout.on('data', (data) => {
      out += data
    })
    const until = async (text: string): Promise<void> => {
      while (!out.includes(text)) await new Promise((resolve) => child.stdout.once('data', resolve))
    }
    const end = (): Promise<unknown> => {
      const exited = new Promise((resolve) => child.once('exit', resolve))
      child.kill('SIGINT')
      return exited
    }
    return { until, end, out: () => out }
  }
  const rev = JSON.parse((await ours('put t/w 0 -w json')).out).header.revision
  const watch = running('watch', '--prefix', 't/', `--rev=${rev}`, '--prev-kv')
  await watch.until('t/w')
  await ours('put t/w 1')
  await ours('del t/w')
  // The output for a deletion arrives in several chunks.
  await watch.until('DELETE\nt/w\n1\nt/w\n\n')
  t.equal(watch.out(), 'PUT\nt/w\n0\nPUT\nt/w\n0\nt/w\n1\nDELETE\nt/w\n1\nt/w\n\n')
  await watch.end()
  const first = running('elect', 'e', 'one')
  await first.until('one')
  const second = running('elect', 'e', 'two')
  const listener = running('elect', '-l', 'e')
  await listener.until('one')
  await first.end()
  await second.until('two')
  await listener.until('two')
  await Promise.all([second.end(), listener.end()])
  t.pass('the second candidate is elected after the first exits')
})

t.test('the other replicas serve while one is killed, and it serves again after its restart', { skip: noTool('etcdctl') }, async (t) => {
  await ours('put t/kill 1')
  await cluster.kill('store-2')
  t.equal((await ours('get t/kill --print-value-only')).out, '1\n')
  let code = 1
  for (let i = 0; i < 40 && code !== 0; i++) code = (await one(2)('get t/kill')).code
  t.equal(code, 0)
})

t.test('a client certificate authenticates the user with its common name', { skip: noTool('etcdctl') }, async (t) => {
  await ours('put t/read 1')
  for (const command of ['user add root:rp', 'user grant-role root root', 'user add troupe-etcd-client --no-password', 'role add r'])
    t.equal((await ours(command)).code, 0, command)
  t.equal((await ours('role grant-permission r read --prefix t/')).code, 0)
  t.equal((await ours('user grant-role troupe-etcd-client r')).code, 0)
  t.equal((await ours('auth enable')).code, 0)
  try {
    t.equal((await ours('get t/read --print-value-only')).out, '1\n')
    t.match((await ours('put t/read 2')).error, /permission denied/)
    t.match(
      (await ours('--user troupe-etcd-client:x get t/read')).error,
      /authentication failed/,
      'a user without a password cannot log in with one',
    )
    t.equal((await ours('--user root:rp put t/read 3')).code, 0)
  } finally {
    t.equal((await ours('--user root:rp auth disable')).code, 0)
  }
})

t.test('a member can be removed and added again', { skip: noTool('etcdctl') }, async (t) => {
  type Members = { members: { ID: number; name: string; isLearner?: boolean }[] }
  const list = async (): Promise<Members['members']> => (JSON.parse((await one(1)('member list -w json')).out) as Members).members
  const third = (await list()).find(({ name }) => name === 'store-3')
  t.equal((await one(1)('member remove 7f')).error.match(/Error: .*/)?.[0], 'Error: etcdserver: member not found')
  t.equal((await one(1)('member add x --peer-urls=http://nowhere:1')).code, 1)
  const removed = await one(1)(`member remove ${third?.ID.toString(16)}`)
  t.equal(removed.code, 0, removed.error)
  t.equal((await list()).length, 2)
  t.equal((await one(1)('put t/two 1')).code, 0)
  const added = await one(1)('member add store-3 --peer-urls=http://store-3:2380')
  t.equal(added.code, 0, added.error)
  let back: Members['members'][number] | undefined
  for (let i = 0; i < 200 && (!back || back.isLearner); i++) {
    await new Promise((resolve) => setTimeout(resolve, 100))
    back = (await list()).find(({ name }) => name === 'store-3')
  }
  t.ok(back && back.ID !== third?.ID && !back.isLearner, 'the replica is a voter again, with a new member id')
  t.equal((await one(1)('member promote 1')).error.match(/Error: .*/)?.[0], 'Error: etcdserver: can only promote a learner member')
})

t.test('a script of commands gives the same output as on etcd', { skip: noTool('etcdctl') || noTool('etcd') }, async (t) => {
  const [etcd, fresh]: [RealEtcd, Awaited<ReturnType<typeof freshStore>>] = await Promise.all([realEtcd(), freshStore()])
  const [theirs, own] = [etcdctl(etcd.endpoint), etcdctl(fresh.endpoint)]
  try {
    for (const [command, input] of script) {
      const [wanted, found] = await Promise.all([theirs(command, input), own(command, input)])
      t.strictSame(said(found), said(wanted), command)
    }
  } finally {
    await Promise.all([etcd.stop(), fresh.close()])
  }
})

/** Starts an empty store without TLS, to match the real etcd. */
async function freshStore() {
  const { etcdThreads } = await import('../../support/etcd-threads.js')
  const directory = await mkdtemp(join(tmpdir(), 'troupe-etcdctl-store-'))
  const store = await etcdThreads(directory, { replicas: 1 })
  return {
    endpoint: store.endpoints[0] as string,
    async close() {
      await store.close()
      await rm(directory, { recursive: true })
    },
  }
}
