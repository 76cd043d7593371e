/** CustomResourceDefinition: apiextensions-apiserver's pkg/registry/customresourcedefinition and its v1 defaults. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import type { Strategy, StrategyContext } from '../../kind.js'
import { setCondition } from '../../meta/conditions.js'
import { formatTime } from '../../meta/time.js'
import { definitionPrinter } from '../../printers/definitions.js'
import type { CustomResourceDefinition } from '../../types/apiextensions-v1.js'
import {
  validateCustomResourceDefinition,
  validateCustomResourceDefinitionStatusUpdate,
  validateCustomResourceDefinitionUpdate,
} from '../../validation/apiextensions/custom-resource-definition.js'
import { knownFormat } from '../../validation/apiextensions/formats.js'
import { someSchema } from '../../validation/apiextensions/schema-parts.js'
import { keepStatus } from '../carry-over.js'

const httpsPort = 443

export const customResourceDefinitionStrategy: Strategy<CustomResourceDefinition> = {
  applyDefaults,
  validate: validateCustomResourceDefinition,
  validateUpdate: validateCustomResourceDefinitionUpdate,
  validateStatusUpdate: validateCustomResourceDefinitionStatusUpdate,
  prepareForCreate: (object) => {
    object.status = {}
    recordStorageVersion(object)
  },
  prepareForUpdate: (object, old) => {
    keepStatus(object, old)
    recordStorageVersion(object)
  },
  beginDelete,
  warnings: unknownFormats,
  withGates: (gates) =>
    minorOf(gates.kubernetesVersion) < 37
      ? {}
      : { ...definitionPrinter, warnings: (object, old) => [...unknownFormats(object, old, gates), ...unsupportedSets(object, old)] },
  hasGeneration: true,
  resetFields: { status: ['metadata', 'spec'] },
  allowUnconditionalUpdate: false,
}

/** Validation ignores unknown formats. Warns about those that this write introduces. */
function unknownFormats(object: CustomResourceDefinition, old?: CustomResourceDefinition, gates?: Gates): string[] {
  const onlyStrings = minorOf(gates?.kubernetesVersion) < 36
  const known = new Set(old ? formatsIn(old, onlyStrings) : [])
  return formatsIn(object, onlyStrings).flatMap((format) => (known.has(format) ? [] : [`unrecognized format ${JSON.stringify(format)}`]))
}

function formatsIn(object: CustomResourceDefinition, onlyStrings: boolean): string[] {
  const found: string[] = []
  for (const { schema } of object.spec?.versions ?? [])
    someSchema(schema?.openAPIV3Schema, ({ format, type }) => {
      if (format && (type === 'string' || !onlyStrings) && !knownFormat(format, type)) found.push(format)
      return false
    })
  return found
}

/** Warns about the sets of objects or lists that this write introduces. */
function unsupportedSets(object: CustomResourceDefinition, old?: CustomResourceDefinition): string[] {
  return ['array', 'object']
    .filter((type) => hasSetOf(object, type) && !(old && hasSetOf(old, type)))
    .map((type) => `x-kubernetes-list-type: set for items of type "${type}" is not supported by server-side apply or CEL validation rules`)
}

const hasSetOf = ({ spec }: CustomResourceDefinition, type: string): boolean =>
  (spec?.versions ?? []).some(({ schema }) =>
    someSchema(schema?.openAPIV3Schema, (part) => part['x-kubernetes-list-type'] === 'set' && Object(part.items).type === type),
  )

const cleanup = 'customresourcecleanup.apiextensions.k8s.io'

/** Adds the finalizer that keeps the CRD until its custom resources have been deleted (customresourcedefinition/etcd.go). */
function beginDelete(object: CustomResourceDefinition, { now }: StrategyContext): boolean {
  const { metadata } = object
  const time = formatTime(now)
  metadata.deletionTimestamp = time
  if (!metadata.finalizers?.includes(cleanup)) metadata.finalizers = [...(metadata.finalizers ?? []), cleanup]
  const status = (object.status ??= {})
  const terminating = {
    type: 'Terminating',
    status: 'True',
    reason: 'InstanceDeletionPending',
    message: 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
  }
  status.conditions = [...setCondition(status.conditions, terminating, time)]
  return true
}

function applyDefaults(object: CustomResourceDefinition): void {
  const { spec } = object
  if (!spec) return
  const { names } = spec
  if (names) {
    names.singular ||= (names.kind ?? '').toLowerCase()
    if (names.kind) names.listKind ||= `${names.kind}List`
  }
  spec.conversion ??= { strategy: 'None' }
  const service = spec.conversion.webhook?.clientConfig?.service
  if (service) service.port ??= httpsPort
  const { status } = object
  // An empty storedVersions defaults to the storage version.
  if (status && !status.storedVersions?.length) recordStorageVersion(object)
}

/** Adds the storage version to status.storedVersions. It has to stay listed until all objects have been migrated. */
function recordStorageVersion(definition: CustomResourceDefinition): void {
  const stored = definition.spec?.versions?.find(({ storage }) => storage)?.name
  const status = (definition.status ??= {})
  if (stored !== undefined && !status.storedVersions?.includes(stored)) status.storedVersions = [...(status.storedVersions ?? []), stored]
}
