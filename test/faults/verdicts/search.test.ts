/** The deadline of a budget, the targets of a directed search, and the failure that shrinking keeps. */
import t from 'tap'
import { DirectedTally } from '../../../src/cluster/sim/tally.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { Budget } from '../../../src/faults/verdicts/search/budget.js'
import { minimize } from '../../../src/finders/minimize.js'
import { simulate } from '../../../src/library/sim.js'

t.test('the deadline is 10 s after the budget, but a first result gets a minute', async (t) => {
  for (const [budgetSeconds, resultSeconds, deadlineSeconds] of [
    [600, 5, 610],
    [600, 900, 610],
    [20, 5, 30],
    [1, 40, 40],
    [1, 900, 60],
  ]) {
    let [seconds, tick] = [0, undefined]
    const budget = new Budget({ monotonic: () => seconds * 1_000, every: (_, run) => (tick = run) }, budgetSeconds * 1_000)
    for (; !budget.deadline.aborted && seconds < 999; tick()) if (++seconds === resultSeconds) budget.onFirstResult()
    t.equal(seconds, deadlineSeconds)
  }
})

t.test('a directed search passes only if each target that the user named has a conclusive result', async (t) => {
  const outcomeOf = (isNamed, ...outcomes) => {
    const names = ['a', 'b']
    const tally = new DirectedTally({
      points: names.map((actor) => ({ actor })),
      targets: names.map((name) => ({ name, actors: [name], isNamed })),
      hidden: [],
    })
    for (const outcome of outcomes) tally.add('points', { outcome, notChecked: [] })
    return tally.assess().outcome
  }
  t.equal(outcomeOf(true, 'passed', 'passed'), 'passed')
  t.equal(outcomeOf(true, 'passed', 'inconclusive'), 'inconclusive')
  t.equal(outcomeOf(true, 'passed'), 'inconclusive')
  t.equal(outcomeOf(false, 'passed', 'passed'), 'passed')
  t.equal(outcomeOf(false, 'passed', 'inconclusive'), 'inconclusive', 'an actor without a conclusive point')
  t.equal(outcomeOf(false, 'passed'), 'inconclusive', 'a point beyond the limit')
})

t.test('shrinking keeps the step that causes the original failure, and rejects a plan that fails differently', async (t) => {
  const plan = parsePlan({
    name: 'p',
    duration: '1s',
    steps: ['a', 'b'].map((name) => ({ name, fault: { type: 'kill', actors: 'apiserver' } })),
  })
  const ofProbe = (name) => {
    const probes = [{ name, phases: 'during', check: { type: 'object', path: '/api/v1/namespaces/absent' } }]
    return simulate({ replicas: 1, async run() {} }, { plan: { ...plan, probes } })
  }
  const thrown = (message) => ({ outcome: 'failed', message, plan, deviations: '' })
  for (const [first, other] of [
    [await ofProbe('db-1'), await ofProbe('db-2')],
    [thrown('c crashed: no owner'), thrown('c crashed: no spec')],
  ]) {
    const { spec } = await minimize({ seed: '1' }, first, async ({ plan }) => (plan.steps.some(({ name }) => name === 'a') ? first : other))
    t.strictSame(
      spec.plan.steps.map(({ name }) => name),
      ['a'],
      first.message,
    )
  }
})
