/**
 * The runtime cost of function calls. One cost unit is the work of one field access (cel-go's interpreter/runtimecost.go and ext/,
 * apiserver's pkg/cel/library/cost.go).
 */
import { Format } from './functions/named-formats.js'
import { List, Mapping, Opaque, sizeOf, type Value } from './values.js'

/** The cost per character or byte of one pass over a string. */
export const traversalCostFactor = 0.1
const regexCostFactor = 0.25
export const listBase = 10
export const mapBase = 30
export const structBase = 40
export const authorizationCost = 350_000

type Cost = (args: readonly Value[], result: Value) => number

const size = (args: readonly Value[], i = 0): number => sizeOf(args[i] as Value)
const scaledCost = (count: number, factor = traversalCostFactor): number => Math.ceil(count * factor)
const one: Cost = () => 1
const oneTraversal: Cost = (args) => scaledCost(size(args))
const twoTraversals: Cost = (args) => scaledCost(size(args), 2 * traversalCostFactor)
const pattern = (text: number, regex: number): number => scaledCost(1 + text) * scaledCost(regex, regexCostFactor)

/** Returns the cost of traversing a value recursively. */
function traversalCost(value: Value): number {
  if (typeof value === 'string') return Math.trunc(new TextEncoder().encode(value).length * traversalCostFactor)
  if (value instanceof Uint8Array) return Math.trunc(value.length * traversalCostFactor)
  let cost = 0
  if (value instanceof List) {
    for (const element of value) cost += traversalCost(element)
    return cost
  }
  if (!(value instanceof Mapping)) return 1
  for (const key of value.keys()) cost += traversalCost(key) + traversalCost(value.find(key) as Value)
  return cost
}

const selector: Cost = (args) => listBase + scaledCost(size(args, 1)) + scaledCost(scaledCost(size(args, 1), 0.5), listBase + structBase)
const named = (names: string, cost: Cost): readonly (readonly [string, Cost])[] => names.split(' ').map((name) => [name, cost])
const network =
  (isNetwork: boolean): Cost =>
  (args) =>
    scaledCost(2 * size(args)) +
    (isNetwork ? scaledCost(size(args)) + 1 : 0) +
    (typeof args[1] === 'string' ? scaledCost(size(args, 1)) : 0)

/** Costs that depend on the function name, whatever the overload. */
const byName: ReadonlyMap<string, Cost> = new Map([
  ['check', () => authorizationCost] as const,
  ...named('serviceAccount path group resource subresource namespace name allowed reason error errored', one),
  ...named('fieldSelector labelSelector', selector),
  ...named('isSorted sum max min indexOf lastIndexOf', ([first]) => traversalCost(first as Value)),
  ...named(
    'url lowerAscii upperAscii substring trim jsonpatch.escapeKey cidr isIP isCIDR quantity isQuantity semver isSemver',
    oneTraversal,
  ),
  ...named('replace split ip.isCanonical', twoTraversals),
  ['join', (_args, result) => scaledCost(sizeOf(result), 2 * traversalCostFactor)],
  ...named('find findAll', (args) => pattern(size(args), size(args, 1))),
  ['ip', (args) => (typeof args[0] === 'string' ? oneTraversal(args, null) : 1)],
  ['containsIP', network(false)],
  ['containsCIDR', network(true)],
  ['validate', (args) => pattern(size(args, 1), args[0] instanceof Format ? args[0].regexLength : 0)],
])

const perList =
  (cost: Cost): Cost =>
  (args, result) =>
    Math.trunc(cost(args, result)) + 1 + listBase
/** The cost of comparing every element with every other. */
const quadraticCost = (list: Value): number => {
  const count = sizeOf(list)
  const element = list instanceof List && count > 0 ? list.at(0) : null
  return count * count * (typeof element === 'string' || element instanceof Uint8Array ? 2 + traversalCostFactor : 2)
}
const pairs =
  (factor: number): Cost =>
  (args) =>
    Math.trunc(size(args) * size(args, 1) * factor) + 1
const shorter: Cost = (args) => scaledCost(Math.min(size(args), size(args, 1)))
const texts = 'less greater less_equals greater_equals'.split(' ').flatMap((name) => [`${name}_string`, `${name}_bytes`])

/** Costs that depend on the overload. */
const byOverload: ReadonlyMap<string, Cost> = new Map([
  ...named(
    'list_slice list_reverse lists_range',
    perList((_args, result) => sizeOf(result)),
  ),
  ['list_flatten', perList((args) => size(args))] as const,
  ['list_flatten_int', perList((args) => size(args) * Number(args[1]))],
  ['list_distinct', perList((args) => quadraticCost(args[0] as Value))],
  ...named('list_sets_contains_list list_sets_intersects_list', pairs(1)),
  ['list_sets_equivalent_list', pairs(2)],
  ...named('starts_with_string ends_with_string string_to_bytes bytes_to_string strings_quote string_format', oneTraversal),
  ['in_list', (args) => size(args, 1)],
  ...named(['equals', 'not_equals', ...texts].join(' '), shorter),
  ...named('add_string add_bytes', (args) => scaledCost(size(args) + size(args, 1))),
  ['matches_string', (args) => pattern(size(args), size(args, 1))],
  ['contains_string', (args) => scaledCost(size(args)) * scaledCost(size(args, 1))],
])

/** Functions whose cost depends on their result, so they are charged after the call. */
export const costedByResult: ReadonlySet<string> = new Set(['join', 'slice', 'reverse', 'lists.range'])

/** Returns the cost of a call. `overload` is undefined if the checker could not narrow it to one. */
export function costOfCall(name: string, overload: string | undefined, args: readonly Value[], result: Value): number {
  if (overload !== undefined) {
    if (/^list_\w+_sort$/.test(overload)) return perList(() => quadraticCost(args[0] as Value))(args, result)
    if (/_sortByAssociatedKeys$/.test(overload)) return perList(() => quadraticCost(args[1] as Value))(args, result)
    const isList = overload.startsWith('list')
    const cost = isList && byOverload.get(overload)
    if (cost) return cost(args, result)
  }
  const own = byName.get(name)
  if (own) return own(args, result)
  if (name === '_==_' && args[0] instanceof Opaque) return 1
  return byOverload.get(overload ?? '')?.(args, result) ?? 1
}
