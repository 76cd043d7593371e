/** Ordinary JavaScript in actors either works or is refused by name. */
import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import timers, { setInterval as importedSetInterval } from 'node:timers'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { check, simulate, worker } from '../../../src/library/actors.js'
import { until } from '../../support/until.js'
import { systemOf } from './textbook/protocols.js'

t.setTimeout(120_000)
const globals = () => [Date, Date.prototype.constructor, Date.now, Math.random, performance.now, setImmediate, randomBytes]
const originals = globals()
const exhaust = (system) => check(system, { exhaustive: true })
const go = ({ actor }) => actor('a').cast('go')

class Lock {
  #held = false
  waiting = []
  take() {
    this.#held = true
  }
  isHeld() {
    return this.#held
  }
  isWanted() {
    return this.waiting.length > 0
  }
  get held() {
    return this.#held
  }
  get nextName() {
    return this.waiting[0].name
  }
  get spare() {
    return new Lock()
  }
}

for (const [host, faults] of Object.entries({ model: {}, kernel: undefined })) {
  const run = (a, options) => simulate(systemOf({ a }, { faults, scenario: go, ...options }))

  t.test(`${host}: values survive a message, storage and a reply`, async (t) => {
    const sent = [
      new Set([1n << 70n]),
      new Map([[{ at: new Date(5) }, -Infinity]]),
      undefined,
      Number.NaN,
      Uint8Array.of(1),
      { $Set: [1] },
      JSON.parse('{"__proto__":1}'),
    ]
    const keeper = ({ storage }) => ({ keep: (value) => storage.set('kept', value) ?? storage.get('kept') })
    const { outcome, value } = await run(keeper, {
      scenario: ({ actor }) => actor('a').call('keep', sent),
      sometimes: { kept: ({ a }) => isDeepStrictEqual(a.kept, sent) },
    })
    t.same([outcome, isDeepStrictEqual(value, sent)], ['passed', true])
  })

  t.test(`${host}: other values are refused, even if the actor catches the error`, async (t) => {
    for (const [name, item] of Object.entries({
      'instance of Lock': new Lock(),
      WeakMap: new WeakMap(),
      Promise: Promise.resolve(),
      function: go,
    }))
      for (const use of [
        ({ storage }) => storage.set('item', item),
        ({ actor }) =>
          actor('a')
            .call('put', { item })
            .catch(() => {}),
      ])
        t.match(await run((context) => ({ put() {}, go: () => use(context) })), {
          outcome: 'failed',
          message: new RegExp(`${name}.* in "item"`),
        })
  })

  t.test(`${host}: a property sees getters and methods`, async (t) => {
    const of = (free, show = (lock) => ({ lock })) =>
      run(({ expose }, lock = new Lock()) => expose(() => show(lock)) ?? { go: () => lock.take() }, { invariants: { free } })
    const broken = { outcome: 'failed', message: 'Invariant "free" does not hold' }
    t.has(await of(({ a }) => !a.lock.held), broken)
    t.has(
      await of(
        ({ a }) => !a.held,
        (lock) => lock,
      ),
      broken,
    )
    t.has(await of(({ a }) => a.lock instanceof Lock && !a.lock.isWanted()), { outcome: 'passed' })
    t.match(await of(({ a }) => !a.lock.isHeld()), { outcome: 'failed', message: 'Lock.isHeld() uses a private field' })
  })

  t.test(`${host}: a property that changes its copy hides nothing`, async (t) => {
    const sorter = ({ expose }, list = [2, 1]) => expose(() => ({ list })) ?? { go: () => list.sort() }
    const invariants = { unsorted: ({ a }) => a.list[0] === 2, short: ({ a }) => a.list.sort().length === 2 }
    t.has(await run(sorter, { invariants }), { message: 'Invariant "unsorted" does not hold' })
  })

  t.test(`${host}: replies can be timers, and dates keep their constructor`, async (t) => {
    const reply = (make) => run((context) => ({ go: () => make(context) }), { scenario: ({ actor }) => actor('a').call('go') })
    t.has(await reply(({ after, monitor }) => [after(1, () => {}), monitor('a', () => {})]), { outcome: 'passed' })
    t.match(await reply(() => ({ id: 1, cancel() {} })), { outcome: 'failed', message: 'function in "cancel"' })
    t.has(await reply(() => new Date(0).constructor === Date), { value: true })
  })

  t.test(`${host}: real time and randomness are named`, async (t) => {
    const uses = {
      'Date.now()': () => Date.now(),
      'new Date()': () => new Date(),
      'performance.now()': () => performance.now(),
      'process.hrtime.bigint()': () => process.hrtime.bigint(),
      'Math.random()': () => Math.random(),
      'crypto.randomUUID()': () => crypto.randomUUID(),
      'node:crypto': () => randomBytes(1),
      'setImmediate()': () => setImmediate(() => {}),
    }
    for (const [name, use] of Object.entries(uses))
      t.match(await run(({ sleep }) => ({ go: () => sleep(1).then(use) })), { outcome: 'inconclusive', notChecked: [name] }, name)
    // These draw from a buffer, which the first call fills.
    for (const use of [randomUUID, randomUUID, () => randomInt(9), () => randomInt(9)])
      t.match(await run(() => ({ go: () => use() })), { outcome: 'inconclusive', notChecked: ['node:crypto'] })
    t.has(await run(({ now, log }) => ({ go: () => log.info(new Date(now()).toISOString()) })), { outcome: 'passed' })
  })
}

t.test('a search names real randomness, and restores the globals', async (t) => {
  const system = systemOf({ a: ({ storage }) => ({ go: () => storage.set('id', Math.random()) }) }, { scenario: go })
  for (const search of [check, exhaust]) t.match(await search(system), { outcome: 'inconclusive', summary: 'Actor "a" used Math.random()' })
  await until('the globals are restored', () => isDeepStrictEqual(globals(), originals))
  t.throws(() => worker(go, { config: { lock: new Lock() } }), /instance of Lock/)
})

t.test("a search does not copy a test's fake timers into the named imports of node:timers", async (t) => {
  const real = timers.setInterval
  const fake = (...parameters) => real(...parameters)
  timers.setInterval = fake
  await exhaust(systemOf({ a: () => ({ go() {} }) }, { scenario: go }))
  await until('the globals are restored', () => isDeepStrictEqual(globals(), originals))
  t.equal(timers.setInterval, fake)
  timers.setInterval = real
  t.equal(importedSetInterval, real)
})

t.test('shared variables are refused', async (t) => {
  const moduleOf = ({ top = 'let chosen', start = '', scenario = '', choose = '(chosen ??= name)' }) => `
    import { systemOf } from '${new URL('./textbook/protocols.js', import.meta.url)}'
    ${top}
    function site({ name, storage }) { ${start}; return { go: () => storage.set('value', ${choose}) } }
    export default systemOf({ a: site, b: site }, { scenario({ actor }) { ${scenario}; for (const name of 'ab') actor(name).cast('go') } })`
  const shared = {
    resetByActor: { start: 'chosen = undefined' },
    resetByScenario: { scenario: 'chosen = undefined' },
    neverReset: {},
    counter: { top: 'let next = 0', choose: 'next++' },
    collection: { top: 'const all = new Set()', choose: 'all.add(name).size' },
    global: { start: 'globalThis.chosen = undefined', top: '' },
  }
  const cache = { top: 'const cache = {}', choose: '(cache[name] ??= name.toUpperCase())' }
  const directory = t.testdir(Object.fromEntries(Object.entries({ ...shared, cache }).map(([name, one]) => [`${name}.mjs`, moduleOf(one)])))
  for (const search of [exhaust, simulate, (file) => check(file, { seeds: 5 })]) {
    for (const name of Object.keys(shared))
      await t.rejects(search(`${directory}/${name}.mjs`), { code: 'NotDeterministic', message: /share state/ }, name)
    t.has(await search(`${directory}/cache.mjs`), { outcome: 'passed' })
  }
  t.match((await exhaust(`${directory}/cache.mjs`)).notChecked.at(-1), /written only once, if declared outside/, 'a pass states the limit')
})
