/** Finds the Kubernetes objects in a value, which may be a List or an array. */

import { CodedError } from '../../base/errors.js'
import type { KubeObject } from '../api/meta/object.js'

export const manifestNestingMax = 32

export const invalidManifest = (origin: string, problem: string): CodedError =>
  new CodedError('InvalidManifest', `Cannot read ${origin}: ${problem}`)

/** An 'InvalidManifest' error for input that exceeds a limit. Callers that tolerate invalid manifests must not go on with such input. */
export class OversizedManifestError extends CodedError {
  constructor(message: string) {
    super('InvalidManifest', message)
  }
}

interface Found {
  readonly object: KubeObject
  /** Its place in the value, such as ['items', 3]. */
  readonly path: readonly (string | number)[]
}

/** `origin` names the value in errors. Throws 'InvalidManifest'. */
export function objectsOf(value: unknown, origin: string, path: Found['path'] = []): Found[] {
  if (path.length >= manifestNestingMax) throw invalidManifest(origin, `lists are nested more than ${manifestNestingMax} deep`)
  if (Array.isArray(value)) return value.flatMap((item, i) => objectsOf(item, `item ${i + 1} of ${origin}`, [...path, i]))
  if (typeof value !== 'object' || value === null)
    throw invalidManifest(origin, `expected a Kubernetes object, found ${value === null ? 'null' : typeof value}`)
  const object = value as KubeObject
  for (const field of ['apiVersion', 'kind']) requireString(object[field], field, origin)
  if (object.apiVersion.startsWith('kustomize.config.k8s.io/'))
    throw invalidManifest(origin, `a ${object.kind} is input for kustomize. Save it as kustomization.yaml and pass its folder`)
  if (object.kind.endsWith('List') && (object['items'] === null || Array.isArray(object['items'])))
    return objectsOf(itemsOf(object), origin, [...path, 'items'])
  requireString(object.metadata?.generateName ? (object.metadata.name ?? '') : object.metadata?.name, 'metadata.name', origin)
  return [{ object, path }]
}

/** The API server leaves apiVersion and kind out of the items of a typed list, such as a PodList. */
function itemsOf({ apiVersion, kind, items }: KubeObject): unknown[] {
  const isBare = (item: KubeObject | null): boolean => kind !== 'List' && typeof item === 'object' && !item?.kind && !item?.apiVersion
  return ((items ?? []) as KubeObject[]).map((item) => (isBare(item) ? { ...item, apiVersion, kind: kind.slice(0, -'List'.length) } : item))
}

function requireString(value: unknown, field: string, origin: string): void {
  if (typeof value === 'string') return
  if (value === undefined || value === null) throw invalidManifest(origin, `${field} ${value === null ? 'has no value' : 'is missing'}`)
  throw invalidManifest(
    origin,
    `${field} must be a string${typeof value === 'object' ? '' : `, but is ${String(value)}; put it in quotes`}`,
  )
}
