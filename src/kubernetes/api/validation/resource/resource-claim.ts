/** Validates ResourceClaims and ResourceClaimTemplates, whose specs are immutable. A claim's status is validated in claim-status.ts. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import { internalForm, sameInternal } from '../../schema/internal.js'
import type { ResourceClaim, ResourceClaimSpec, ResourceClaimTemplate, ResourceClaimTemplateSpec } from '../../types/resource-v1.js'
import { validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { type FieldError, field, invalid } from '../field-path.js'
import { fieldImmutable } from '../object-meta.js'
import { validateTemplateMeta } from '../template-meta.js'
import { validateDeviceClaim } from './device-claim.js'

const path = field('spec')
const specOf = (object: ResourceClaim): ResourceClaimSpec => object.spec ?? {}
const templateSpecOf = (object: ResourceClaimTemplate): ResourceClaimTemplateSpec => object.spec ?? { spec: {} }

export const validateResourceClaim = (object: ResourceClaim, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateDeviceClaim(specOf(object).devices, path.child('devices'), gates),
]

export const validateResourceClaimUpdate = (object: ResourceClaim, old: ResourceClaim, _warn: unknown, gates: Gates): FieldError[] => [
  ...validateFullMetadata(object.metadata, { namespaced: true }),
  ...validateKubeFinalizers(object.metadata),
  ...(minorOf(gates.kubernetesVersion) < 35 ? validateResourceClaim(object, gates) : []),
  ...validateSpecUnchanged('ResourceClaimSpec', specOf(object), specOf(old)),
]

export const validateResourceClaimTemplate = (object: ResourceClaimTemplate, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateTemplate(templateSpecOf(object), gates),
]

export const validateResourceClaimTemplateUpdate = (
  object: ResourceClaimTemplate,
  old: ResourceClaimTemplate,
  _warn: unknown,
  gates: Gates,
): FieldError[] => [
  ...validateFullMetadata(object.metadata, { namespaced: true }),
  ...validateTemplate(templateSpecOf(object), gates),
  ...validateKubeFinalizers(object.metadata),
  ...validateSpecUnchanged('ResourceClaimTemplateSpec', templateSpecOf(object), templateSpecOf(old)),
]

const validateTemplate = ({ metadata, spec }: ResourceClaimTemplateSpec, gates: Gates): FieldError[] => [
  ...validateTemplateMeta(metadata, path.child('metadata')),
  ...validateDeviceClaim(spec?.devices, path.child('spec', 'devices'), gates),
]

const validateSpecUnchanged = (struct: string, spec: object, old: object): FieldError[] =>
  sameInternal(struct, spec, old) ? [] : [invalid(path, internalForm(struct, spec), fieldImmutable)]
