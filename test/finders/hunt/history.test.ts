/**
 * What hunt concludes from the history of a run: which differences from the runs without faults it reports, and at which changes it injects
 * faults. The histories here are scripted.
 * - A change is one step of the workload. Changes are numbered from 1.
 * - A detour is a state that a fault makes the operator miss ('skip') or see again through a stale view ('rollback'). It explains some
 * differences.
 * - A symptom is a reported difference, written as "object: what is wrong". A transient object is one that was created and deleted again.
 */
import t from 'tap'
import { missedEvent } from '../../../src/finders/hunt/faults/missed-event.js'
import { staleView } from '../../../src/finders/hunt/faults/stale-view.js'
import { createFieldReader } from '../../../src/finders/hunt/fields.js'
import { judge } from '../../../src/finders/hunt/judgement.js'
import { Oracle } from '../../../src/finders/hunt/oracle.js'
import { survivorsOf } from '../../../src/finders/hunt/recording.js'
import { classify } from '../../../src/finders/hunt/requests.js'
import { RunLog } from '../../../src/finders/hunt/run-log.js'
import { keyOf as symptomKey, symptomsOf } from '../../../src/finders/hunt/symptoms.js'

const read = createFieldReader([])
let serial = 0

/** Returns the log of a scripted run. Each step is a function that adds to the log, or a nested list of such functions. */
function record(...steps) {
  const log = new RunLog({ read, observer: { objects: () => survivorsOf(log.events).map(({ object }) => object) } })
  log.requests.push({ change: 0, request: classify({ method: 'GET', path: '/api/v1/configmaps?watch=1' }) })
  for (const step of steps.flat(Infinity)) step(log)
  return log
}

const keyOf = (id) => `/registry/${id.toLowerCase().replace(' ', 's/')}`
const find = (log, id) => log.events.findLast(({ key }) => key === keyOf(id))
/** A step that creates or updates an object. `id` is its kind and name, such as "Pod db-1". */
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
/** A step that attributes the latest event to a write of the operator. */
const byOperator = (verb) => (log) => log.writes.push({ change: log.changes.length, request: { verb }, event: log.events.at(-1) })
/** A step that begins the next change of the workload, which writes the named object. */
const begin =
  (name = 'app') =>
  (log) =>
    log.changes.push({ names: [name], offset: log.events.length })
const change = (data) => [begin(), put('ConfigMap app', { data })]
const create = (id, fields?) => [put(id, fields), byOperator('create')]
const brief = (id, fields?) => [create(id, fields), remove(id)]
/** A step that marks where the fault is injected, and records its detour if it has one. */
const fault = (kind?) => (log) => {
  log.faultOffset = log.events.length
  if (kind) log.detour(kind)
}

const [small, large] = [change({ size: 1 }), change({ size: 2 })]
const set = 'StatefulSet db'
const claim = 'PersistentVolumeClaim data-db-1'
const pod = put('Pod db-1', { owner: set, spec: { volumes: [{ persistentVolumeClaim: { claimName: 'data-db-1' } }] } })
/** The pod, claim and volume that the StatefulSet gets when it is scaled up. */
const member = [put(claim), put('PersistentVolume v', { spec: { claimRef: { name: 'data-db-1' } } }), pod]
const start = [small, create(set)]
const scaled = [start, large, member, small, remove('Pod db-1')]
/** The operator restarts the StatefulSet by annotating it with a time. */
const stamp = put(set, { annotations: { restartedAt: '2026-01-01T00:00:00Z' } })
const stamped = [`${set}: metadata.annotations.restartedAt`]
const lost = ['PersistentVolume v: missing', `${claim}: missing`]
const rolled = [remove('Pod db-1'), pod]
const dependent = create('Secret s', { owner: set })
const owned = [start, dependent]
/** The garbage collector deletes the Secret, and the operator creates it again. */
const raced = [remove('Secret s'), dependent]
const again = [remove('Secret s'), large, create(set), dependent]
const generated = (log) => {
  for (const step of brief(`Secret s${serial++}`).flat()) step(log)
}

// Each case has a title, the run without faults, the run with a fault, and the expected symptoms.
for (const [title, reference, actual, symptoms] of [
  ['the claim of a skipped replica may be missing', scaled, [start, large, fault('skip'), small], []],
  ['a missing claim is reported if no state was skipped', scaled, [start, large, fault(), small], lost],
  [
    'a claim that was deleted is reported [filter: retained-claim]',
    scaled,
    [start, large, fault('skip'), put(claim), small, remove(claim)],
    lost,
  ],
  [
    'the missing claim of a replica that should exist is reported',
    [scaled, pod],
    [start, large, fault('skip'), small],
    [...lost, 'Pod db-1: missing'],
  ],
  ['a restart may be missing for a change that was undone', [start, large, stamp, small], [start, large, fault('skip'), small], []],
  [
    'a missing restart for a change that stays is reported [filter: missing-stamp]',
    [start, large, stamp, large],
    [start, large, fault('skip'), large],
    stamped,
  ],
  ['an extra restart is allowed after a stale view', start, [start, fault('rollback'), stamp], []],
  ['an extra restart after a crash is reported [filter: added-stamp]', start, [start, fault(), stamp], stamped],
  ['pods may be replaced after a stale view', [start, pod], [start, pod, fault('rollback'), rolled], []],
  ['pods that are replaced after a crash are reported', [start, pod], [start, pod, fault(), rolled], ['Pod db-1: recreated']],
  [
    'a pod that a stale operator deletes is reported [filter: rolled-pod]',
    [start, pod],
    [start, pod, fault('rollback'), remove('Pod db-1'), byOperator('delete'), pod],
    ['Pod db-1: recreated'],
  ],
  [
    'pods that are recreated with their workload are reported',
    [start, pod],
    [start, pod, fault('rollback'), remove(set), create(set), rolled],
    ['Pod db-1: recreated', `${set}: recreated`],
  ],
  ['a transient object is reported', start, [start, fault(), brief('Secret s')], ['Secret s: transient']],
  [
    'a deleted object that returns briefly is reported [filter: retried-creation]',
    [start, large, remove(set)],
    [start, large, remove(set), fault(), brief(set)],
    [`${set}: transient`],
  ],
  ['a transient Job is allowed', start, [start, fault(), brief('Job j')], []],
  [
    'a transient custom resource called Job is reported [filter: repeated-task]',
    start,
    [start, fault(), brief('Job j', { apiVersion: 'example.com/v1' })],
    ['Job j: transient'],
  ],
  [
    'a transient object in a change after the stale view is reported [filter: outdated-creation]',
    [start, large],
    [start, fault('rollback'), large, brief('Secret s')],
    ['Secret s: transient'],
  ],
  [
    'a recreated object other than the drifted one is reported [filter: drifted-object]',
    owned,
    [owned, fault(), (log) => log.excuse(find(log, 'Secret s').object), raced, remove(set), create(set)],
    [`${set}: recreated`],
  ],
  ['a retried creation is allowed', start, [small, fault(), brief(set), create(set)], []],
  ['a retried creation with a generated name is allowed', [start, generated], [start, fault(), generated, generated], []],
  ['a transient object of every start is allowed', [brief('Secret s'), start], [brief('Secret s'), start, fault(), brief('Secret s')], []],
  ['a transient object that a stale view calls for is allowed', start, [start, fault('rollback'), brief('Secret s')], []],
  ['a race with the collector is allowed', [start, remove(set)], [start, fault(), remove(set), brief('Secret s', { owner: set })], []],
  ['a race with the collector before the fault is allowed', [owned, remove(set), again], [owned, remove(set), raced, again, fault()], []],
  [
    'a recreated object is reported, although the run without faults races with the collector [filter: late-dependent]',
    [owned, remove(set), raced, again],
    [owned, remove(set), again, fault(), raced],
    ['Secret s: recreated'],
  ],
  [
    'an object that is created after the fault and replaced in a later change is reported',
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
// Each case has a title, the observedGeneration at two stages of the run without faults, the observedGeneration at the second stage of the
// run with a fault, the detour of that run, and whether a difference is reported. The object's generation is always 2.
for (const [title, reference, actual, detour, differs] of [
  ['a current generation only in the run with a fault is allowed', [2, 1], 2, {}, false],
  ['an outdated generation after a skip is allowed if it also occurs without faults', [1, 2], 1, { skip: { change: 1 } }, false],
  ['an outdated generation without a skip is reported [filter: lazy-generation]', [1, 2], 1, {}, true],
  ['an outdated generation is reported if it never occurs without faults', [2, 2], 1, { skip: { change: 1 } }, true],
  ['a missing observedGeneration is reported', [1, 1], undefined, { skip: { change: 1 } }, true],
])
  t.equal(new Oracle([reference.map(observed)], read).compare(1, { ...observed(actual), detour }).length > 0, differs, title)

/**
 * Returns the points at which this kind of fault would be injected in the scripted run. Each is written as a span of changes: "2-3" lasts
 * from change 2 through change 3. The prefix "before" marks a stale view of the state before the span's first change.
 */
const spans = (kind, ...steps) =>
  kind
    .points({ runs: [record(steps)], testbed: { read }, note() {} })
    .map(({ point: { view = '', change, through } }) => `${view}${change}-${through}`)
    .join(' ')
const deletion = [begin(), remove('ConfigMap app')]

// The workload creates, deletes, creates and updates the ConfigMap.
t.equal(spans(staleView, small, deletion, small, large), 'before1-1 1-3 before2-3 2-3 before3-3 3-4 before4-4')
t.equal(spans(missedEvent, small, deletion, small), '1-1 1-2 2-2 2-3 3-3')
t.equal(spans(missedEvent, small, deletion, byOperator('update'), small), '1-1 1-2 2-2 3-3', "an operator's write to finalize ends a span")
t.equal(
  spans(missedEvent, small, create('Secret s'), begin('s'), put('Secret s'), large),
  '1-1 3-3',
  'a change to an object that the operator created ends a span',
)
t.equal(
  spans(missedEvent, small, large, change({ size: 2, color: 1 }), change({ size: 1, color: 1 })),
  '1-1 1-2 2-2 2-3 2-4 3-3 3-4 4-4',
  'a span reaches the next change of the same field',
)

t.test('a restart, Job or rotation that happens only in the runs without faults is reported', async (t) => {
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
  // Each case has a title, the steps of each change without faults, the steps of each change with a fault, and the expected symptoms. A
  // symptom such as "<replaced>" or "<ran>" names the action that is missing.
  for (const [title, usual, actual, symptoms] of [
    ['a missing restart for new settings is reported', [red, blue], [red, settings('blue')], stale],
    ['the same restart in both runs is allowed', [red, blue], [red, blue], []],
    ['a restart before the new settings is reported', [red, blue], [red, [restart(reader), settings('blue')]], stale],
    ['a program that reloads its settings needs no restart', [red, settings('blue')], [red, settings('blue')], []],
    ['a missing restart without a visible reason is reported', [plain, restart(plain)], [plain, []], stale],
    ['a missing second restart is reported', [plain, restart(plain), restart(plain)], [plain, restart(plain), []], stale],
    ['a restart may come in an earlier change', [plain, [], restart(plain)], [plain, restart(plain), []], []],
    ['settings that were undone unseen need no restart', [red, blue, [settings('red'), restart(reader)]], [red, fault('skip'), []], []],
    ['late settings need a restart [filter: missed-change-action]', [red, blue, []], [red, fault('skip'), settings('blue')], stale],
    ['a missing Job in a change after the skipped one is reported', [[], [], job('m')], [fault('skip'), [], []], ['Job n/m: <ran>']],
    ['a Job may be named after another attempt', [job('m-1')], [job('m-2')], []],
    [
      'a restart may precede the change of a key that the pod does not read',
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
    ['a missing second run of a Job is reported', [job('m'), job('m')], [job('m'), []], ['Job n/m: <ran>']],
    ['a missing Job with a generated name is reported', [[], job()], [[], []], ['Job n/*: <ran>']],
    ['a Job may have another generated name', [[], job()], [[], job()], []],
    ['a missing rotation of a password is reported', [password, password], [password, []], ['Secret s: data.password.<renewed>']],
    ['the same rotation in both runs is allowed', [password, password], [password, password], []],
  ]) {
    const oracle = new Oracle([play(usual).states, play(usual).states], read)
    const { log, states } = play(actual)
    t.strictSame(judge(log, read, oracle, { stage: actual.length, state: states.at(-1) }).symptoms.map(symptomKey), symptoms, title)
  }
})
