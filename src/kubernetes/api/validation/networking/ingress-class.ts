/** Validates IngressClasses. spec.controller is immutable. */
import type { IngressClass, IngressClassParametersReference } from '../../types/networking-v1.js'
import { dnsLabel, immutable, oneOf, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { validateDomainPrefixedPath } from '../domain-path.js'
import { type FieldError, type FieldPath, field, forbiddenField, required, tooLong } from '../field-path.js'
import { byteLength } from '../names.js'
import { validateTypedReference } from './ingress.js'

const at = field('spec', 'controller')
const controllerBytesMax = 250
const controllerOf = (object: IngressClass): string => object.spec?.controller ?? ''

export const validateIngressClass = (object: IngressClass): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateIngressClassSpec(object),
]

export const validateIngressClassUpdate = (object: IngressClass, old: IngressClass): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...immutable(controllerOf(object), controllerOf(old), at),
  ...validateFullMetadata(object.metadata, { namespaced: false }),
  ...validateIngressClassSpec(object),
]

function validateIngressClassSpec(object: IngressClass): FieldError[] {
  const { parameters } = object.spec ?? {}
  const controller = controllerOf(object)
  return [
    ...(byteLength(controller) > controllerBytesMax ? [tooLong(at, controllerBytesMax)] : []),
    ...validateDomainPrefixedPath(controller, at),
    ...(parameters ? validateReference(parameters, field('spec', 'parameters')) : []),
  ]
}

function validateReference(reference: IngressClassParametersReference, path: FieldPath): FieldError[] {
  const { scope, namespace } = reference
  const fieldPath = path.child('namespace')
  const errors = validateTypedReference(reference, path)
  if (scope === undefined) return [...errors, required(path.child('scope'))]
  errors.push(...oneOf(scope, path.child('scope'), ['Cluster', 'Namespace']))
  if (scope === 'Namespace')
    errors.push(
      ...(namespace === undefined ? [required(fieldPath, "`parameters.scope` is set to 'Namespace'")] : dnsLabel(namespace, fieldPath)),
    )
  if (scope === 'Cluster' && namespace !== undefined) errors.push(forbiddenField(fieldPath, "`parameters.scope` is set to 'Cluster'"))
  return errors
}
