/** How kustomize-controller and helm-controller treat each object that they apply. */
import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { builtinRegistry } from '../../../kubernetes/api/registry.js'
import type { TypeSchema } from '../../../kubernetes/api/schema/types.js'
import type { PolicyOf } from '../input/sync-policy.js'
import { groupOf, identityOf, isKind } from '../objects.js'
import type { FieldPath, Manifest } from '../types.js'
import { type Fields, fieldsAt, textAt } from './fields.js'
import { fluxMarks } from './support/flux.js'

const rbac = 'rbac.authorization.k8s.io'
const markFields = ['labels', 'annotations']

const isMarked = (object: KubeObject, key: string, value: string): boolean =>
  markFields.some((field) => textAt(object, 'metadata', field, `kustomize.toolkit.fluxcd.io/${key}`)?.toLowerCase() === value)

/** Whether a Kustomization neither applies nor prunes the object. */
export const isSkipped = (object: KubeObject): boolean => isMarked(object, 'ssa', 'ignore') || isMarked(object, 'reconcile', 'disabled')

/** `skipped` are the objects that the Kustomization builds and does not apply. */
export function kustomizationPolicy({ force }: Fields, skipped: readonly KubeObject[]): PolicyOf {
  const untouched = new Set(skipped.map(identityOf))
  return (object) => ({
    isKept: isMarked(object, 'prune', 'disabled') || untouched.has(identityOf(object)),
    isCreatedOnce: isMarked(object, 'ssa', 'ifnotpresent'),
    isRecreated: force === true || isMarked(object, 'force', 'enabled'),
    unsupported: markFields
      .flatMap((field) => Object.entries(fieldsAt(object, 'metadata', field)))
      .flatMap(([key, value]) =>
        /^(kustomize\.toolkit|reconcile)\.fluxcd\.io\//.test(key) ? fluxMarks.unsupportedValue(key, String(value)) : [],
      ),
  })
}

let registry: ReturnType<typeof builtinRegistry> | undefined

/**
 * A Kustomization passes most built-in kinds through their Go types, which drops unknown fields before the API server can refuse them
 * (upstream: fluxcd/pkg/ssa/normalize). `sops` is kept, because it marks the object as encrypted.
 */
export function withKnownFields(manifest: Manifest, onDropped: (field: FieldPath) => void): Manifest {
  function known(value: unknown, type: TypeSchema, path: FieldPath): unknown {
    if (type.type === 'list' && Array.isArray(value)) return value.map((item, i) => known(item, type.items, [...path, i]))
    if (type.type !== 'object' || !isRecord(value)) return value
    const entries = Object.entries(value).flatMap(([key, one]) => {
      const field = type.object.fields.get(key)
      if (field || (key === 'sops' && path.length === 0)) return [[key, field ? known(one, field.type, [...path, key]) : one]]
      onDropped([...path, key])
      return []
    })
    return Object.fromEntries(entries)
  }
  const { object } = manifest
  const group = groupOf(object)
  const isUntyped = /^api(extensions|registration)\./.test(group) || isKind(object, `${rbac}/Role`, `${rbac}/ClusterRole`)
  registry ??= builtinRegistry()
  const schema = registry.schemaOf({ group, version: object.apiVersion.split('/').at(-1) ?? '', kind: object.kind })
  return schema && !isUntyped ? { ...manifest, object: known(object, { type: 'object', object: schema }, []) as KubeObject } : manifest
}

/** Returns a copy with other labels or annotations. */
export function withMetadata(manifest: Manifest, field: string, entries: Fields): Manifest {
  const { object } = manifest
  return { ...manifest, object: { ...object, metadata: { ...object.metadata, [field]: entries } } }
}

export function withCommonMetadata(manifest: Manifest, spec: Fields): Manifest {
  const add = (one: Manifest, [field, added]: [string, unknown]): Manifest =>
    withMetadata(one, field, { ...fieldsAt(one.object, 'metadata', field), ...fieldsAt(added) })
  return Object.entries(fieldsAt(spec, 'commonMetadata')).reduce(add, manifest)
}

/** Removes the annotations that start with one of the prefixes. Flux does not act on them, but a check of plain manifests would. */
export function withoutAnnotations(manifest: Manifest, ...prefixes: string[]): Manifest {
  const all = Object.entries(fieldsAt(manifest.object, 'metadata', 'annotations'))
  const kept = all.filter(([key]) => !prefixes.some((prefix) => key.startsWith(prefix)))
  return kept.length === all.length ? manifest : withMetadata(manifest, 'annotations', Object.fromEntries(kept))
}
