/** A hunt's verdict from its points, without a cluster. */
import t from 'tap'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { assessHunt } from '../../../src/finders/hunt/search/verdict.js'

const passed = { fault: 'restart', outcome: 'passed', effects: [{ fault: 'restart', measured: 1 }] }
const idle = { derived: ['restart', 'conflict'], idle: [{ fault: 'conflict', description: 'Conflict on x', symptoms: ['no 409'] }] }
const both = { faults: ['restart', 'conflict'] }
const beside = (outcome) => ({ points: [passed, { outcome }] })
const partial = { allowPartial: true, budgetMs: 1 }
const skipped = { fault: 'restart', outcome: 'skipped' }
const failing = (...numbers) => ({
  points: numbers.map((finding) => ({ outcome: 'failed', finding })),
  findings: [{ accepted: 'Known' }, {}],
})

function assess(facts, options = {}) {
  const settings = resolveSettings({ command: ['operator'], sample: 'sample.yaml', ...options })
  const usual = {
    points: [passed],
    findings: [],
    isFinished: true,
    idle: [],
    derived: ['restart'],
    inOtherShards: 0,
    broken: [],
    kinds: [],
  }
  return assessHunt({ settings, workload: { steps: [] }, cluster: { runtime: {} } }, { ...usual, ...facts })
}

for (const [title, outcome, line, facts, options] of [
  ['a default fault without a point', 'passed', /nothing to act on: crash-after/, {}],
  ['a named fault without a point', 'inconclusive', /^The fault conflict has nothing/, {}, both],
  ['an idle point', 'passed', /Conflict on x: no 409/, idle],
  ['a named fault with only idle points', 'inconclusive', /^The fault conflict has nothing/, idle, both],
  ['a named fault in another shard', 'passed', /1 point of other shards/, { derived: idle.derived, inOtherShards: 1 }, both],
  ['an empty shard', 'passed', /^the operator under any fault/, { points: [], inOtherShards: 1 }],
  ['a fault that no random run drew', 'passed', /conflict, which acted in no run/, { derived: idle.derived }, { random: 1 }],
  ['nothing to explore', 'inconclusive', /^--explore found no field/, {}, { explore: true }],
  ['no points', 'inconclusive', /^None of the chosen/, { points: [] }],
  ['a point from an earlier release', 'passed', /earlier release passed \(1\)/, beside('passed')],
  ...['unconfirmed', 'not-reached', 'skipped'].map((one) => [`a point that is ${one}`, 'inconclusive', /1 of 2 points/, beside(one)]),
  ['an invariant that fails without faults', 'inconclusive', /^NoHotLoop/, { broken: ['NoHotLoop'] }],
  ['a finding beside a skipped point', 'failed', /untested/, { points: [{ outcome: 'failed' }, { outcome: 'skipped' }] }],
  [
    'an unconfirmed failure that is accepted',
    'passed',
    /accepted or below --fail-on \(1\)/,
    { points: [passed, { outcome: 'unconfirmed', isTolerated: true }] },
  ],
  ['an accepted finding', 'passed', /follows an accepted finding/, failing(1)],
  ['another finding beside an accepted one', 'failed', /follows an accepted finding/, failing(1, 2), partial],
  ['a partial hunt', 'passed', /^1 of 2 points, .*\(restart 1 of 2\)/, { points: [passed, skipped] }, partial],
  ['a partial hunt with a fault that never acted', 'passed', /^1 of 2 points/, beside('not-reached'), partial],
  ['a partial hunt that tested nothing', 'inconclusive', /^No point was tested/, { points: [skipped], inOtherShards: 1 }, partial],
  ['an interrupted partial hunt', 'inconclusive', /untested/, { ...beside('skipped'), isFinished: false }, partial],
  ['a partial hunt with a broken invariant', 'inconclusive', /^NoHotLoop/, { ...beside('skipped'), broken: ['NoHotLoop'] }, partial],
  ...['unconfirmed', 'not-reached'].map((outcome) => [
    `a partial hunt with ${outcome} symptoms`,
    'inconclusive',
    /at 1 of 3 points/,
    { points: [passed, skipped, { outcome, symptoms: ['NotSettled'] }] },
    partial,
  ]),
]) {
  const result = assess(facts, options)
  t.match([result.outcome, result.notChecked.join('\n')], [outcome, line], title)
}

t.match(assess({ points: [passed, passed] }).checked, [/^API objects/, 'restart (processes killed: 2)'])
t.same(assess({ points: [{ outcome: 'skipped' }] }).checked, [], 'a hunt that tested nothing claims nothing')
