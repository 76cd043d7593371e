/** The `controllers` scenario covers the whole catalogue. A new controller fails here until the scenario gives it work. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createObserver } from '../../../src/cluster/sim/observer.js'
import { runScenario } from '../../../src/cluster/sim/run-scenario.js'
import { controllers } from '../../../src/cluster/sim/scenarios/controllers.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'

setMaxListeners(0)

t.test('every controller writes, and the run replays', { timeout: 300_000 }, async (t) => {
  const writers = new Set()
  const withoutCause = new Set()
  const observer = createObserver({
    message({ actor, direction, envelope }) {
      if (direction !== 'sent' || envelope.type !== 'call') return
      const { method = 'GET', path = '', cause } = envelope.params ?? {}
      if (method === 'GET' || /\/events\b|reviews\b/.test(path)) return
      writers.add(actor.name)
      if (actor.role === 'controller' && !cause?.trigger) withoutCause.add(`${actor.name}: ${path}`)
    },
  })
  const run = async () => (await runScenario({ scenario: controllers, seed: '1', observer }, { turn: nextTurn })).result
  const { message, hash } = await run()
  t.equal(message, '')
  t.strictSame(
    controllerNames.filter((name) => !writers.has(name)),
    // It only records events.
    ['service-lb-controller'],
  )
  t.strictSame([...withoutCause], [], 'each write names its cause for `troupe why`')
  t.equal((await run()).hash, hash)
})

t.test('controllers retry a conflict that no watch event follows', { timeout: 300_000 }, async (t) => {
  const fault = { type: 'api-error', code: 409, probability: 0.5, requests: { actor: ['controller', 'scheduler'], verb: ['write'] } }
  const plan = parsePlan({ name: 'conflicts', duration: '10s', steps: [{ name: 'conflict', at: '0s', for: '10s', fault }] })
  for (const seed of ['1', '2', '3']) {
    const { result } = await runScenario({ scenario: controllers, seed, options: { plan } }, { turn: nextTurn })
    t.equal(result.message, '', `seed ${seed}`)
  }
})

t.test('a token cleaner whose clock is set back is no failure', { timeout: 300_000 }, async (t) => {
  const fault = { type: 'clock-skew', actors: ['legacy-serviceaccount-token-cleaner-controller'], offsetMs: -3_600_000 }
  const plan = parsePlan({ name: 'skew', duration: '12s', steps: [{ name: 'skew', at: '0s', for: '12s', fault }] })
  const { result } = await runScenario({ scenario: controllers, seed: '1', options: { plan } }, { turn: nextTurn })
  t.equal(result.message, '')
})
