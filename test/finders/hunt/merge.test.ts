/** The merge of a hunt's shards, from results that are written by hand. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findingId } from '../../../src/finders/hunt/search/finding-id.js'
import { htmlReport, junitReport, mergeHunts, textReport } from '../../../src/library/hunt.js'
import { troupe } from '../../support/troupe.js'

const digests = { operator: 'a', manifests: 'a', workload: 'a', options: 'a' }
const title = (id, fault = 'crash-after') => ({ id, fault, description: `Point ${id}` })
const [idA, idB] = ['interrupted-00000000000a', 'interrupted-00000000000b']

/** The result of shard `number` of two, which has passed the point whose id is also `number`. */
function shard(number, result = {}, record = {}) {
  return {
    ...{ outcome: 'passed', troupeVersion: '0.4.0', command: ['manager'], digests, durationMs: 1, pointsPerMinute: 1 },
    ...{ findings: [], varying: [], notes: [], checked: ['objects'], notChecked: ['the other shard', 'anything outside'] },
    points: [{ ...title(`${number}`), outcome: 'passed' }],
    shard: {
      ...{ id: `${number}/2`, isFinished: true, gaps: [], ofOthers: ['the other shard'], fingerprint: 'whole' },
      ...{
        rules: { id: 'a', allowPartial: false },
        otherPoints: [title(`${3 - number}`)],
        idlePoints: [],
        needs: [],
        accepted: [],
        failures: [],
      },
      ...record,
    },
    ...result,
  }
}

function failing(number, ...findings) {
  const evidence = { differences: [], failures: [{ check: 'Check', message: '' }], timeline: [], output: [] }
  return shard(number, {
    outcome: findings.every(({ accepted }) => accepted) ? 'passed' : 'failed',
    findings: findings.map((one) => ({ ...title('1'), ...evidence, harm: 'leak', plan: { shard: number }, ...one })),
    points: findings.map((_, i) => ({ ...title(`${number}${i || ''}`), outcome: 'failed', finding: i + 1 })),
  })
}

t.test('a merge passes only if it has each finished shard of the same hunt exactly once', async (t) => {
  const whole = mergeHunts([shard(2), shard(1)])
  t.match(whole, { outcome: 'passed', fingerprint: 'whole', points: [{ id: '1' }, { id: '2' }] })
  t.same([whole.notChecked, whole.shard], [['anything outside'], undefined])
  // Each case has the results that are merged with shard 1, and the reason why that merge is inconclusive.
  const others = [
    [[], 'no result of shard 2/2'],
    [[shard(1)], 'Shard 1/2 was given more than once'],
    [[shard(2), shard(2)], 'Shard 2/2 was given more than once'],
    [[shard(2, {}, { id: '2/3' })], 'different divisions'],
    [[shard(2, {}, { isFinished: false })], 'Shard 2/2 did not finish'],
    [[shard(2, { troupeVersion: '9.0.0' })], 'different versions'],
    ...Object.keys(digests).map((name) => [[shard(2, { digests: { ...digests, [name]: 'b' } })], `These differ: ${name}.`]),
    [[shard(2, { sampleChanges: [] })], 'These differ: the changes to the sample'],
    [[shard(2, {}, { rules: { id: 'b' } })], 'These differ: --accepted'],
    [[shard(2, { shard: undefined, digests: undefined })], 'Troupe 0.4.0 or earlier'],
    [[shard(2, { outcome: 'inconclusive' }, { gaps: ['out of time'] })], 'shard 2/2: out of time'],
    [[shard(2, { outcome: 'inconclusive' })], 'shard 2/2: the result is inconclusive'],
    [[shard(2, { points: [] })], 'no result at 1 point'],
    [[shard(2, {}, { otherPoints: [title('1'), title('3')] })], 'no result at 1 point'],
  ]
  for (const [rest, reason] of others) {
    const merged = mergeHunts([shard(1), ...rest])
    t.equal(merged.outcome, 'inconclusive', reason)
    for (const report of [textReport, htmlReport, junitReport]) t.match(report(merged), reason)
    t.equal(mergeHunts([failing(1, { id: idA }), ...rest]).outcome, 'failed')
  }
  t.equal(mergeHunts([shard(1, { shard: undefined })]).outcome, 'inconclusive')
  t.equal(mergeHunts([shard(1), shard(2, { digests: { ...digests, operator: 'b' } })]).fingerprint, undefined, 'it cannot be resumed')
  for (const given of [[], [{}], undefined, [shard(1, {}, { otherPoints: 1 })]])
    t.throws(() => mergeHunts(given), { code: 'InvalidOption' })
})

t.test('missing points and faults that never acted are decided across all shards', async (t) => {
  const outcomeOf = (first, second = first) => mergeHunts([shard(1, {}, first), shard(2, { points: [] }, second)]).outcome
  t.equal(outcomeOf({}, { idlePoints: [{ id: '2' }] }), 'passed', 'a point with nothing to act on is not missing')
  t.equal(outcomeOf({ rules: { id: 'a', allowPartial: true } }), 'passed')
  t.equal(outcomeOf({ otherPoints: [], needs: [{ fault: 'crash-after' }] }), 'passed')
  t.equal(outcomeOf({ otherPoints: [], needs: [{ fault: 'drift' }] }), 'inconclusive')
  t.equal(mergeHunts([1, 2].map((number) => shard(number, { points: [] }, { otherPoints: [] }))).outcome, 'inconclusive')
})

t.test('a finding of several shards appears once, and each point refers to the merged finding', async (t) => {
  // Returns the merged findings as pairs of id and reporting shard, and for each point the number of its finding, from 1.
  const summary = (...shards) => {
    const { findings, points } = mergeHunts(shards)
    return [findings.map(({ id, plan }) => [id, plan.shard]), points.map(({ finding }) => finding)]
  }
  const worse = { id: idB, harm: 'data-loss' }
  t.same(summary(failing(1, { id: idA }, { id: idB }), failing(2, worse)), [
    [
      [idB, 2],
      [idA, 1],
    ],
    [2, 1, 1],
  ])
  t.same(summary(failing(1, { id: idA }), failing(2, { id: idB, partIds: [idA] })), [[[idB, 2]], [1, 1]])
  t.same(summary(failing(1, { id: idA, partIds: [idB] }), failing(2, { id: idB, partIds: [idA] })), [[[idA, 1]], [1, 1]])
  const accepted = failing(2, { id: idB, partIds: [idA], accepted: 'Known' })
  t.same(
    summary(failing(1, { id: idA }), accepted),
    [
      [
        [idA, 1],
        [idB, 2],
      ],
      [1, 2],
    ],
    'an accepted finding hides no other',
  )
  t.equal(mergeHunts([shard(1), accepted]).outcome, 'passed')
})

t.test('one bug that two shards see under related faults is one finding', async (t) => {
  function seeing(number, fault, subject) {
    const plan = { kind: 'HuntPlan', description: '', point: { fault, change: 1 } }
    const symptoms = [{ type: 'missing', subject, detail: '', harm: 'leak' }]
    const result = failing(number, { id: findingId(plan, symptoms), plan })
    return { ...result, shard: { ...result.shard, failures: [{ plan, symptoms }] } }
  }
  const faultsWith = (subject) =>
    mergeHunts([seeing(1, 'conflict', 'Secret default/a'), seeing(2, 'crash-after', subject)]).findings.map(({ plan }) => plan.point.fault)
  t.same(faultsWith('Secret default/a'), ['crash-after'])
  t.same(faultsWith('Secret default/b'), ['conflict', 'crash-after'])
})

t.test('an accepted finding is stale only if every shard is complete and reports it as stale', async (t) => {
  const having = (number, status, result?) => shard(number, result, { accepted: [{ id: idA, reason: 'Known', status }] })
  const statusOf = (...shards) => mergeHunts(shards).accepted.map(({ status }) => status)
  t.same(statusOf(having(1, 'stale'), having(2, 'stale')), ['stale'])
  t.same(statusOf(having(1, 'stale'), having(2, 'found')), ['found'])
  t.same(statusOf(having(1, 'stale'), having(2, 'untested')), ['untested'])
  t.same(statusOf(having(1, 'stale')), ['untested'])
  t.same(statusOf(having(1, 'stale'), having(2, 'stale', { points: [] })), ['untested'])
})

t.test('troupe merge saves the merged result, and reports missing or unusable inputs', async (t) => {
  const folder = (number) => ({ 'hunt-result.json': JSON.stringify(shard(number)) })
  const dir = t.testdir({ 1: folder(1), 2: folder(2), empty: {} })
  const file = (name) => join(dir, name)
  const merge = (out, ...names) => troupe(['merge', ...names.map(file), '--out', file(out), '--json'])
  const { code, stdout } = await merge('all', '1', '2/hunt-result.json')
  const { report, ...result } = JSON.parse(stdout)
  t.match(report, { title: 'troupe hunt', outcome: 'passed' })
  t.same([code, result], [0, JSON.parse(readFileSync(file('all/hunt-result.json'), 'utf8'))])
  t.match(await merge('all', '1', 'empty'), { code: 7, stderr: 'holds no result', stdout: 'no result of shard 2/2' })
  t.match(await merge('1', '1', '2'), { code: 2, stderr: 'would be overwritten' })
  t.match(await merge('all', '1', 'absent'), { code: 8, stderr: 'absent' })
  writeFileSync(file('other.json'), '{"points": []}')
  t.match(await merge('all', '1', 'other.json'), { code: 8, stderr: 'neither the result of a hunt' })
})
