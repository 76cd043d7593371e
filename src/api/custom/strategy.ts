/** What no schema says of a custom resource (apiextensions-apiserver's pkg/registry/customresource). */
import { putAll } from '../../base/records.js'
import type { Strategy } from '../kind.js'
import type { KubeObject } from '../meta/object.js'
import { formatValue } from '../patch/go-format.js'
import { equalJson } from '../patch/json-patch.js'
import type { CustomResourceDefinitionVersion } from '../types/apiextensions-v1.js'
import {
  type RuleJudge,
  validateCustomResource,
  validateCustomResourceStatus,
  validateCustomResourceUpdate,
} from '../validation/apiextensions/custom-resource.js'
import { isQualifiedName } from '../validation/names.js'
import { columnsOf } from './columns.js'
import { fillDefaults } from './defaults.js'
import { parseJsonPath } from './json-path.js'

/** The strategy of one version; `rules` judges x-kubernetes-validations. */
export function strategyOf(version: CustomResourceDefinitionVersion, rules: RuleJudge | undefined): Strategy {
  const schema = version.schema?.openAPIV3Schema
  const hasStatus = version.subresources?.status !== undefined
  const demands = { schema, scale: version.subresources?.scale, rules }
  return {
    applyDefaults: (object) => fillDefaults(object, schema),
    prepareForCreate: (object) => {
      if (hasStatus) delete object.status
    },
    prepareForUpdate: (object, old) => {
      if (hasStatus) keepStatus(object, old)
      if (!sameContent(object, old)) object.metadata.generation = (old.metadata.generation ?? 0) + 1
    },
    prepareForStatusUpdate: keepAllButStatus,
    validate: (object) => validateCustomResource(object, demands),
    validateUpdate: (object, old, warn) => validateCustomResourceUpdate(object, old, { ...demands, warn }),
    validateStatusUpdate: (object, old, warn) => validateCustomResourceStatus(object, old, { ...demands, warn }),
    warnings: finalizerWarnings,
    hasGeneration: true,
    allowUnconditionalUpdate: false,
    selectableFields: selectableFieldsOf(version),
    resetFields: { main: hasStatus ? ['status'] : [], status: ['metadata', 'spec'] },
    ...columnsOf(version.additionalPrinterColumns ?? []),
  }
}

function keepStatus(object: KubeObject, old: KubeObject): void {
  if (old.status === undefined) delete object.status
  else object.status = structuredClone(old.status)
}

/** Whoever writes status writes nothing else, not even labels; who did it is remembered. */
function keepAllButStatus(object: KubeObject, old: KubeObject): void {
  const { status } = object
  const { managedFields } = object.metadata
  for (const name of Object.keys(object)) delete object[name]
  putAll(object, structuredClone(old))
  if (managedFields) object.metadata.managedFields = managedFields
  else delete object.metadata.managedFields
  if (status === undefined) delete object.status
  else object.status = status
}

/** Whether all but metadata is as it was. */
function sameContent({ metadata: _mine, ...object }: KubeObject, { metadata: _theirs, ...old }: KubeObject): boolean {
  return equalJson(object, old)
}

const standardFinalizers: ReadonlySet<string> = new Set(['orphan', 'foregroundDeletion', 'kubernetes'])

/** What is said of finalizers that a write adds. */
function finalizerWarnings({ metadata }: KubeObject, old?: KubeObject): string[] {
  const added = new Set(metadata.finalizers?.filter((name) => !old?.metadata.finalizers?.includes(name)))
  const at = (name: string): string => `metadata.finalizers: ${JSON.stringify(name)}`
  return [...added].sort().flatMap((name) => {
    const texts = isQualifiedName(name).map((text) => `${at(name)}: ${text}`)
    if (name.includes('/') || standardFinalizers.has(name)) return texts
    const path = name.includes('.') ? ' including a path (/)' : ''
    return [
      ...texts,
      `${at(name)}: prefer a domain-qualified finalizer name${path} to avoid accidental conflicts with other finalizer writers`,
    ]
  })
}

function selectableFieldsOf({ selectableFields = [] }: CustomResourceDefinitionVersion): NonNullable<Strategy['selectableFields']> {
  return Object.fromEntries(
    selectableFields.map(({ jsonPath }) => {
      const path = parseJsonPath(jsonPath)
      return [
        jsonPath.replace(/^\./, ''),
        (object: KubeObject): string => {
          const [value] = path(object)
          return value === undefined || value === null ? '' : formatValue(value)
        },
      ]
    }),
  )
}
