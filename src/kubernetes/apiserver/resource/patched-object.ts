/**
 * Decodes the result of a patch as the target kind. A decoding error becomes a 422 on the field `patch` that quotes the result. Duplicate
 * fields in the patch itself count as strict decoding errors (apiserver's pkg/endpoints/handlers/patch.go).
 */

import { getOwn, isRecord } from '../../../base/records.js'
import { type BodyTarget, decodeLoosely, UndecodableBody } from '../../api/codec/body.js'
import { toWire } from '../../api/codec/encode.js'
import { exactJson } from '../../api/codec/exact-json.js'
import { type JsonText, ordered } from '../../api/codec/json-text.js'
import { duplicates } from '../../api/custom/read.js'
import { apiVersionOf, type KubeObject } from '../../api/meta/object.js'
import type { ApiError } from '../../api/meta/status.js'
import { formatValue } from '../../api/patch/go-format.js'
import { equalJson } from '../../api/patch/json-patch.js'
import type { Registry } from '../../api/registry.js'
import { field, invalid, invalidObject } from '../../api/validation/field-path.js'
import type { FieldValidation } from './write-options.js'

export type PatchForm = 'json' | 'merge' | 'strategic'

/** A parsed patch, and the settings for decoding its result. */
export interface ParsedPatch {
  readonly type: PatchForm
  readonly text: JsonText
  readonly target: BodyTarget
  readonly registry: Registry
  readonly validation: FieldValidation
  readonly warn: (text: string) => void
}

/** Decodes `patched`, the result of applying the patch to `old`. Throws 400 or 422. */
export function decodePatched(patched: unknown, old: KubeObject, patch: ParsedPatch): KubeObject {
  const { type, target, registry, validation } = patch
  // Upstream merges into a typed object, so a strategic merge patch cannot change kind or apiVersion.
  const value = type === 'strategic' ? { ...(patched as object), kind: target.gvk.kind, apiVersion: apiVersionOf(target.gvk) } : patched
  const refuse = (why: string): ApiError =>
    invalidObject({ group: '', kind: '' }, '', [invalid(field('patch'), formatResult(patched, old, patch), why)])
  try {
    const { object, strict } = decodeLoosely(value, target, registry)
    // Upstream reports the errors of a patched object in key order.
    const all = [...(validation === 'Ignore' ? [] : duplicateFields(patch)), ...(strict.length > 1 ? [...strict].sort() : strict)]
    if (validation === 'Strict' && all.length > 0) throw refuse(`strict decoding error: ${all.join(', ')}`)
    if (validation === 'Warn') for (const text of all) patch.warn(text)
    return object
  } catch (error) {
    if (error instanceof UndecodableBody) throw refuse(type === 'strategic' ? conversionText(error.why) : error.why)
    throw error
  }
}

function duplicateFields({ type, text }: ParsedPatch): string[] {
  const found = text.repeated.size > 0 ? duplicates(text.value, text.repeated) : []
  return type === 'json' ? found.map((one) => `json patch ${one}`) : found
}

/** Formats the result for the error message. The fields that the patch changed have sorted keys, as Go encodes maps. */
function formatResult(patched: unknown, old: KubeObject, { type, text, target }: ParsedPatch): string {
  if (type === 'strategic') return formatValue(ordered(text.value))
  if (!isRecord(patched)) return exactJson(patched)
  if (target.schema.custom) return exactJson(ordered(patched))
  const wire = toWire(old, target.schema)
  const members = Object.entries(patched).map(
    ([name, value]) => [name, equalJson(value, getOwn(old, name)) ? getOwn(wire, name) : ordered(value)] as const,
  )
  return exactJson(Object.fromEntries(members.sort(([a], [b]) => (a < b ? -1 : 1))))
}

const goTypes: Readonly<Record<string, string>> = { number: 'int64' }
const goKinds: Readonly<Record<string, string>> = { number: 'int64', array: 'slice', object: 'map' }

/** Rewrites a decoding error into the text of upstream's unstructured converter, which strategic merge uses. */
function conversionText(why: string): string {
  const [, found = '', wanted] = /^json: cannot unmarshal (\S+) .*of type (.*)$/.exec(why) ?? []
  if (wanted === undefined) return why.startsWith('illegal base64') ? `error decoding from json: ${why}` : why
  const kind = goKinds[found] ?? found
  if (wanted.startsWith('map[')) return `cannot restore map from ${kind}`
  if (wanted.startsWith('[]')) return `cannot restore slice from ${kind}`
  if (wanted.includes('.')) return `cannot restore struct from: ${kind}`
  // Go's converter attempts numeric conversions, so a number gets a different error.
  return kind === 'number' || kind === 'int64' ? `cannot convert ${goTypes[found] ?? found} to ${wanted}` : `unrecognized type: ${wanted}`
}
