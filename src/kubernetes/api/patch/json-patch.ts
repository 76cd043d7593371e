/**
 * JSON Patch (RFC 6902) as kube-apiserver applies it, with github.com/evanphx/json-patch v4. That library is more lenient than the RFC: it
 * allows negative indexes, and replace and test on absent fields. Clients rely on this, so it is kept. As upstream, a patch that fails to
 * apply gets a 422 that does not include the reason.
 */

import { cloneJson, getOwn, isRecord, put } from '../../../base/records.js'
import { exactJson } from '../codec/exact-json.js'
import { jsonDepthMax } from '../codec/json-text.js'
import { ApiError, badRequest, tooLarge } from '../meta/status.js'
import { byteLength } from '../validation/names.js'
import { jsonKindOf } from './go-format.js'

/** The maximum number of operations in one patch. */
export const jsonPatchOperationsMax = 10_000
/** Each copy can double the document, so their total size has the limit of a request body (JSONPatchMaxCopyBytes). */
const copiedBytesMax = 3 * 1024 * 1024
/** An insertion or removal shifts the rest of its list. This many shifts take up to a second. */
const shiftedItemsMax = 50_000_000

/** Returns the 422 for a patch that cannot be applied. */
export function patchRejected(): ApiError {
  return new ApiError(422, 'Invalid', 'the server rejected our request due to an error in our request', {})
}

/** An operation cannot be applied. applyJsonPatch() converts it to patchRejected(). */
class Rejected extends Error {}

/** The `cause` of the 422 when a `test` operation fails. */
export class TestFailed extends Error {}

type Json = unknown
type Container = Json[] | Record<string, Json>

/** A document that is being patched. */
interface Draft {
  root: Json
  copiedBytes: number
  shiftedItems: number
}

/**
 * Returns the patched document without modifying the arguments. Throws ApiError: 400 if the patch is not a list of operations or nests too deeply, 413 if it
 * is too much work, and 422 if an operation fails, with the reason in `cause`.
 */
export function applyJsonPatch(document: Json, patch: Json): Json {
  const operations = decodeOperations(patch)
  const draft: Draft = { root: cloneJson(document), copiedBytes: 0, shiftedItems: 0 }
  for (const operation of operations) {
    try {
      apply(draft, operation)
    } catch (error) {
      if (!(error instanceof Rejected)) throw error
      const reason = error.message || reasonOf(operation)
      throw Object.assign(patchRejected(), { cause: operation['op'] === 'test' ? new TestFailed(reason) : new Error(reason) })
    }
  }
  checkDepth(draft.root)
  return draft.root
}

/** Each operation can add a value below the previous one, and so nest more deeply than a request body may. */
function checkDepth(value: Json, depth = 1): void {
  if (typeof value !== 'object' || value === null) return
  if (depth > jsonDepthMax) throw badRequest(`the patched object is nested more than ${jsonDepthMax} levels deep`)
  for (const inner of Object.values(value)) checkDepth(inner, depth + 1)
}

/** Returns the library's error message for a failed operation. */
function reasonOf({ op, path, from }: Record<string, Json>): string {
  switch (op) {
    case 'add':
    case 'remove':
      return `${op} operation does not apply: doc is missing path: "${path}": missing value`
    case 'replace':
      return `replace operation does not apply: doc is missing path: ${path}: missing value`
    case 'move':
    case 'copy':
      return `${op} operation does not apply: doc is missing from path: ${from}: missing value`
    case 'test':
      return `testing value ${path} failed: test failed`
    default:
      return `Unexpected kind: ${op}`
  }
}

function decodeOperations(patch: Json): Record<string, Json>[] {
  const decodeError = (value: Json, type: string): ApiError =>
    badRequest(`error decoding patch: json: cannot unmarshal ${jsonKindOf(value)} into Go value of type ${type}`)
  if (!Array.isArray(patch)) throw decodeError(patch, '[]handlers.jsonPatchOp')
  for (const operation of patch) if (!isRecord(operation)) throw decodeError(operation, 'handlers.jsonPatchOp')
  if (patch.length > jsonPatchOperationsMax) {
    const why = `The allowed maximum operations in a JSON patch is ${jsonPatchOperationsMax}, got ${patch.length}`
    throw tooLarge(why)
  }
  return patch as Record<string, Json>[]
}

function apply(draft: Draft, operation: Record<string, Json>): void {
  const path = (): string => text(operation['path'])
  switch (operation['op']) {
    case 'add':
      return add(draft, path(), valueIn(operation))
    case 'remove':
      return remove(draft, path())
    case 'replace':
      return replace(draft, path(), valueIn(operation))
    case 'move': {
      const value = get(draft.root, text(operation['from']))
      remove(draft, text(operation['from']))
      return add(draft, path(), value ?? null)
    }
    case 'copy':
      return copy(draft, text(operation['from']), path())
    case 'test':
      return test(draft.root, path(), valueIn(operation))
    default:
      throw new Rejected()
  }
}

const valueIn = (operation: Record<string, Json>): Json => cloneJson(operation['value'] ?? null)

function text(value: Json): string {
  if (typeof value !== 'string') throw new Rejected()
  return value
}

/** Returns the container that holds the path's last segment, and that segment. */
function locate(root: Json, path: string): { container: Container; key: string } {
  const parts = path.split('/')
  if (parts.length < 2) throw new Rejected()
  let at: Json = root
  for (const part of parts.slice(1, -1)) at = child(at, unescapePart(part))
  if (!Array.isArray(at) && !isRecord(at)) throw new Rejected()
  return { container: at, key: unescapePart(parts[parts.length - 1] ?? '') }
}

const unescapePart = (part: string): string => part.replace(/~[01]/g, (found) => (found === '~1' ? '/' : '~'))

function child(container: Json, key: string): Json {
  if (Array.isArray(container)) return container[index(key, container.length, container.length - 1)]
  return isRecord(container) && Object.hasOwn(container, key) ? container[key] : undefined
}

/** Parses a list index. A negative index counts from the end. */
function index(key: string, length: number, last: number): number {
  if (!/^[+-]?\d+$/.test(key)) throw new Rejected()
  const number = Number(key)
  const at = number < 0 ? number + length : number
  if (at < 0 || at > last) throw new Rejected()
  return at
}

function get(root: Json, path: string): Json {
  const { container, key } = locate(root, path)
  return child(container, key)
}

function add(draft: Draft, path: string, value: Json): void {
  const { container, key } = locate(draft.root, path)
  if (!Array.isArray(container)) put(container, key, value)
  else if (key === '-') container.push(value)
  else splice(draft, container, index(key, container.length + 1, container.length), [value])
}

/** Inserts the one item of `inserted`, or removes an item if it is empty. */
function splice(draft: Draft, list: Json[], at: number, inserted: [Json] | []): void {
  draft.shiftedItems += list.length - at
  if (draft.shiftedItems > shiftedItemsMax)
    throw tooLarge(`the JSON patch shifts more than ${shiftedItemsMax} list items; replace the whole list instead`)
  list.splice(at, 1 - inserted.length, ...inserted)
}

function copy(draft: Draft, from: string, path: string): void {
  const value = get(draft.root, from) ?? null
  checkDepth(value)
  draft.copiedBytes += byteLength(exactJson(value))
  if (draft.copiedBytes > copiedBytesMax)
    throw new Rejected(
      `Unable to complete the copy, the accumulated size increase of copy is ${draft.copiedBytes}, exceeding the limit ${copiedBytesMax}`,
    )
  add(draft, path, cloneJson(value))
}

function remove(draft: Draft, path: string): void {
  const { container, key } = locate(draft.root, path)
  if (Array.isArray(container)) splice(draft, container, index(key, container.length, container.length - 1), [])
  else if (Object.hasOwn(container, key)) delete container[key]
  else throw new Rejected(`error in remove for path: '${path}': Unable to remove nonexistent key: ${key}: missing value`)
}

function replace(draft: Draft, path: string, value: Json): void {
  if (path === '') {
    if (!Array.isArray(value) && !isRecord(value)) throw new Rejected()
    draft.root = value
    return
  }
  const { container, key } = locate(draft.root, path)
  if (Array.isArray(container)) container[index(key, container.length, container.length - 1)] = value
  else put(container, key, value)
}

function test(root: Json, path: string, expected: Json): void {
  const found = path === '' ? root : get(root, path)
  if (!equalJson(found ?? null, expected)) throw new Rejected()
}

/** Reports whether two JSON values are deeply equal, ignoring key order. */
export function equalJson(a: Json, b: Json): boolean {
  if (a === b) return true
  if (Array.isArray(a)) return Array.isArray(b) && a.length === b.length && a.every((item, i) => equalJson(item, b[i]))
  if (!isRecord(a) || !isRecord(b)) return false
  let size = 0
  for (const key in a) {
    if (getOwn(a, key) === undefined) continue
    if (!Object.hasOwn(b, key) || !equalJson(a[key], b[key])) return false
    size++
  }
  for (const key in b) if (getOwn(b, key) !== undefined) size--
  return size === 0
}
