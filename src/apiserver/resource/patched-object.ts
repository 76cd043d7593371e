/**
 * What a patch makes of an object, read as the kind's. What a patch breaks is told as a 422 about `patch`, with the outcome
 * in it; what is repeated in the patch itself counts among strict errors (apiserver's pkg/endpoints/handlers/patch.go).
 */

import { type BodyTarget, decodeLoosely, UnfitBody } from '../../api/codec/body.js'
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
import { getOwn } from '../../base/records.js'
import type { FieldValidation } from './write-options.js'

export type PatchForm = 'json' | 'merge' | 'strategic'

/** A patch as it came, and how its outcome is to be judged. */
export interface ReadPatch {
  readonly type: PatchForm
  readonly text: JsonText
  readonly target: BodyTarget
  readonly registry: Registry
  readonly validation: FieldValidation
  readonly warn: (text: string) => void
}

/** `patched` as an object; `old` is what the patch was applied to. Throws 400 and 422. */
export function readPatched(patched: unknown, old: KubeObject, patch: ReadPatch): KubeObject {
  const { type, target, registry, validation } = patch
  // A strategic merge is into the object, whose kind is no field of it.
  const value = type === 'strategic' ? { ...(patched as object), kind: target.gvk.kind, apiVersion: apiVersionOf(target.gvk) } : patched
  const refuse = (why: string): ApiError =>
    invalidObject({ group: '', kind: '' }, '', [invalid(field('patch'), outcomeOf(patched, old, patch), why)])
  try {
    const { object, strict } = decodeLoosely(value, target, registry)
    // A patch's outcome is gone through in order of keys.
    const all = [...(validation === 'Ignore' ? [] : repetitions(patch)), ...(strict.length > 1 ? [...strict].sort() : strict)]
    if (validation === 'Strict' && all.length > 0) throw refuse(`strict decoding error: ${all.join(', ')}`)
    if (validation === 'Warn') for (const text of all) patch.warn(text)
    return object
  } catch (error) {
    if (error instanceof UnfitBody) throw refuse(type === 'strategic' ? conversionText(error.why) : error.why)
    throw error
  }
}

function repetitions({ type, text }: ReadPatch): string[] {
  const found = text.repeated.size > 0 ? duplicates(text.value, text.repeated) : []
  return type === 'json' ? found.map((one) => `json patch ${one}`) : found
}

/** The outcome as text: what the patch has touched comes in order of keys, as Go writes maps. */
function outcomeOf(patched: unknown, old: KubeObject, { type, text, target }: ReadPatch): string {
  if (type === 'strategic') return formatValue(ordered(text.value))
  if (typeof patched !== 'object' || patched === null || Array.isArray(patched)) return exactJson(patched)
  if (target.schema.custom) return exactJson(ordered(patched))
  const wire = toWire(old, target.schema)
  const members = Object.entries(patched).map(
    ([name, value]) => [name, equalJson(value, getOwn(old, name)) ? getOwn(wire, name) : ordered(value)] as const,
  )
  return exactJson(Object.fromEntries(members.sort(([a], [b]) => (a < b ? -1 : 1))))
}

const goTypes: Readonly<Record<string, string>> = { number: 'int64' }
const goKinds: Readonly<Record<string, string>> = { number: 'int64', array: 'slice', object: 'map' }

/** A strategic merge is put into the object by a converter with words of its own. */
function conversionText(why: string): string {
  const [, found = '', wanted] = /^json: cannot unmarshal (\S+) .*of type (.*)$/.exec(why) ?? []
  if (wanted === undefined) return why.startsWith('illegal base64') ? `error decoding from json: ${why}` : why
  const kind = goKinds[found] ?? found
  if (wanted.startsWith('map[')) return `cannot restore map from ${kind}`
  if (wanted.startsWith('[]')) return `cannot restore slice from ${kind}`
  if (wanted.includes('.')) return `cannot restore struct from: ${kind}`
  // Go converts between numbers, and between them and text, if only to refuse it.
  return kind === 'number' || kind === 'int64' ? `cannot convert ${goTypes[found] ?? found} to ${wanted}` : `unrecognized type: ${wanted}`
}
