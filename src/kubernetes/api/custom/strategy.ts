/** The registry strategy of custom resources (apiextensions-apiserver's pkg/registry/customresource). */

import { minorOf } from '../../../base/kubernetes-version.js'
import { cloneJson, putAll } from '../../../base/records.js'
import type { Strategy } from '../kind.js'
import type { KubeObject } from '../meta/object.js'
import { tooLarge } from '../meta/status.js'
import { formatValue } from '../patch/go-format.js'
import { equalJson } from '../patch/json-patch.js'
import type { CustomResourceDefinitionVersion } from '../types/apiextensions-v1.js'
import {
  type RuleValidator,
  validateCustomResource,
  validateCustomResourceStatus,
  validateCustomResourceUpdate,
} from '../validation/apiextensions/custom-resource.js'
import { isQualifiedName } from '../validation/names.js'
import { columnsOf } from './columns.js'
import { defaultedCharactersMax, fillDefaults } from './defaults.js'
import { parseJsonPath } from './json-path.js'

const statusResets = { status: ['metadata', 'spec'] }

/** Returns the strategy of one version. `rules` evaluates its x-kubernetes-validations. */
export function strategyOf(version: CustomResourceDefinitionVersion, rules: RuleValidator | undefined): Strategy {
  const schema = version.schema?.openAPIV3Schema
  const hasStatus = version.subresources?.status !== undefined
  const constraints = { schema, scale: version.subresources?.scale, rules }
  return {
    applyDefaults: (object) => {
      if (!fillDefaults(object, schema)) throw tooLarge(`the schema's defaults add more than ${defaultedCharactersMax} bytes to the object`)
    },
    prepareForCreate: (object) => {
      if (hasStatus) delete object.status
    },
    prepareForUpdate: (object, old) => {
      if (hasStatus) keepStatus(object, old)
      if (!sameContent(object, old)) object.metadata.generation = (old.metadata.generation ?? 0) + 1
    },
    prepareForStatusUpdate: keepAllButStatus,
    validate: (object) => validateCustomResource(object, constraints),
    validateUpdate: (object, old, warn) => validateCustomResourceUpdate(object, old, { ...constraints, warn }),
    validateStatusUpdate: (object, old, warn) => validateCustomResourceStatus(object, old, { ...constraints, warn }),
    warnings: finalizerWarnings,
    hasGeneration: true,
    allowUnconditionalUpdate: false,
    selectableFields: selectableFieldsOf(version),
    resetFields: ({ kubernetesVersion }) => (minorOf(kubernetesVersion) < 36 ? {} : statusResets),
    ...columnsOf(version.additionalPrinterColumns ?? []),
  }
}

function keepStatus(object: KubeObject, old: KubeObject): void {
  if (old.status === undefined) delete object.status
  else object.status = cloneJson(old.status)
}

/** Resets everything except status and managedFields. A status update cannot change even labels. */
function keepAllButStatus(object: KubeObject, old: KubeObject): void {
  const { status } = object
  const { managedFields } = object.metadata
  for (const name of Object.keys(object)) delete object[name]
  putAll(object, cloneJson(old))
  if (managedFields) object.metadata.managedFields = managedFields
  else delete object.metadata.managedFields
  if (status === undefined) delete object.status
  else object.status = status
}

/** Reports whether everything except metadata is unchanged. */
function sameContent({ metadata: _mine, ...object }: KubeObject, { metadata: _theirs, ...old }: KubeObject): boolean {
  return equalJson(object, old)
}

const standardFinalizers: ReadonlySet<string> = new Set(['orphan', 'foregroundDeletion', 'kubernetes'])

/** Returns warnings about the names of newly added finalizers. */
function finalizerWarnings({ metadata }: KubeObject, old?: KubeObject): string[] {
  const existing = new Set(old?.metadata.finalizers)
  const added = new Set(metadata.finalizers?.filter((name) => !existing.has(name)))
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
