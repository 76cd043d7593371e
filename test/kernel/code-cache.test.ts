import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { runBundle } from '../../src/kernel/thread/bundle.js'
import { codeFileOf, readCodeCache, writeCodeCache } from '../../src/kernel/thread/code-cache.js'

const dir = mkdtempSync(join(tmpdir(), 'troupe-code-'))
t.teardown(() => rmSync(dir, { recursive: true }))

function cachedBundle(name) {
  const bundle = join(dir, `${name}.cjs`)
  writeFileSync(bundle, 'globalThis.result = 1')
  writeCodeCache(bundle, runBundle(bundle).createCachedData())
  return bundle
}

/** V8 reports a verdict only on a cache that it was given. */
const isOffered = (bundle) => runBundle(bundle).cachedDataRejected !== undefined

t.test('the Node that made a cache uses it', async (t) => {
  t.equal(runBundle(cachedBundle('own')).cachedDataRejected, false)
  const built = fileURLToPath(new URL('../../actors/apiserver.cjs', import.meta.url))
  t.ok(readCodeCache(built, readFileSync(built)), 'as the build wrote it')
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
