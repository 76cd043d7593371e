/** Validates Namespaces. */
import type { Namespace } from '../../types/core-v1.js'
import { kubeFinalizer, qualifiedName, validateKubeFinalizers } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, field, invalid } from '../field-path.js'

const path = field('spec', 'finalizers')
const validateFinalizer = (name: string, at: FieldPath): FieldError[] => [...qualifiedName(name, at), ...kubeFinalizer(name, at)]

export const validateNamespace = (object: Namespace): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...errorsOf(object.spec?.finalizers ?? [], (name) => validateFinalizer(name, path)),
]

export const validateNamespaceUpdate = (object: Namespace): FieldError[] => [
  ...validateNamespace(object),
  ...validateKubeFinalizers(object.metadata),
]

export function validateNamespaceStatusUpdate(object: Namespace): FieldError[] {
  const phase = object.status?.phase ?? ''
  const at = field('status', 'Phase')
  const errors = validateKubeFinalizers(object.metadata)
  if (!object.metadata.deletionTimestamp)
    return phase === 'Active' ? errors : [...errors, invalid(at, phase, "may only be 'Active' if `deletionTimestamp` is empty")]
  return phase === 'Terminating' ? errors : [...errors, invalid(at, phase, "may only be 'Terminating' if `deletionTimestamp` is not empty")]
}
