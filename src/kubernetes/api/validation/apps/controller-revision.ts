/** Validates ControllerRevisions, whose data is immutable. */
import { equalJson } from '../../patch/json-patch.js'
import type { ControllerRevision } from '../../types/apps-v1.js'
import { nonNegative, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { type FieldError, field, invalid, required } from '../field-path.js'
import { fieldImmutable } from '../object-meta.js'

const validateRevision = (object: ControllerRevision): FieldError[] => nonNegative(object.revision, field('revision'))

export function validateControllerRevision(object: ControllerRevision): FieldError[] {
  const { data } = object
  const errors = [...validateKubeFinalizers(object.metadata), ...validateRevision(object)]
  if (data === undefined || data === null) return [...errors, required(field('data'), 'data is mandatory')]
  return typeof data === 'object' && !Array.isArray(data)
    ? errors
    : [...errors, required(field('data'), 'data must be a valid JSON object')]
}

export const validateControllerRevisionUpdate = (object: ControllerRevision, old: ControllerRevision): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateFullMetadata(object.metadata, { namespaced: true }),
  ...validateRevision(object),
  ...(equalJson(object.data, old.data) ? [] : [invalid(field('data'), object.data, fieldImmutable)]),
]
