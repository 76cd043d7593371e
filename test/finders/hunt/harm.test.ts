/** The harm of a difference, and how failures are grouped into findings. */
import t from 'tap'
import { Load } from '../../../src/faults/verdicts/search/load.js'
import { newConnectionError } from '../../../src/finders/hunt/connection-errors.js'
import { createFieldReader } from '../../../src/finders/hunt/fields.js'
import { worstOf } from '../../../src/finders/hunt/harm.js'
import { Oracle } from '../../../src/finders/hunt/oracle.js'
import { textReport } from '../../../src/finders/hunt/report/formats.js'
import { findingId, releasedId } from '../../../src/finders/hunt/search/finding-id.js'
import { Findings, failsHunt } from '../../../src/finders/hunt/search/findings.js'
import { checkSymptom, symptomsOf, withChecks } from '../../../src/finders/hunt/symptoms.js'
import { WorkQueues } from '../../../src/finders/hunt/work-queues.js'

const whole = (object, type) => ({ object, type, fields: [] })
const field = (object, path, expected = '"a"', actual = undefined) => ({ object, type: 'changed', fields: [{ path, expected, actual }] })
const usual = { isAskedFor: () => false, wasDeleted: () => false, hasConditionLog: () => false, driftedKinds: [] }
const drifted = { driftedKinds: ['StatefulSet'], wasDeleted: () => true }

for (const [harm, differences, run] of [
  ['data-loss', [whole('PersistentVolumeClaim a', 'recreated')]],
  ['data-loss', [whole('Secret a', 'missing')], { wasDeleted: () => true }],
  ['misconfiguration', [whole('Secret a', 'missing')]],
  ['outage', [whole('Secret a', 'missing'), field('Pod a', 'status.conditions.Ready', '"True"', '"False"')]],
  ['outage', [whole('StatefulSet a', 'recreated')]],
  ['misconfiguration', [whole('PodDisruptionBudget a', 'recreated')]],
  ['misconfiguration', [field('Widget a', 'status.conditions.Synced', '"True"')]],
  ['no-effect', [field('Widget a', 'status.conditions.Starting', '"True"')], { hasConditionLog: () => true }],
  ['outage', [field('Widget a', 'status.conditions.Ready', '"True"')], { hasConditionLog: () => true }],
  ['no-effect', [{ ...field('MutatingWebhookConfiguration a', 'webhooks.0.clientConfig.caBundle'), type: 'regenerated' }]],
  ['data-loss', [{ ...field('MutatingWebhookConfiguration a', 'webhooks.0.clientConfig.caBundle'), type: 'inconsistent' }]],
  ['data-loss', [{ ...field('Secret a', 'data.caBundle'), type: 'regenerated' }]],
  ['leak', [whole('Secret a', 'extra')]],
  ['leak', [field('Secret a', 'metadata.ownerReferences.0.name')]],
  ['no-effect', [field('StatefulSet a', 'metadata.annotations.note')]],
  ['no-effect', [field('Service a', 'metadata.annotations.example.com/resource-hash')]],
  ['misconfiguration', [field('Service a', 'metadata.annotations.example.com/internal')]],
  ['misconfiguration', [field('StatefulSet a', 'metadata.annotations.note')], { isAskedFor: (key) => key === 'note' }],
  ['misconfiguration', [field('StatefulSet a', 'spec.template.metadata.annotations.config-hash')]],
  ['unrepaired-edit', [whole('StatefulSet a', 'missing'), whole('Pod a-0', 'missing')], drifted],
  ['data-loss', [field('StatefulSet a', 'spec.replicas'), whole('PersistentVolumeClaim a', 'missing')], drifted],
  ['outage', [whole('Service a', 'missing')], drifted],
])
  t.equal(worstOf(symptomsOf(differences, { ...usual, ...run })), harm, JSON.stringify(differences))

t.test('a step that waits for the deletion of a leaked object is no outage', async (t) => {
  const harm = (differences, check = 'WorkloadFailed') => worstOf(withChecks(symptomsOf(differences, usual), [check]))
  const leaked = whole('PersistentVolumeClaim a', 'extra')
  t.equal(harm([leaked]), 'leak')
  t.same([harm([]), harm([leaked, field('Widget a', 'status.phase')]), harm([leaked], 'OperatorFailed')], ['outage', 'outage', 'outage'])
})

const plan = (fault = 'crash-after', change = 1) => ({ kind: 'HuntPlan', description: fault, point: { fault, change } })
const missing = (...names) => symptomsOf(names.map((name) => whole(`Secret ${name}`, 'missing')))
const evidence = { differences: [], failures: [], timeline: [], output: [] }

function findingsOf(failures, ids = [], earlier = []) {
  const found = new Findings(earlier, {
    accepted: ids.map((id) => ({ id, reason: 'known' })),
    failOn: 'unrepaired-edit',
    varies: () => false,
  })
  for (const [one, symptoms] of failures) found.add(one, symptoms, found.has(one, symptoms) ? undefined : evidence)
  return found.list()
}

t.test('consequences do not change an id, and the id of 0.2.0 still accepts the finding', async (t) => {
  const cause = whole('StatefulSet a', 'missing')
  const effects = [whole('Pod a-0', 'missing'), field('Widget a', 'status.size'), field('Secret a', 'metadata.annotations.note')]
  const all = [...symptomsOf([cause, ...effects], usual), checkSymptom('WorkloadFailed')]
  t.equal(findingId(plan(), all), findingId(plan(), symptomsOf([cause])))
  const released = 'interrupted-5e50261c4080'
  t.equal(releasedId(plan(), all), released)
  t.match(findingsOf([[plan(), all]], [released]), [{ id: released, accepted: 'known', aliases: [findingId(plan(), all)] }])
})

t.test('the faults that let a change overtake another give one id, and their ids of 0.2.0 still accept it', async (t) => {
  const failures = ['missed-event', 'early-change', 'unready-pods'].map((fault) => [plan(fault), missing('a')])
  t.equal(new Set(failures.map((one) => findingId(...one))).size, 1)
  for (const failure of failures) {
    const id = releasedId(...failure)
    t.ok(id.startsWith(failure[0].point.fault))
    t.match(findingsOf([failure], [id]), [{ id, accepted: 'known' }])
  }
})

t.test('a wrong deletion has one id, however far it has got', async (t) => {
  const claim = 'PersistentVolumeClaim a'
  const stages = [field(claim, 'metadata.deletionTimestamp'), whole(claim, 'missing'), whole(claim, 'recreated')]
  const ids = (isWrong) => new Set(stages.map((one) => findingId(plan(), symptomsOf([one], { ...usual, wasDeleted: () => isWrong }))))
  t.same([ids(true).size, ids(false).size], [1, 3])
})

t.test('one cause gives one finding, in any order and after a resume', async (t) => {
  const failures = [
    [plan(), missing('b', 'c')],
    [plan(), missing('c')],
    [plan('conflict', 2), missing('b', 'c')],
  ]
  const [id, ...parts] = failures.map((one) => findingId(...one))
  for (const found of [findingsOf(failures), findingsOf(failures.toReversed()), findingsOf(failures, [], findingsOf(failures))])
    t.same(
      found.map((one) => [one.id, one.partIds]),
      [[id, parts.toSorted()]],
    )
  t.same(findingsOf(failures, [id]).filter(failsHunt), [])
  t.match(findingsOf(failures, parts).filter(failsHunt), [{ id }], 'a part does not accept the whole')
  for (const other of [plan('crash-after', 2), plan('stale-view')]) t.equal(findingsOf([failures[0], [other, missing('c')]]).length, 2)
})

t.test('stale views of different states are different findings, even if each replaces the same workload', async (t) => {
  const stale = (change, view, ...objects) => [
    { ...plan(), point: { fault: 'stale-view', change, view, through: 3 } },
    symptomsOf(['StatefulSet a', ...objects].map((object) => whole(object, 'recreated'))),
  ]
  const [resizing, deleting] = [stale(1, 'before'), stale(2, 'after', 'Pod a-0')]
  t.equal(findingId(...deleting), findingId(...stale(2, 'after', 'Pod a-0', 'PodDisruptionBudget a')))
  t.equal(findingsOf([resizing, deleting, stale(2, 'before', 'Pod a-0', 'Secret a')]).length, 3)
  t.equal(findingsOf([deleting, stale(3, 'before', 'Pod a-0', 'Secret a')]).length, 1)
  t.equal(findingId(...stale(2, 'before', 'Secret a')), findingId(...stale(2, 'before', 'Secret a', 'Pod a-0', 'Service a')))
})

t.test('a lagging cache that ends a pass like a crash joins its finding, but only in the same change', async (t) => {
  const count = (other) => findingsOf([plan(), other].map((one) => [one, missing('a')])).length
  t.same([plan('lagging-cache'), plan('lagging-cache', 2), plan('stale-view')].map(count), [1, 2, 2])
  t.equal(
    findingsOf([
      [plan(), missing('a')],
      [plan('lagging-cache'), missing('a', 'b')],
    ]).length,
    2,
    'further symptoms show another cause',
  )
})

t.test('the worst finding comes first, and fits on a screen', async (t) => {
  const found = findingsOf([
    [plan(), missing('a')],
    [plan(), symptomsOf([whole('Secret b', 'recreated')])],
  ])
  t.same(
    found.map(({ harm }) => harm),
    ['data-loss', 'misconfiguration'],
  )
  const many = (item) => Array(50).fill(item)
  const differences = many({ ...whole('Secret a', 'changed'), fields: many({ path: 'a', actual: '1' }) })
  const large = {
    ...found[0],
    differences,
    failures: many({ check: 'A', message: many('line').join('\n') }),
    timeline: many({ source: 'fault' }),
  }
  const [problem] = textReport({ outcome: 'failed', command: [], findings: [large], points: [], varying: [], notes: [] }).split('\n\n')
  t.ok(problem.split('\n').length <= 24, problem)
})

t.test('a setting that varies only at a later stage is compared before it [filter: varying-value]', async (t) => {
  const state = (note) => ({ objects: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { note } }], deleted: [] })
  const oracle = new Oracle(
    ['x', 'y'].map((note) => ['same', note, 'same'].map(state)),
    createFieldReader([]),
  )
  t.same(
    [0, 1, 2].map((stage) => oracle.compare(stage, state('other')).length),
    [1, 0, 0],
  )
})

t.test('a usual connection error excuses nothing, wherever its line was cut', async (t) => {
  const logged = (text) => ({ connectionErrors: [`${text}: connection refused ${'stack trace '.repeat(200)}`.slice(0, 2_000)] })
  const known = [logged('status: dial tcp 10.244.1.2')]
  t.equal(newConnectionError(known, logged('status: dial tcp 10.244.1.21')), undefined)
  t.match(newConnectionError(known, logged('repair: dial tcp 10.244.1.2')), /^repair/)
})

t.test('only the passes that were queued or running are awaited', async (t) => {
  let counts = [1, 5, 4]
  const names = ['depth', 'queue_duration_seconds_count', 'work_duration_seconds_count']
  const scrape = async () => new Map([[1, names.map((name, i) => `workqueue_${name}{name="a"} ${counts[i]}`).join('\n')]])
  const queues = new WorkQueues(scrape)
  const isPending = await queues.mark()
  counts = [1, 6, 5]
  t.equal(await isPending(), true)
  counts = [1, 7, 6]
  t.equal(await isPending(), false)
})

t.test('idle cores make room for one more run at a time', async (t) => {
  let [now, idle] = [0, 0]
  const load = new Load({ idleShare: () => idle }, { monotonic: () => now })
  const roomAt = (moment) => {
    ;[now, idle] = moment
    return load.takeRoom()
  }
  t.same(
    [
      [0, 1],
      [2_000, 0.9],
      [2_100, 0.9],
      [4_000, 0.1],
      [6_000, 0.5],
      [8_000, 0],
      [10_000, 0],
      [12_000, 0],
      [14_000, 0.4],
    ].map(roomAt),
    [false, true, false, false, true, false, false, false, false],
  )
})
