/**
 * Validates the apiVersion, kind and metadata of resources embedded in a custom resource (apiextensions-apiserver's
 * pkg/apiserver/schema/objectmeta).
 */
import { isRecord } from '../../../../base/records.js'
import type { ObjectMeta } from '../../meta/object.js'
import { errorsOf, type FieldError, type FieldPath, invalid, required } from '../field-path.js'
import { isDns1035Label } from '../names.js'
import { validateObjectMeta } from '../object-meta.js'
import { additionalOf, itemsOf, type Schema } from './schema-parts.js'

type Fields = Readonly<Record<string, unknown>>

/** Validates every embedded resource in the value, recursively. */
export function embeddedErrors(value: unknown, schema: Schema | undefined, path: FieldPath): FieldError[] {
  if (!schema) return []
  if (Array.isArray(value)) {
    const items = itemsOf(schema)?.schema
    return items ? errorsOf(value, (item, i) => embeddedErrors(item, items, path.index(i))) : []
  }
  if (!isRecord(value)) return []
  const additional = additionalOf(schema)?.schema
  const { properties = {} } = schema
  return [
    ...(schema['x-kubernetes-embedded-resource'] ? resourceErrors(value, path) : []),
    ...errorsOf(Object.entries(value), ([name, member]) => {
      if (Object.hasOwn(properties, name)) return embeddedErrors(member, properties[name], path.child(name))
      return additional ? embeddedErrors(member, additional, path.key(name)) : []
    }),
  ]
}

function resourceErrors({ apiVersion, kind, metadata }: Fields, path: FieldPath): FieldError[] {
  const errors: FieldError[] = []
  const versionAt = path.child('apiVersion')
  const kindAt = path.child('kind')
  if (apiVersion === undefined) errors.push(required(versionAt))
  if (kind === undefined) errors.push(required(kindAt))
  if (apiVersion === '') errors.push(invalid(versionAt, '', 'must not be empty'))
  else if (typeof apiVersion === 'string' && apiVersion.split('/').length > 2)
    errors.push(invalid(versionAt, apiVersion, `unexpected GroupVersion string: ${apiVersion}`))
  if (kind === '') errors.push(invalid(kindAt, '', 'must not be empty'))
  else if (typeof kind === 'string') {
    const wrong = isDns1035Label(kind.toLowerCase())
    if (wrong.length > 0) errors.push(invalid(kindAt, kind, `may have mixed case, but should otherwise match: ${wrong.join(',')}`))
  }
  if (!isRecord(metadata)) return errors
  // An embedded resource does not need a name.
  const meta: ObjectMeta = { name: '', ...metadata }
  meta.name ||= 'fakename'
  return [...errors, ...validateObjectMeta(meta, { namespaced: Boolean(meta.namespace), nameRule: 'path-segment' }, path.child('metadata'))]
}
