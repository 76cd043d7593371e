/** Clients, watches and informers under broken connections, compaction, lost responses and delayed events. */

import t from 'tap'
import { ApiError } from '../../../src/kubernetes/api/meta/status.js'
import type { Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { defaultHistory } from '../../../src/kubernetes/apiserver/watch-cache/limits.js'
import { createReadYourWrites } from '../../../src/kubernetes/client/consistency.js'
import { createSeriesRecorder } from '../../../src/kubernetes/client/event-series.js'
import { createEventRecorder } from '../../../src/kubernetes/client/events.js'
import { createInformer } from '../../../src/kubernetes/client/informer.js'
import { compareResourceVersions, keyOf, pathOf, pods } from '../../../src/kubernetes/client/resources.js'
import { decodeWatch } from '../../../src/kubernetes/client/watch-stream.js'
import { type ControllerHarness, createControllerHarness } from '../../support/controller-harness.js'

/** Within this time, the server sends a bookmark to every watch. */
const bookmarkMs = 61_000

const pod = (name: string, labels: Record<string, string> = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', labels },
  spec: { containers: [{ name: 'c', image: 'i' }] },
})

function startInformer(harness: ControllerHarness) {
  const { context, client } = harness.actor('watcher')
  const informer = createInformer(context, client, pods, { indexes: { app: ({ metadata }) => [metadata.labels?.app ?? ''] } })
  const handled: string[] = []
  informer.addHandler({
    add: (object) => handled.push(`+${object.metadata.name}`),
    update: (_old, object) => handled.push(`~${object.metadata.name}`),
    delete: (object) => handled.push(`-${object.metadata.name}`),
  })
  context.spawn('informer', () => informer.run())
  return { informer, told: handled, client, context }
}
/** Whether the cache and the API hold the same objects at the same versions. */
const agrees = ({ api }: ControllerHarness, cache: { list(): Pod[] }) => {
  const view = (list: Pod[]) =>
    list
      .map((one) => `${keyOf(one)}@${one.metadata.resourceVersion}`)
      .sort()
      .join()
  return view(cache.list()) === view(api.all('pods'))
}

t.test('an informer reports existing objects, then changes, and indexes them', async (t) => {
  const harness = createControllerHarness(1)
  await harness.api.put('pods', pod('a', { app: 'web' }))
  const { informer, told: handled } = startInformer(harness)
  await harness.until('synced', () => informer.hasSynced())
  await harness.api.put('pods', pod('b', { app: 'web' }))
  await harness.api.put('pods', pod('a', { app: 'db' }))
  await harness.api.remove('pods', 'default/b')
  await harness.run(100)
  t.strictSame(handled, ['+a', '+b', '~a', '~b', '-b'], 'the server marks a pod before it removes it')
  t.strictSame(informer.cache.byIndex('app', 'db').map(keyOf), ['default/a'])
  t.strictSame(informer.cache.byIndex('app', 'web'), [])
  harness.stop()
})

t.test('a broken watch resumes without losing or repeating events', async (t) => {
  const harness = createControllerHarness(2)
  const { informer, told: handled } = startInformer(harness)
  await harness.until('synced', () => informer.hasSynced())
  await harness.api.put('pods', pod('a'))
  await harness.run(50)
  harness.api.cutWatches()
  await harness.api.put('pods', pod('b'))
  await harness.api.put('pods', pod('b', { v: '2' }))
  await harness.until('caught up', () => agrees(harness, informer.cache))
  t.strictSame(handled, ['+a', '+b', '~b'])
  t.equal(informer.progress().listSeen, 1, 'no second list was needed')
  harness.stop()
})

t.test('an expired watch relists, and reports deleted and recreated objects', async (t) => {
  const harness = createControllerHarness(3)
  const { informer, told: handled } = startInformer(harness)
  await harness.api.put('pods', pod('a'))
  await harness.api.put('pods', pod('b'))
  await harness.api.put('pods', pod('c'))
  await harness.until('synced', () => informer.hasSynced())
  handled.length = 0
  harness.api.cutWatches()
  await harness.api.remove('pods', 'default/a')
  await harness.api.remove('pods', 'default/b')
  await harness.api.put('pods', pod('b'))
  await harness.api.compact()
  await harness.until('caught up', () => agrees(harness, informer.cache))
  t.strictSame(handled, ['-a', '-b', '+b'])
  t.equal(informer.progress().listSeen, 2)
  harness.stop()
})

t.test('a bookmark advances an idle watch, so that it resumes after the history was trimmed', async (t) => {
  for (const [idleMs, lists] of [
    [bookmarkMs, 1],
    [50, 2],
  ]) {
    const harness = createControllerHarness(4, { settings: { cacheHistory: { ...defaultHistory, eventsMin: 1, eventsMax: 1 } } })
    const { context, client } = harness.actor('watcher')
    const informer = createInformer(context, client, pods, { select: { namespace: 'default' } })
    context.spawn('informer', () => informer.run())
    await harness.run(5000)
    for (const name of 'abcd') await harness.api.put('pods', { ...pod(name), metadata: { name, namespace: 'kube-system' } })
    await harness.run(idleMs)
    harness.api.cutWatches()
    await harness.run(5000)
    t.equal(informer.progress().listSeen, lists, `idle for ${idleMs} ms`)
    t.equal(informer.progress().resourceVersion, String(harness.api.revision()))
    harness.stop()
  }
})

t.test('caches converge under random disconnects and compactions', async (t) => {
  for (let seed = 0; seed < 40; seed++) {
    const harness = createControllerHarness(`chaos ${seed}`, { watchDelayMs: () => 5 })
    const { informer } = startInformer(harness)
    for (let step = 0; step < 60; step++) {
      const name = `p${harness.random.below(6)}`
      const roll = harness.random.below(12)
      if (roll < 7) await harness.api.put('pods', pod(name, { step: String(step) }))
      else if (roll < 9) await harness.api.remove('pods', `default/${name}`)
      else if (roll === 9) harness.api.cutWatches()
      else if (roll === 10) await harness.api.compact()
      else await harness.run(bookmarkMs)
      await harness.run(harness.random.below(20))
    }
    await harness.until(`caches agree under seed ${seed}`, () => agrees(harness, informer.cache), 200_000)
    harness.stop()
  }
  t.pass('40 seeds')
})

t.test('failed lists and watches are retried until they succeed', async (t) => {
  for (const fate of ['refuse', 'lose-request', 'lose-answer'] as const) {
    let failing = true
    const harness = createControllerHarness(`refused ${fate}`, { fate: () => (failing ? fate : 'answer') })
    const { informer, told: handled } = startInformer(harness)
    await harness.api.put('pods', pod('a'))
    await harness.run(3000)
    t.notOk(informer.hasSynced())
    t.strictSame(handled, [], 'no handler runs before the first list')
    failing = false
    await harness.until('synced', () => informer.hasSynced())
    t.strictSame(handled, ['+a'])
    failing = true
    harness.api.cutWatches()
    await harness.api.put('pods', pod('b'))
    await harness.api.compact()
    await harness.run(3000)
    failing = false
    await harness.until(`caught up (${fate})`, () => agrees(harness, informer.cache))
    t.strictSame(handled, ['+a', '+b'])
    harness.stop()
  }
})

t.test('a list longer than a page is complete', async (t) => {
  const harness = createControllerHarness(5)
  for (let i = 0; i < 1203; i++) await harness.api.put('pods', pod(`p${i}`))
  const { informer } = startInformer(harness)
  await harness.until('synced', () => informer.hasSynced())
  t.equal(informer.cache.size, 1203)
  harness.stop()
})

t.test('watch events are decoded wherever their chunks are split', async (t) => {
  const text = '{"type":"ADDED","object":{"metadata":{"name":"é"}}}\n{"type":"BOOKMARK","object":{"metadata":{"name":"b"}}}\n'
  const bytes = new TextEncoder().encode(text)
  for (let cut = 0; cut <= bytes.length; cut++) {
    const events = []
    async function* chunks() {
      yield bytes.slice(0, cut)
      yield bytes.slice(cut)
    }
    for await (const { type, object } of decodeWatch(chunks())) events.push(`${type} ${object.metadata.name}`)
    t.strictSame(events, ['ADDED é', 'BOOKMARK b'])
  }
  async function* gone() {
    yield new TextEncoder().encode('{"type":"ERROR","object":{"kind":"Status","code":410,"reason":"Expired","message":"too old"}}\n')
  }
  const why = await (async () => {
    for await (const _ of decodeWatch(gone()));
  })().catch((error) => error)
  t.equal(why.status.code, 410)
  async function* torn() {
    yield bytes.slice(0, 20)
  }
  await t.rejects(
    async () => {
      for await (const _ of decodeWatch(torn()));
    },
    { code: 'BadMessage' },
  )
})

t.test("a cache is fresh only once it has observed the controller's writes", async (t) => {
  let delay = 500
  const harness = createControllerHarness(6, { watchDelayMs: () => delay })
  const { informer, client } = startInformer(harness)
  const writes = createReadYourWrites()
  await harness.until('synced', () => informer.hasSynced())
  const act = async (work: () => Promise<unknown>) => {
    let done = false
    void work().then(() => {
      done = true
    })
    await harness.until('the write is answered', () => done)
  }
  await act(async () => writes.wrote('x', informer, await client.create(pods, pod('a'))))
  t.notOk(writes.fresh('x'))
  t.ok(writes.fresh('y'), 'other keys are unaffected')
  await harness.until('the creation is seen', () => writes.fresh('x'), 600)
  const [seen] = informer.cache.list()
  if (!seen) throw new Error('unreachable')
  await act(async () => {
    await client.delete(pods, 'a', { namespace: 'default' })
    writes.deleted('x', informer, seen)
  })
  t.notOk(writes.fresh('x'))
  await harness.until('the deletion is seen', () => writes.fresh('x'), 600)
  delay = 1e9
  writes.unknown('x', informer)
  t.notOk(writes.fresh('x'))
  await harness.until('a new list settles what is unknown', () => writes.fresh('x'), 1000)
  harness.stop()
})

t.test('a client throws a Status as an ApiError, and honours Retry-After', async (t) => {
  const harness = createControllerHarness(7)
  const { client } = harness.actor('tester')
  let error: unknown
  client.get(pods, 'nobody', { namespace: 'default' }).catch((e) => {
    error = e
  })
  await harness.until('answered', () => error !== undefined)
  t.ok(error instanceof ApiError)
  t.equal((error as ApiError).message, 'pods "nobody" not found')
  let asked = 0
  const busy = harness.actor('busy', {
    ...harness.api.transport,
    request: async () => ({
      status: asked++ < 2 ? 429 : 200,
      headers: { 'retry-after': asked === 1 ? '1' : new Date(6000).toUTCString(), date: new Date(5000).toUTCString() },
      body: new TextEncoder().encode('{"kind":"Status","code":429}'),
    }),
  })
  let done = false
  busy.client.get(pods, 'x', { namespace: 'default' }).then(() => {
    done = true
  })
  await harness.run(1500)
  t.notOk(done)
  await harness.run(1000)
  t.ok(done)
  const plain = harness.actor('plain', {
    ...harness.api.transport,
    request: async () => ({ status: 200, headers: { 'content-type': 'text/plain' }, body: new TextEncoder().encode('ok') }),
  })
  t.equal(await plain.client.raw({ method: 'GET', path: '/readyz' }), 'ok')
  t.equal(pathOf(pods, 'a', 'b', 'status'), '/api/v1/namespaces/a/pods/b/status')
  t.ok(compareResourceVersions('9', '10') < 0)
  harness.stop()
})

t.test('events are not muted after the clock is set back', async (t) => {
  const harness = createControllerHarness(8)
  const { context, client } = harness.actor('recorder')
  let now = context.clock.now()
  const recorder = createEventRecorder({
    context: { ...context, clock: { ...context.clock, now: () => now } },
    client,
    component: 'tester',
  })
  const subject = await harness.api.put('pods', pod('a'))
  recorder.event(subject, 'Normal', 'Before', '')
  now -= 9 * 3_600_000
  recorder.event(subject, 'Normal', 'After', '')
  await harness.run(1000)
  t.equal(harness.api.all('events').length, 2)
})

t.test('identical events are counted, similar ones are combined, and floods are rate limited', async (t) => {
  const harness = createControllerHarness(8)
  const { context, client } = harness.actor('recorder')
  const recorder = createEventRecorder({ context, client, component: 'tester' })
  const subject = await harness.api.put('pods', pod('a'))
  for (let i = 0; i < 3; i++) recorder.event(subject, 'Normal', 'Pulled', 'the same')
  await harness.run(1000)
  const [one, ...others] = harness.api.all('events')
  t.equal(others.length, 0)
  t.match(one, {
    count: 3,
    reason: 'Pulled',
    message: 'the same',
    source: { component: 'tester' },
    involvedObject: { uid: subject.metadata.uid },
  })
  t.match(one.metadata.name, /^a\.[0-9a-f]+$/)
  for (let i = 0; i < 14; i++) recorder.event(subject, 'Warning', 'Failed', `failure ${i}`)
  await harness.run(1000)
  const failed = harness.api.all('events').filter(({ reason }) => reason === 'Failed')
  t.equal(failed.length, 10, 'nine separate events and one combined event')
  t.match(failed.at(-1), { count: 5, message: '(combined from similar events): failure 13' })
  t.strictSame([failed[0].reportingComponent, failed.at(-1).reportingComponent], ['tester', ''])
  for (let i = 0; i < 100; i++) recorder.event(subject, 'Normal', `Reason${i}`, 'x')
  await harness.run(1000)
  t.equal(harness.api.all('events').length, 11 + 25 - 3, 'the burst of 25 Normal events is used up')
  recorder.event(subject, 'Warning', 'DeadlineExceeded', 'late')
  await harness.run(1000)
  t.equal(harness.api.all('events').at(-1).reason, 'DeadlineExceeded', 'warnings have their own limit')
  recorder.event({ kind: 'ClusterRole', name: 'system:node' }, 'Normal', 'Seen', 'x')
  await harness.run(1000)
  t.match(harness.api.all('events').at(-1).metadata.name, /^[0-9a-f-]{36}$/, 'a name that is no DNS subdomain is replaced')
  harness.stop()
})

t.test('an informer that keeps failing reports a problem until it recovers', async (t) => {
  const harness = createControllerHarness(1)
  const { context, client } = harness.actor('watcher')
  let problem: string | undefined
  const failing = { ...client, list: () => Promise.reject(new Error('forbidden')) }
  const informer = createInformer({ ...context, problem: (_key, message) => void (problem = message) }, failing, pods)
  context.spawn('informer', () => informer.run())
  await harness.run(5_000)
  t.equal(problem, undefined, 'a short failure is not reported')
  await harness.run(40_000)
  t.equal(problem, 'Cannot list and watch pods: forbidden')
  failing.list = client.list
  await harness.run(70_000)
  t.equal(problem, undefined)
})

t.test('two components record events for one object in the same millisecond', async (t) => {
  const harness = createControllerHarness(1)
  const object = await harness.api.put('pods', pod('a'))
  for (const component of ['scheduler', 'kubelet'])
    createEventRecorder({ ...harness.actor(component), component }).event(object, 'Normal', 'Seen', component)
  await harness.run(100)
  t.same(
    harness.api
      .all('events')
      .map(({ message }) => message)
      .sort(),
    ['kubelet', 'scheduler'],
  )
  harness.stop()
})

t.test('events about one version of an object form a series, whose count is written at two and when it ends', async (t) => {
  const harness = createControllerHarness(1)
  const { context, client } = harness.actor('scheduler')
  const recorder = createSeriesRecorder(context, client, 'default-scheduler')
  const subject = await harness.api.put('pods', pod('a'))
  const record = (note: string) => recorder.event(subject, { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling', note })
  const stored = () => harness.api.all('events').map(({ message, series }) => [message, series?.count])
  for (let i = 0; i < 40; i++) record(`attempt ${i}`)
  await harness.run(1000)
  t.strictSame(stored(), [['attempt 0', 2]])
  await harness.run(400_000)
  t.strictSame(stored(), [['attempt 0', 40]])
  record('later')
  await harness.run(1000)
  t.strictSame(stored(), [
    ['attempt 0', 40],
    ['later', undefined],
  ])
  harness.stop()
})
