/** Go's formatting of strings and JSON. The expected values are Go's output. */
import t from 'tap'
import { field, tooLong, tooMany } from '../../../../src/kubernetes/api/validation/field-path.js'
import { goJson, quoted } from '../../../../src/kubernetes/api/validation/go-text.js'

t.test('strings are quoted as %q quotes them', async (t) => {
  t.equal(quoted('plain-name.x/y'), '"plain-name.x/y"')
  t.equal(quoted('a"b\\c'), '"a\\"b\\\\c"')
  t.equal(quoted('\x00\x07\b\t\n\v\f\r\x1b\x7f'), '"\\x00\\a\\b\\t\\n\\v\\f\\r\\x1b\\x7f"')
  t.equal(quoted('é€😀'), '"é€😀"')
  t.equal(quoted('\u00a0\u200b\ufeff\u{e0001}'), '"\\u00a0\\u200b\\ufeff\\U000e0001"')
  t.equal(quoted('<&>'), '"<&>"')
})

t.test('JSON escapes HTML characters', async (t) => {
  t.equal(goJson({ a: '<b>&\u2028' }), '{"a":"\\u003cb\\u003e\\u0026\\u2028"}')
  t.equal(goJson(undefined), 'null')
})

t.test('messages use the singular for a limit of 1', async (t) => {
  const details = [tooLong(field('a'), 1), tooLong(field('a'), 2), tooMany(field('a'), 3, 1), tooMany(field('a'), 3, 2)].map(
    ({ detail }) => detail,
  )
  t.strictSame(details, [
    'Too long: may not be more than 1 byte',
    'Too long: may not be more than 2 bytes',
    'Too many: 3: must have at most 1 item',
    'Too many: 3: must have at most 2 items',
  ])
})
