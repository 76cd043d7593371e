/**
 * Strategic merge patch, a merge patch guided by the schema. Lists with the patch strategy `merge` are merged by their merge key, or as
 * sets of scalars. The directives are `$patch: replace | delete`, `$retainKeys`, `$deleteFromPrimitiveList/<field>` and
 * `$setElementOrder/<field>`, which kubectl uses to keep list order. Behaviour, ordering and messages follow
 * k8s.io/apimachinery/pkg/util/strategicpatch/patch.go.
 */
import { cloneJson, getOwn, isRecord, put } from '../../../base/records.js'
import { ApiError, badRequest, tooLarge } from '../meta/status.js'
import type { FieldSchema, ObjectSchema, TypeSchema } from '../schema/types.js'
import { formatValue } from './go-format.js'
import { patchRejected } from './json-patch.js'
import { type Fields, indexByKey, noMergeKey, orderElements, partition, StrategicError, wrongType } from './strategic-order.js'

const directive = '$patch'
const retainKeys = '$retainKeys'
const deleteList = '$deleteFromPrimitiveList'
const setOrder = '$setElementOrder'

/** The schema of the value that is being merged: an object with fields, or a map or free-form value. */
type PatchSchema = ObjectSchema | TypeSchema

/** A patch that repeats a merge key merges into the same item again and again. Without repeats, no patch comes near this limit. */
const mergedValuesMax = 3_000_000

/** Counts the list items and map keys of the document that one patch has gone through. */
class Work {
  #values = 0

  add(values: number): void {
    this.#values += values
    if (this.#values > mergedValuesMax) throw tooLarge('the patch repeats its merge keys too often')
  }
}

/** How to merge one list. */
interface ListMerge {
  readonly items: PatchSchema
  readonly field: FieldSchema | undefined
  readonly work: Work
}

/**
 * Returns the patched document without modifying the arguments. It shares the unchanged parts with `document`. Throws ApiError: 400 for a
 * malformed directive, 413 for too much work, 422 for lists of lists, and 500 with upstream's message for other errors.
 */
export function applyStrategicMerge(document: unknown, patch: unknown, schema: ObjectSchema): unknown {
  if (!isRecord(patch))
    throw badRequest(
      `json: cannot unmarshal ${Array.isArray(patch) ? 'array' : typeof patch} into Go value of type map[string]interface {}`,
    )
  try {
    return mergeMap(isRecord(document) ? document : {}, cloneJson(patch), schema, new Work())
  } catch (error) {
    if (!(error instanceof StrategicError)) throw error
    if (error.kind === 'format') throw badRequest(error.message)
    if (error.kind === 'unprocessable') throw patchRejected()
    throw new ApiError(500, '', error.message)
  }
}

/** Returns a copy of `document` with `patch` merged in. May modify `patch`. */
function mergeMap(document: Fields, patch: Fields, patchSchema: PatchSchema, work: Work): Fields {
  if (Object.hasOwn(patch, directive)) return replaceOrDelete(patch)
  const original = { ...document }
  work.add(Object.keys(original).length)
  applyRetainKeys(original, patch)
  for (const key of Object.keys(patch)) if (key.startsWith(setOrder)) applyElementOrder(original, patch, key, { patchSchema, work })
  for (const [name, value] of Object.entries(patch)) {
    const deletion = name.startsWith(deleteList)
    const key = deletion ? afterSlash(name, deleteList, 'invalid patch format of primitive list') : name
    if (value === null) {
      delete original[key]
      continue
    }
    const current = getOwn(original, key)
    if (current === undefined || kindOf(current) !== kindOf(value)) {
      if (!deletion) setFromPatch(original, key, value)
    } else if (Array.isArray(current) && Array.isArray(value)) {
      const list = { ...listAt(patchSchema, key), work }
      put(original, key, deletion || strategyOf(list.field) === 'merge' ? mergeList(current, value, list, deletion) : value)
    } else if (isRecord(current) && isRecord(value)) {
      const { field, type } = mapAt(patchSchema, key)
      put(original, key, strategyOf(field) === 'replace' ? value : mergeMap(current, value, type, work))
    } else setFromPatch(original, key, value)
  }
  return original
}

const kindOf = (value: unknown): string => (Array.isArray(value) ? 'list' : value === null ? 'null' : typeof value)

function replaceOrDelete(patch: Fields): Fields {
  const action = patch[directive]
  if (action === 'delete') return {}
  if (action !== 'replace') throw new StrategicError(`unknown patch type: ${formatValue(action)} in map: ${formatValue(patch)}`)
  const { [directive]: _, ...rest } = patch
  return rest
}

/** Sets a field that the document lacks, or has with a different type, to the patch's value without its nulls and directives. */
function setFromPatch(original: Fields, key: string, value: unknown): void {
  const kept = withoutDirectives(withoutNulls(value))
  if (kept === undefined) delete original[key]
  else put(original, key, kept)
}

function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls)
  if (!isRecord(value)) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, each]) => each !== null)
      .map(([name, each]) => [name, withoutNulls(each)]),
  )
}

/** Removes all maps that contain a `$patch` directive. Returns undefined if the value itself is one. */
function withoutDirectives(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDirectives).filter((item) => item !== undefined)
  if (!isRecord(value)) return value
  if (Object.hasOwn(value, directive)) return undefined
  const kept = Object.entries(value).map(([name, each]) => [name, withoutDirectives(each)] as const)
  return Object.fromEntries(kept.filter(([, each]) => each !== undefined))
}

/** Deletes the fields that $retainKeys does not list. The patch may set only listed fields. */
function applyRetainKeys(original: Fields, patch: Fields): void {
  if (!Object.hasOwn(patch, retainKeys)) return
  const list = patch[retainKeys]
  delete patch[retainKeys]
  if (!Array.isArray(list)) throw new StrategicError('invalid patch format of retainKeys', 'format')
  const kept = new Set<unknown>(list)
  for (const [name, value] of Object.entries(patch)) {
    if (value === null || name.startsWith(deleteList) || name.startsWith(setOrder)) continue
    if (!kept.has(name)) throw new StrategicError('invalid patch format of retainKeys', 'format')
  }
  for (const name of Object.keys(original)) if (!kept.has(name)) delete original[name]
}

function afterSlash(name: string, prefix: string, message: string): string {
  const slash = name.indexOf('/')
  if (name.slice(0, slash) !== prefix) throw new StrategicError(message, 'format')
  return name.slice(slash + 1)
}

const badOrder = 'invalid patch format of setElementOrder list'

/** Merges the list that a $setElementOrder directive names, and sorts it as the directive says. */
function applyElementOrder(
  original: Fields,
  patch: Fields,
  directiveKey: string,
  { patchSchema, work }: { readonly patchSchema: PatchSchema; readonly work: Work },
): void {
  const order = patch[directiveKey]
  delete patch[directiveKey]
  if (!Array.isArray(order)) throw wrongType([], order)
  const key = afterSlash(directiveKey, setOrder, badOrder)
  const current = getOwn(original, key)
  const changes = getOwn(patch, key)
  if (current !== undefined && !Array.isArray(current)) throw wrongType([], current)
  if (changes !== undefined && !Array.isArray(changes)) throw wrongType([], changes)
  const { field, items } = listAt(patchSchema, key)
  const mergeKey = field?.patchMergeKey
  checkOrder(changes ?? [], order, mergeKey)
  if (current === undefined && changes === undefined) return
  work.add(current?.length ?? 0)
  const merged = mergeOrTake(current, changes, { items, field, work })
  const [listed, others] = partition(merged, order, mergeKey)
  elementKind([current ?? [], changes ?? []])
  put(original, key, orderElements({ patch: listed, others, patchOrder: order, serverOrder: current ?? [], mergeKey }))
  delete patch[key]
}

function mergeOrTake(current: unknown[] | undefined, changes: unknown[] | undefined, list: ListMerge): unknown[] {
  if (changes === undefined) return current ?? []
  if (current === undefined) return withoutDirectives(changes) as unknown[]
  return strategyOf(list.field) === 'merge' ? mergeList(current, changes, list, false) : changes
}

/** Checks that the patch's items are in the same relative order as in $setElementOrder. */
function checkOrder(changes: readonly unknown[], order: readonly unknown[], mergeKey: string | undefined): void {
  if (order.length === 0 || changes.length === 0) return
  const kept = mergeKey === undefined ? changes : changes.filter((item) => !(asFields(item)[directive] === 'delete'))
  let at = 0
  let i = 0
  while (i < kept.length && at < order.length) {
    if (isRecord(kept[i]) && Object.hasOwn(asFields(kept[i]), directive)) i++
    else if (sameKey(kept[i], order[at++], mergeKey)) i++
  }
  if (i < kept.length && at >= order.length)
    throw new StrategicError(`The order in patch list:\n${formatValue(changes)}\n doesn't match ${setOrder} list:\n${formatValue(order)}\n`)
}

function sameKey(a: unknown, b: unknown, mergeKey: string | undefined): boolean {
  if (mergeKey === undefined) return a === b
  const left = asFields(a)
  const right = asFields(b)
  if (!Object.hasOwn(left, mergeKey)) throw noMergeKey(left, mergeKey)
  if (!Object.hasOwn(right, mergeKey)) throw noMergeKey(right, mergeKey)
  return left[mergeKey] === right[mergeKey]
}

function asFields(value: unknown): Fields {
  if (!isRecord(value)) throw wrongType({}, value)
  return value
}

function mergeList(current: unknown[], changes: unknown[], list: ListMerge, deletion: boolean): unknown[] {
  const mergeKey = list.field?.patchMergeKey
  list.work.add(current.length)
  if (current.length === 0 && changes.length === 0) return current
  let original = current
  let patch = changes
  let merged = [] as unknown[]
  if (elementKind([current, changes]) !== 'object') {
    if (deletion) return partition(current, changes, undefined)[1]
    merged = [...new Set([...current, ...changes])]
  } else {
    if (mergeKey === undefined) throw new StrategicError(`cannot merge lists without merge key for ${goKindOf(list.items)}`)
    ;({ original, patch } = applySpecialElements(current, changes, mergeKey))
    merged = mergeElements([...original], patch, mergeKey, list)
  }
  const [listed, others] = partition(merged, patch, mergeKey)
  return orderElements({ patch: listed, others, patchOrder: patch, serverOrder: original, mergeKey })
}

/** Returns the JSON type that all elements of the lists share. Throws if they differ. */
function elementKind(lists: readonly (readonly unknown[])[]): string {
  let kind: string | undefined
  for (const item of lists.flat()) {
    const found = kindOf(item)
    if (kind === undefined && found === 'list') throw new StrategicError('lists of lists are not supported', 'unprocessable')
    if (kind !== undefined && kind !== found) throw new StrategicError(`list element types are not identical: ${formatValue(lists)}`)
    kind = found
  }
  if (kind === undefined) throw new StrategicError('no elements in any of the given slices')
  return kind
}

/** Applies the `$patch` directives among a patch list's elements. With `replace`, only the patch's other elements remain. */
function applySpecialElements(
  current: unknown[],
  changes: readonly unknown[],
  mergeKey: string,
): { original: unknown[]; patch: unknown[] } {
  const deleted = new Set<unknown>()
  let replace = false
  const patch: unknown[] = []
  for (const item of changes) {
    const change = asFields(item)
    if (!Object.hasOwn(change, directive)) patch.push(item)
    else if (change[directive] === 'replace') replace = true
    else if (change[directive] === 'delete') {
      if (!Object.hasOwn(change, mergeKey)) throw noMergeKey(change, mergeKey)
      deleted.add(change[mergeKey])
    } else if (change[directive] === 'merge') throw new StrategicError('merging lists cannot yet be specified in the patch')
    else throw new StrategicError(`unknown patch type: ${formatValue(change[directive])} in map: ${formatValue(change)}`)
  }
  if (replace) return { original: patch, patch: [] }
  return { original: current.filter((item) => !deleted.has(asFields(item)[mergeKey])), patch }
}

function mergeElements(original: unknown[], patch: readonly unknown[], mergeKey: string, { items, work }: ListMerge): unknown[] {
  const indexes = indexByKey(original, mergeKey)
  for (const item of patch) {
    const change = asFields(item)
    if (!Object.hasOwn(change, mergeKey)) throw noMergeKey(change, mergeKey)
    const at = indexes.get(change[mergeKey])
    if (at === undefined) indexes.set(change[mergeKey], original.push(change) - 1)
    else original[at] = mergeMap(asFields(original[at]), change, items, work)
  }
  return original
}

/** Returns the schema of a field. Maps and free-form values accept any name. */
function fieldAt(patchSchema: PatchSchema, key: string): { field: FieldSchema | undefined; type: TypeSchema } {
  if (!('type' in patchSchema)) {
    const found = patchSchema.fields.get(key)
    if (found) return { field: found, type: found.type }
    if (patchSchema.preserveUnknown) return { field: undefined, type: { type: 'any' } }
    throw new StrategicError(`unable to find api field in struct ${goNameOf(patchSchema)} for the json field ${JSON.stringify(key)}`)
  }
  if (patchSchema.type === 'any' && patchSchema.form === 'RawExtension')
    throw new StrategicError(`unable to find api field in struct RawExtension for the json field ${JSON.stringify(key)}`)
  if (patchSchema.type === 'object') return fieldAt(patchSchema.object, key)
  return { field: undefined, type: patchSchema.type === 'map' ? patchSchema.values : { type: 'any' } }
}

const goNameOf = (schema: ObjectSchema): string => schema.name.slice(schema.name.lastIndexOf('.') + 1)

function mapAt(patchSchema: PatchSchema, key: string): { field: FieldSchema | undefined; type: PatchSchema } {
  return fieldAt(patchSchema, key)
}

function listAt(patchSchema: PatchSchema, key: string): { field: FieldSchema | undefined; items: PatchSchema } {
  const { field, type } = fieldAt(patchSchema, key)
  return { field, items: type.type === 'list' ? type.items : { type: 'any' } }
}

const goKindOf = (patchSchema: PatchSchema): string =>
  !('type' in patchSchema) || patchSchema.type === 'object' ? 'struct' : patchSchema.type === 'map' ? 'map' : 'interface'

/** Returns the field's patch strategy other than retainKeys. */
const strategyOf = (field: FieldSchema | undefined): string | undefined =>
  field?.patchStrategy.find((strategy) => strategy !== 'retainKeys')
