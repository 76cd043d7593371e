import { once } from 'node:events'
import {
  appendFileSync,
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os, { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Worker } from 'node:worker_threads'
import { crc32, gzipSync } from 'node:zlib'
import t from 'tap'
import { runBundle, writeCode } from '../../src/kernel/thread/bundle.js'
import { codeFileOf, readCodeCache } from '../../src/kernel/thread/code-cache.js'
import { UserCodeCache } from '../../src/kernel/thread/user-code-cache.js'

const dir = mkdtempSync(join(tmpdir(), 'troupe-code-'))
t.teardown(() => rmSync(dir, { recursive: true }))

function cachedBundle(name) {
  const bundle = join(dir, `${name}.cjs`)
  writeFileSync(bundle, 'globalThis.result = 1')
  writeCode(bundle)
  return bundle
}

/** V8 reports a verdict only on a cache that it was given. */
const isOffered = (bundle) => runBundle(bundle).cachedDataRejected !== undefined

t.test('the Node that made a cache uses it', async (t) => {
  t.equal(runBundle(cachedBundle('own')).cachedDataRejected, false)
  const built = fileURLToPath(new URL('../../actors/apiserver.cjs', import.meta.url))
  t.ok(readCodeCache(codeFileOf(built), crc32(readFileSync(built))), 'as the build wrote it')
})

t.test('a bundle may contain any Unicode character', async (t) => {
  const bundle = join(dir, 'unicode.cjs')
  writeFileSync(bundle, 'globalThis.result = /µs|→/.source')
  runBundle(bundle)
  t.equal(globalThis.result, 'µs|→')
})

t.test('a bundle and its cache may be compressed', async (t) => {
  const bundle = cachedBundle('compressed')
  for (const file of [bundle, codeFileOf(bundle)]) {
    writeFileSync(`${file}.gz`, gzipSync(readFileSync(file)))
    rmSync(file)
  }
  t.equal(runBundle(bundle).cachedDataRejected, false)
  writeFileSync(`${codeFileOf(bundle)}.gz`, 'damaged')
  t.notOk(isOffered(bundle))
  writeCode(bundle)
  t.ok(isOffered(bundle), 'a cache that is written later replaces the packed one')
})

t.test('another platform, architecture, version or build of Node does not', async (t) => {
  const bundle = cachedBundle('foreign')
  const others = { platform: 'aix', arch: 's390x', version: 'v0.0.1', versions: { ...process.versions, v8: '1' }, config: {} }
  for (const [name, value] of Object.entries(others)) {
    const original = Object.getOwnPropertyDescriptor(process, name)
    Object.defineProperty(process, name, { value, configurable: true })
    const offered = isOffered(bundle)
    Object.defineProperty(process, name, original)
    t.notOk(offered, name)
  }
})

t.test('a damaged cache never reaches V8', async (t) => {
  const bundle = cachedBundle('damaged')
  const good = readFileSync(codeFileOf(bundle))
  const start = good.indexOf('\n') + 1
  const damaged = [Buffer.alloc(0), good.subarray(0, start), good.subarray(0, -1), good.subarray(start)]
  for (let at = start; at < good.length; at += 7) damaged.push(good.map((byte, i) => (i === at ? byte ^ 0x10 : byte)))
  const offered = damaged.filter((bytes) => {
    writeFileSync(codeFileOf(bundle), bytes)
    return isOffered(bundle)
  })
  t.equal(offered.length, 0)
})

t.test('an edit of the bundle that keeps its length takes effect', async (t) => {
  const bundle = cachedBundle('edited')
  writeFileSync(bundle, 'globalThis.result = 2')
  runBundle(bundle)
  t.equal(globalThis.result, 2)
})

const late = `function late() { let n = 0; ${'n += Math.random();'.repeat(500)} }`

/** A bundle without a cache, in a package of its own. It calls a large function if CALL is set, and exits with the code in EXIT. */
function installedBundle(name) {
  const bundle = join(dir, name, 'actors', 'actor.cjs')
  mkdirSync(dirname(bundle), { recursive: true })
  writeFileSync(bundle, `${late}; setImmediate(() => { if (process.env.CALL) late(); process.exit(Number(process.env.EXIT ?? 0)) })`)
  const home = join(dir, name, 'cache')
  const folder = join(home, 'troupe', 'code')
  const start = (entry, env, options = {}) =>
    new Worker(new URL(`../../src/kernel/thread/${entry}-entry.cjs`, import.meta.url), {
      argv: [bundle],
      env: { XDG_CACHE_HOME: home, ...env },
      execArgv: [],
      ...options,
    })
  const file = () =>
    join(
      folder,
      readdirSync(folder).find((one) => one.startsWith('actor-')),
    )
  return {
    bundle,
    home,
    folder,
    file,
    start,
    run: async (env = {}) => (await once(start('bundle', env), 'exit'))[0],
    cache: () => readCodeCache(file(), crc32(readFileSync(bundle))),
  }
}

t.test('the first five runs add their functions to a local cache', async (t) => {
  const { run, cache } = installedBundle('learning')
  await run()
  const first = cache().code.length
  await run({ CALL: '1' })
  for (let i = 0; i < 5; i++) await run()
  t.ok(cache().code.length > first + 5000, 'a function that only the second run called is kept')
  t.equal(cache().runs, 5)
})

t.test('threads that exit together replace a damaged local cache, and leave one file', async (t) => {
  const { run, cache, file } = installedBundle('repaired')
  await run()
  writeFileSync(file(), readFileSync(file()).subarray(0, -1))
  t.same(await Promise.all([run(), run({ CALL: '1' }), run()]), [0, 0, 0])
  t.ok(cache())
  t.equal(readdirSync(dirname(file())).length, 1)
})

t.test('a thread that exits last does not discard what another has added', async (t) => {
  const { bundle, run, cache, start } = installedBundle('overlapping')
  appendFileSync(
    bundle,
    `; if (process.env.WAIT) { const { parentPort, workerData } = require('node:worker_threads'); parentPort.postMessage(0); Atomics.wait(workerData, 0, 0) }`,
  )
  const gate = new Int32Array(new SharedArrayBuffer(4))
  const waiting = start('bundle', { WAIT: '1' }, { workerData: gate })
  await once(waiting, 'message')
  await run({ CALL: '1' })
  const { length } = cache().code
  Atomics.store(gate, 0, 1)
  Atomics.notify(gate, 0)
  await once(waiting, 'exit')
  t.equal(cache().code.length, length)
})

t.test('an unused spare saves what it compiled, and an actor without a cache of its own starts from that', async (t) => {
  const { bundle, start, cache, folder } = installedBundle('spare')
  writeFileSync(bundle, `${late}; if (process.env.CALL) late(); globalThis[Symbol.for('troupe.kernel.entryRegistrar')]?.(() => {})`)
  const spare = start('shared-worker', { CALL: '1' }, { workerData: 'spare' })
  spare.postMessage({ type: 'load', entry: pathToFileURL(bundle).href })
  await once(spare, 'message')
  await spare.terminate()
  t.equal(cache().runs, 0)
  await once(start('bundle', {}, { argv: [bundle, 'named'] }), 'exit')
  const named = readdirSync(folder).find((name) => name.startsWith('named-'))
  t.ok(statSync(join(folder, named)).size > 5000)
})

t.test('nothing is saved after a crash, or when caching is off', async (t) => {
  const { run, home } = installedBundle('unsaved')
  t.same([await run({ EXIT: '1' }), await run({ NODE_DISABLE_COMPILE_CACHE: '1' })], [1, 0])
  t.notOk(existsSync(home))
})

t.test('a cache that cannot be written does not fail the actor', async (t) => {
  const { run, file } = installedBundle('unwritable')
  await run()
  const path = file()
  rmSync(path)
  mkdirSync(path)
  t.equal(await run(), 0)
  t.equal(readdirSync(dirname(file())).length, 1)
})

t.test('the cache is private, and is not used once others could write to it', { skip: !process.geteuid && 'no file modes' }, async (t) => {
  const { run, cache, file, folder, bundle } = installedBundle('private')
  await run()
  t.same(
    [folder, file()].map((path) => statSync(path).mode & 0o777),
    [0o700, 0o600],
  )
  t.same(
    readdirSync(join(dir, 'private')).concat(readdirSync(dirname(bundle))),
    ['actors', 'cache', 'actor.cjs'],
    'the package is unchanged',
  )
  chmodSync(file(), 0o666)
  await run()
  t.equal(cache().runs, 1, 'a writable file is replaced without being read')
  chmodSync(folder, 0o777)
  rmSync(file())
  await run()
  t.same(readdirSync(folder), [])
})

if (process.geteuid?.() === 0) {
  t.test("root does not run another user's cache", async (t) => {
    const { run, cache, file } = installedBundle('sudo')
    await run()
    chownSync(file(), 65534, 65534)
    await run()
    t.equal(cache().runs, 1)
  })

  t.test("when HOME is another user's, root keeps its cache in its own home directory", async (t) => {
    const [foreign, own] = ['foreign-', 'own-'].map((prefix) => mkdtempSync(join(dir, prefix)))
    const [{ userInfo }, { HOME, XDG_CACHE_HOME = '' }] = [os, process.env]
    const setUp = (variables, account) => {
      Object.assign(process.env, variables)
      os.userInfo = account
      syncBuiltinESMExports()
    }
    setUp({ HOME: foreign, XDG_CACHE_HOME: '' }, () => ({ homedir: own }))
    t.teardown(() => setUp({ HOME, XDG_CACHE_HOME }, userInfo))
    const cache = new UserCodeCache('bundle', 'actor', 1)
    const save = (runs) => cache.write(() => ({ code: Buffer.from('code'), runs }))
    chownSync(foreign, 65534, 65534)
    save(1)
    t.equal(cache.read()?.runs, 1)
    t.same(readdirSync(foreign), [])
    t.equal(readdirSync(join(own, '.cache/troupe/code')).length, 1)

    const theirs = join(foreign, '.cache/troupe/code')
    mkdirSync(theirs, { recursive: true, mode: 0o700 })
    chownSync(theirs, 65534, 65534)
    save(2)
    t.same([cache.read()?.runs, readdirSync(theirs)], [2, []], 'also if that user has a cache')
  })
}

t.test('the oldest caches are removed beyond 64 MiB, and no other file is', async (t) => {
  const { run, folder } = installedBundle('bounded')
  await run()
  for (const [age, name] of ['new.code', 'old.code', 'killed.code.1-2.tmp', 'notes.txt'].entries()) {
    writeFileSync(join(folder, name), '')
    truncateSync(join(folder, name), 40 * 2 ** 20)
    utimesSync(join(folder, name), 1000 - age, 1000 - age)
  }
  await run()
  t.match(readdirSync(folder).join(' '), /^actor-\w+\.code new\.code notes\.txt$/)
})
