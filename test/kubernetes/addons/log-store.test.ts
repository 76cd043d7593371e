import { appendFileSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { LineReader } from '../../../src/kubernetes/addons/logs/line-reader.js'
import { LogStore } from '../../../src/kubernetes/addons/logs/log-store.js'
import { lineLengthMax } from '../../../src/kubernetes/addons/logs/protocol.js'
import { LogSearch } from '../../../src/kubernetes/addons/logs/search.js'
import { openDisk } from '../../../src/store/drivers/disk.js'

const stamp = (ms) => new Date(ms).toISOString()
const batch = (pod, at, message) => ({
  stream: pod,
  origin: { source: 'pod', pod, labels: { app: pod } },
  lines: [[stamp(at), 0, message]],
})
const messages = async (search, query) => (await search.run(query, () => false)).records.map(({ message }) => message)

await t.test('reading resumes after any line, wherever chunks end', async (t) => {
  const texts = ['a', 'a', '', 'é😀', 'x'.repeat(2 * lineLengthMax), 'no newline']
  const log = Buffer.from(texts.map((text, i) => `${stamp(i >> 1)} ${text}`).join('\n'))
  const read = (cursor, cut) => {
    const reader = new LineReader(cursor)
    return [...reader.feed(log.subarray(0, cut)), ...reader.feed(log.subarray(cut)), ...reader.end()]
  }
  const all = read(undefined, 0)
  t.equal(all.length, texts.length + 2)
  t.ok(all.map((line) => line[2]).join('') === texts.join(''))
  const resumes = (i, cut) => JSON.stringify(read(all[i], cut)) === JSON.stringify(all.slice(i + 1))
  fc.assert(fc.property(fc.nat(all.length - 1), fc.oneof(fc.nat(150), fc.nat(log.length)), resumes), { seed: 1, numRuns: 200 })
})

await t.test('timestamps are compared as times, in any zone and precision', async (t) => {
  const stamps = ['02:59:59+02:00', '02:00:00.1Z', '02:00:00.1000005Z', '02:00:00.15Z', '01:30:00-01:00'].map(
    (time) => `2026-10-25T${time}`,
  )
  const log = Buffer.from(stamps.map((time) => `${time} text\n`).join(''))
  for (const [i, cursor] of stamps.entries())
    t.same(
      new LineReader([cursor, 0]).feed(log).map(([time]) => time),
      stamps.slice(i + 1),
    )
})

await t.test('the size limit removes the oldest lines, and cursors survive it and a torn write', async (t) => {
  const directory = t.testdir()
  const segments = () =>
    readdirSync(directory)
      .filter((name) => name.endsWith('.ndjson'))
      .map((name) => join(directory, name))
  const first = await LogStore.open(await openDisk(directory), 4_000)
  await first.append(batch('quiet', 0, 'oldest'))
  for (let i = 1; i <= 60; i++) await first.append(batch('busy', i, `line ${i}`))
  await first.close()
  const bytes = segments().reduce((sum, file) => sum + statSync(file).size, 0)
  t.ok(bytes > 3_000 && bytes <= 4_000)
  appendFileSync(segments().at(-1), '{"stream":"bu')

  const store = await LogStore.open(await openDisk(directory), 4_000)
  t.same(Object.fromEntries(store.cursors), { quiet: [stamp(0), 0], busy: [stamp(60), 0] })
  await store.append(batch('busy', 61, 'line 61'))
  t.same(await messages(new LogSearch(store), { limit: 2 }), ['line 60', 'line 61'])
  t.same(await messages(new LogSearch(store), { pod: 'quiet' }), [])
  await store.close()
})

await t.test('search filters lines and orders them by time', async (t) => {
  const store = await LogStore.open(await openDisk(t.testdir()), 800)
  for (const one of [batch('web', 30, 'GET 500'), batch('db', 10, 'ready'), batch('web', 20, 'GET 200')]) await store.append(one)
  const search = new LogSearch(store)
  for (const [query, expected] of [
    [{}, ['ready', 'GET 200', 'GET 500']],
    [{ limit: 1 }, ['GET 500']],
    [{ text: 'get 2' }, ['GET 200']],
    [{ regex: '5\\d+$', pod: 'w*' }, ['GET 500']],
    [{ selector: 'app!=web' }, ['ready']],
    [{ since: 20, until: 20 }, ['GET 200']],
    [{ actor: '*' }, []],
  ])
    t.same(await messages(search, query), expected, JSON.stringify(query))
  for (const limit of [2, 3]) t.equal((await search.run({ limit }, () => false)).truncated, limit < 3)
  for (const query of [{ regex: '(' }, { selector: '!!' }, { limit: 0 }, { since: '1h' }, { pods: 'web' }, { text: 1 }])
    await t.rejects(messages(search, query), { code: 'InvalidOption' })
  await store.close()
})
