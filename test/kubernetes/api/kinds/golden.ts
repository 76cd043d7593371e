/** Helpers that run an object through decoding, defaults, its strategy and encoding, and compare it with a recorded response. */
import { decodeBody } from '../../../../src/kubernetes/api/codec/body.js'
import { toWire } from '../../../../src/kubernetes/api/codec/encode.js'
import type { Kind } from '../../../../src/kubernetes/api/kind.js'
import { type KubeObject, parseApiVersion } from '../../../../src/kubernetes/api/meta/object.js'
import { builtinRegistry } from '../../../../src/kubernetes/api/registry.js'

export const registry = builtinRegistry()

export interface Recorded {
  readonly id: string
  readonly body?: { readonly apiVersion: string; readonly kind: string }
  readonly status: number
  readonly warning?: unknown
  readonly response?: Record<string, unknown>
}

/** Returns the object as a create prepares it, without the fields that the store and admission add. */
export function created(kind: Kind, body: unknown): KubeObject {
  const object = decoded(kind, body)
  kind.strategy.applyDefaults?.(object)
  object.metadata.uid = 'uid'
  if (kind.strategy.prepareForCreate) kind.strategy.prepareForCreate(object, { now: 0, uid: () => 'uid' })
  else if (kind.subresources.some(({ name }) => name === 'status')) delete object.status
  kind.strategy.finishWrite?.(object)
  if (kind.strategy.hasGeneration) object.metadata.generation = 1
  if (kind.namespaced) object.metadata.namespace = 'golden'
  delete object.metadata.uid
  return object
}

export function decoded(kind: Kind, body: unknown): KubeObject {
  const bytes = new TextEncoder().encode(JSON.stringify(body))
  return decodeBody(bytes, 'json', { gvk: kind, schema: kind.schema }, registry, 'Ignore').object
}

/** Returns the object's Kind, or undefined if its version is not served. */
export function kindOf(body: { readonly apiVersion: string; readonly kind: string }): Kind | undefined {
  const gv = parseApiVersion(body.apiVersion)
  return gv && registry.findKind({ ...gv, kind: body.kind })
}

/** Returns the object as a client receives it. */
export function wire(kind: Kind, object: KubeObject): Record<string, unknown> {
  return JSON.parse(JSON.stringify(toWire(object, kind.schema))) as Record<string, unknown>
}

export function tryOrUndefined<T>(make: () => T): T | undefined {
  try {
    return make()
  } catch {
    return undefined
  }
}

export interface Difference {
  readonly path: string
  /** `path: theirs → ours`. */
  readonly text: string
}

/** Lists the differences between two JSON values. */
export function differences(theirs: unknown, ours: unknown, path = ''): Difference[] {
  if (JSON.stringify(theirs) === JSON.stringify(ours)) return []
  if (!isObject(theirs) || !isObject(ours)) return [{ path, text: `${path}: ${JSON.stringify(theirs)} → ${JSON.stringify(ours)}` }]
  const keys = [...new Set([...Object.keys(theirs), ...Object.keys(ours)])]
  return keys.flatMap((key) => differences(theirs[key], ours[key], path === '' ? key : `${path}.${key}`))
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}
