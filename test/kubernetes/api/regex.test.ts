import { test } from 'tap'
import { regexOf } from '../../../src/kubernetes/api/regex.js'
import { validateSchemaValue } from '../../../src/kubernetes/api/validation/apiextensions/schema-value.js'
import { FieldPath } from '../../../src/kubernetes/api/validation/field-path.js'

test("a schema's pattern matches as in Go", async (t) => {
  for (const [pattern, valid, invalid] of [
    ['^x((?i)red|blue)$', 'xBLUE', 'Xblue'],
    ['^(?i:red)x$', 'REDx', 'REDX'],
    ['^\\p{L}+$', 'größe', '123'],
    ['^[[:alnum:]_-]+$', 'red_1', 'a b'],
    ['^\\Q.*\\E\\z', '.*', 'ab'],
    ['^.$', '😀', '\n'],
    ['\\s', 'a b', 'a\u00a0b'],
    // A backtracking engine would never finish.
    ['^(a+)+$', 'aaa', `${'a'.repeat(100)}b`],
  ]) {
    const errors = (value) => validateSchemaValue(value, { type: 'string', pattern }, new FieldPath('v')).length
    t.strictSame([errors(valid), errors(invalid)], [0, 1], pattern)
  }
})

test("an invalid pattern gets Go's message", async (t) => {
  t.equal(regexOf('a(?=b)'), 'error parsing regexp: invalid or unsupported Perl syntax: `(?=`')
  t.equal(regexOf('(a)\\1'), 'error parsing regexp: invalid escape sequence: `\\1`')
  t.equal(regexOf('a)'), 'error parsing regexp: unexpected ): `a)`')
  t.equal(regexOf('[a'), 'error parsing regexp: missing closing ]: `[a`')
})
