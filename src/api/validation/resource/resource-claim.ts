/** Validates ResourceClaims and ResourceClaimTemplates, whose specs are immutable. A claim's status is validated in claim-status.ts. */
import { internalForm } from '../../schema/internal.js'
import type { ResourceClaim, ResourceClaimSpec, ResourceClaimTemplate, ResourceClaimTemplateSpec } from '../../types/resource-v1.js'
import { same, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { type FieldError, field, invalid } from '../field-path.js'
import { fieldImmutable } from '../object-meta.js'
import { validateTemplateMeta } from '../template-meta.js'
import { validateDeviceClaim } from './device-claim.js'

const path = field('spec')
const specOf = (object: ResourceClaim): ResourceClaimSpec => object.spec ?? {}
const templateSpecOf = (object: ResourceClaimTemplate): ResourceClaimTemplateSpec => object.spec ?? { spec: {} }

export const validateResourceClaim = (object: ResourceClaim): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateDeviceClaim(specOf(object).devices, path.child('devices')),
]

export const validateResourceClaimUpdate = (object: ResourceClaim, old: ResourceClaim): FieldError[] => [
  ...validateFullMetadata(object.metadata, { namespaced: true }),
  ...validateKubeFinalizers(object.metadata),
  ...validateSpecUnchanged('ResourceClaimSpec', specOf(object), specOf(old)),
]

export const validateResourceClaimTemplate = (object: ResourceClaimTemplate): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateTemplate(templateSpecOf(object)),
]

export const validateResourceClaimTemplateUpdate = (object: ResourceClaimTemplate, old: ResourceClaimTemplate): FieldError[] => [
  ...validateFullMetadata(object.metadata, { namespaced: true }),
  ...validateTemplate(templateSpecOf(object)),
  ...validateKubeFinalizers(object.metadata),
  ...validateSpecUnchanged('ResourceClaimTemplateSpec', templateSpecOf(object), templateSpecOf(old)),
]

const validateTemplate = ({ metadata, spec }: ResourceClaimTemplateSpec): FieldError[] => [
  ...validateTemplateMeta(metadata, path.child('metadata')),
  ...validateDeviceClaim(spec?.devices, path.child('spec', 'devices')),
]

const validateSpecUnchanged = (struct: string, spec: object, old: object): FieldError[] =>
  same(spec, old) ? [] : [invalid(path, internalForm(struct, spec), fieldImmutable)]
