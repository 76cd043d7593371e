/** An actor may return a class instance, in every engine. */
import { join } from 'node:path'
import t from 'tap'
import { check, defineSystem, runOnThreads, simulate, supervisor, worker } from '../../../src/library/actors.js'

t.setTimeout(120_000)
const source = (options) => `
import { defineSystem, supervisor, worker } from '${new URL('../../../src/library/actors.js', import.meta.url)}'
class Base { #n = 0; add() { return ++this.#n } who() { return 'base' } hidden() {} }
class Counter extends Base {
  data = 1
  arrow = () => this.data
  who() { return 'not ' + super.who() }
  get hidden() { throw new Error('a getter ran') }
}
const methods = ['add', 'add', 'who', 'arrow', 'data', 'hidden', 'constructor', 'toString', '__proto__']
export default defineSystem({
  root: supervisor({ a: worker(() => new Counter()) }),
  scenario: ({ actor }) => Promise.all(methods.map((method) => actor('a').call(method).catch(({ code }) => code))),
  ${options}
})`

t.test('its methods are handlers, and nothing else is', async (t) => {
  const folder = t.testdir({ 'plain.mjs': source(''), 'model.mjs': source('faults: {}') })
  const [plain, model] = [join(folder, 'plain.mjs'), join(folder, 'model.mjs')]
  for (const { value } of [await runOnThreads(plain), await simulate(plain), await simulate(model)])
    t.same(value, [1, 2, 'not base', 1, ...Array(5).fill('NoSuchMethod')])
})

class Log {
  #text = ''
  isReversed = false
  put(letter) {
    this.#text += letter
  }
  close() {
    this.isReversed = this.#text === 'ba'
    return this.#text
  }
}

function exhaust(log, options) {
  const sender = worker(({ actor, name }) => ({ go: () => actor('log').call('put', name) }))
  const scenario = ({ actor }) => Promise.all([actor('a').call('go'), actor('b').call('go')]).then(() => actor('log').call('close'))
  const root = supervisor({ log: worker(log), a: sender, b: sender })
  return check(defineSystem({ root, scenario, faults: {}, ...options }), { exhaustive: true })
}

t.test('states that differ in a private field are not merged', async (t) => {
  const log = ({ expose }, instance = new Log()) => expose(() => instance) ?? instance
  for (const completeState of [false, true])
    t.match(await exhaust(log, { completeState, invariants: { ordered: ({ log }) => !log.isReversed } }), {
      counterexample: { verdict: { message: /"ordered" does not hold$/ } },
    })
})

t.test('an instance that outlives its actor is reported', async (t) => {
  const shared = new Log()
  await t.rejects(
    exhaust(() => shared, {}),
    { code: 'NotDeterministic' },
  )
})

t.test('bound methods are different timers', async (t) => {
  class Timed extends Log {
    constructor({ after }) {
      super()
      after(10, this.put.bind(this, ''))
      after(10, this.close.bind(this)).cancel()
    }
  }
  t.match((await exhaust((context) => new Timed(context), {})).notChecked.join(), '`bound close` never fired')
})
