/** Generators of YAML text and of JSON values, for comparisons with kubectl. */
import fc from 'fast-check'

const joined = (parts: readonly string[], maxLength: number) =>
  fc.array(fc.constantFrom(...parts), { minLength: 1, maxLength }).map((chosen) => chosen.join(''))

const words =
  `y Y yes yEs N no NO on On oN off true True tRue null Null nULL ~ = << .inf -.Inf +.INF .nan .NaN .Nan . e2 1e3 1E+3 1e-7 123e4567
  12:30 1:2:3.5 0777 0o17 0O17 08 0x1F 0X1f -0x1 0b11 0B1 0b-1 1_000 _1 1_ ._5 .5_0 1. -.5 +1 -0 -0.0 1.10 1e6 1e21 1e39 123456.7 0.00001
  9007199254740993 9223372036854775807 9223372036854775808 -9223372036854775808 -9223372036854775809 18446744073709551615
  18446744073709551616 0xFFFFFFFFFFFFFFFF +0xFFFFFFFFFFFFFFFF 2001-01-01 2001-1-1T1:2:3Z 2001-13-01 100m 1Gi v1.2 10.0.0.1 a:b a#b -a --x=1
  http://h/p __proto__ aGk= é 😀`.split(/\s+/)
const numberLike = joined([...'0011789', ...'.eE+-_:xob'], 6).filter((text) => !/^:|:$|^-$|^---|^\.\.\./.test(text))
const plain = fc.oneof(fc.constantFrom(...words), numberLike)

/** A line break and the indentation after it, which does not count inside quotes and brackets. */
const breaks = ['\n', '\n ', '\n      ', '\n\n  ']
const quoted = fc.oneof(
  joined(['a', '1', ' ', "''", '"', '\\', '#', ': ', '\t', ...breaks], 5).map((text) => `'${text}'`),
  joined(
    ['a', '1', ' ', "'", "\\'", '\\"', '\\\\', '\\n', '\\x41', '\\u00e9', '\\U0001F600', '\\_', 'a\\\n  ', 'a \\\n', '#', ...breaks],
    5,
  ).map((text) => `"${text}"`),
)
const tag = fc.constantFrom('!!str', '!!int', '!!float', '!!bool', '!!null', '!!binary', '!!timestamp', '!', '!own')
const tagged = fc.tuple(tag, plain, fc.boolean()).map(([name, text, quote]) => `${name} ${quote ? `"${text}"` : text}`)
const often = <T>(arbitrary: fc.Arbitrary<T>, weight: number) => ({ arbitrary, weight })
/** Troupe refuses a value or key that JSON cannot hold. kubectl does too, unless a repeated key replaces it. */
const finite = (text: string) => !/\.(inf|nan)/i.test(text)
const isKey = (text: string) => !/^(~|null|9223372036854775808|18446744073709551615|0xF+)$/i.test(text)
const scalar = fc.oneof(
  often(plain.filter(finite), 12),
  often(quoted, 4),
  often(fc.constantFrom('*s', '*m', '*l'), 2),
  tagged.filter(finite),
)
const key = fc.constantFrom('a', 'b', 'c', '"a"', '"<<"', '*s ')
const merge = fc.constantFrom('*m', '*o', '[*m, *o]', '[*o, {c: 0}]', '{a: 0}', '*l', '*s').map((value) => `<<: ${value}`)
const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { minLength: 1, maxLength: 3 })

function flow(depth: number): fc.Arbitrary<string> {
  if (depth === 0) return scalar
  const item = fc.oneof(scalar, flow(depth - 1))
  const pair = fc.tuple(key, item).map((parts) => parts.join(': '))
  const items = (one: fc.Arbitrary<string>) =>
    fc
      .tuple(few(one), fc.constantFrom('', ' ', ' # c\n', ...breaks), fc.constantFrom('', ','))
      .map(([all, space, comma]) => `${space}${all.join(`,${space}`)}${comma}${space}`)
  return fc.oneof(
    items(fc.oneof(often(item, 6), pair, fc.constantFrom('-', 'a:'))).map((text) => `[${text}]`),
    items(fc.oneof(often(pair, 6), merge, fc.constantFrom('a', 'b:'))).map((text) => `{${text}}`),
  )
}

/** What follows `key:` or `-`, for a parent at the column `indent`. */
function block(depth: number, indent: string): fc.Arbitrary<string> {
  const inner = `${indent}  `
  const lines = fc
    .tuple(fc.constantFrom('|', '>', '|-', '>-', '|+', '>+', '|2'), fc.array(fc.constantFrom('a', '', ' b', '# c', '---', 'd ', '\te')))
    .map(([header, all]) => ` ${[header, 'first', ...all].join(`\n${inner}`)}`)
  const inline = fc.oneof(scalar, flow(2)).map((text) => ` ${text}`)
  const leaf = fc.oneof(often(inline, 6), lines, fc.constantFrom('', ' # c', ` a\n${inner}b`))
  if (depth === 0) return leaf
  const child = block(depth - 1, inner)
  const pair = fc.tuple(key, child).map((parts) => parts.join(':'))
  const under = (all: string[]) => all.map((line) => `\n${inner}${line}`).join('')
  return fc.oneof(
    leaf,
    few(child.map((text) => `-${text}`)).map(under),
    few(fc.oneof(often(pair, 3), merge)).map(under),
    plain.filter(isKey).map((name) => under([`${name}: 1`])),
  )
}

/** The end of a document, from its `spec` field on. */
export const yamlSpec = fc
  .tuple(
    fc.oneof(
      plain.map((text) => ` ${text}`),
      plain.map((text) => `\n  ${text}: 1`),
      often(block(2, ''), 3),
    ),
    fc.constantFrom('\n', '\n', '\r\n'),
    fc.boolean(),
  )
  .map(([value, lineEnd, ended]) =>
    `anchors: [&s b, &m {a: 1, b: 2}, &o {b: 3, c: 4}, &l [*m]]\nspec:${value}${ended ? '\n' : ''}`.replaceAll('\n', lineEnd),
  )

const marks = [
  ...' \n\t\r#:-?\'"\\[]{},&*!|>%@`',
  '---',
  '...',
  '\u00a0',
  '\u0085',
  '\u2028',
  '\u2029',
  '\ufeff',
  '\0',
  '\x7f',
  'word '.repeat(9),
]
const text = fc.oneof(plain, joined([...marks, 'a', '1', '😀'], 8), joined([' ', '\n', 'a', 'word '.repeat(9)], 9), fc.constant(''))
const leaf = fc.oneof(
  often(text, 6),
  fc.double({ noNaN: true, min: -1e30, max: 1e30 }).map((number) => number + 0),
  fc.maxSafeInteger(),
  fc.constantFrom(true, null, 2n ** 63n - 1n, [], {}),
)
const nested = (item: fc.Arbitrary<unknown>) => fc.oneof(item, few(item), few(fc.tuple(text, item)).map(Object.fromEntries))

export const jsonValue = nested(nested(leaf))
