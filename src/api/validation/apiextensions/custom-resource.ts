/**
 * Whether a custom resource is as its definition demands, beyond its metadata (apiextensions-apiserver's
 * pkg/registry/customresource/{strategy,status_strategy,validator}.go). Rules in CEL come last, and only when nothing
 * worse was found: `rules` are given by whoever can judge them.
 */
import { getOwn } from '../../../base/records.js'
import type { KubeObject } from '../../meta/object.js'
import { formatValue, goTypeOf } from '../../patch/go-format.js'
import type { CustomResourceSubresourceScale } from '../../types/apiextensions-v1.js'
import { type FieldError, type FieldErrorReason, field, invalid } from '../field-path.js'
import { Correlation } from './correlation.js'
import { embeddedErrors } from './embedded-resources.js'
import { listTypeErrors } from './list-types.js'
import type { Schema } from './schema-parts.js'
import { schemaValue } from './schema-value.js'

/** Judges x-kubernetes-validations; `old` is undefined for a create. `warn` hears of what was broken before and may stay so. */
export type RuleJudge = (object: KubeObject, old: KubeObject | undefined, warn?: (text: string) => void) => FieldError[]

/** What a version of a definition demands. */
export interface CustomDemands {
  readonly schema: Schema | undefined
  readonly scale?: CustomResourceSubresourceScale | undefined
  readonly rules?: RuleJudge | undefined
  readonly warn?: ((text: string) => void) | undefined
}

const root = field('')

export function validateCustomResource(object: KubeObject, demands: CustomDemands): FieldError[] {
  const { schema, scale } = demands
  const errors = [
    ...(schema ? schemaValue(object, schema, root) : []),
    ...scaleSpecErrors(object, scale),
    ...scaleStatusErrors(object, scale),
    ...embeddedErrors(object, schema, root),
    ...listTypeErrors(object, schema, root),
  ]
  return withRules(errors, demands, object, undefined)
}

/** As validateCustomResource(), but what has not changed may stay as it is. */
export function validateCustomResourceUpdate(object: KubeObject, old: KubeObject, demands: CustomDemands): FieldError[] {
  const { schema, scale } = demands
  const errors = [
    ...(schema ? schemaValue(object, schema, root, new Correlation(object, old, schema)) : []),
    ...scaleSpecErrors(object, scale),
    ...scaleStatusErrors(object, scale),
    ...embeddedErrors(object, schema, root),
    ...newListTypeErrors(object, old, schema),
  ]
  return withRules(errors, demands, object, old)
}

/** Judges the status alone, by its own part of the schema. */
export function validateCustomResourceStatus(object: KubeObject, old: KubeObject, demands: CustomDemands): FieldError[] {
  const { schema, scale } = demands
  const status = schema?.properties?.['status']
  const errors = [
    ...(status && object.status !== undefined
      ? schemaValue(object.status, status, field('status'), new Correlation(object.status, old.status, status))
      : []),
    ...scaleStatusErrors(object, scale),
    ...newListTypeErrors(object, old, schema),
  ]
  return withRules(errors, demands, object, old)
}

/** Lists that held something twice before may go on to. */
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

function withRules(
  errors: FieldError[],
  { rules, schema, warn }: CustomDemands,
  object: KubeObject,
  old: KubeObject | undefined,
): FieldError[] {
  if (!schema || !rules) return errors
  if (errors.some(({ reason }) => blocking.has(reason))) return [...errors, invalid(field('<nil>'), null, notChecked)]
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

/** The value at a path such as `.spec.replicas`; undefined where there is none (unstructured.NestedInt64, NestedString). */
export function valueAt(object: unknown, path: string, type: 'int64' | 'string'): { readonly value: unknown } | { readonly wrong: string } {
  const names = path.replace(/^\./, '').split('.')
  const unfit = (value: unknown, count: number, wanted: string): { readonly wrong: string } => {
    const found = value === null ? '<nil>' : goTypeOf(value)
    return {
      wrong: `.${names.slice(0, count).join('.')} accessor error: ${formatValue(value)} is of the type ${found}, expected ${wanted}`,
    }
  }
  let value = object
  for (const [i, name] of names.entries()) {
    if (value === null) return { value: undefined }
    if (typeof value !== 'object' || Array.isArray(value)) return unfit(value, i + 1, 'map[string]interface{}')
    if (!Object.hasOwn(value as object, name)) return { value: undefined }
    value = getOwn(value as Record<string, unknown>, name)
  }
  return goTypeOf(value) === type ? { value } : unfit(value, names.length, type)
}
