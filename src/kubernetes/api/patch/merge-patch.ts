/** JSON Merge Patch (RFC 7396): objects merge, null removes, everything else replaces. */
import { getOwn, isRecord, put } from '../../../base/records.js'
import { badRequest } from '../meta/status.js'
import { jsonKindOf } from './go-format.js'

type Fields = Record<string, unknown>

/**
 * Returns the patched document. The arguments are not modified, and the result shares structure with both. Throws a 400 ApiError if the
 * patch is not an object.
 */
export function applyMergePatch(document: unknown, patch: unknown): unknown {
  if (patch === null) throw badRequest('Invalid JSON Patch')
  if (!isRecord(patch))
    throw badRequest(`error decoding patch: json: cannot unmarshal ${jsonKindOf(patch)} into Go value of type map[string]interface {}`)
  return mergePatch(document, patch)
}

/**
 * RFC 7396's MergePatch() on any JSON value. As upstream, and unlike the RFC, it also drops nulls from objects inside a list that replaces
 * a non-object.
 */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (Array.isArray(patch)) return isRecord(target) ? patch : patch.map(withoutNulls)
  if (!isRecord(patch)) return patch
  const merged: Fields = isRecord(target) ? { ...target } : {}
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete merged[name]
    else put(merged, name, mergePatch(getOwn(merged, name), value))
  }
  return merged
}

function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls)
  return isRecord(value) ? mergePatch(undefined, value) : value
}
