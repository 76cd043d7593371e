/** The problems that schemas report, and the values that they convert. */
import t from 'tap'
import { boolean, convert, either, formatPath, list, number, object, oneOf, orOff, parse, required, string } from '../../src/base/schema.js'

const toError = ({ message }) => new Error(message)

function problemsOf(schema, value) {
  const found = []
  parse(schema, value, ({ path, type, message }) => void found.push(`${formatPath(path)} ${type}: ${message}`))
  return found
}

t.test('every problem has its path, and unknown fields come first', async (t) => {
  const schema = object({ name: required(string), rules: list(object({ level: oneOf('a', 'b') })) })
  t.same(problemsOf(schema, { rules: [{ level: 'a' }, { level: 'c' }, []], x: 1, y: undefined }), [
    'x unknown-field: is unknown',
    'y unknown-field: is unknown',
    'name mismatch: must be a string',
    'rules[1].level mismatch: must be one of a, b',
    'rules[2] mismatch: must be an object',
  ])
})

t.test("the names of Object.prototype's members are unknown fields like any other", async (t) => {
  const value = JSON.parse('{ "__proto__": {}, "constructor": 1, "toString": 1 }')
  t.same(
    problemsOf(object({}), value),
    Object.keys(value).map((name) => `${name} unknown-field: is unknown`),
  )
})

t.test('either() reports a problem inside the alternative that fits', async (t) => {
  const schema = either(boolean, object({ ms: number }))
  t.same(problemsOf(schema, { ms: 'x' }), ['ms mismatch: must be a number'])
  t.same(problemsOf(schema, 1), [' mismatch: must be a boolean or an object'])
  t.same(problemsOf(schema, false), [])
})

t.test('the result leaves out fields that are not set', async (t) => {
  const schema = object({ a: string, b: orOff(string), c: list(string) })
  t.strictSame(parse(schema, { a: undefined, b: false, c: null }, toError), { c: [] })
})

t.test('a conversion sees only valid values, can reject a part of one, and does not hide its own exceptions', async (t) => {
  const schema = object({ pair: convert(list(number), ([a, b], fail) => (a < b ? b - a : fail('must be greater', 1))) })
  t.same(parse(schema, { pair: [1, 3] }, toError), { pair: 2 })
  t.same(problemsOf(schema, { pair: [3, 1] }), ['pair[1] rule: must be greater'])
  t.same(problemsOf(schema, { pair: ['3', 1] }), ['pair[0] mismatch: must be a number'])
  const json = convert(string, (text) => JSON.parse(text))
  t.throws(() => parse(json, '{', toError), SyntaxError)
})

t.test('a value that cannot be converted to a string is still reported', async (t) => {
  for (const value of [Object.create(null), Symbol('s'), 1n]) t.same(problemsOf(string, value), [' mismatch: must be a string'])
})
