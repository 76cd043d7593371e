/** Properties, late messages and shrinking for a system that injects its own faults, on the kernel. */
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { rejectionScope } from '../../../src/base/platform/rejection-scope.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import { minimize } from '../../../src/finders/minimize.js'
import { keepTrace } from '../../../src/kernel/trace/recorder.js'
import { defineSystem, simulate, supervisor, worker } from '../../../src/library/actors.js'
import { systemScenario } from '../../../src/study/user-actors/simulation.js'

function counter({ actor, expose }) {
  let count = 0
  expose(() => ({ count }))
  return { add: (amount = 1) => (count += amount), tell: (amount) => actor('b').cast('add', amount) }
}
const systemOf = (options) => defineSystem({ root: supervisor({ a: worker(counter), b: worker(counter) }), ...options })
const run = (system, spec, trace) => executeRun(spec, { turn: nextTurn, scenario: systemScenario(system, rejectionScope), trace })

t.test('an invariant sees a state that the next message undoes, and the trace has it', async (t) => {
  // After a pause, one event of the simulator handles both messages.
  const scenario = async (system) => {
    const resume = await system.pause('a')
    for (const amount of [5, -5]) system.actor('a').cast('add', amount)
    await system.sleep(20)
    await resume()
  }
  const trace = keepTrace()
  t.has(await run(systemOf({ scenario, invariants: { zero: ({ a }) => a.count === 0 } }), { seed: '1' }, trace), {
    outcome: 'failed',
    message: 'Invariant "zero" does not hold',
  })
  t.match(trace.records.slice(-3, -1), [
    { kind: 'state', actor: 'a', value: '{"count":5}' },
    { kind: 'violation', actor: 'a' },
  ])
  t.has(await simulate(systemOf({ scenario, invariants: { small: ({ a }) => a.count <= 5 } })), { outcome: 'passed' })
})

t.test("eventual properties are checked after the scenario's faults are healed", async (t) => {
  const eventually = { told: ({ b }) => b.count === 1 }
  const after = (inject) =>
    simulate(systemOf({ eventually, scenario: async (system) => [await inject(system), await system.actor('a').call('tell', 1)] }))
  t.has(await after((system) => system.pause('b')), { outcome: 'passed' })
  t.match(await after((system) => system.drop('a', 'b')), { outcome: 'failed', message: /^"told" does not hold/ })
})

t.test('a delayed cast reaches a restarted receiver once and on time, unless its sender has crashed', async (t) => {
  const countsAfter = async (victim) => {
    const scenario = async (system) => {
      await system.actor('a').call('tell', 0)
      await system.sleep(10)
      await system.delay('a', 'b', 1000)
      await system.actor('a').call('tell', 1)
      await system.kill(victim)
      const counts = []
      for (const ms of [900, 200, 3000]) counts.push(await system.sleep(ms).then(() => system.actor('b').call('add', 0)))
      return counts
    }
    return (await simulate(systemOf({ scenario }))).value
  }
  t.same(await countsAfter('b'), [0, 1, 1])
  t.same(await countsAfter('a'), [0, 0, 0])
})

t.test('shrinking keeps only the fault that matters', async (t) => {
  const system = systemOf({
    async scenario(own) {
      await own.actor('a').call('add')
      await own.delay('a', 'b', 5)
      for (const name of ['b', 'a', 'b']) await own.kill(name).then(() => own.sleep(200))
      if ((await own.actor('a').call('add')) !== 2) throw new Error('The count was lost')
    },
  })
  const { spec, result } = await minimize({ seed: '1' }, await run(system, { seed: '1' }), (one) => run(system, one))
  t.same([spec.skip, result.injected[2], result.outcome], [[1, 2, 4], 'kill(a)', 'failed'])
})
