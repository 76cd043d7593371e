/**
 * Compares two objects by their schema and returns the added, removed and modified paths, like structured-merge-diff's TypedValue.Compare.
 * Leaves are scalars, atomic lists and maps, and values that are empty on both sides. Associative lists are compared item by item, ignoring
 * order. This runs on every write, so equal subtrees are skipped early.
 */
import { getOwn } from '../../../base/records.js'
import type { TypeSchema } from '../schema/types.js'
import { type FieldFilter, type FieldSet, FieldSetBuilder, filterSet, union } from './field-set.js'
import { equalJson } from './json-patch.js'
import { elementOfItem } from './path-element.js'
import { asFields, asList, childType, type Fields, hasNoFields, impliedValue, namedField, shapeOf, writtenAsNull } from './typed-value.js'

/** The three sets are disjoint. */
export interface Comparison {
  readonly removed: FieldSet
  readonly modified: FieldSet
  readonly added: FieldSet
}

type ListType = Extract<TypeSchema, { type: 'list' }>

/**
 * Returns the changes from `before` to `after`. Fields without omitempty count as present in both. With `literally`, they count as present
 * only in `before`, so that fields pruned by an apply count as removed. Throws ItemError for a list item without its key.
 */
export function compareTyped(type: TypeSchema, before: unknown, after: unknown, literally = false): Comparison {
  const comparer = new Comparer(literally)
  comparer.compare(type, before, after)
  return { removed: comparer.removed.set, modified: comparer.modified.set, added: comparer.added.set }
}

export function filterComparison(comparison: Comparison, filter: FieldFilter | undefined): Comparison {
  if (filter === undefined) return comparison
  return {
    removed: filterSet(comparison.removed, filter),
    modified: filterSet(comparison.modified, filter),
    added: filterSet(comparison.added, filter),
  }
}

/** Returns the modified and added paths. */
export function changedPaths({ modified, added }: Comparison): FieldSet {
  return union(modified, added)
}

class Comparer {
  readonly removed = new FieldSetBuilder()
  readonly modified = new FieldSetBuilder()
  readonly added = new FieldSetBuilder()
  readonly #path: string[] = []
  readonly #literally: boolean
  constructor(literally: boolean) {
    this.#literally = literally
  }

  /** At least one of the two values is defined. */
  compare(type: TypeSchema, before: unknown, after: unknown): void {
    if (before === after) return
    const shape = shapeOf(type, after ?? before)
    if (before !== undefined && after !== undefined && before !== null && after !== null && type.type === 'any') {
      const former = shapeOf(type, before)
      if (former !== shape && this.#parts(former, type, before, after)) {
        this.#parts(shape, type, before, after)
        return
      }
    }
    if (!this.#parts(shape, type, before, after)) return
    if (before === undefined) this.added.insert(this.#path)
    else if (after === undefined) this.removed.insert(this.#path)
  }

  /** Compares the children and returns true, or compares the values as leaves and returns false. */
  #parts(shape: ReturnType<typeof shapeOf>, type: TypeSchema, before: unknown, after: unknown): boolean {
    if (shape === 'fields') {
      const left = asFields(before)
      const right = asFields(after)
      if (hasNoFields(left) && hasNoFields(right) && (this.#literally || writtenAsNull(type).length === 0)) return this.#leaf(before, after)
      this.#fields(type, left, right)
      return true
    }
    if (shape === 'items' && type.type === 'list') {
      const left = asList(before)
      const right = asList(after)
      if (!left?.length && !right?.length) return this.#leaf(before, after)
      this.#items(type, left ?? [], right ?? [])
      return true
    }
    return this.#leaf(before, after)
  }

  #leaf(before: unknown, after: unknown): false {
    if (before === undefined) this.added.insert(this.#path)
    else if (after === undefined) this.removed.insert(this.#path)
    else if (!equalJson(before, after)) this.modified.insert(this.#path)
    return false
  }

  #fields(type: TypeSchema, before: Fields | undefined, after: Fields | undefined): void {
    for (const name in after) {
      const right = getOwn(after, name)
      if (right === undefined) continue
      const left = before === undefined ? undefined : (getOwn(before, name) ?? impliedFrom(before, type, name))
      this.#step(`f:${name}`, childType(type, name), left, right)
    }
    // A struct comes and goes with the fields that Go writes as null.
    if ((before === undefined) !== (after === undefined) && !this.#literally)
      for (const name of writtenAsNull(type))
        if (getOwn(before ?? after, name) === undefined) this.#step(`f:${name}`, childType(type, name), before && null, after && null)
    for (const name in before) {
      const left = getOwn(before, name)
      if (left === undefined || getOwn(after, name) !== undefined) continue
      const right = after === undefined || this.#literally ? undefined : impliedValue(namedField(type, name))
      this.#step(`f:${name}`, childType(type, name), left, right)
    }
  }

  #step(element: string, type: TypeSchema, before: unknown, after: unknown): void {
    if (before === after) return
    this.#path.push(element)
    this.compare(type, before, after)
    this.#path.pop()
  }

  #items(type: ListType, before: readonly unknown[], after: readonly unknown[]): void {
    if (before.length === after.length && before.every((item, i) => equalJson(item, after[i]))) return
    const left = groupItems(type, before)
    const right = groupItems(type, after)
    for (const [element, items] of left) this.#item(element, type, items, right.get(element) ?? [])
    for (const [element, items] of right) if (!left.has(element)) this.#item(element, type, [], items)
  }

  /** Items with duplicate keys are treated as one leaf. */
  #item(element: string, type: ListType, before: readonly unknown[], after: readonly unknown[]): void {
    if (before.length <= 1 && after.length <= 1) return this.#step(element, type.items, before[0], after[0])
    const path = [...this.#path, element]
    if (before.length > 1 && after.length > 1) {
      if (!equalJson(before, after)) this.modified.insert(path)
    } else if (before.length > 1) {
      if (after.length === 1) this.#step(element, type.items, undefined, after[0])
      this.removed.insert(path)
    } else {
      if (before.length === 1) this.#step(element, type.items, before[0], undefined)
      this.added.insert(path)
    }
  }
}

/** Returns the value that Go's encoding would have for a field that is absent or null in `before`. */
function impliedFrom(before: Fields, type: TypeSchema, name: string): unknown {
  return getOwn(before, name) === null ? null : impliedValue(namedField(type, name))
}

/** Groups items by path element. Throws ItemError for an item without a valid one. */
function groupItems(type: ListType, items: readonly unknown[]): Map<string, unknown[]> {
  const groups = new Map<string, unknown[]>()
  for (const item of items) {
    const element = elementOfItem(type, item)
    const group = groups.get(element)
    if (group === undefined) groups.set(element, [item])
    else group.push(item)
  }
  return groups
}
