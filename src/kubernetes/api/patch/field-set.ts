/**
 * Sets of field paths, like structured-merge-diff's fieldpath.Set. A manager owns one.
 *
 * The representation is FieldsV1 itself, so sets are stored, compared and combined without conversion. A set is an object whose keys are
 * path elements (`f:spec`, `k:{"name":"a"}`, `v:1`, `i:0`) and whose values are child sets. A path is a member if its node is empty or has
 * the key '.'. Other nodes only lead to members.
 *
 * Sets are immutable and share structure. Key order has no meaning, and sortFieldSet() normalizes it for output.
 */

export interface FieldSet {
  readonly [element: string]: FieldSet
}

/** The empty set. As a node, it is a member without children. */
export const emptySet: FieldSet = Object.freeze({})

/** V8 collects all of an object's keys to produce the first, so each set with more elements than this is examined only once. */
const smallSetMax = 100
const largeSets = new WeakSet<FieldSet>()

/** Reports whether the set is empty or, for a node, whether it is a leaf member. */
export function isEmptySet(set: FieldSet): boolean {
  if (set === emptySet) return true
  if (largeSets.has(set)) return false
  const size = Object.keys(set).length
  if (size > smallSetMax) largeSets.add(set)
  return size === 0
}

/** Reports whether the path to this node is a member of the set. */
export function isMember(node: FieldSet | undefined): boolean {
  return node !== undefined && (node['.'] !== undefined || isEmptySet(node))
}

export function hasPath(set: FieldSet, path: readonly string[]): boolean {
  let node: FieldSet | undefined = set
  for (const element of path) node = node?.[element]
  return path.length > 0 && isMember(node)
}

/** Returns the child set of an element, or undefined if it has no children. */
export function below(set: FieldSet, element: string): FieldSet | undefined {
  const node = set[element]
  return node === undefined || isEmptySet(node) ? undefined : node
}

/** Builds a node from its membership and children. Returns undefined if it has neither. */
function nodeOf(member: boolean, children: FieldSet): FieldSet | undefined {
  if (isEmptySet(children)) return member ? emptySet : undefined
  return member ? { '.': emptySet, ...children } : children
}

/** Returns a node's children without its '.' key. */
function childrenOf(node: FieldSet): FieldSet {
  if (node['.'] === undefined) return node
  const children: Record<string, FieldSet> = {}
  for (const element in node) if (element !== '.') children[element] = node[element] as FieldSet
  return children
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (a === b || isEmptySet(b)) return a
  if (isEmptySet(a)) return b
  const out: Record<string, FieldSet> = { ...a }
  for (const element in b) {
    const left = a[element]
    const right = b[element] as FieldSet
    out[element] = left === undefined ? right : unionNode(left, right)
  }
  return out
}

function unionNode(a: FieldSet, b: FieldSet): FieldSet {
  if (a === b) return a
  if (isEmptySet(a)) return b['.'] !== undefined || isEmptySet(b) ? b : { '.': emptySet, ...b }
  if (isEmptySet(b)) return a['.'] !== undefined ? a : { '.': emptySet, ...a }
  return union(a, b)
}

/** Joins the halves first. Adding the sets one by one would copy the growing result each time. */
export function unionOfAll(sets: readonly FieldSet[]): FieldSet {
  if (sets.length <= 1) return sets[0] ?? emptySet
  const half = sets.length >> 1
  return union(unionOfAll(sets.slice(0, half)), unionOfAll(sets.slice(half)))
}

/** Its cost depends only on the size of `a`. */
export function intersection(a: FieldSet, b: FieldSet): FieldSet {
  const out: Record<string, FieldSet> = {}
  for (const element in a) {
    const left = a[element] as FieldSet
    const right = b[element]
    if (element === '.' || right === undefined) continue
    const node = nodeOf(isMember(left) && isMember(right), intersection(left, right))
    if (node !== undefined) out[element] = node
  }
  return out
}

/** Returns the paths of `a` that are not in `b`, or `a` itself if nothing is removed. */
export function difference(a: FieldSet, b: FieldSet): FieldSet {
  return subtract(a, b, false)
}

/** Like difference(), but also removes all descendants of the paths in `b`. */
export function recursiveDifference(a: FieldSet, b: FieldSet): FieldSet {
  return subtract(a, b, true)
}

function subtract(a: FieldSet, b: FieldSet, recursive: boolean): FieldSet {
  let out: Record<string, FieldSet> | undefined
  for (const element in b) {
    const left = a[element]
    const right = b[element] as FieldSet
    if (element === '.' || left === undefined) continue
    const node = recursive && isMember(right) ? undefined : subtractNode(left, right, recursive)
    if (node === left) continue
    out ??= { ...a }
    if (node === undefined) delete out[element]
    else out[element] = node
  }
  return out ?? a
}

function subtractNode(a: FieldSet, b: FieldSet, recursive: boolean): FieldSet | undefined {
  const member = isMember(a) && !isMember(b)
  const children = subtract(a, b, recursive)
  if (children === a && member === isMember(a)) return a
  return nodeOf(member, childrenOf(children))
}

export function sameSet(a: FieldSet, b: FieldSet): boolean {
  if (a === b) return true
  let size = 0
  for (const element in a) {
    const right = b[element]
    if (right === undefined || !sameSet(a[element] as FieldSet, right)) return false
    size++
  }
  for (const _ in b) size--
  return size === 0
}

/** Builds a set path by path. Read `set` after the last insert. */
export class FieldSetBuilder {
  readonly set: FieldSet = {}

  /** Adds a path. The empty path, which would be the whole object, is ignored. */
  insert(path: readonly string[]): void {
    if (path.length === 0) return
    let node = this.set as Record<string, Record<string, FieldSet>>
    const last = path.length - 1
    for (let i = 0; i < last; i++) {
      const element = path[i] as string
      let next = node[element]
      if (next === undefined) node[element] = next = {}
      else if (next === emptySet) node[element] = next = { '.': emptySet }
      node = next as Record<string, Record<string, FieldSet>>
    }
    const element = path[last] as string
    const leaf = node[element]
    if (leaf === undefined) node[element] = emptySet
    else if (leaf !== emptySet) leaf['.'] = emptySet
  }
}

/** A filter either excludes a set of paths with their descendants, or includes only paths that match a pattern. */
export type FieldFilter =
  | { readonly type: 'exclude'; readonly set: FieldSet }
  /** Each pattern is a list of field names from the root. '*' matches any element. */
  | { readonly type: 'include'; readonly patterns: readonly (readonly string[])[] }

export function filterSet(set: FieldSet, filter: FieldFilter | undefined): FieldSet {
  if (filter === undefined) return set
  if (filter.type === 'exclude') return isEmptySet(filter.set) ? set : recursiveDifference(set, filter.set)
  return include(set, filter.patterns)
}

function include(set: FieldSet, patterns: readonly (readonly string[])[]): FieldSet {
  if (patterns.some((pattern) => pattern.length === 0)) return set
  const out: Record<string, FieldSet> = {}
  for (const element in set) {
    if (element === '.') continue
    const rests = patterns.filter(([first]) => first === '*' || `f:${first}` === element).map((pattern) => pattern.slice(1))
    if (rests.length === 0) continue
    const node = set[element] as FieldSet
    const kept = nodeOf(isMember(node), childrenOf(include(node, rests)))
    if (kept !== undefined) out[element] = kept
  }
  return out
}

/** Yields all paths in the set's key order. At each level, members come before the paths below them. */
export function* pathsOf(set: FieldSet, prefix: readonly string[] = []): Generator<string[]> {
  for (const element in set) if (element !== '.' && isMember(set[element])) yield [...prefix, element]
  for (const element in set) {
    const node = set[element] as FieldSet
    if (element !== '.' && !isEmptySet(node)) yield* pathsOf(node, [...prefix, element])
  }
}
