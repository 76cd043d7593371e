/** The guarantees of reads: resourceVersion semantics, pagination, selectors and gapless watches. */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { createMemoryStore } from '../../support/memory-store.js'
import { createResourceHarness, type Loose, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const configMaps = '/api/v1/namespaces/default/configmaps'
const make = (harness: ResourceHarness, name: string, more: object = {}, metadata: object = {}) =>
  harness.must(201, 'POST', configMaps, { metadata: { name, ...metadata }, ...more })
const names = (list: Loose): string[] => list.items.map((item: Loose) => item.metadata.name)

t.test('a request without a resourceVersion waits for a slow watch cache', async (t) => {
  const harness = await createResourceHarness()
  await make(harness, 'old')
  const release = harness.store.holdWatches()
  await make(harness, 'new')
  harness.timeline.clock.after(20_000, release)
  const responses = await Promise.all([
    harness.ask('GET', `${configMaps}/new`),
    harness.ask('GET', configMaps),
    harness.ask('PATCH', `${configMaps}/new`, { data: { a: 'b' } }, patchHeaders('merge')),
    harness.ask('DELETE', `${configMaps}/old`),
  ])
  t.same(
    responses.map(({ code }) => code),
    [200, 200, 200, 200],
  )
  harness.store.holdWatches()
  await make(harness, 'never')
  t.match(await harness.must(504, 'GET', `${configMaps}/never`), { reason: 'Timeout', message: /watch cache did not catch up/ })
  harness.stop()
})

t.test('resourceVersion controls how fresh a response must be', async (t) => {
  const harness = await createResourceHarness()
  const made = await make(harness, 'a')
  const release = harness.store.holdWatches()
  await harness.store.txn({
    compare: [],
    success: [
      {
        type: 'put',
        key: '/registry/configmaps/default/b',
        value: new TextEncoder().encode('{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"b","namespace":"default"}}'),
      },
    ],
    failure: [],
  })
  t.same(names(await harness.must(200, 'GET', `${configMaps}?resourceVersion=0`)), ['a'], '0 is served from the cache as it is')
  t.same(names(await harness.must(200, 'GET', `${configMaps}?resourceVersion=${made.metadata.resourceVersion}`)), ['a'], 'not older than')
  t.match(await harness.must(504, 'GET', `${configMaps}?resourceVersion=99999999`), {
    message: /^Timeout: Too large resource version: 99999999, current: \d+$/,
    reason: 'Timeout',
    details: { retryAfterSeconds: 1, causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }] },
  })
  const list = harness.ask('GET', configMaps)
  release()
  t.same(names((await list).body), ['a', 'b'], 'unset waits for the newest state')
  const exact = await harness.must(200, 'GET', `${configMaps}?resourceVersion=${made.metadata.resourceVersion}&resourceVersionMatch=Exact`)
  t.same(names(exact), ['a'])
  t.equal(exact.metadata.resourceVersion, made.metadata.resourceVersion)
  const limited = await harness.must(200, 'GET', `${configMaps}?resourceVersion=${made.metadata.resourceVersion}&limit=5`)
  t.same(names(limited), ['a'], 'a limit with a resourceVersion means Exact')
  t.match(await harness.must(400, 'GET', `${configMaps}?resourceVersion=18446744073709551616`), { message: /value out of range$/ })
  t.match(await harness.must(422, 'GET', `${configMaps}?watch=1&continue=abc`), { message: /is forbidden when continue is provided/ })
  t.equal(
    (await harness.must(422, 'GET', `${configMaps}?resourceVersionMatch=Exact`)).message,
    'ListOptions.meta.k8s.io "" is invalid: resourceVersionMatch: Forbidden: resourceVersionMatch is forbidden unless resourceVersion is provided',
  )
  t.equal(
    (await harness.must(400, 'GET', `${configMaps}?resourceVersion=abc`)).message,
    'invalid resource version: resourceVersion: Invalid value: "abc": strconv.ParseUint: parsing "abc": invalid syntax',
  )
  t.equal(
    (await harness.must(400, 'GET', `${configMaps}?continue=abc`)).message,
    "invalid continue token: continue key is not valid: invalid character 'i' looking for beginning of value",
  )
})

t.test('pages show one snapshot despite concurrent writes', async (t) => {
  const seed = 7
  const harness = await createResourceHarness({ seed })
  const random = createRandom(seed)
  const all = Array.from({ length: 25 }, (_, i) => `cm-${String(i).padStart(2, '0')}`)
  for (const name of all) await make(harness, name, {}, { labels: { parity: Number(name.slice(3)) % 2 ? 'odd' : 'even' } })
  let page = await harness.must(200, 'GET', `${configMaps}?limit=7`)
  const seen = names(page)
  const first = page.metadata.resourceVersion
  t.equal(page.metadata.remainingItemCount, 18)
  while (page.metadata.continue) {
    const victim = random.pick(all)
    await harness.ask('DELETE', `${configMaps}/${victim}`)
    await make(harness, `new-${random.uint32()}`)
    page = await harness.must(200, 'GET', `${configMaps}?limit=7&continue=${page.metadata.continue}`)
    t.equal(page.metadata.resourceVersion, first)
    seen.push(...names(page))
  }
  t.same(seen, all, `seed ${seed}`)
  t.notOk('remainingItemCount' in page.metadata)
  const odd = await harness.must(
    200,
    'GET',
    `${configMaps}?limit=3&labelSelector=parity=odd&resourceVersion=${first}&resourceVersionMatch=Exact`,
  )
  t.same(names(odd), ['cm-01', 'cm-03', 'cm-05'])
  t.ok(odd.metadata.continue)
  t.notOk('remainingItemCount' in odd.metadata, 'remainingItemCount is omitted with a selector')
  await harness.store.compact(harness.store.revision)
  const gone = await harness.must(410, 'GET', `${configMaps}?limit=3&continue=${odd.metadata.continue}`)
  t.match(gone, { reason: 'Expired', message: /^The provided continue parameter is too old/, metadata: { continue: /./ } })
  const rest = await harness.must(200, 'GET', `${configMaps}?limit=100&labelSelector=parity=odd&continue=${gone.metadata.continue}`)
  t.ok(
    names(rest).every((name) => name > 'cm-05'),
    'the replacement token continues from the same key in the latest state',
  )
})

t.test('label and field selectors filter lists', async (t) => {
  const harness = await createResourceHarness()
  await make(harness, 'a', {}, { labels: { tier: 'web' } })
  await make(harness, 'b', {}, { labels: { tier: 'db' } })
  await make(harness, 'c')
  t.same(names(await harness.must(200, 'GET', `${configMaps}?labelSelector=tier%20in%20(web,db)`)), ['a', 'b'])
  t.same(names(await harness.must(200, 'GET', `${configMaps}?labelSelector=!tier`)), ['c'])
  t.same(names(await harness.must(200, 'GET', `${configMaps}?fieldSelector=metadata.name!%3Da`)), ['b', 'c'])
  t.same(names(await harness.must(200, 'GET', `${configMaps}?fieldSelector=metadata.name%3Db`)), ['b'])
  const refusals = {
    [configMaps]: '"spec.x" is not a known field selector: only "metadata.name", "metadata.namespace"',
    '/api/v1/pods': 'field label not supported: spec.x',
    '/apis/batch/v1/jobs': 'field label "spec.x" not supported for Job',
    '/apis/resource.k8s.io/v1/resourceslices': 'field label not supported for resource.k8s.io/v1, Kind=ResourceSlice: spec.x',
  }
  for (const [path, message] of Object.entries(refusals))
    t.equal((await harness.must(400, 'GET', `${path}?fieldSelector=spec.x%3Db`)).message, message)
})

t.test('a watch delivers every change once and in order, with concurrent writers', async (t) => {
  const seed = 11
  const harness = await createResourceHarness({ seed })
  const start = (await harness.must(200, 'GET', configMaps)).metadata.resourceVersion
  const watcher = await harness.watch(`${configMaps}?watch=1&resourceVersion=${start}`)
  const writers = Array.from({ length: 6 }, async (_, w) => {
    const random = createRandom(`${seed}/${w}`)
    for (let i = 0; i < 25; i++) {
      const name = `cm-${random.below(4)}`
      await harness.ask('POST', configMaps, { metadata: { name } })
      await harness.ask('PATCH', `${configMaps}/${name}`, { data: { w: `${w}-${i}` } }, patchHeaders('merge'))
      if (random.chance(0.3)) await harness.ask('DELETE', `${configMaps}/${name}`)
    }
  })
  await Promise.all(writers)
  const final = await harness.must(200, 'GET', configMaps)
  const state = new Map<string, string>()
  let last = Number(start)
  while (last < Number(final.metadata.resourceVersion)) {
    const [event] = await watcher.next()
    const { name, resourceVersion = '' } = event?.object.metadata ?? { name: '' }
    t.ok(Number(resourceVersion) > last, `in order (seed ${seed})`) || t.bailout()
    last = Number(resourceVersion)
    if (event?.type === 'ADDED' && state.has(name)) t.fail(`${name} ADDED twice`)
    if (event?.type !== 'ADDED' && !state.has(name)) t.fail(`${name} ${event?.type} without an earlier ADDED`)
    if (event?.type === 'DELETED') state.delete(name)
    else state.set(name, resourceVersion)
  }
  t.same(
    [...state].sort(),
    final.items.map((item: Loose) => [item.metadata.name, item.metadata.resourceVersion]),
  )
  watcher.close()
})

t.test('a watch with a selector sends ADDED and DELETED as objects enter and leave it', async (t) => {
  const harness = await createResourceHarness()
  const watcher = await harness.watch(`${configMaps}?watch=1&labelSelector=on=yes`)
  const label = (value: string) =>
    harness.must(200, 'PATCH', `${configMaps}/a`, { metadata: { labels: { on: value } } }, patchHeaders('merge'))
  await make(harness, 'a', { data: { k: '1' } })
  const entered = await label('yes')
  const left = await label('no')
  await label('yes')
  const gone = await harness.must(200, 'DELETE', `${configMaps}/a`)
  const events = await watcher.next(4)
  t.same(
    events.map(({ type }) => type),
    ['ADDED', 'DELETED', 'ADDED', 'DELETED'],
  )
  t.equal(events[0]?.object.metadata.resourceVersion, entered.metadata.resourceVersion)
  t.match(
    events[1]?.object.metadata,
    { resourceVersion: left.metadata.resourceVersion, labels: { on: 'yes' } },
    'the previous state, with the revision of the change',
  )
  t.ok(
    Number(events[3]?.object.metadata.resourceVersion) > Number(events[2]?.object.metadata.resourceVersion),
    'a deletion has its own revision',
  )
  t.equal(gone.status, 'Success')
})

t.test('a watch sends initial events and bookmarks, and ends at its timeout', async (t) => {
  const harness = await createResourceHarness()
  await make(harness, 'a')
  await make(harness, 'b')
  const plain = await harness.watch(`${configMaps}?watch=1&timeoutSeconds=130&allowWatchBookmarks=true`)
  const { events } = await plain.rest()
  t.same(
    events.map(({ type }) => type),
    ['ADDED', 'ADDED', 'BOOKMARK', 'BOOKMARK', 'BOOKMARK', 'BOOKMARK'],
  )
  t.match(
    events[2]?.object.metadata,
    { annotations: { 'k8s.io/initial-events-end': 'true' } },
    'a watch without a resourceVersion has initial events',
  )
  t.strictSame(Object.keys(events[2]?.object ?? {}).sort(), ['apiVersion', 'kind', 'metadata'])
  const streaming = await harness.watch(
    `${configMaps}?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true`,
  )
  const initial = await streaming.next(3)
  t.same(
    initial.map(({ type }) => type),
    ['ADDED', 'ADDED', 'BOOKMARK'],
  )
  t.match(initial[2]?.object.metadata, { annotations: { 'k8s.io/initial-events-end': 'true' } })
  streaming.close()
  t.equal((await harness.must(422, 'GET', `${configMaps}?watch=1&sendInitialEvents=true`)).reason, 'Invalid')
})

t.test('a watch resumes after a restart, or gets 410 after compaction', async (t) => {
  const memory = createMemoryStore()
  const before = await createResourceHarness({ memory })
  const { resourceVersion } = (await make(before, 'a')).metadata
  await make(before, 'b')
  before.stop()
  const harness = await createResourceHarness({ memory })
  const resumed = await harness.watch(`${configMaps}?watch=1&resourceVersion=${resourceVersion}`)
  t.same(
    (await resumed.next()).map(({ type, object }) => [type, object.metadata.name]),
    [['ADDED', 'b']],
    'history survives a restart',
  )
  resumed.close()
  await memory.compact(memory.revision)
  harness.stop()
  const later = await createResourceHarness({ memory })
  const late = await later.watch(`${configMaps}?watch=1&resourceVersion=${resourceVersion}`)
  t.match((await late.rest()).error, {
    code: 410,
    reason: 'Expired',
    message: new RegExp(`^too old resource version: ${resourceVersion} \\(\\d+\\)$`),
  })
})

t.test('history is compacted even if the server restarts more often than the interval', async (t) => {
  const memory = createMemoryStore()
  let harness = await createResourceHarness({ memory })
  await make(harness, 'a')
  const { timeline } = harness
  const revisions: number[] = []
  /** Makes `writes` writes every ten seconds, and records the revision after each round. */
  const write = async (seconds: number, writes: number): Promise<void> => {
    for (let at = 0; at < seconds; at += 10) {
      for (let i = 0; i < writes; i++) await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { n: `${i}` } }, patchHeaders('merge'))
      revisions.push(memory.revision)
      await harness.pass(10_000)
    }
  }
  for (let life = 0; life < 7; life++) {
    await write(100, 1)
    harness.stop()
    harness = await createResourceHarness({ memory, timeline })
  }
  const ago = (seconds: number): number => revisions.at(-seconds / 10) as number
  await t.rejects(memory.range({ key: '/registry/', revision: ago(500) }), { code: 'Compacted' })
  t.ok((await memory.range({ key: '/registry/', revision: ago(300) })).revision, 'five minutes are kept')
  await write(200, 10)
  const late = await harness.watch(`${configMaps}?watch=1&resourceVersion=${ago(200)}`)
  t.match((await late.rest()).error, { code: 410, message: /^too old resource version/ })
  const recent = await harness.watch(`${configMaps}?watch=1&resourceVersion=${ago(70)}`)
  t.equal((await recent.next(60)).length, 60, 'the watch cache keeps the last minute')
  recent.close()
  harness.stop()
})

t.test('a slow watcher gets 410 without affecting others', async (t) => {
  const harness = await createResourceHarness()
  await make(harness, 'a')
  const slow = await harness.watch(`${configMaps}?watch=1&resourceVersion=${harness.resources.lookup.revision}`)
  const quick = await harness.watch(`${configMaps}?watch=1&resourceVersion=${harness.resources.lookup.revision}`)
  await harness.must(200, 'PATCH', `${configMaps}/a`, { data: { n: '-1' } }, patchHeaders('merge'))
  await slow.next()
  await quick.next()
  const value = new TextEncoder().encode('{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"x","namespace":"default"}}')
  for (let round = 0; round < 90; round++) {
    const success = Array.from({ length: 100 }, (_, i) => ({ type: 'put' as const, key: `/registry/configmaps/default/b-${i}`, value }))
    await harness.store.txn({ compare: [], success, failure: [] })
    await quick.next(100)
  }
  t.equal((await slow.rest()).error?.code, 410)
  t.match(harness.context.metrics.text(), 'apiserver_terminated_watchers_total{group="",resource="configmaps"} 1\n')
  quick.close()
})
