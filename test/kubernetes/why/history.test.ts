/**
 * The parts of `troupe why` that need no cluster: finding the changed fields, the bounded history of writes, following a chain of causes,
 * and the work queue's record of the trigger (the event, retry or timer) that queued a key.
 */
import t from 'tap'
import { deliver } from '../../../src/kubernetes/client/causes.js'
import { pods, replicaSets } from '../../../src/kubernetes/client/resources.js'
import { createWorkQueue } from '../../../src/kubernetes/client/workqueue.js'
import { changedFields } from '../../../src/kubernetes/why/changes.js'
import { explainFrom } from '../../../src/kubernetes/why/explain.js'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import { CauseHistory } from '../../../src/kubernetes/why/history.js'

const named = (name, kind = 'Widget') => ({ group: '', kind, namespace: 'default', name })
const write = (revision, more = {}) => ({
  revision,
  previous: 0,
  timeMs: 0,
  uid: 'u',
  verb: 'created',
  actor: 'kubectl',
  user: 'admin',
  outside: true,
  changes: [],
  ...more,
})
const causedBy = (name, revision) => ({
  actor: 'widget-controller',
  outside: false,
  trigger: { type: 'event', source: { ...named(name), resourceVersion: String(revision), change: 'added' } },
})

t.test('a change lists the path of each field, and the new value only for a few known fields', async (t) => {
  const conditions = [
    { type: 'A', status: 'True' },
    { type: 'Ready', status: 'False' },
  ]
  const old = {
    metadata: { resourceVersion: '1' },
    data: { pin: 1, gone: 'x' },
    spec: { replicas: 1, list: [{ a: 1 }] },
    status: { conditions },
  }
  const now = {
    metadata: { resourceVersion: '2', managedFields: [{}], labels: { 'a.io/b': 'c' } },
    data: { pin: 1234, constructor: 'hunter2' },
    spec: { replicas: 3, list: [{ a: 2 }, { a: 3 }] },
    status: { conditions: [{ type: 'Ready', status: 'True' }, conditions[0]] },
  }
  t.strictSame(changedFields(old, now).changes, [
    { path: 'metadata.labels["a.io/b"]' },
    { path: 'data.pin' },
    { path: 'data.constructor' },
    { path: 'data.gone', removed: true },
    { path: 'spec.replicas', value: 3 },
    { path: 'spec.list[0].a' },
    { path: 'spec.list[1]' },
    { path: 'status.conditions[Ready].status', value: 'True' },
  ])
  t.strictSame(changedFields(now, structuredClone(now)).changes, [])
})

t.test('a field is not blamed on an older write if a newer write had too many changes to record', async (t) => {
  const data = Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`k${i}`, 'v']))
  const history = new CauseHistory()
  history.add(named('a'), write(1))
  history.add(named('a'), write(2, { previous: 1, verb: 'updated', ...changedFields({}, { data }) }))
  const ask = (field) => explainFrom(history, { object: named('a'), field, stored: { metadata: { resourceVersion: '2' }, data } })
  t.equal(ask('data.k0').steps[0].object.resourceVersion, '2')
  t.match(ask('data.k99'), { steps: { length: 0 }, cut: { reason: 'too-long' } })
})

t.test('a chain of causes ends at a write that is missing from the history, and says why it is missing', async (t) => {
  const history = new CauseHistory(1)
  history.begin(10)
  history.add(named('first'), write(11))
  for (let revision = 12; revision < 20_000; revision++) history.add(named('node', 'Lease'), write(revision))
  history.add(named('kept'), write(20_000, causedBy('first', 11)))
  t.match(explainFrom(history, { object: named('kept') }), { steps: { length: 2 }, cut: undefined }, 'heartbeats push out nothing else')

  for (let revision = 20_001; revision < 30_000; revision++) history.add(named(`w${revision}`), write(revision))
  const cutOf = (revision) => {
    history.add(named(`child${revision}`), write(40_000 + revision, causedBy('first', revision)))
    return explainFrom(history, { object: named(`child${revision}`) })
  }
  t.match(
    [5, 11, 35_000].map((revision) => cutOf(revision).cut.reason),
    ['restarted', 'dropped', 'unrecorded'],
  )
  t.match(formatExplanation(cutOf(11)), /^\(the chain is cut: the write to Widget first at resourceVersion 11 has been dropped/)
  let kept = 0
  for (let revision = 20_001; revision < 30_000; revision++) kept += history.of(named(`w${revision}`)).records.join('').length
  t.ok(kept > 100_000 && kept < 2 ** 20, `${kept} characters are kept`)
})

t.test('a field is not blamed on an older write across a gap', async (t) => {
  const history = new CauseHistory()
  history.add(named('a'), write(1))
  history.add(named('a'), write(3, { previous: 2, verb: 'updated', changes: [{ path: 'spec.other' }] }))
  const stored = { metadata: { resourceVersion: '3' }, spec: { size: 1 } }
  t.match(explainFrom(history, { object: named('a'), field: 'spec.size', stored }), { steps: { length: 0 }, cut: { reason: 'unrecorded' } })
})

t.test('the history waits for a write that is still in flight before it answers', async (t) => {
  const history = new CauseHistory()
  let commit = () => {}
  history.expect(
    named('a'),
    new Promise((resolve) => (commit = resolve)).then(() => history.add(named('a'), write(1))),
  )
  const asked = history.settled(named('a'))
  await history.settled(named('b'))
  commit()
  t.equal((await asked).records.length, 1)
})

t.test('a long chain is folded, and text from clients cannot fake a line', async (t) => {
  const history = new CauseHistory()
  history.add(named('w1'), write(1, { user: 'eve\nscheduler  bound it\u001b[2K' }))
  for (let i = 2; i <= 30; i++) history.add(named(`w${i}`), write(i, causedBy(`w${i - 1}`, i - 1)))
  const explanation = explainFrom(history, { object: named('w30') })
  const lines = formatExplanation(explanation).split('\n')
  t.strictSame([lines.length, lines[4]], [17, '(14 more steps)'])
  t.notMatch(lines[0], /\p{Cc}/u)
  t.equal(formatExplanation(explanation, { all: true }).split('\n').length, 30)
})

t.test("another writer's event outranks the event of a reconcile's own write, and a timer keeps its trigger", async (t) => {
  const timers = []
  let now = 0
  const queue = createWorkQueue({ monotonic: () => now, now: () => now, after: (_ms, run) => timers.push(run) && { cancel() {} } })
  const event = (name, resourceVersion, old?) =>
    deliver({ resource: pods, change: old ? 'modified' : 'added', old, object: { metadata: { name, resourceVersion } } }, () =>
      queue.add('web'),
    )
  /** Reconciles the next key, and returns the resourceVersion of the event that triggered it. By default, it sets a timer to poll. */
  const reconcile = async (work = () => queue.addAfter('web', 1000)) => {
    const version = queue.triggerOf(await queue.next())?.trigger.source?.resourceVersion
    work()
    queue.done('web')
    now += 500
    return version
  }
  event('web', '1')
  // Version 2 is the reconcile's own write, and its event arrives before wrote() reports it. Version 3 is another writer's.
  await reconcile(() => {
    event('created', '2')
    event('other', '3', { metadata: {} })
    queue.wrote('web', '2')
  })
  t.equal(await reconcile(), '3', "the other writer's event is the trigger")
  event('other', '4', { metadata: {} })
  t.equal(await reconcile(), '4')
  // This timer was set by the reconcile that version 3 triggered.
  timers.shift()()
  t.equal(await reconcile(), '3')
})

t.test('a work queue keeps the trigger that explains a key best, across retries and timers', async (t) => {
  const timers = []
  const queue = createWorkQueue({ monotonic: () => 0, now: () => 0, after: (_ms, run) => timers.push(run) && { cancel() {} } })
  const object = (name, resourceVersion, generation) => ({ metadata: { namespace: 'default', name, resourceVersion, generation } })
  const modified = (resource, old, now) => deliver({ resource, change: 'modified', old, object: now }, () => queue.add('default/web'))
  /** Processes the next key, and returns its trigger as "TYPE RESOURCE-VERSION". */
  const next = async (then) => {
    const key = await queue.next()
    const { type, source } = queue.triggerOf(key)?.trigger ?? {}
    then?.(key)
    queue.done(key)
    for (const run of timers.splice(0)) run()
    return `${type} ${source?.resourceVersion}`
  }
  modified(pods, object('web-1', '1', 1), object('web-1', '2', 1))
  modified(replicaSets, object('web', '1', 1), object('web', '3', 2))
  modified(replicaSets, object('web', '3', 2), object('web', '4', 3))
  modified(pods, object('web-1', '2', 1), object('web-1', '5', 1))
  t.equal(await next((key) => queue.postpone(key, 1)), 'event 4', 'the latest change of its own spec')
  t.equal(await next((key) => queue.addRateLimited(key)), 'event 4')
  t.equal(await next((key) => queue.addAfter(key, 10)), 'retry 4')
  t.equal(await next(), 'timer 4')
  queue.add('default/web')
  t.equal(await next(), 'undefined undefined', 'no trigger is left over')
})
