/**
 * Runs CEL's official conformance tests for the language and for the extensions that Kubernetes enables, except those with protobuf
 * messages.
 */
import { getConformanceSuite, type IncrementalTest, type IncrementalTestSuite } from '@bufbuild/cel-spec/testdata/tests.js'
import t from 'tap'
import { equal } from '../../../../src/kubernetes/api/cel/compare.js'
import { functions, noStructs } from '../../../../src/kubernetes/api/cel/environment.js'
import { CompileError, compile } from '../../../../src/kubernetes/api/cel/program.js'
import { dynType, type Type } from '../../../../src/kubernetes/api/cel/types.js'
import { ArrayList, CelError, EntryMap, TypeValue, Uint, type Value } from '../../../../src/kubernetes/api/cel/values.js'

const suites = [
  'basic',
  'comparisons',
  'conversions',
  'fields',
  'fp_math',
  'integer_math',
  'lists',
  'logic',
  'macros',
  'macros2',
  'optionals',
  'parse',
  'plumbing',
  'string',
  'string_ext',
  'timestamps',
  'type_deduction',
]

/** Substrings of the names of tests where Kubernetes behaves differently. */
const knownDifferences = [
  // The last value of a repeated map key wins.
  'map_value_repeat_key',
  // An optional field of a value that has no fields is absent rather than an error.
  'optionals/map_null_entry_no_such_key',
  'optionals/map_present_key_invalid_field',
  // Kubernetes uses an older number format, `1.5×10⁰³`.
  'string_ext/format',
  // Searching past the end finds nothing rather than failing.
  'indexof_out_of_range',
]
/** Kubernetes rejects lists and maps of mixed types, and backquoted identifiers. */
const expectedCompileErrors = /expected type '.*' but found|unsupported syntax: '`'/

type Source = IncrementalTest['original']
type SourceValue = NonNullable<Source['resultMatcher']['value']>

/** Converts a value from the test data. Returns undefined for protobuf messages. */
function readValue(source: unknown): Value | undefined {
  const { kind } = source as { readonly kind: { readonly case: string; readonly value: unknown } }
  switch (kind.case) {
    case 'nullValue':
      return null
    case 'uint64Value':
      return new Uint(kind.value as bigint)
    case 'typeValue':
      return new TypeValue(kind.value as string)
    case 'listValue': {
      const values = (kind.value as { readonly values: readonly unknown[] }).values.map(readValue)
      return values.includes(undefined) ? undefined : new ArrayList(values as Value[])
    }
    case 'mapValue': {
      const { entries } = kind.value as { readonly entries: readonly { readonly key: unknown; readonly value: unknown }[] }
      const pairs = entries.map(({ key, value }) => [readValue(key), readValue(value)] as const)
      return pairs.flat().includes(undefined) ? undefined : new EntryMap(pairs as [Value, Value][])
    }
    case 'objectValue':
    case 'enumValue':
      return undefined
    default:
      return kind.value as Value
  }
}

const messages = /TestAllTypes|google\.protobuf|proto[23]|Null(Value)?\{|test\.|GlobalEnum|NestedMessage/

function variablesOf(source: Source): ReadonlyMap<string, Type> {
  const known: Readonly<Record<string, Type>> = { x: dynType, y: dynType }
  const names = [...source.typeEnv.map(({ name }) => name), ...Object.keys(source.bindings)]
  return new Map(names.map((name) => [name, known[name] ?? dynType]))
}

function runTest({ original }: IncrementalTest): string | undefined {
  const { expr, resultMatcher, bindings, checkOnly } = original
  const program = compile(expr, { variables: variablesOf(original), functions, struct: noStructs })
  const wantsError = resultMatcher.case === 'evalError' || resultMatcher.case === 'anyEvalErrors'
  if (program instanceof CompileError) return wantsError || expectedCompileErrors.test(program.message) ? undefined : program.message
  if (checkOnly) return undefined
  const { value } = program.run((name) => {
    const bound = bindings[name]?.kind
    return bound?.case === 'value' ? readValue(bound.value) : undefined
  })
  if (wantsError) return value instanceof CelError ? undefined : 'an error was wanted'
  if (value instanceof CelError) return value.message
  const source: SourceValue | undefined = resultMatcher.case === 'typedResult' ? resultMatcher.value.result : resultMatcher.value
  const wanted = source === undefined || resultMatcher.case === undefined ? true : readValue(source)
  if (wanted === undefined) return undefined
  const isSame = equal(value, wanted) === true || (Number.isNaN(value as number) && Number.isNaN(wanted as number))
  return isSame ? undefined : `got ${String(value)}, wanted ${String(wanted)}`
}

function* testsIn(suite: IncrementalTestSuite, path = ''): Generator<readonly [string, IncrementalTest]> {
  for (const test of suite.tests) yield [`${path}${test.name}`, test]
  for (const inner of suite.suites) yield* testsIn(inner, `${path}${inner.name}/`)
}

for (const suite of getConformanceSuite().suites.filter(({ name }) => suites.includes(name))) {
  t.test(`CEL conformance: ${suite.name}`, (t) => {
    let tried = 0
    for (const [name, test] of testsIn(suite)) {
      const { expr, container, disableMacros, disableCheck } = test.original
      const isOther = knownDifferences.some((part) => `${suite.name}/${name}`.includes(part))
      const isBound = Object.values(test.original.bindings).every(
        ({ kind }) => kind.case === 'value' && readValue(kind.value) !== undefined,
      )
      if (messages.test(expr) || !isBound || container || disableMacros || disableCheck || isOther) continue
      tried++
      const failure = runTest(test)
      if (failure !== undefined) t.fail(`${name}: ${expr}`, { wrong: failure })
    }
    t.ok(tried > 0, `${tried} tests`)
    t.end()
  })
}
