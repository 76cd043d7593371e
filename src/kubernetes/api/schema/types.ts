/**
 * The internal representation of API schemas. Decoding, defaulting, structural validation, strategic merge, server-side apply, protobuf,
 * OpenAPI and `explain` all read it. Schemas of built-in kinds come from src/kubernetes/api/generated (see table.ts), and those of CRDs are built at
 * run time (src/kubernetes/api/custom).
 */
import type { JSONSchemaProps } from '../types/apiextensions-v1.js'

/** The free-form types that have their own OpenAPI definition, named by its last component. */
export type OpaqueForm =
  'RawExtension' | 'FieldsV1' | 'Patch' | 'JSON' | 'JSONSchemaPropsOrArray' | 'JSONSchemaPropsOrBool' | 'JSONSchemaPropsOrStringArray'

/** The name of a named Go type, as error messages print it, such as `v1.ResourceList`. */
interface GoNamed {
  readonly goName?: string
}

/** The type of a field, list item or map value. */
export type TypeSchema =
  | ({
      readonly type: 'string'
      readonly format?: 'byte' | 'date-time' | 'micro-time' | 'quantity' | 'int-or-string' | 'duration'
      readonly listType?: 'atomic'
    } & GoNamed)
  | ({ readonly type: 'integer'; readonly format: 'int32' | 'int64' } & GoNamed)
  | ({ readonly type: 'number' } & GoNamed)
  | ({ readonly type: 'boolean' } & GoNamed)
  /** Arbitrary JSON (RawExtension, JSON, FieldsV1 or an embedded object), which is kept unchanged. */
  | {
      readonly type: 'any'
      readonly form?: OpaqueForm
      /** The schema inside the JSONSchemaPropsOr... unions. */
      readonly object?: ObjectSchema
    }
  /** `mapType` is set if the field overrides the object's own map type. `listType` is a mistake of older releases, which only OpenAPI shows. */
  | { readonly type: 'object'; readonly object: ObjectSchema; readonly mapType?: 'granular' | 'atomic'; readonly listType?: 'atomic' }
  | ({
      readonly type: 'list'
      readonly items: TypeSchema
      readonly listType: 'atomic' | 'set' | 'map'
      readonly mapKeys: readonly string[]
      /** The published schema has no listType, so the default 'atomic' applies. */
      readonly unstated?: true
      /** In protobuf, the list is wrapped in a message of its own. */
      readonly wrapped?: true
    } & GoNamed)
  | ({ readonly type: 'map'; readonly values: TypeSchema; readonly mapType: 'granular' | 'atomic'; readonly unstated?: true } & GoNamed)

export interface FieldSchema {
  readonly name: string
  readonly type: TypeSchema
  readonly required: boolean
  /** The published default, when it is not the zero value. */
  readonly default?: unknown
  /** The published default is the zero value. */
  readonly zeroDefault?: true
  /** x-kubernetes-patch-strategy, split at the comma. */
  readonly patchStrategy: readonly ('merge' | 'replace' | 'retainKeys')[]
  readonly patchMergeKey?: string
  /** The Go field is a pointer, so its zero value is kept. Otherwise a zero value is the same as absent. */
  readonly pointer?: true
  /** The Go field has no omitempty, so it is written as its zero value or null when unset. */
  readonly always?: true
  /** The protobuf field number, preceded by those of the inlined messages that contain the field. */
  readonly protobuf?: readonly number[]
}

export interface UnionSchema {
  readonly discriminator?: string
  /** Field name to discriminator value. */
  readonly fields: Readonly<Record<string, string>>
}

/** The schemas that decode and encode one version of a custom resource. See src/kubernetes/api/custom/read.ts. */
export interface CustomForm {
  /** The CRD's schema, or {x-kubernetes-preserve-unknown-fields: true} if it has none. */
  readonly structural: JSONSchemaProps
  /** The schema of ObjectMeta. */
  readonly metadata: ObjectSchema
}

export interface ObjectSchema {
  /** The definition's name: 'io.k8s.api.core.v1.Container'. */
  readonly name: string
  /** In Go's declaration order, which is also the encoding order. */
  readonly fields: ReadonlyMap<string, FieldSchema>
  readonly mapType: 'granular' | 'atomic'
  /** Empty unless the type is a top-level kind. */
  readonly groupVersionKinds: readonly { readonly group: string; readonly version: string; readonly kind: string }[]
  /** The name in Go's error messages, such as 'v1.Container'. */
  readonly goType?: string
  readonly unions?: readonly UnionSchema[]
  /** Unknown fields are kept (x-kubernetes-preserve-unknown-fields). */
  readonly preserveUnknown?: true
  /** Set for custom resources, which are decoded and encoded with the CRD's own schema (src/kubernetes/api/custom). */
  readonly custom?: CustomForm
}
