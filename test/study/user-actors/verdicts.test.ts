/** Ways in which a broken system could pass or a healthy one fail, on threads and in the simulator. */
import t from 'tap'
import { defineSystem, runOnThreads, simulate, supervisor, sweep, worker } from '../../../src/library/actors.js'

const timeout = 300_000
t.setTimeout(timeout)
const systems = new URL('../../support/faulty-systems.js', import.meta.url)
const assertion = /^[ab] crashed: .*Agreement broken\n {2}AssertionError at .*faulty-systems\.[jt]s:\d+:\d+$/
const failed = (message) => ({ outcome: 'failed', message })
const passed = (found = {}) => ({ outcome: 'passed', message: '', crashes: [], warnings: [], unchecked: [], ...found })
const assertions = ['cast', 'call', 'uncaughtCall', 'asyncCall', 'timer', 'detached', 'monitor', 'restart', 'relay', 'endless']

const failures = {
  ...Object.fromEntries(assertions.map((seed) => [seed, failed(assertion)])),
  property: failed(/reading 'field'.*\n {2}TypeError at /),
  badDelay: failed(/sleep\(\): ms must be a number.*\n {2}TypeError/),
  badName: failed(/Unknown actor "c".*\n {2}ReferenceError/),
  badCall: failed(/^b crashed: "b" has no handler "pign" for a call from "a"/),
  badCast: failed(/"a" has no handler "pign" for a cast from "scenario"; its handlers are: agree, /),
  lastRejection: failed(/Unhandled rejection in the scenario: forgotten/),
  undeclared: failed(/^a crashed: out of paper\n {2}No entry of expectedCrashes/),
}

const neverAffected = 'partition() of a from b never affected a message'
const passes = {
  healthy: passed(),
  declared: passed({ crashes: [{ actor: 'a', message: 'disk full', count: 1, expected: true }] }),
  actingFault: passed(),
  idleFault: passed({ outcome: 'inconclusive', message: neverAffected, unchecked: [neverAffected] }),
  notAwaited: passed({ warnings: ['The scenario returned while it was waiting until pigs fly. Is an await missing?'] }),
}

for (const run of [simulate, runOnThreads])
  t.test(run.name, { timeout }, async (t) => {
    for (const [seed, expected] of Object.entries(failures)) t.match(await run(systems, { seed }), expected, seed)
    for (const [seed, expected] of Object.entries(passes)) {
      const { outcome, message, crashes, warnings, unchecked } = await run(systems, { seed })
      t.same({ outcome, message, crashes, warnings, unchecked }, expected, seed)
    }
    t.match(await run(systems, { seed: 'declaredBug' }), { outcome: 'passed', crashes: [{ message: /JSON/, expected: true }] })
    t.match(await run(systems, { seed: 'ignoredTypo' }), { outcome: 'passed', warnings: [/no handler "pign"/] })
  })

const crashing = (times, options) =>
  defineSystem({
    root: supervisor({ inner: supervisor({ a: worker(() => ({ fail: () => Promise.reject(new Error('disk full')) })) }, options) }),
    async scenario({ actor, sleep }) {
      for (let i = 0; i < times; i++) await sleep(100).then(() => actor('a').cast('fail'))
    },
  })

t.test('without a declaration, other crashes are listed and do not fail the run', async (t) => {
  const { outcome, crashes, warnings } = await simulate(crashing(2, { maxRestarts: 1 }))
  t.same([outcome, crashes], ['passed', [{ actor: 'a', message: 'fail: disk full', count: 2, expected: false }]])
  t.same(warnings, ['Supervisor "inner" gave up after too many restarts'])
  t.match(await sweep(crashing(1), { seeds: 2 }), { runs: 2, failed: { length: 0 }, crashed: [{ seed: '1' }, { seed: '2' }] })
})

t.test('a run that does not end says why', async (t) => {
  const run = (scenario) => simulate(defineSystem({ root: supervisor({}), scenario }))
  t.match(await run(() => new Promise(() => {})), failed(/no message or timer is left/))
  t.match(await run(({ sleep }) => sleep(3_600_000)), failed(/limit of 30 virtual minutes/))
})

t.test('a real timer makes a simulation inconclusive', async (t) => {
  const root = supervisor({ a: worker(() => ({ go: () => void setTimeout(() => {}) })) })
  const system = defineSystem({ root, scenario: ({ actor }) => actor('a').cast('go') })
  t.match(await sweep(system, { seeds: 1 }), { inconclusive: [{ unchecked: [/^Actor "a" started a real timer/] }] })
})

t.test('a system that is never quiet still ends', async (t) => {
  const busy = ({ every, actor }) => every(1, () => actor('a').cast('tick')) && { tick() {} }
  t.has(await simulate(defineSystem({ root: supervisor({ a: worker(busy) }), scenario() {} })), { outcome: 'passed' })
})

t.test('a declaration that cannot match is refused', async (t) => {
  const define = (expectedCrashes) => () => defineSystem({ root: supervisor({ a: worker(() => ({})) }), scenario() {}, expectedCrashes })
  t.throws(define('a'), /must be a list/)
  t.throws(define(['a']), /must be an object that sets actor, message or both/)
  t.throws(define([{ actor: 'b' }]), /must be an actor's name \(a\)/)
  t.throws(define([{ error: 'x' }]), /unknown option "expectedCrashes\[0\].error"; valid options: actor, message/)
  t.throws(define([{ message: '' }]), /not empty/)
})
