/**
 * Converts objects between their in-memory form, which has no nulls, and the JSON that Kubernetes stores and sends. The JSON always starts
 * with kind, apiVersion and metadata, in that order, so that readers can slice it without parsing.
 */

import { deepFreeze } from '../../../base/records.js'
import { toWire } from '../../api/codec/encode.js'
import { exactJson, parseExact } from '../../api/codec/exact-json.js'
import { type CustomVersions, reviveCustom } from '../../api/custom/versions.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { ObjectSchema, TypeSchema } from '../../api/schema/types.js'
import type { DecodedCache } from '../watch-cache/decoded-cache.js'

/** How to decode and encode the objects of one kind. */
export interface Form {
  /** The schema of the storage version. Without it, objects are plain JSON. */
  readonly schema: ObjectSchema | undefined
  /** Set for custom resources, whose stored objects may be in any version and may lack newer defaults. */
  readonly versions?: CustomVersions | undefined
  /** Limits the memory of decoded objects. Without it, each lives as long as its item. */
  readonly decoded?: DecodedCache | undefined
  /** Whether stored values are checked as they arrive (watch-cache/unreadable.ts). */
  readonly checksValues?: boolean
  /** For tests: freezes shared objects. */
  readonly freeze: boolean
}

/** Encodes an object as response JSON. */
export function wireText(object: KubeObject, schema: ObjectSchema | undefined): string {
  const { kind, apiVersion } = object
  const { kind: _kind, apiVersion: _version, metadata, ...rest } = (schema ? toWire(object, schema) : object) as KubeObject
  return exactJson({ kind, apiVersion, metadata, ...rest })
}

/** Encodes an object for the store: like wireText(), but without resourceVersion and selfLink. */
export function storedText(object: KubeObject, schema: ObjectSchema | undefined): string {
  const { resourceVersion: _revision, selfLink: _link, ...metadata } = object.metadata
  return wireText({ ...object, metadata }, schema)
}

export function parseWire(text: string, { schema, versions, freeze }: Form): KubeObject {
  const parsed = parseExact(text) as KubeObject
  const object = versions ? reviveCustom(parsed, versions) : parsed
  if (!versions && schema && text.includes(':null')) dropNulls(object, schema)
  return freeze ? deepFreeze(object) : object
}

/** Removes the nulls that mean "unset". Nulls inside free-form fields are kept. */
function dropNulls(object: Record<string, unknown>, { fields }: ObjectSchema): void {
  for (const name in object) {
    if (object[name] === null) delete object[name]
    else {
      const type = fields.get(name)?.type
      if (type) dropWithin(object[name], type)
    }
  }
}

function dropWithin(value: unknown, type: TypeSchema): void {
  if (typeof value !== 'object' || value === null) return
  if (type.type === 'object') dropNulls(value as Record<string, unknown>, type.object)
  else if (type.type === 'list') for (const item of value as unknown[]) dropWithin(item, type.items)
  else if (type.type === 'map') for (const member of Object.values(value)) dropWithin(member, type.values)
}
