/** What hunt concludes from a run's history: the points that span changes, and the differences that a fault explains. */
import t from 'tap'
import { missedEvent } from '../../src/hunt/faults/missed-event.js'
import { staleView } from '../../src/hunt/faults/stale-view.js'
import { createFieldReader } from '../../src/hunt/fields.js'
import { judge } from '../../src/hunt/judgement.js'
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
  (id, { owner, namespace, annotations, ...fields } = {}) =>
  (log) => {
    const [kind, name] = id.split(' ')
    const previous = find(log, id)?.type === 'DELETED' ? undefined : find(log, id)?.object
    const ownerReferences = owner && [{ apiVersion: 'apps/v1', uid: find(log, owner).object.metadata.uid }]
    const metadata = { name, namespace, uid: previous?.metadata.uid ?? `uid${serial++}`, ownerReferences, annotations }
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
  ['that claim, if it was deleted [filter: retained-claim]', scaled, [start, large, fault('skip'), put(claim), small, remove(claim)], lost],
  ['the claim of a member that should exist', [scaled, pod], [start, large, fault('skip'), small], [...lost, 'Pod db-1: missing']],
  ['no restart for a change that was undone', [start, large, stamp, small], [start, large, fault('skip'), small], []],
  [
    'no restart for a change that stays [filter: missing-stamp]',
    [start, large, stamp, large],
    [start, large, fault('skip'), large],
    stamped,
  ],
  ['a restart for a stale view', start, [start, fault('rollback'), stamp], []],
  ['a restart after a crash [filter: added-stamp]', start, [start, fault(), stamp], stamped],
  ['pods that roll for a stale view', [start, pod], [start, pod, fault('rollback'), rolled], []],
  ['pods that roll after a crash', [start, pod], [start, pod, fault(), rolled], ['Pod db-1: recreated']],
  [
    'a pod that a stale operator deletes [filter: rolled-pod]',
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
    'a deleted object that returns briefly [filter: retried-creation]',
    [start, large, remove(set)],
    [start, large, remove(set), fault(), brief(set)],
    [`${set}: transient`],
  ],
  ['a Job that comes and goes', start, [start, fault(), brief('Job j')], []],
  [
    'a custom resource called Job [filter: repeated-task]',
    start,
    [start, fault(), brief('Job j', { apiVersion: 'example.com/v1' })],
    ['Job j: transient'],
  ],
  [
    'an object in a change after the stale view [filter: outdated-creation]',
    [start, large],
    [start, fault('rollback'), large, brief('Secret s')],
    ['Secret s: transient'],
  ],
  [
    'another object than the one that drifted [filter: drifted-object]',
    owned,
    [owned, fault(), (log) => log.excuse(find(log, 'Secret s').object), raced, remove(set), create(set)],
    [`${set}: recreated`],
  ],
  ['a retry', start, [small, fault(), brief(set), create(set)], []],
  ['a retry with a generated name', [start, generated], [start, fault(), generated, generated], []],
  ['what the operator creates at each start', [brief('Secret s'), start], [brief('Secret s'), start, fault(), brief('Secret s')], []],
  ['what a stale view asks for', start, [start, fault('rollback'), brief('Secret s')], []],
  ['a race with the garbage collector', [start, remove(set)], [start, fault(), remove(set), brief('Secret s', { owner: set })], []],
  ['that race before the fault', [owned, remove(set), again], [owned, remove(set), raced, again, fault()], []],
  [
    'a lost object, although that race happens without faults [filter: late-dependent]',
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
  ['that generation without a skip [filter: lazy-generation]', [1, 2], 1, {}, true],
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

t.test('an action that never happens', async (t) => {
  const namespace = 'n'
  const settings = (color) => put('ConfigMap c', { namespace, data: { color } })
  const server = (containers) => create('Pod p', { namespace, spec: { containers }, status: { phase: 'Running' } })
  const [reader, plain] = [server([{ envFrom: [{ configMapRef: { name: 'c' } }] }]), server([])]
  const narrow = server([{ env: [{ valueFrom: { configMapKeyRef: { name: 'c', key: 'size' } } }] }])
  const restart = (one) => [remove('Pod p'), one]
  const job = (name?) => (log) => {
    for (const step of brief(`Job ${name ?? `j${serial++}`}`, { namespace, apiVersion: 'batch/v1' }).flat()) step(log)
  }
  const password = [(log) => put('Secret s', { data: { password: `p${serial++}` } })(log), byOperator('update')]
  const red = [settings('red'), reader]
  const blue = [settings('blue'), restart(reader)]
  const stale = ['Pod n/p: <replaced>']
  function play(changes) {
    const log = record()
    const states = [log.state()]
    for (const steps of changes) {
      for (const step of [begin(), steps].flat(Infinity)) step(log)
      states.push(log.state())
    }
    return { log, states }
  }
  // Title, what happens in each change without faults and with one, and the symptoms.
  for (const [title, usual, actual, symptoms] of [
    ['a restart for new settings', [red, blue], [red, settings('blue')], stale],
    ['the same restart', [red, blue], [red, blue], []],
    ['a restart before the new settings', [red, blue], [red, [restart(reader), settings('blue')]], stale],
    ['a program that reloads its settings', [red, settings('blue')], [red, settings('blue')], []],
    ['a restart for no visible reason', [plain, restart(plain)], [plain, []], stale],
    ['the second of two restarts', [plain, restart(plain), restart(plain)], [plain, restart(plain), []], stale],
    ['a restart that came sooner', [plain, [], restart(plain)], [plain, restart(plain), []], []],
    ['settings that were undone unseen', [red, blue, [settings('red'), restart(reader)]], [red, fault('skip'), []], []],
    ['settings that arrived late [filter: missed-change-action]', [red, blue, []], [red, fault('skip'), settings('blue')], stale],
    ['a Job in a change after the missed one', [[], [], job('m')], [fault('skip'), [], []], ['Job n/m: <ran>']],
    ['a Job that is named after its attempt', [job('m-1')], [job('m-2')], []],
    [
      'a key that the pod does not read',
      [
        [settings('red'), narrow],
        [settings('blue'), restart(narrow)],
      ],
      [
        [settings('red'), narrow],
        [restart(narrow), settings('blue')],
      ],
      [],
    ],
    ['a migration', [job('m'), job('m')], [job('m'), []], ['Job n/m: <ran>']],
    ['a Job with a generated name', [[], job()], [[], []], ['Job n/*: <ran>']],
    ['that Job under another name', [[], job()], [[], job()], []],
    ['a rotation', [password, password], [password, []], ['Secret s: data.password.<renewed>']],
    ['the same rotation', [password, password], [password, password], []],
  ]) {
    const oracle = new Oracle([play(usual).states, play(usual).states], read)
    const { log, states } = play(actual)
    t.strictSame(judge(log, read, oracle, { stage: actual.length, state: states.at(-1) }).symptoms.map(symptomKey), symptoms, title)
  }
})
