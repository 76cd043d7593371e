/** Validates ServiceAccounts. Only the metadata is checked. */
import type { ApiObject } from '../../meta/object.js'
import { validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import type { FieldError } from '../field-path.js'

export const validateServiceAccount = (object: ApiObject): FieldError[] => validateKubeFinalizers(object.metadata)

export const validateServiceAccountUpdate = (object: ApiObject): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateFullMetadata(object.metadata, { namespaced: true }),
]
