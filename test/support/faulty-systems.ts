/** A system whose scenario is chosen by the seed, so that one module serves many cases on threads and in the simulator. */
import assert from 'node:assert'
import { createRandom } from '../../src/base/random.js'
import { CodedError, defineSystem, supervisor, worker } from '../../src/library/actors.js'

const agree = () => assert.equal(1, 2, 'Agreement broken')

function node({ actor, after, sleep, monitor, storage }) {
  if (storage.get('broken')) agree()
  return {
    agree,
    agreeLater: () => sleep(1).then(agree),
    inTimer: () => void after(1, agree),
    detached: () => void Promise.resolve().then(agree),
    inMonitor: () => void monitor('b', agree),
    breakStart: () => storage.set('broken', true),
    relay: (hops) => (hops === 0 ? agree() : actor(hops % 2 ? 'b' : 'a').cast('relay', hops - 1)),
    property: () => storage.get('absent').field,
    badDelay: () => sleep('soon'),
    badName: () => actor('c').cast('ping'),
    badCall: () =>
      actor('b')
        .call('pign')
        .catch(() => 'no'),
    parse: (text) => JSON.parse(text),
    fail: (message) => Promise.reject(new Error(message)),
    refuse: () => Promise.reject(new CodedError('Refused', 'no')),
    ping() {},
  }
}

const ignoring = (system, method, message) =>
  system
    .actor('a')
    .call(method, message)
    .catch(() => {})

const scenarios = {
  cast: (system) => system.actor('a').cast('agree'),
  call: (system) => ignoring(system, 'agree'),
  uncaughtCall: (system) => system.actor('a').call('agree'),
  asyncCall: (system) => ignoring(system, 'agreeLater'),
  timer: (system) => ignoring(system, 'inTimer'),
  detached: (system) => ignoring(system, 'detached'),
  monitor: (system) => ignoring(system, 'inMonitor').then(() => system.kill('b')),
  restart: (system) => ignoring(system, 'breakStart').then(() => system.kill('a')),
  relay: (system) => system.actor('a').cast('relay', 5),
  endless: (system) => ignoring(system, 'agree').then(() => new Promise(() => {})),
  property: (system) => ignoring(system, 'property'),
  badDelay: (system) => ignoring(system, 'badDelay'),
  badName: (system) => ignoring(system, 'badName'),
  badCall: (system) => ignoring(system, 'badCall'),
  badCast: (system) => system.actor('a').cast('pign'),
  lastRejection: () => void Promise.reject(new Error('forgotten')),
  undeclared: (system) => ignoring(system, 'fail', 'out of paper'),
  declared: (system) => ignoring(system, 'fail', 'disk full'),
  declaredBug: (system) => ignoring(system, 'parse', '{'),
  healthy: (system) => ignoring(system, 'refuse').then(() => system.kill('a')),
  ignoredTypo: (system) => ignoring(system, 'pign'),
  notAwaited: (system) => void system.until('pigs fly', () => false),
  idleFault: (system) => system.partition('a', 'b').then(() => ignoring(system, 'ping')),
  actingFault: (system) => system.partition('a', 'b').then(() => ignoring(system, 'relay', 1)),
}

// A scenario does not know its seed, but its first random number identifies it.
const firstNumbers = new Map(Object.keys(scenarios).map((name) => [createRandom(`${name}/scenario`).uint32(), scenarios[name]]))

// biome-ignore lint/style/noDefaultExport: a system is loaded from the default export
export default defineSystem({
  root: supervisor({ a: worker(node), b: worker(node) }),
  expectedCrashes: [{ actor: 'a', message: 'disk full' }, { message: /JSON/ }, { actor: 'b' }],
  scenario: (system) => firstNumbers.get(system.random.uint32())(system),
})
