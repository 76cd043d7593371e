/** `status()` and `troupe status` name each cause, and report nothing once it is gone. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { internals } from '../../src/cluster/threads/cluster.js'
import { actorProblems } from '../../src/cluster/threads/status/actors.js'
import { certificateProblems } from '../../src/cluster/threads/status/drivers/host.js'
import { createStore } from '../../src/library/index.js'
import { joinCluster } from '../../src/library/join.js'
import { startCluster, until } from '../support/cluster.js'
import { expectCrash } from '../support/crashes.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { processes, startTroupe, troupe } from '../support/troupe.js'

await enterOwnNetwork()
t.setTimeout(400_000)
t.jobs = 3
expectCrash(/ENOSPC/)
expectCrash(/^runtime-server .*SIGUSR2/)
const root = mkdtempSync(join(tmpdir(), 'status-'))
t.teardown(() => rmSync(root, { recursive: true }))

const linesOf = async (target) => (await target.status()).problems.map(({ actor, message }) => `${actor}: ${message}`)

/** Waits until every pattern matches a problem. */
async function reports(t, target, ...patterns: RegExp[]) {
  const lines = await until(`the status has ${patterns}`, async () => {
    const found = await linesOf(target)
    if (patterns.every((pattern) => found.some((line) => pattern.test(line)))) return found
    throw new Error(found.join('\n'))
  })
  t.pass(lines.join(' | '))
}

async function recovers(t, target) {
  await until('no problem is left', async () => {
    const lines = await linesOf(target)
    if (lines.length > 0) throw new Error(lines.join('\n'))
    return true
  })
  t.pass('it has recovered')
}

const configMap = (name: string, value = '') => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { value } })

t.test('a full disk, until space is freed', async (t) => {
  const disk = join(root, 'disk')
  mkdirSync(disk)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=48m', 'none', disk])
  t.teardown(() => void execFileSync('umount', ['-l', disk]))
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 0, dataDir: join(disk, 'data') })
  await cluster.apply(configMap('kept'))
  spawnSync('sh', ['-c', 'cat /dev/zero >filler'], { cwd: disk })
  await reports(t, cluster, /^data-directory: No space left on the disk of .*disk\/data/)
  const write = (i: number) => cluster.client.create(configMap(`large-${i}`, 'x'.repeat(900_000)), { timeoutMs: 3_000 })
  // A write that only timed out may never have reached the store.
  let writes = 0
  await until('two replicas fail', async () => {
    await write(writes++).catch(() => {})
    return new Set(cluster.crashes().map(({ actor }) => actor)).size > 1
  })
  await reports(t, cluster, /^store: No quorum/, /^store-\d: .*ENOSPC/)
  t.equal((await cluster.status()).state, 'degraded')
  rmSync(join(disk, 'filler'))
  await recovers(t, cluster)
  await cluster.apply(configMap('after'))
  t.ok(await cluster.client.get('configmap/kept'))
})

t.test('a silent runtime server, and a dead one', async (t) => {
  const cluster = await startCluster(t, { runtime: 'process', nodes: 1, replicas: 1 })
  const { pid } = processes().find(({ parent, command }) => parent === process.pid && /runtime/.test(command))
  process.kill(pid, 'SIGSTOP')
  await reports(t, cluster, /^kubelet-node-1: The container runtime has not responded/)
  // Its successor cannot listen here.
  const socket = join(cluster.dataDir, 'runtime.sock')
  rmSync(socket)
  mkdirSync(join(socket, 'occupied'), { recursive: true })
  process.kill(pid, 'SIGKILL')
  await reports(t, cluster, /^kubelet-node-1: container runtime is down/)
  rmSync(socket, { recursive: true })
  await recovers(t, cluster)
})

t.test('faults, an alarm and deleted files', async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 2 })
  const healthy = { state: 'running', problems: [] }
  const writes = Promise.all(Array.from({ length: 200 }, (_, i) => cluster.client.create(configMap(`load-${i}`))))
  t.same(await cluster.status(), healthy, 'under load')
  await writes
  await cluster.nodes.stop('node-2')
  t.same(await cluster.status(), healthy, 'with a node that was stopped on purpose')

  await cluster.chaos.inject({ type: 'pause', actors: 'scheduler' })
  t.same(await linesOf(cluster), ['scheduler: It is paused by an injected fault'])
  await cluster.chaos.healAll()
  await cluster.chaos.inject({ type: 'pause', actors: 'store-1' })
  t.same(await linesOf(cluster), ['store-1: It is paused by an injected fault'], 'two replicas are a quorum')
  await cluster.chaos.inject({ type: 'pause', actors: 'store-2' })
  await reports(t, cluster, /^store: No quorum.*2 of 3 replicas are down \(store-1, store-2\)/)
  await cluster.chaos.healAll()
  await recovers(t, cluster)

  const alarm = (action) => until(action, () => internals.get(cluster).context.actor('store-1').call('alarm', { action, type: 'noSpace' }))
  await alarm('raise')
  await reports(t, cluster, /^store: Alarm NOSPACE/)
  await alarm('disarm')
  await recovers(t, cluster)

  rmSync(join(cluster.dataDir, 'store-3'), { recursive: true })
  await reports(t, cluster, /^data-directory: Files were deleted .*: store-3/)
  await cluster.kill('store-3')
  // It restarts twice: to ask for admission, and with a new log. Until it has caught up, deleting its directory could crash it.
  await until('store-3 has caught up', async () => (await cluster.store.status()).replicas.every(({ lag }) => lag === 0))
  await recovers(t, cluster)
  rmSync(cluster.dataDir, { recursive: true })
  await reports(t, cluster, /^data-directory: .* was deleted/)
  await cluster.stop()
  t.same(await cluster.status(), { state: 'stopped', problems: [] })
})

t.test('an external etcd that is unreachable', async (t) => {
  const options = { dataDir: join(root, 'etcd'), replicas: 1, etcdPort: 2379 }
  const first = await createStore(options)
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 0, store: { etcd: first.etcd } })
  t.same(await linesOf(cluster), [])
  await first.stop()
  await reports(t, cluster, /^store: Cannot use etcd at https:\/\/127.0.0.1:2379/)
  const second = await createStore(options)
  await recovers(t, cluster).then(cluster.stop).finally(second.stop)
})

t.test('a joined node without its API server, access or Node', async (t) => {
  const options = { advertiseAddress: '127.0.0.1', port: 6443, replicas: 1, apiServers: 2, dataDir: join(root, 'plane') }
  const first = await startCluster(t, options)
  const { server, token, caCertHash } = await first.tokens.create()
  const node = await joinCluster({ server, token, caCertHash, nodeName: 'far', runtime: 'sim' })
  t.teardown(node.stop)
  t.same([await linesOf(node), await linesOf(first)], [[], []])
  await internals.get(first).supervisor.stopChild('apiserver')
  await recovers(t, node)
  t.equal(node.server, first.servers[1], 'it names the server that responds')

  await first.stop()
  await reports(t, node, /^api: No response from .*:6443 or .*:6444: .*ECONNREFUSED/)
  const { serverCertificate: cert, serverKey: key } = internals.get(first).environment.pki
  const refusing = createServer({ cert, key }, (_, response) => response.writeHead(401, { connection: 'close' }).end('Unauthorized'))
  refusing.listen(6443, '127.0.0.1')
  await reports(t, node, /^api: https:\/\/127.0.0.1:6443 refuses this node's requests with status 401/).finally(() => refusing.close())
  const cluster = await startCluster(t, options)
  await recovers(t, node)

  await cluster.client.delete('node/far')
  await reports(t, node, /^node: The Node "far" was deleted/)
})

t.test('the command, and a process that is stopped or killed', async (t) => {
  const env = { TROUPE_STATE_DIR: join(root, 'state'), TMPDIR: root }
  const up = startTroupe(['up', '--runtime', 'process', '--nodes', '1', '--data-dir', join(root, 'cli')], env)
  t.teardown(() => void up.child.kill('SIGKILL'))
  await until('it is up', () => up.stdout() !== '')
  process.kill(processes().find(({ parent, command }) => parent === up.pid && /runtime/.test(command)).pid, 'SIGUSR2')
  const recovered = await until('it has recovered from the crash', async () => {
    const { code, stdout } = await troupe(['status', '--check'], env)
    return code === 0 && /Crash/.test(stdout) && stdout
  })
  t.match(recovered, /State +running[\s\S]*Crash +\S+ runtime-server: SIGUSR2/)
  rmSync(join(root, 'cli', 'pki'), { recursive: true })
  t.match(await troupe(['status'], env), { code: 1, stdout: /State +degraded[\s\S]*Problem +data-directory: Files were deleted/ })
  const { code, stdout } = await troupe(['status', '--check', '--json'], env)
  t.match(
    [code, JSON.parse(stdout)],
    [1, { state: 'degraded', problems: [{ actor: 'data-directory' }], crashes: [{ actor: 'runtime-server' }] }],
  )
  up.child.kill('SIGSTOP')
  t.match(await troupe(['status'], env), {
    code: 3,
    stderr: `stopped by a signal (SIGSTOP or Ctrl-Z). Resume it with "kill -CONT ${up.pid}"`,
  })
  up.child.kill('SIGKILL')
  await up.exited
  t.match(await troupe(['status'], env), { code: 3, stderr: `Its process ${up.pid} was killed` })
  await troupe(['down'], env)
  t.match(await troupe(['status'], env), { code: 3, stderr: /it is not running; start it with "troupe start"\n/ })
})

t.test('a crash loop, a degraded supervisor and expired certificates', async (t) => {
  const actors = [{ name: 'scheduler', state: 'running' }]
  const tree = { type: 'supervisor', name: 'troupe', children: [] }
  const crashes = [1_000, 5_000, 9_000].map((at) => ({ actor: 'scheduler', at, message: 'boom' }))
  t.match(actorProblems(actors, tree, crashes, 10_000), [{ actor: 'scheduler', message: /crashed 3 times .*: boom/ }])
  t.same(actorProblems(actors, tree, crashes.slice(1), 10_000), [])
  t.same(actorProblems(actors, tree, crashes, 30_000), [])
  const children = [{ ...tree, name: 'nodes', degraded: { reason: 'boom' } }]
  t.match(actorProblems([], { ...tree, children }, [], 0), [{ actor: 'nodes', message: /failed too often.*: boom/ }])

  const cluster = await startCluster(t, { runtime: 'sim', nodes: 0, replicas: 1 })
  const certificates = { test: internals.get(cluster).environment.pki.serverCertificate }
  t.match(certificateProblems(certificates, Date.parse('2200-01-01'), 'Renew it'), [{ message: /test certificate expired at .*Renew it/ }])
  t.match(certificateProblems(certificates, 0, ''), [{ message: /is not valid until/ }])
})
