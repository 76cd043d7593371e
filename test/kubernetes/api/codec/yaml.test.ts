/** Reading YAML. yaml-kubectl.test.ts compares many more inputs with the real kubectl. */
import t from 'tap'
import { parseLocatedDocuments, parseYaml, parseYamlDocuments } from '../../../../src/kubernetes/api/codec/yaml.js'
import { toYaml } from '../../../../src/kubernetes/api/codec/yaml-text.js'

const values = (text: string, rules?: 'specification') => parseYamlDocuments(text, rules).map(({ value }) => value)

t.test('scalars, keys and tags have the types that kubectl gives them', async (t) => {
  for (const [text, value] of [
    ['[ls, ., e2, 12:30, 123e4567, 2001-01-01, yEs, ._5]', ['ls', '.', 'e2', '12:30', '123e4567', '2001-01-01', 'yEs', '._5']],
    ['[0o17, 017, 08, 0X1f, 1_000, 1e3, Off, 9223372036854775807]', [15, 15, 8, 31, 1_000, 1_000, false, 2n ** 63n - 1n]],
    ['{e1: a, e2: b, 1.10: c, 1e6: d, on: e}', { e1: 'a', e2: 'b', 1.1: 'c', '1e+06': 'd', true: 'e' }],
    ['[!!str 1, !!int "2", !!binary aGk=, !own 3]', ['1', 2, 'hi', '3']],
    ['[cat, -, done:]', ['cat', '-', 'done:']],
    ['a:\n  b: [\n1,\n]\n  c: "x\ny\\\'s"\n  d: 2', { a: { b: [1], c: "x y's", d: 2 } }],
  ])
    t.strictSame(values(text), [value], text)
  t.equal(parseYaml('a: |\n  x').value.a, 'x', 'a body gets no final line break')
})

t.test('layouts that go-yaml accepts, with every set of rules', async (t) => {
  for (const [text, value] of [
    ['a:\n  b:\n  |\n    x\n  c:\n  # note\n  >-\n   y\n   z\n', { a: { b: 'x\n', c: 'y z' } }],
    ['-\n|1\n  x\n- b\n', [' x\n', 'b']],
    ['a:\n#note\n  x\nb: [1,#note\n]\n', { a: 'x', b: [1] }],
    ['---# note\n\ufeffa: 1\n%YAML 1.1\n', { a: 1 }],
  ])
    t.strictSame([...values(text), ...values(text, 'specification'), parseYaml(text).value], [value, value, value], text)
  for (const text of ['a: 1\n|\n  x', 'a:\n  b:\n|\n    x', 'a:\n|\nx']) t.throws(() => values(text), { name: 'YamlError' }, text)
})

t.test('a manifest ignores the text between ... and ---, and its lines still count', async (t) => {
  const text = 'a: &k b\n*k: 1\n...\nc: 2\n---\nd:\n|\n  x\ne: 3'
  t.strictSame(values(text), [
    { a: 'b', b: 1 },
    { d: 'x\n', e: 3 },
  ])
  t.equal(parseLocatedDocuments(text.replace('c: 2', '{[c]: *no'))[1].lineOf(['e']), 9)
  t.strictSame(values('a: 1\n...\nb: 2', 'specification'), [{ a: 1 }, { b: 2 }])
})

t.test('a merge key overrides earlier keys in a manifest, and not in a plan', async (t) => {
  const text = 'base: &base {a: 1, b: 1}\nuse: {a: 2, <<: *base, b: 2}'
  t.strictSame(values(text)[0].use, { a: 1, b: 2 })
  t.strictSame(values(text, 'specification')[0].use, { a: 2, b: 2 })
  t.strictSame(parseYamlDocuments(text)[0].strict, [], 'overriding a merged key is no repetition')
  t.strictSame(values(toYaml({ '<<': { a: 1 }, unset: undefined })), [{ '<<': { a: 1 } }])
})

t.test('a file can hold JSON values in a row', async (t) => {
  t.strictSame(values('{"a": 1}\n{\n\t"b": 9007199254740993}{"c": "\\ud83d\\ude00"}'), [{ a: 1 }, { b: 9007199254740993n }, { c: '😀' }])
  t.strictSame(values('{"a": 1}\n---\n{"b": yes}'), [{ a: 1 }, { b: true }])
  t.match(parseYamlDocuments('{"a": 1, "a": 2}'), [{ value: { a: 2 }, strict: [/key "a" already set/] }])
})

t.test('an error names the line and the cause', async (t) => {
  for (const [text, message] of [
    ['a: 1\nb: .inf', /line 2: unsupported value/],
    ['a: 1\n~: b', /line 2: unsupported map key null/],
    ['image: {{ .Values.image }}', /line 1: invalid map key/],
    ['a: !!int x', /line 1: cannot decode !!str `x` as a !!int/],
    ['```yaml\na: 1\n```', /line 1 contains a Markdown code fence/],
    ['a: {<<: 1}', /line 1: map merge requires/],
    ['a: &a [*a]', /anchor 'a' value contains itself/],
    ['a: &a 1\n---\nb: *a', /unknown anchor 'a'/],
    ['a\0:\0', /line 1: control characters .* byte order mark/],
    ['{"a": 1}\n{"b" 2}', /json: line 2: invalid character '2' after object key/],
    [`[${','.repeat(300_000)}]`, /line 1: unexpected ,/],
  ])
    t.throws(() => values(text), { name: 'YamlError', message }, text.slice(0, 40))
  t.throws(() => parseYaml(`[${'a,'.repeat(1e6)}]`), { message: /more than 400000 tokens/ })
})

t.test('aliases are limited by what they expand to', async (t) => {
  const uses = (anchor: string, count: number) => `[${Array(count).fill(`*${anchor}`)}]`
  const tower = (levels: number, use: (anchor: string) => string) =>
    ['a0: &a0 {}', ...Array.from({ length: levels }, (_, i) => `a${i + 1}: &a${i + 1} ${use(`a${i}`)}`)].join('\n')
  const long = `a: &a ${'x'.repeat(100_000)}\nb: `
  for (const [name, text] of Object.entries({
    lists: tower(9, (anchor) => uses(anchor, 10)),
    merges: tower(9, (anchor) => `{<<: ${uses(anchor, 10)}}`),
    strings: long + uses('a', 100),
  }))
    for (const parse of [parseYaml, parseYamlDocuments]) t.throws(() => parse(text), { message: /excessive aliasing/ }, name)
  t.throws(() => values(`${long}${uses('a', 30)}\n---\n`.repeat(3)), { message: /excessive aliasing/ }, 'documents share the limit')
  const [{ b }] = values(`a: &a {x: 1}\nb: ${uses('a', 5_000)}`)
  t.equal(b.length, 5_000)
  t.not(b[0], b[1], 'each use is a copy')
})

t.test('nesting is limited, and brackets in strings and comments do not count', async (t) => {
  const nested = (levels: number) => '['.repeat(levels) + ']'.repeat(levels)
  for (const text of [nested(250), `${'- '.repeat(250)}a`, `{"a": ${nested(999)}}`]) t.equal(values(text).length, 1)
  for (const text of [nested(251), `${'- '.repeat(251)}a`, `{"a": ${nested(1_000)}}`]) t.throws(() => values(text), /max depth/)
  const noise = '[{a, '.repeat(300)
  for (const text of [`a: |\n  ${noise}`, `a: '${noise}'`, `a: b #${noise}`]) t.type(parseYaml(text).value.a, 'string', text.slice(0, 12))
})
