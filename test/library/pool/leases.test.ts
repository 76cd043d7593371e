/** What a test file gets from the pool, and what it must not inherit. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, statSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import t from 'tap'
import '../../../src/library/pool.js'
import { leaseFromPool } from '../../../src/cluster/threads/remote/pool-lease.js'
import { createSuite } from '../../../src/library/runners/suite.js'
import { WorkerClusters } from '../../../src/library/runners/worker-clusters.js'
import { apiOf, until } from '../../support/cluster.js'
import { expectCrash } from '../../support/crashes.js'
import { familyOf } from '../../support/troupe.js'

t.setTimeout(900_000)
t.beforeEach((t) => t.setTimeout(300_000))
const small = { nodes: 0, runtime: 'sim', replicas: 1, disable: ['controllers', 'scheduler'], startTimeoutMs: 300_000 }
const secret = (name) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name } })
const secrets = async (cluster) => (await cluster.client.list('secrets')).map(({ metadata }) => metadata.name)

async function file(body = (_) => {}, options = {}) {
  const suite = createSuite({ ...small, ...options }, new WorkerClusters(), false)
  await suite.beforeAll()
  await body(suite.cluster)
  await suite.afterAll()
  return suite.cluster
}

t.test("the next file gets the same cluster, and the earlier file's clients lose it", async (t) => {
  const left = {}
  const first = await file(async (cluster) => {
    left.api = apiOf(cluster.kubeconfig)
    left.other = apiOf(await cluster.kubeconfigFor({ user: 'u', groups: ['system:masters'] }))
    t.equal((await left.api.request('POST', '/api/v1/namespaces/default/secrets', secret('raw'))).status, 201)
    const [response] = await once(get(`${cluster.server}/api/v1/secrets?watch=1`, left.api.tls), 'response')
    left.cut = once(response.resume(), 'error')
    left.watch = cluster.client.watch('pods').next()
    await cluster.waitFor('secret/raw', () => true)
  })
  await left.cut
  t.match(await left.watch, { done: true })
  await file(async (cluster) => {
    t.equal(cluster.dataDir, first.dataDir)
    for (const api of [left.api, left.other]) await t.rejects(api.request('GET', '/api'))
    await t.rejects(first.apply(secret('late')), { code: 'NotRunning', message: /has ended/ })
    await first.stop()
    t.same([await secrets(cluster), existsSync(first.kubeconfigPath)], [[], false])
  })
})

t.test('a cluster is replaced after anything that a reset leaves', async (t) => {
  const seen = new Set()
  for (const leave of [
    (cluster) => cluster.clock.advance('1d'),
    (cluster) => apiOf(cluster.kubeconfig).request('POST', '/troupe/v1/clock.advance', { duration: '1d' }),
    async ({ chaos }) => chaos.heal((await chaos.inject({ type: 'pause', actors: ['apiserver'], optional: true })).id),
    (cluster) => cluster.kill('apiserver'),
    (cluster) => cluster.stop(),
    () => {},
  ]) {
    const { dataDir } = await file(leave)
    t.notOk(seen.has(dataDir), `the file before ${leave}`)
    seen.add(dataDir)
  }
})

t.test("a test's changes are undone, and those of the set-up stay", async (t) => {
  for (const setUp of [[], ['kept']]) {
    const suite = createSuite(small, new WorkerClusters(), false)
    await suite.beforeAll()
    for (const name of setUp) await apiOf(suite.cluster.kubeconfig).request('POST', '/api/v1/namespaces/default/secrets', secret(name))
    await suite.beforeEach()
    await suite.cluster.apply(secret('by-test'))
    await suite.afterEach()
    t.same(await secrets(suite.cluster), setUp)
    await suite.afterAll()
  }
})

t.test('a killed test process frees its lease', async (t) => {
  const source = `const { leaseFromPool } = await import('${new URL('../../../src/cluster/threads/remote/pool-lease.js', import.meta.url)}')
    const { cluster } = await leaseFromPool(${JSON.stringify(small)})
    await cluster.apply(${JSON.stringify(secret('left'))})
    process.on('message', () => {}).send([cluster.dataDir, cluster.kubeconfigPath])`
  const child = spawn(process.execPath, ['--input-type=module', '-e', source], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
  const [[dataDir, kubeconfigPath]] = await once(child, 'message')
  child.kill('SIGKILL')
  await until('the lease has ended', () => !existsSync(kubeconfigPath))
  await file(async (cluster) => t.same([cluster.dataDir, await secrets(cluster)], [dataDir, []]))
})

t.test('edited manifests take effect, and the pool keeps three clusters', async (t) => {
  const home = process.cwd()
  process.chdir(t.testdir())
  const dirs = []
  for (const name of ['a', 'b', 'c', 'd']) {
    writeFileSync('m.json', JSON.stringify(secret(name)))
    dirs.push((await file(async (cluster) => t.same(await secrets(cluster), [name]), { manifests: 'm.json' })).dataDir)
  }
  process.chdir(home)
  t.same(dirs.map(existsSync), [false, true, true, true])
})

t.test('more leases at once than the pool keeps', async (t) => {
  const leases = await Promise.all([1, 2, 3, 4].map(() => leaseFromPool(small)))
  t.equal(new Set(leases.map(({ cluster }) => cluster.dataDir)).size, 4)
  for (const lease of leases) await lease.dispose()
})

t.test('options', async (t) => {
  for (const own of [{ onLog() {} }, { dataDir: 'd' }, { ndoes: 1 }, { nodes: Number.NaN }, { kubeApiServer: { 'audit-log-path': 'a' } }])
    t.equal(await leaseFromPool({ ...small, ...own }), undefined, Object.keys(own)[0])
  t.notOk(existsSync((await file(undefined, { pool: false })).dataDir))
  await t.rejects(file(undefined, { replicas: 2 }), { code: 'InvalidOption', details: { option: 'replicas' } })
  await t.rejects(file(undefined, { manifests: 'none.yaml' }), { code: 'FileUnusable' })
})

t.test('only its user can reach the pool', { skip: process.platform === 'win32' }, async (t) => {
  t.equal(statSync(process.env.TROUPE_POOL).mode & 0o077, 0)
})

const needsProc = { skip: process.platform !== 'linux' && 'needs /proc' }
const descendant = (pattern) => familyOf(process.pid).find(({ command }) => pattern.test(command))

t.test('a pod that runs a program is not passed on', needsProc, async (t) => {
  const containers = [{ name: 'c', image: 'busybox', command: ['sleep', '600'] }]
  const options = { nodes: 1, runtime: 'process', disable: [], manifests: { ...secret('p'), kind: 'Pod', spec: { containers } } }
  expectCrash(/runtime-server/)
  const crash = async (cluster) => {
    process.kill(descendant(/drivers\/process\/server/).pid, 'SIGSEGV')
    await until('the crash is reported', () => cluster.crashes().length > 0)
  }
  await t.rejects(file(crash, options), { code: 'ActorCrashed' }, 'a crash fails its file')
  await t.resolves(file(undefined, options), 'and not the next')

  const dataDirs = async (given) => [(await file(undefined, given)).dataDir, (await file(undefined, given)).dataDir]
  t.equal(new Set(await dataDirs(options)).size, 2, 'each file has a cluster of its own')
  t.equal(new Set(await dataDirs({ ...options, runtime: 'sim' })).size, 1, 'a simulated pod has no state')
})

t.test('the end of the pool fails the files that use it', needsProc, async (t) => {
  const end = async () => {
    process.kill(descendant(/pool-main/).pid)
    await until('the pool has ended', () => !descendant(/pool-main/))
  }
  await t.rejects(file(end), { code: 'NotRunning', message: /pool ended/ })
  await t.rejects(file(), { code: 'NotRunning', message: /Start the test runner again/ })
})
