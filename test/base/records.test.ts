import t from 'tap'
import { cloneJson } from '../../src/base/records.js'

t.test('cloneJson copies every level, and keeps bigints, nulls and a __proto__ key', async (t) => {
  const value = { list: [{ big: 2n ** 60n, none: null }], data: JSON.parse('{"__proto__": {"a": 1}}') }
  const copy = cloneJson(value)
  t.strictSame(copy, value)
  t.not(copy.list[0], value.list[0])
  t.same(Object.entries(copy.data), [['__proto__', { a: 1 }]])
  t.equal(copy.data.a, undefined)
})
