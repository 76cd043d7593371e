/**
 * Keeps the last-applied annotation of client-side `kubectl apply` in sync during server-side applies by the manager `kubectl`, so that
 * users can switch between the two. A field that is in the annotation and unchanged since causes no conflict. Upstream:
 * managedfields/internal/lastappliedmanager.go and lastappliedupdater.go.
 */
import { isRecord } from '../../../base/records.js'
import { exactJson, parseExact } from '../codec/exact-json.js'
import type { KubeObject } from '../meta/object.js'
import type { ObjectSchema } from '../schema/types.js'
import { byteLength } from '../validation/names.js'
import { annotationsBytesMax } from '../validation/object-meta.js'
import type { Conflict } from './apply-conflicts.js'
import { difference, hasPath } from './field-set.js'
import { ItemError } from './path-element.js'
import { compareTyped } from './typed-compare.js'
import { typedSet } from './typed-set.js'
import { typedErrors } from './typed-validate.js'
import { typeOf } from './typed-value.js'

/** The only manager that gets this treatment. */
export const kubectlManager = 'kubectl'
export const lastAppliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration'

/** Returns the conflicts that the annotation does not cover, or undefined if there is no usable annotation. */
export function conflictsNotLastApplied(
  conflicts: readonly Conflict[],
  live: KubeObject,
  { schema, apiVersion }: { readonly schema: ObjectSchema; readonly apiVersion: string },
): Conflict[] | undefined {
  const text = live.metadata.annotations?.[lastAppliedAnnotation]
  const lastApplied = text ? parseObject(text) : undefined
  const type = typeOf(schema)
  if (lastApplied === undefined || lastApplied['apiVersion'] !== apiVersion || typedErrors(type, lastApplied) !== undefined)
    return undefined
  try {
    const { modified, added, removed } = compareTyped(type, lastApplied, live)
    const allowed = [modified, added, removed].reduce(difference, typedSet(type, lastApplied))
    return conflicts.filter(({ path }) => !hasPath(allowed, path))
  } catch (error) {
    if (error instanceof ItemError) return undefined
    throw error
  }
}

function parseObject(text: string): Record<string, unknown> | undefined {
  try {
    const value = parseExact(text)
    return isRecord(value) ? value : undefined
  } catch {
    return undefined
  }
}

/** Updates the annotation to the applied configuration, if the object has one. Drops it if the annotations would become too large. */
export function syncLastApplied<T extends { readonly object: KubeObject }>(outcome: T, applied: Readonly<Record<string, unknown>>): T {
  const { metadata } = outcome.object
  if (!metadata.annotations?.[lastAppliedAnnotation]) return outcome
  const annotations: Record<string, string> = { ...metadata.annotations, [lastAppliedAnnotation]: encode(withoutAnnotation(applied)) }
  const size = Object.entries(annotations).reduce((sum, [key, value]) => sum + byteLength(key) + byteLength(value), 0)
  if (size > annotationsBytesMax) delete annotations[lastAppliedAnnotation]
  return { ...outcome, object: { ...outcome.object, metadata: { ...metadata, annotations } } }
}

function withoutAnnotation(applied: Readonly<Record<string, unknown>>): unknown {
  const metadata = applied['metadata'] as Record<string, unknown> | undefined
  const annotations = metadata?.['annotations'] as Record<string, string> | undefined
  if (annotations === undefined) return applied
  const { [lastAppliedAnnotation]: _, ...rest } = annotations
  return { ...applied, metadata: { ...metadata, annotations: rest } }
}

/** Encodes JSON as Go does: with sorted keys, `<`, `>` and `&` escaped, and a final newline. */
function encode(value: unknown): string {
  return `${exactJson(sorted(value)).replace(/[<>&]/g, (found) => `\\u00${found.charCodeAt(0).toString(16)}`)}\n`
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, each]) => [key, sorted(each)]),
  )
}
