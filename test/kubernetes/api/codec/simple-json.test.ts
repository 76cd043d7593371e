import fc from 'fast-check'
import t from 'tap'
import { parseJson, parseSimpleJson } from '../../../../src/kubernetes/api/codec/json-text.js'

const nested = (depth) => '['.repeat(depth) + ']'.repeat(depth)

t.test('JSON.parse() is used for what clients usually send', async (t) => {
  t.same(parseSimpleJson('{"a":[1,-2,null],"image":"web:v1.2"}\n'), { a: [1, -2, null], image: 'web:v1.2' })
})

t.test('JSON.parse() is not used where it would lose something', async (t) => {
  const numbers = ['1.5', '[1.5]', '[0,-1.5]', '{"a":1e+21}', '{"a":1.0}', '[-0]', '[9007199254740992]', '[-999999999999999]']
  for (const text of [...numbers, '{"a":1,"a":1}', '"\\ud800"', '{}\u00a0', '{', '', nested(1001)])
    t.equal(parseSimpleJson(text), undefined, text.slice(0, 30))
  t.throws(() => parseJson(nested(1001)), /exceeded max depth/)
})

t.test('both parsers give the same result', async (t) => {
  const texts = ['{"__proto__":{"a":1}}', '{"2":0,"1":0}', ...fc.sample(fc.json(), { seed: 1, numRuns: 300 })]
  // Leading space selects Troupe's own parser.
  t.strictSame(
    texts.map(parseJson),
    texts.map((text) => parseJson(` ${text}`)),
  )
})
