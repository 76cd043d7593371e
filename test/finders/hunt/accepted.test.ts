/** Finding ids, accepted findings and their reports, without a cluster. */
import t from 'tap'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { reviewAccepted } from '../../../src/finders/hunt/search/accepted.js'
import { findingId as idOfRecords, symptomOfKey } from '../../../src/finders/hunt/search/finding-id.js'
import { Ledger } from '../../../src/finders/hunt/search/ledger.js'
import { fingerprintOf, readEarlier } from '../../../src/finders/hunt/search/resume.js'
import { htmlReport, junitReport, mergeHunts, textReport } from '../../../src/library/hunt.js'

const plan = (fault, more = {}) => ({
  kind: 'HuntPlan',
  description: `${fault} point`,
  point: { fault, change: 1, request: 'create secrets', ...more },
})
const findingId = (plan, keys) => idOfRecords(plan, keys.map(symptomOfKey))
const rules = (...accepted) => ({ accepted, failOn: 'unrepaired-edit', varies: () => false })
const crash = plan('crash-after')
const symptoms = ['ConfigMap default/a: missing', 'Secret default/a: recreated']
const id = findingId(crash, symptoms)
const entry = { id, reason: 'Known <b>bug' }
const evidence = {
  differences: [{ object: 'ConfigMap default/a', type: 'missing', fields: [{ path: 'data.color', expected: '"red"' }] }],
  failures: [],
  timeline: [{ atMs: 1, source: 'fault', message: 'Killed the operator' }],
  output: [],
}

function ledgerOf(...faults) {
  const ledger = new Ledger(undefined, rules(entry))
  for (const fault of faults) ledger.add(plan(fault), { outcome: 'failed', symptoms: symptoms.map(symptomOfKey), evidence })
  return ledger
}

t.test('one bug keeps its id', async (t) => {
  t.equal(id, 'interrupted-f7b4102b4844', "users' files hold ids of earlier releases")
  t.equal(findingId({ ...plan('api-error', { change: 4, request: 'create configmaps' }), omitChanges: [2] }, symptoms.toReversed()), id)
  t.equal(findingId(crash, [...symptoms, 'Pod default/a-0: status.phase', 'Secret default/a: data.key']), id)
  for (const alike of [
    [['PersistentVolumeClaim default/data-a-0: extra'], ['PersistentVolumeClaim default/data-a-12: extra']],
    [
      ['Pod default/a-0: spec.containers.0.image'],
      ['Pod default/a-1: spec.containers.0.image', 'Pod default/a-2: spec.containers.0.image'],
    ],
    [['Service default/a: metadata.labels.rv'], ['Service default/b: metadata.labels.rv', 'Secret default/a: metadata.labels.rv']],
  ])
    t.equal(...alike.map((some) => findingId(crash, some)), alike[0][0])
})

t.test('another bug has another id', async (t) => {
  const ids = [
    ...['crash-after', 'drift', 'conflict', 'stale-view', 'missed-event'].map((fault) => findingId(plan(fault), symptoms)),
    ...['Widget default/a: spec.size', 'Pod default/a-0: missing', 'OperatorFailed'].map((one) => findingId(crash, [...symptoms, one])),
    ...[symptoms[0], 'Pod default/a: status.phase', 'Pod default/b: status.phase', 'WorkloadFailed'].map((one) => findingId(crash, [one])),
    ...['Pod default/a-0', 'Pod default/b-0', 'Service default/a-0', 'Service default/a-1'].map((one) =>
      findingId(crash, [`${one}: extra`]),
    ),
    ...['labels.a', 'labels.b', 'annotations.a'].map((path) => findingId(crash, [`Service default/a: metadata.${path}`])),
    ...['a', 'b'].map((name) => findingId(crash, [`Service default/${name}: spec.type`])),
    findingId(plan('crash-after', { request: 'delete pods' }), ['WorkloadFailed']),
    ...['tls', 'ui'].map((field) => findingId(plan('explore', { path: ['spec', field] }), symptoms)),
  ]
  t.same([...new Set(ids)], ids)
})

t.test('an entry accepts only its class of fault, in any order of points', async (t) => {
  const faults = ['drift', 'restart', 'crash-after']
  for (const { points, findings } of [ledgerOf(...faults), ledgerOf(...faults.toReversed())])
    t.same([findings.length, points.filter(({ finding }) => !findings[finding - 1].accepted).map(({ fault }) => fault)], [2, ['drift']])
})

t.test('an id of an earlier release accepts a finding only if no other has it', async (t) => {
  const former = [symptomOfKey('Check command: output')]
  const [a, b] = ['Bucket a: extra', 'Volume b: missing'].map((key) => [{ ...symptomOfKey(key), former }])
  const older = { id: idOfRecords(crash, former), reason: 'Known' }
  const ledgerWith = (earlier, ...all) => {
    const ledger = new Ledger(earlier, rules(older))
    for (const symptoms of all) ledger.add(crash, { outcome: 'failed', symptoms, evidence })
    return ledger
  }
  const acceptedIn = ({ findings }) => findings.filter(({ accepted }) => accepted).length
  const alone = ledgerWith(undefined, a)
  const currentId = idOfRecords(crash, a)
  t.equal(acceptedIn(alone), 1)
  const result = { outcome: 'passed', command: [], findings: alone.findings, points: alone.points, varying: [], notes: [], durationMs: 1 }
  for (const report of [textReport, htmlReport, junitReport])
    t.match(report(result), new RegExp(`${older.id}\\S* \\(an older id: replace it with ${currentId}\\)`), report.name)
  t.equal(ledgerWith(result).findings[0].currentId, currentId, 'a resumed hunt keeps the new id')
  const unlisted = new Ledger(result, rules())
  t.strictSame([unlisted.findings[0].id, unlisted.points[0].finding], [currentId, 1], 'without the entry, it has its new id')
  const [replaced] = new Ledger(result, rules({ id: currentId, reason: 'Known' })).findings
  t.strictSame([replaced.id, replaced.currentId, replaced.accepted], [currentId, undefined, 'Known'], 'the new id accepts it')

  const { findings, points } = ledgerWith(undefined, a, b)
  const replacements = [a, b].map((one) => idOfRecords(crash, one))
  t.equal(acceptedIn({ findings }), 0)
  const reviewed = reviewAccepted([older], resolveSettings({ sample: 'a.yaml' }), { findings, points, inOtherShards: 0 })
  t.strictSame(reviewed, [{ ...older, status: 'found', replacements }])

  const resumed = ledgerWith({ findings: ledgerWith(undefined, a).findings, points: [], digests: {} }, b)
  t.same([resumed.findings.length, acceptedIn(resumed)], [2, 0], 'it accepts neither in a resumed hunt')
  const withoutNewId = alone.findings.map(({ currentId: _, ...finding }) => finding)
  const ofRelease = ledgerWith({ findings: withoutNewId, points: [], digests: {} }, b)
  t.same([ofRelease.findings.length, acceptedIn(ofRelease)], [2, 1], 'after a result without the new id, the second finding fails')

  const shards = [a, b].map((symptoms, i) => {
    const { findings, points, failures } = ledgerWith(undefined, symptoms)
    const lists = { gaps: [], ofOthers: [], otherPoints: [], idlePoints: [], needs: [], accepted: [{ ...older, status: 'found' }] }
    const shard = { id: `${i + 1}/2`, isFinished: true, fingerprint: '', rules: { id: '' }, failures, ...lists }
    return { outcome: 'passed', command: [], findings, points, varying: [], notes: [], durationMs: 1, digests: {}, shard }
  })
  const merged = mergeHunts(shards)
  t.same([merged.outcome, merged.findings.map(({ id }) => id), acceptedIn(merged)], ['failed', replacements, 0])
  t.notMatch(textReport(merged), 'an older id')
  t.match(textReport(merged), `Ambiguous entry: ${older.id}`)
})

t.test('a resumed hunt applies its own list', async (t) => {
  t.equal(new Ledger(ledgerOf('restart'), rules()).findings[0].accepted, undefined)
  const points = ['crash-after', 'drift'].map((fault) => ({ id: fault, fault, outcome: 'failed', finding: 1 }))
  const settings = resolveSettings({ sample: 'a.yaml' })
  const findings = [{ ...evidence, plan: crash, symptoms }]
  const stored = { verdict: 'failed', command: [], notes: [], varying: [], findings, points, fingerprint: fingerprintOf(settings, []) }
  const { result, notes } = await readEarlier(stored, { settings, inputs: [], digests: {} })
  const released = new Ledger(result, rules(entry))
  t.same([released.findings[0].accepted, released.points], [entry.reason, [points[0]]], 'the point of another class is tested again')
  t.match(notes, [/cannot tell whether the operator/, /without their harm/])
})

t.test('an entry is stale only if the hunt could have found it', async (t) => {
  const only = (fault, outcome) => ({ points: [{ fault, outcome }] })
  for (const [expected, coverage, options, fields] of [
    ['found', { findings: [{ id }] }],
    ['stale', only('drift', 'skipped')],
    ...['skipped', 'unconfirmed', 'not-reached'].map((outcome) => ['untested no result at 1', only('restart', outcome)]),
    ['untested another shard', { inOtherShards: 1 }],
    ['untested --faults leaves out crash-before', {}, { faults: ['crash-after'] }],
    ['stale', {}, { faults: ['crash-after'] }, { fault: 'crash-after' }],
    ['untested --faults leaves out crash-after', {}, { faults: ['restart'] }, { fault: 'crash-after' }],
    ['untested only one plan', {}, { plan: crash }],
    ['untested random', {}, { random: 5 }],
    ['untested it needs --explore', {}, {}, { id: 'explore-0123456789ab' }],
  ]) {
    const all = { findings: [], ...only('crash-after', 'passed'), inOtherShards: 0, ...coverage }
    const [{ status, gap }] = reviewAccepted([{ ...entry, ...fields }], resolveSettings({ sample: 'a.yaml', ...options }), all)
    t.match(`${status} ${gap}`, expected, expected)
  }
})

t.test('the reports', async (t) => {
  const { points, findings } = ledgerOf('restart', 'drift')
  const accepted = [{ ...entry, id: 'drift-0123456789ab', status: 'stale' }]
  const result = { outcome: 'failed', command: [], points, findings, accepted, varying: [], notes: ['A note'], durationMs: 1 }
  const [html, xml] = [htmlReport(result), junitReport(result)]
  for (const report of [html, xml, textReport(result)])
    for (const part of [id, findings[1].id, /Accepted.*Known/s, 'Stale entry: drift-0123456789ab', '1 finding and 1 accepted'])
      t.match(report, part)
  t.notMatch(html + xml, '<b>bug')
  t.match(xml, /tests="4" failures="2" errors="0".*skipped="2"/)
  const order = ['drift point', 'data.color', 'Killed the operator', 'restart point', 'A note']
  t.same(
    order.filter((part) => html.includes(part)).sort((a, b) => html.indexOf(a) - html.indexOf(b)),
    order,
  )
})

t.test('a finding of a skipped state says that the run without faults may be wrong', async (t) => {
  for (const [through, isHinted] of [
    [1, false],
    [2, true],
  ]) {
    const findings = [{ ...evidence, fault: 'missed-event', description: 'Missed', plan: plan('missed-event', { through }) }]
    const result = { outcome: 'failed', command: [], findings, points: [], varying: [], notes: [], durationMs: 1 }
    for (const report of [textReport, htmlReport]) t.equal(report(result).includes('may be the wrong one'), isHinted)
  }
})
