/** The pool under the real test runners. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createRunnerProject, runners } from '../../support/runner-project.js'
import { familyOf, survivors } from '../../support/troupe.js'
import { until } from '../../support/until.js'

t.setTimeout(1_800_000)
const settings = { timeout: 240_000, skip: process.platform !== 'linux' && 'needs /proc' }
const options = "{ nodes: 0, runtime: 'sim', replicas: 1, disable: ['controllers', 'scheduler'], manifests: 'm.yaml' }"
const fakeTimers = { 'node:test': 'mock.timers.enable()', Vitest: 'vi.useFakeTimers()', Jest: 'jest.useFakeTimers()' }

function project(t, name, node = process.execPath) {
  const { home, dir, tmp, env, write } = createRunnerProject()
  const { extension, head, troupe, command } = runners[name]
  const log = join(home, 'log')
  const manifest = (name) => write('m.yaml', `{ apiVersion: v1, kind: Secret, metadata: { name: ${name} } }`)
  manifest('first')
  t.teardown(() => rmSync(home, { recursive: true, force: true }))
  const prelude = `${head}\n${troupe}
    const cluster = ${name === 'node:test' ? 'await ' : ''}useCluster(${options})
    const add = (name) => cluster.client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name } })
    const record = async ({ client, dataDir } = cluster) => {
      const names = (await client.list('secrets')).map(({ metadata }) => metadata.name).join()
      process.getBuiltinModule('fs').appendFileSync('${log}', JSON.stringify({ dataDir, names }) + '\\n')
    }\n`
  return {
    manifest,
    write,
    file: (file, body) => write(`${file}.test.${extension}`, prelude + body),
    touch: (file) => appendFileSync(join(dir, `${file}.test.${extension}`), '\n;'),
    records: () =>
      readFileSync(log, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)),
    leftovers: () => readdirSync(tmp).filter((entry) => entry.startsWith('troupe-')),
    isLeased: () => readdirSync(tmp, { recursive: true }).some((path) => path.includes('kubeconfig-')),
    start(how = {}, variables = {}) {
      const child = spawn(node, command({ pool: true, workers: 1, ...how }), { cwd: dir, env: { ...env, ...variables }, detached: true })
      const run = { child, output: '', exited: once(child, 'exit'), closed: once(child, 'close').then(([code]) => code) }
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (run.output += text))
      t.teardown(() => child.exitCode ?? child.signalCode ?? process.kill(-child.pid, 'SIGKILL'))
      return run
    },
  }
}

const otherNodes = ['OLDEST', 'OTHER', 'NEWEST'].flatMap((name) => process.env[`TROUPE_${name}_NODE`] || [])

for (const [name, node] of [...Object.keys(runners).map((name) => [name]), ...otherNodes.map((node) => ['node:test', node])]) {
  const title = `${name}${node ? ` on ${node}` : ''}`

  t.test(`${title}: parallel files share clusters under fake timers, and a failed test does not affect the next`, settings, async (t) => {
    const { file, start, records, leftovers } = project(t, name, node)
    const body = `${fakeTimers[name]}
      beforeAll(() => add('set-up'))
      afterAll(() => add('torn-down').then(() => record()))
      test('fails', async () => { await add('by-test'); await cluster.waitFor('secret/by-test', () => false, { timeoutMs: 50 }) })
      test('passes', () => record())`
    const files = ['a', 'b', 'c', 'd']
    for (const name of files) file(name, body)
    const workers = 2
    const run = start({ workers })
    await run.exited
    t.same(leftovers(), [], 'the runner waited for the pool')
    t.equal(await run.closed, 1)
    t.match(run.output, /4 failed.* 4 passed|pass 4\n.*fail 4/)
    t.match(run.output, /when the test failed/)
    t.notMatch(run.output, /TroupeWarning|did not exit|failed to exit|timed out after 10000/)

    const secretsSeen = records().map(({ names }) => names)
    const inSecondTests = files.map(() => 'first,set-up')
    const inAfterAll = files.map(() => 'first,set-up,torn-down')
    t.same(secretsSeen.sort(), [...inSecondTests, ...inAfterAll], "the failed test's Secret is gone, and that of beforeAll() stays")
    const clusters = new Set(records().map(({ dataDir }) => dataDir))
    t.ok(clusters.size <= workers, 'a worker reuses its cluster for the next file')
  })

  t.test(`${title}: watch mode keeps the cluster until a manifest changes, and Ctrl-C leaves nothing`, settings, async (t) => {
    const { file, touch, manifest, isLeased, start, records, leftovers } = project(t, name, node)
    file('a', "test('finished', () => record())")
    const run = start({ watch: true })
    // A runner does not report when it has begun to watch.
    const rerunUntil = async (check) => {
      for (let tries = 0; tries < 20; tries++) {
        await until('the lease has ended', () => records().length > 0 && !isLeased())
        touch('a')
        if (await until('a rerun', check, 2_000 * (tries + 1)).catch(() => false)) return
      }
      throw new Error(run.output)
    }
    await rerunUntil(() => records().length > 1)
    t.same(records()[1], records()[0])
    manifest('second')
    await rerunUntil(() => records().at(-1).names === 'second')
    const family = familyOf(run.child.pid)
    t.equal(family.filter(({ command }) => command.includes('pool-main')).length, 1)
    process.kill(-run.child.pid, 'SIGINT')
    await until('every process has ended', () => survivors(family).length === 0)
    t.same(leftovers(), [])
  })

  t.test(`${title}: a killed runner leaves no cluster`, settings, async (t) => {
    const { file, start, records, leftovers } = project(t, name, node)
    file('a', "test('waits', () => record().then(() => cluster.waitFor('secret/never', 'exists', { timeoutMs: 300000 })))")
    const { child } = start()
    await until('the test runs', records)
    const family = familyOf(child.pid)
    // Vitest's workers spin for ever without their parent, also in a project without Troupe.
    process.kill(name === 'Vitest' ? -child.pid : child.pid, 'SIGKILL')
    await until('every process has ended', () => survivors(family).length === 0)
    t.same(leftovers(), [])
  })

  if (name === 'node:test')
    t.test(`${title}: blocks, subtests, skips and concurrency, with and without the pool`, settings, async (t) => {
      for (const pool of [true, false]) {
        const { file, start, records, leftovers } = project(t, name, node)
        const body = `test('skips', async (t) => { await add('skipped'); t.skip() })
          test('steps', async (t) => { await t.test('one', () => add('step')); await t.test('two', () => record()) })
          describe('own', () => { const own = useCluster(${options}); afterAll(() => record(own)); test('outer', () => add('x').then(() => record(own))) })
          describe('at once', { concurrency: 2 }, () => { test('a', () => {}); test('b', () => {}) })`
        file('a', body)
        file('all-skipped', "test.skip('never')")
        const run = start({ pool }, { TROUPE_POOL_SIZE: '1' })
        t.equal(await run.closed, 1)
        t.match(run.output, /Concurrent tests need/)
        t.match(run.output, /pass [45]\n/)
        t.same([records().map(({ names }) => names), leftovers()], [['first,step', 'first', 'first'], []])
      }
    })

  if (name === 'node:test')
    t.test(`${title}: without the pool, a file that has no test ends, and a slow set-up keeps its cluster`, settings, async (t) => {
      const { file, write, start, records, leftovers } = project(t, name, node)
      const longerThanTheWaitForTests = 'new Promise((resolve) => setTimeout(resolve, 5000))'
      file('empty', 'await record()')
      write('empty.test.cjs', `require('troupe/node-test').useCluster(${options})`)
      file('slow-load', `await ${longerThanTheWaitForTests}; test('late', () => record())`)
      file('slow-hook', `beforeAll(() => ${longerThanTheWaitForTests}); test('late', () => record())`)
      const run = start({ pool: false, workers: 2 })
      t.equal(await run.closed, 0, 'exit code', { output: run.output })
      t.same([records().length, leftovers()], [3, []])
    })
}

t.test('a wrong set-up is reported', settings, async (t) => {
  const { file, start } = project(t, 'node:test')
  file('a', "import 'troupe/pool'\ntest('runs', () => record())")
  const [unshared, invalid] = [start({ pool: false }), start({}, { TROUPE_POOL_SIZE: '0' })]
  t.same([await unshared.closed, await invalid.closed], [0, 1])
  t.match(unshared.output, /TROUPE_POOL_NOT_SHARED/)
  t.match(invalid.output, /TROUPE_POOL_SIZE is "0"/)
})
