/** A failed assertion in a request or in an informer's handler crashes its actor. Other errors, and a faulty peer, do not. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { assert } from '../../../src/base/assert.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { createActorClocks } from '../../../src/kernel/actor-clocks.js'
import { pickOffset } from '../../../src/kubernetes/apiserver/allocation/addresses.js'
import { createInformer } from '../../../src/kubernetes/client/informer.js'
import { configMaps } from '../../../src/kubernetes/client/resources.js'
import { createControllerHarness } from '../../support/controller-harness.js'

setMaxListeners(0)

/** Requests /metrics from an API server whose port `usage` is broken. */
async function requestWith(usage) {
  let code: number | undefined
  const wrapBinding = (spec, binding) => (spec.name === 'apiserver' ? { ...binding, ports: { ...binding.ports, usage } } : binding)
  const result = await simulate({ seed: 'assertions', turn: nextTurn, nodes: 1, replicas: 1, wrapBinding }, async ({ client }) => {
    await client.raw({ method: 'GET', path: '/metrics' }).catch((error) => (code = error.status?.code))
  })
  return { ...result, code }
}

t.test('a failed assertion in a request crashes the API server', async (t) => {
  const result = await requestWith(() => assert(false, 'the port works'))
  t.match(result, { outcome: 'failed', message: /^apiserver crashed: Assertion failed: the port works/ })
})

t.test('any other error in a request gets a 500', async (t) => {
  t.match(await requestWith(() => JSON.parse('')), { outcome: 'passed', code: 500 })
})

/** Runs an informer for ten seconds, against a server whose watches send these events. */
async function inform(t, events, handler, items = []) {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  const actor = harness.actor('watcher')
  const client = { list: async () => ({ items, resourceVersion: '5', continue: '' }), watch: async () => events.splice(0) }
  const informer = createInformer(actor.context, client, configMaps)
  informer.addHandler(handler)
  actor.context.spawn('informer', () => informer.run())
  await harness.run(10_000)
  return { informer, logs: harness.logs }
}
const added = (resourceVersion: string) => ({ type: 'ADDED', object: { metadata: { name: 'a', uid: 'a', resourceVersion } } })

t.test("a failed assertion in an informer's handler crashes its actor", async (t) => {
  await t.rejects(inform(t, [added('6')], { add: () => assert(false, 'the handler works') }), { name: 'InvariantError' })
})

t.test("a programming error in an informer's handler is logged as a bug", async (t) => {
  const { logs } = await inform(t, [added('6')], { add: (object) => object.spec.missing })
  t.match(JSON.stringify(logs), /"programmingError":"TypeError/)
})

t.test('an informer survives a watch that goes back, and objects without a version', async (t) => {
  const { informer } = await inform(t, [added('4')], {}, [{ metadata: { name: 'bare' } }])
  t.strictSame(informer.cache.list(), [{ metadata: { name: 'bare' } }])
})

t.test('a range without usable addresses yields none', async (t) => {
  const isTaken = () => false
  t.equal(pickOffset(1, 0, 1, { below: () => 0 }, isTaken), undefined)
})

t.test('a timer that is cancelled after a pause does not fire, although it was due during the pause', async (t) => {
  const harness = createControllerHarness(1)
  t.teardown(() => harness.stop())
  const postponed: (() => void)[] = []
  const { clock } = createActorClocks(harness.clock, { onChange() {} }, (run) => postponed.push(run))
  clock.after(1, () => second.cancel())
  const second = clock.after(2, () => t.fail('the cancelled timer fired'))
  await harness.run(10)
  t.equal(postponed.length, 2)
  for (const run of postponed) run()
})
