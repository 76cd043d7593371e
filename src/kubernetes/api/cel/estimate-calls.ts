/** Estimates the cost and result size of function calls (cel-go's checker/cost.go and ext/, and apiserver's library/cost.go). */

import { exactly, plus, type Range, scaled, times, uint64Max, unknownRange } from './range.js'
import { authorizationCost, listBase, structBase, traversalCostFactor } from './run-costs.js'
import { dynType, isSameType, type Type } from './types.js'
import type { Value } from './values.js'

/** What is statically known about an argument. */
export interface Node {
  readonly path: readonly string[]
  readonly type: Type
  readonly literal: Value | undefined
  readonly size: Range | undefined
}
export interface Estimate {
  readonly cost: Range
  readonly size?: Range | undefined
}

type Size = (node: Node) => Range
interface CallInfo {
  readonly target: Node | undefined
  readonly args: readonly Node[]
  readonly size: Size
  readonly overload: string
}
type CallEstimator = (call: CallInfo) => Estimate | undefined

const one = exactly(1)
const nominal: CallEstimator = () => ({ cost: one })
const regexCostFactor = 0.25
const patternCost = (text: Range, pattern: Range): Range =>
  times(scaled(plus(text, one), traversalCostFactor), scaled(pattern, regexCostFactor))

const ofTarget =
  (estimate: (size: Range, call: CallInfo & { readonly target: Node }) => Estimate): CallEstimator =>
  (call) =>
    call.target && estimate(call.size(call.target), { ...call, target: call.target })
const ofFirst =
  (estimate: (size: Range, call: CallInfo) => Estimate): CallEstimator =>
  (call) =>
    call.args[0] && estimate(call.size(call.args[0]), call)
const traversal =
  (factor = traversalCostFactor) =>
  (size: Range): Estimate => ({ cost: scaled(size, factor) })
const traversalWithSize = (size: Range): Estimate => ({ cost: scaled(size, traversalCostFactor), size })

/** Returns a node for the elements of a list. Their size is looked up by path. */
const elementOf = ({ path, type }: Node): Node | undefined => {
  const [element] = type.parameters
  return element && { path: path.length > 0 ? [...path, '@items'] : [], type: element, literal: undefined, size: undefined }
}

const everyElement = ofTarget((size, { target, size: sizeOf }) => {
  const element = elementOf(target)
  if (!element) return { cost: scaled(size, traversalCostFactor) }
  const isText = element.type.kind === 'string' || element.type.kind === 'bytes'
  return { cost: times(size, isText ? plus(one, scaled(sizeOf(element), traversalCostFactor)) : one) }
})

const selector = ofFirst((size) => ({
  cost: plus(exactly(listBase), scaled(size, traversalCostFactor), scaled(scaled(size, 0.5), listBase + structBase)),
}))

const replace = ofTarget((size, { args: [old, by], size: sizeOf }) => {
  if (!old || !by) return { cost: scaled(size, 2 * traversalCostFactor) }
  const from = sizeOf(old)
  const to = sizeOf(by)
  const count = { min: 0, max: 0 }
  const kept = { min: 0, max: 0 }
  if (from.min === 0) [count.max, kept.max] = [Math.min(size.max + 1, uint64Max), size.max]
  else if (to.max <= from.min) kept.max = size.max
  else count.max = Math.ceil(size.max / from.min)
  if (from.max === 0) [count.min, kept.min] = [Math.min(size.min + 1, uint64Max), size.min]
  else if (from.max <= to.min) kept.min = size.min
  else count.min = Math.ceil(size.min / from.max)
  return { cost: scaled(size, 2 * traversalCostFactor), size: plus(times(count, to), kept) }
})

const join = ofTarget((count, { target, args: [separator], size: sizeOf }) => {
  const element = elementOf(target)
  const texts = element ? times(count, sizeOf(element)) : exactly(0)
  const between = { min: Math.max(0, count.min - 1), max: Math.max(0, count.max - 1) }
  const size = separator ? plus(texts, times(sizeOf(separator), between)) : texts
  return { cost: scaled(size, traversalCostFactor), size }
})

const split = ofTarget((size, { args: [, times_] }) => ({
  cost: scaled(size, 2 * traversalCostFactor),
  size: { min: 0, max: typeof times_?.literal === 'bigint' ? Number(BigInt.asUintN(64, times_.literal)) : size.max },
}))

const regexFind = ofTarget((size, { args: [pattern], size: sizeOf }) => ({
  cost: patternCost(size, pattern ? sizeOf(pattern) : unknownRange),
  size: { min: 0, max: size.max },
}))

const network =
  (isNetwork: boolean): CallEstimator =>
  ({ args: [other], size, overload }) => {
    const bytes = { min: 4, max: 16 }
    const compared = scaled(plus(bytes, bytes), traversalCostFactor)
    const masked = isNetwork ? [scaled(bytes, traversalCostFactor), one] : []
    return other && { cost: plus(compared, ...masked, ...(overload.endsWith('_string') ? [scaled(size(other), traversalCostFactor)] : [])) }
  }

const constantTypes = new Set(
  ['Quantity', 'Semver', ...['Authorizer', 'PathCheck', 'GroupCheck', 'ResourceCheck', 'Decision'].map((name) => `authorization.${name}`)]
    .map((name) => `kubernetes.${name}`)
    .concat('net.IP', 'net.CIDR'),
)
const sameType: CallEstimator = ({ args: [a, b] }) => {
  if (!a || !b || !isSameType(a.type, b.type)) return undefined
  if (constantTypes.has(a.type.name)) return { cost: one }
  if (a.type.name === 'kubernetes.NamedFormat') return { cost: scaled({ min: 1, max: 64 }, traversalCostFactor) }
  return a.type.name === 'kubernetes.URL' ? { cost: scaled({ min: 1, max: b.size?.max ?? 1 }, traversalCostFactor) } : undefined
}

const named = (names: string, rule: CallEstimator): readonly (readonly [string, CallEstimator])[] =>
  names.split(' ').map((name) => [name, rule])
const accessors =
  'serviceAccount path group resource subresource namespace name allowed reason error errored masked prefixLength family isUnspecified ' +
  'isLoopback isLinkLocalMulticast isLinkLocalUnicast isGlobalUnicast format.named sign asInteger isInteger asApproximateFloat isGreaterThan ' +
  'isLessThan compareTo add sub major minor patch getScheme getHostname getHost getPort getEscapedPath getQuery'
const byName: ReadonlyMap<string, CallEstimator> = new Map([
  ['check', () => ({ cost: exactly(authorizationCost) })] as const,
  ...named(accessors, nominal),
  ...named('fieldSelector labelSelector', selector),
  ...named('isSorted sum max min indexOf lastIndexOf', everyElement),
  ...named('url jsonpatch.escapeKey', ofFirst(traversalWithSize)),
  ...named('lowerAscii upperAscii substring trim', ofTarget(traversalWithSize)),
  ['replace', replace],
  ['split', split],
  ['join', join],
  ...named('find findAll', regexFind),
  ...named('cidr isIP isCIDR quantity isQuantity semver isSemver', ofFirst(traversal())),
  ['ip', (call) => (call.overload === 'cidr_ip' ? { cost: one } : ofFirst(traversal())(call))],
  ['ip.isCanonical', ofFirst(traversal(2 * traversalCostFactor))],
  ['containsIP', network(false)],
  ['containsCIDR', network(true)],
  ['validate', ofFirst((size) => ({ cost: scaled(scaled(size, traversalCostFactor), 128 * regexCostFactor) }))],
  ['_==_', sameType],
])

const makesList = (factor: number, size: Range): Estimate => ({ cost: plus(scaled(size, factor), one, exactly(listBase)), size })
const integer = (node: Node | undefined, other: number): number =>
  typeof node?.literal === 'bigint' ? Math.max(0, Number(node.literal)) : other
/** Upstream subtracts unsigned integers, so a negative difference wraps around. */
const between = (from: number, to: number): number => (to < from ? uint64Max : to - from)
const quadratic = (size: Range, type: Type | undefined): Estimate =>
  makesList(type?.kind === 'string' || type?.kind === 'bytes' ? 2 + traversalCostFactor : 2, times(size, size))

const pairs =
  (factor: number): CallEstimator =>
  ({ args: [a, b], size }) =>
    a && b && { cost: plus(scaled(times(size(a), size(b)), factor), one) }

const byOverload: ReadonlyMap<string, CallEstimator> = new Map([
  [
    'list_slice',
    ofTarget((size, { args: [from, to] }) => makesList(1, exactly(between(integer(from, 0), integer(to, size.max))))),
  ] as const,
  ['lists_range', ({ args: [count] }) => makesList(1, exactly(integer(count, uint64Max)))],
  ['list_reverse', ofTarget((size) => makesList(1, size))],
  ['list_flatten', ofTarget((size) => makesList(1, size))],
  ['list_flatten_int', ofTarget((size, { args: [depth] }) => makesList(integer(depth, uint64Max), size))],
  ['list_distinct', ofTarget((size) => makesList(2, times(size, size)))],
  ['list_sets_contains_list', pairs(1)],
  ['list_sets_intersects_list', pairs(1)],
  ['list_sets_equivalent_list', pairs(2)],
])

/** Estimates a call to a Kubernetes library function or a cel-go extension. */
export function libraryEstimate(
  name: string,
  overload: string,
  target: Node | undefined,
  args: readonly Node[],
  size: Size,
): Estimate | undefined {
  const call = { target, args, size, overload }
  if (target && overload.endsWith('_sort')) return quadratic(size(target), target.type.parameters[0])
  if (args[0] && overload.endsWith('_sortByAssociatedKeys')) return quadratic(size(args[0]), args[0].type.parameters[0] ?? dynType)
  return (byOverload.get(overload) ?? byName.get(name))?.(call)
}

/** Estimates a call to a standard function. Overloads that are not listed here cost 1. */
export function standardEstimate(overload: string, target: Node | undefined, args: readonly Node[], size: Size): Estimate {
  const [a, b] = args
  const first = a ? size(a) : unknownRange
  if (target && overload === 'string_format') return { cost: scaled(size(target), traversalCostFactor) }
  if (target && overload === 'matches_string') return { cost: patternCost(size(target), first) }
  if (target && overload === 'contains_string')
    return { cost: times(scaled(size(target), traversalCostFactor), scaled(first, traversalCostFactor)) }
  switch (overload) {
    case 'string_to_bytes':
      return { cost: scaled(first, traversalCostFactor), size: { min: first.min, max: first.max * 4 } }
    case 'bytes_to_string':
      return { cost: scaled(first, traversalCostFactor), size: { min: Math.floor(first.min / 4), max: first.max } }
    case 'strings_quote':
      return { cost: scaled(first, traversalCostFactor), size: { min: first.min + 2, max: first.max * 2 + 2 } }
    case 'starts_with_string':
    case 'ends_with_string':
      return { cost: scaled(first, traversalCostFactor) }
  }
  if (!b) return { cost: one }
  const second = size(b)
  if (overload === 'in_list') return { cost: second }
  const sum = plus(first, second)
  if (overload === 'add_list') return { cost: one, size: sum }
  if (overload === 'add_string' || overload === 'add_bytes') return { cost: scaled(sum, traversalCostFactor), size: sum }
  if (!/^(?:(?:less|greater)(?:_equals)?_(?:string|bytes)|equals|not_equals)$/.test(overload)) return { cost: one }
  const max = Math.min(first.max, second.max)
  return { cost: scaled({ min: max > 0 ? 1 : 0, max }, traversalCostFactor) }
}
