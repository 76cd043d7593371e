/**
 * Validates a custom resource against its CRD, except for its metadata (apiextensions-apiserver's
 * pkg/registry/customresource/{strategy,status_strategy,validator}.go). CEL rules run last, and only if there is no blocking error. The
 * caller supplies their validator as `rules`.
 */
import { getOwn } from '../../../../base/records.js'
import type { KubeObject } from '../../meta/object.js'
import { formatValue, goTypeOf } from '../../patch/go-format.js'
import type { CustomResourceSubresourceScale } from '../../types/apiextensions-v1.js'
import { type FieldError, type FieldErrorReason, field, invalid } from '../field-path.js'
import { Correlation } from './correlation.js'
import { embeddedErrors } from './embedded-resources.js'
import { listTypeErrors } from './list-types.js'
import type { Schema } from './schema-parts.js'
import { validateSchemaValue } from './schema-value.js'

/** Evaluates x-kubernetes-validations. `old` is undefined for a create. `warn` receives the failures that ratcheting lets pass. */
export type RuleValidator = (object: KubeObject, old: KubeObject | undefined, warn?: (text: string) => void) => FieldError[]

/** The validation inputs of one CRD version. */
export interface CustomValidationOptions {
  readonly schema: Schema | undefined
  readonly scale?: CustomResourceSubresourceScale | undefined
  readonly rules?: RuleValidator | undefined
  readonly warn?: ((text: string) => void) | undefined
}

const root = field('')

export function validateCustomResource(object: KubeObject, options: CustomValidationOptions): FieldError[] {
  const { schema, scale } = options
  const errors = [
    ...(schema ? validateSchemaValue(object, schema, root) : []),
    ...scaleSpecErrors(object, scale),
    ...scaleStatusErrors(object, scale),
    ...embeddedErrors(object, schema, root),
    ...listTypeErrors(object, schema, root),
  ]
  return withRuleErrors(errors, options, object, undefined)
}

/** Like validateCustomResource(), but unchanged values are not validated against the schema (ratcheting). */
export function validateCustomResourceUpdate(object: KubeObject, old: KubeObject, options: CustomValidationOptions): FieldError[] {
  const { schema, scale } = options
  const errors = [
    ...(schema ? validateSchemaValue(object, schema, root, new Correlation(object, old, schema)) : []),
    ...scaleSpecErrors(object, scale),
    ...scaleStatusErrors(object, scale),
    ...embeddedErrors(object, schema, root),
    ...newListTypeErrors(object, old, schema),
  ]
  return withRuleErrors(errors, options, object, old)
}

/** Validates only the status, against its part of the schema. */
export function validateCustomResourceStatus(object: KubeObject, old: KubeObject, options: CustomValidationOptions): FieldError[] {
  const { schema, scale } = options
  const status = schema?.properties?.['status']
  const errors = [
    ...(status && object.status !== undefined
      ? validateSchemaValue(object.status, status, field('status'), new Correlation(object.status, old.status ?? null, status))
      : []),
    ...scaleStatusErrors(object, scale),
    ...newListTypeErrors(object, old, schema),
  ]
  return withRuleErrors(errors, options, object, old)
}

/** Duplicate list items are tolerated if the old object also had some. */
function newListTypeErrors(object: KubeObject, old: KubeObject, schema: Schema | undefined): FieldError[] {
  const errors = listTypeErrors(object, schema, root)
  return errors.length > 0 && listTypeErrors(old, schema, root).length > 0 ? [] : errors
}

const blocking: ReadonlySet<FieldErrorReason> = new Set([
  'FieldValueNotSupported',
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
])
const notChecked =
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation'

function withRuleErrors(
  errors: FieldError[],
  { rules, schema, warn }: CustomValidationOptions,
  object: KubeObject,
  old: KubeObject | undefined,
): FieldError[] {
  if (!schema || !rules) return errors
  // A missing name is reported with the metadata, but blocks the rules too.
  if (!object.metadata.name || errors.some(({ reason }) => blocking.has(reason)))
    return [...errors, invalid(field('<nil>'), null, notChecked)]
  return [...errors, ...rules(object, old, warn)]
}

const int32Max = 2 ** 31 - 1

function scaleSpecErrors(object: KubeObject, scale: CustomResourceSubresourceScale | undefined): FieldError[] {
  return scale ? replicasErrors(object, scale.specReplicasPath) : []
}

function scaleStatusErrors(object: KubeObject, scale: CustomResourceSubresourceScale | undefined): FieldError[] {
  if (!scale) return []
  const { statusReplicasPath, labelSelectorPath } = scale
  const errors = replicasErrors(object, statusReplicasPath)
  if (!labelSelectorPath) return errors
  const found = valueAt(object, labelSelectorPath, 'string')
  return 'wrong' in found ? [...errors, invalid(field(labelSelectorPath), '', found.wrong)] : errors
}

function replicasErrors(object: KubeObject, path: string): FieldError[] {
  const at = field(path)
  const found = valueAt(object, path, 'int64')
  if ('wrong' in found) return [invalid(at, 0, found.wrong)]
  const replicas = (found.value ?? 0) as number
  if (replicas < 0) return [invalid(at, replicas, 'should be a non-negative integer')]
  return replicas > int32Max ? [invalid(at, replicas, `should be less than or equal to ${int32Max}`)] : []
}

/** Reads the value at a path such as `.spec.replicas`, which is undefined if absent (unstructured.NestedInt64 and NestedString). */
export function valueAt(object: unknown, path: string, type: 'int64' | 'string'): { readonly value: unknown } | { readonly wrong: string } {
  const names = path.replace(/^\./, '').split('.')
  const typeError = (value: unknown, count: number, wanted: string): { readonly wrong: string } => {
    const found = value === null ? '<nil>' : goTypeOf(value)
    return {
      wrong: `.${names.slice(0, count).join('.')} accessor error: ${formatValue(value)} is of the type ${found}, expected ${wanted}`,
    }
  }
  let value = object
  for (const [i, name] of names.entries()) {
    if (value === null) return { value: undefined }
    if (typeof value !== 'object' || Array.isArray(value)) return typeError(value, i + 1, 'map[string]interface{}')
    if (!Object.hasOwn(value as object, name)) return { value: undefined }
    value = getOwn(value as Record<string, unknown>, name)
  }
  return goTypeOf(value) === type ? { value } : typeError(value, names.length, type)
}
