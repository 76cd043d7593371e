/** What hunt concludes from a run's history: the points that span changes, and the differences that a fault explains. */
import t from 'tap'
import { missedEvent } from '../../src/hunt/faults/missed-event.js'
import { staleView } from '../../src/hunt/faults/stale-view.js'
import { createFieldReader } from '../../src/hunt/fields.js'
import { Oracle } from '../../src/hunt/oracle.js'
import { survivorsOf } from '../../src/hunt/recording.js'
import { classify } from '../../src/hunt/requests.js'
import { RunLog } from '../../src/hunt/run-log.js'
import { keyOf as symptomKey, symptomsOf } from '../../src/hunt/symptoms.js'

const read = createFieldReader([])
let serial = 0

/** Each step is a function of the log. */
function record(...steps) {
  const log = new RunLog({ read, observer: { objects: () => survivorsOf(log.events).map(({ object }) => object) } })
  log.requests.push({ change: 0, request: classify({ method: 'GET', path: '/api/v1/configmaps?watch=1' }) })
  for (const step of steps.flat(Infinity)) step(log)
  return log
}

const keyOf = (id) => `/registry/${id.toLowerCase().replace(' ', 's/')}`
const find = (log, id) => log.events.findLast(({ key }) => key === keyOf(id))
const put =
  (id, { owner, annotations, ...fields } = {}) =>
  (log) => {
    const [kind, name] = id.split(' ')
    const previous = find(log, id)?.type === 'DELETED' ? undefined : find(log, id)?.object
    const ownerReferences = owner && [{ apiVersion: 'apps/v1', uid: find(log, owner).object.metadata.uid }]
    const metadata = { name, uid: previous?.metadata.uid ?? `uid${serial++}`, ownerReferences, annotations }
    log.events.push({
      type: previous ? 'MODIFIED' : 'ADDED',
      key: keyOf(id),
      previous,
      object: { apiVersion: 'v1', kind, metadata, ...fields },
    })
  }
const remove = (id) => (log) => log.events.push({ ...find(log, id), type: 'DELETED' })
const byOperator = (verb) => (log) => log.writes.push({ change: log.changes.length, request: { verb }, event: log.events.at(-1) })
const begin =
  (name = 'app') =>
  (log) =>
    log.changes.push({ names: [name], offset: log.events.length })
const change = (data) => [begin(), put('ConfigMap app', { data })]
const create = (id, fields?) => [put(id, fields), byOperator('create')]
const brief = (id, fields?) => [create(id, fields), remove(id)]
const fault = (kind?) => (log) => {
  log.faultOffset = log.events.length
  if (kind) log.detour(kind)
}

const [small, large] = [change({ size: 1 }), change({ size: 2 })]
const set = 'StatefulSet db'
const claim = 'PersistentVolumeClaim data-db-1'
const pod = put('Pod db-1', { owner: set, spec: { volumes: [{ persistentVolumeClaim: { claimName: 'data-db-1' } }] } })
const member = [put(claim), put('PersistentVolume v', { spec: { claimRef: { name: 'data-db-1' } } }), pod]
const start = [small, create(set)]
const scaled = [start, large, member, small, remove('Pod db-1')]
const stamp = put(set, { annotations: { restartedAt: '2026-01-01T00:00:00Z' } })
const stamped = [`${set}: metadata.annotations.restartedAt`]
const lost = ['PersistentVolume v: missing', `${claim}: missing`]
const rolled = [remove('Pod db-1'), pod]
const dependent = create('Secret s', { owner: set })
const owned = [start, dependent]
const raced = [remove('Secret s'), dependent]
const again = [remove('Secret s'), large, create(set), dependent]
const generated = (log) => {
  for (const step of brief(`Secret s${serial++}`).flat()) step(log)
}

// Title, the run without faults, the run with one, and its symptoms.
for (const [title, reference, actual, symptoms] of [
  ['the claim of a member that never existed', scaled, [start, large, fault('skip'), small], []],
  ['that claim, if no state was skipped', scaled, [start, large, fault(), small], lost],
  ['that claim, if it was deleted', scaled, [start, large, fault('skip'), put(claim), small, remove(claim)], lost],
  ['the claim of a member that should exist', [scaled, pod], [start, large, fault('skip'), small], [...lost, 'Pod db-1: missing']],
  ['no restart for a change that was undone', [start, large, stamp, small], [start, large, fault('skip'), small], []],
  ['no restart for a change that stays', [start, large, stamp, large], [start, large, fault('skip'), large], stamped],
  ['a restart for a stale view', start, [start, fault('rollback'), stamp], []],
  ['a restart after a crash', start, [start, fault(), stamp], stamped],
  ['pods that roll for a stale view', [start, pod], [start, pod, fault('rollback'), rolled], []],
  ['pods that roll after a crash', [start, pod], [start, pod, fault(), rolled], ['Pod db-1: recreated']],
  [
    'a pod that a stale operator deletes',
    [start, pod],
    [start, pod, fault('rollback'), remove('Pod db-1'), byOperator('delete'), pod],
    ['Pod db-1: recreated'],
  ],
  [
    'pods that go with their workload',
    [start, pod],
    [start, pod, fault('rollback'), remove(set), create(set), rolled],
    ['Pod db-1: recreated', `${set}: recreated`],
  ],
  ['an object that comes and goes', start, [start, fault(), brief('Secret s')], ['Secret s: transient']],
  [
    'a deleted object that returns briefly',
    [start, large, remove(set)],
    [start, large, remove(set), fault(), brief(set)],
    [`${set}: transient`],
  ],
  ['a retry', start, [small, fault(), brief(set), create(set)], []],
  ['a retry with a generated name', [start, generated], [start, fault(), generated, generated], []],
  ['what the operator creates at each start', [brief('Secret s'), start], [brief('Secret s'), start, fault(), brief('Secret s')], []],
  ['what a stale view asks for', start, [start, fault('rollback'), brief('Secret s')], []],
  ['a race with the garbage collector', [start, remove(set)], [start, fault(), remove(set), brief('Secret s', { owner: set })], []],
  ['that race before the fault', [owned, remove(set), again], [owned, remove(set), raced, again, fault()], []],
  [
    'a lost object, although that race happens without faults',
    [owned, remove(set), raced, again],
    [owned, remove(set), again, fault(), raced],
    ['Secret s: recreated'],
  ],
  [
    'an object from after the fault that a later change replaces',
    [start, large],
    [small, fault(), create(set), large, remove(set), create(set)],
    [`${set}: recreated`],
  ],
]) {
  const oracle = new Oracle([[record(reference).state()], [record(reference).state()]], read)
  t.same(symptomsOf(oracle.compare(0, record(actual).state())).map(symptomKey), symptoms, title)
}

const observed = (observedGeneration) => ({
  objects: [{ apiVersion: 'example.com/v1', kind: 'App', metadata: { name: 'a', generation: 2 }, status: { observedGeneration } }],
  deleted: [],
})
// Title, the generations that are observed at two stages without faults and at the second with one, its detour, and whether that differs.
for (const [title, reference, actual, detour, differs] of [
  ['a generation that only the faulted run observes', [2, 1], 2, {}, false],
  ['an outdated generation after a skip, if that also happens without faults', [1, 2], 1, { skip: { change: 1 } }, false],
  ['that generation without a skip', [1, 2], 1, {}, true],
  ['that generation, if it is always current without faults', [2, 2], 1, { skip: { change: 1 } }, true],
  ['a generation that is lost', [1, 1], undefined, { skip: { change: 1 } }, true],
])
  t.equal(new Oracle([reference.map(observed)], read).compare(1, { ...observed(actual), detour }).length > 0, differs, title)

const spans = (kind, ...steps) =>
  kind
    .points({ runs: [record(steps)], testbed: { read }, note() {} })
    .map(({ point: { view = '', change, through } }) => `${view}${change}-${through}`)
    .join(' ')
const deletion = [begin(), remove('ConfigMap app')]

t.equal(spans(staleView, small, deletion, small, large), 'before1-1 1-3 before2-3 2-3 before3-3 3-4 before4-4')
t.equal(spans(missedEvent, small, deletion, small), '1-1 1-2 2-2 2-3 3-3')
t.equal(spans(missedEvent, small, deletion, byOperator('update'), small), '1-1 1-2 2-2 3-3', 'a finalizer ends a span')
t.equal(
  spans(missedEvent, small, create('Secret s'), begin('s'), put('Secret s'), large),
  '1-1 3-3',
  "so does a change to the operator's object",
)
t.equal(
  spans(missedEvent, small, large, change({ size: 2, color: 1 }), change({ size: 1, color: 1 })),
  '1-1 1-2 2-2 2-3 2-4 3-3 3-4 4-4',
  'a span reaches the next change of the same field',
)
