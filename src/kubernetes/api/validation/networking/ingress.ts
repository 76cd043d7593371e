/** Validates Ingresses: hosts, paths, backends and TLS entries. */

import { type Gates, isGateOn } from '../../gates/history.js'
import type {
  HTTPIngressPath,
  HTTPIngressRuleValue,
  Ingress,
  IngressBackend,
  IngressRule,
  IngressSpec,
  IngressTLS,
} from '../../types/networking-v1.js'
import {
  each,
  optionalString,
  portNumber,
  requiredString,
  validateFullMetadata,
  validateKubeFinalizers,
  validateString,
} from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, notSupported, required } from '../field-path.js'
import { parseIp, validateLegacyIp } from '../ip.js'
import { isDns1035Label, isDns1123Label, isDns1123Subdomain, isPathSegmentName, isPortName, isWildcardDns1123Subdomain } from '../names.js'
import { hasStrictIps } from '../strict-ips.js'

const specOf = (object: Ingress): IngressSpec => object.spec ?? {}
const path = field('spec')
const classAnnotation = 'kubernetes.io/ingress.class'

/** Invalid values that an update may keep because the old object had them. */
interface IngressValidationOptions {
  readonly allowInvalidSecretName: boolean
  readonly allowInvalidWildcardRule: boolean
  /** A Service's name may start with a digit. */
  readonly allowRelaxedServiceName: boolean
}

const strict = (gates: Gates): IngressValidationOptions => ({
  allowInvalidSecretName: false,
  allowInvalidWildcardRule: false,
  allowRelaxedServiceName: isGateOn('RelaxedServiceNameValidation', gates),
})

export function validateIngress(object: Ingress, gates: Gates): FieldError[] {
  const annotation = object.metadata.annotations?.[classAnnotation]
  const { ingressClassName } = specOf(object)
  const clash = annotation !== undefined && ingressClassName !== undefined && annotation !== ingressClassName
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateSpec(specOf(object), strict(gates)),
    ...(clash ? [invalid(field('annotations', classAnnotation), annotation, 'must match `ingressClassName` when both are specified')] : []),
  ]
}

export function validateIngressUpdate(object: Ingress, old: Ingress, _warn: unknown, gates: Gates): FieldError[] {
  const { tls = [], rules = [], defaultBackend } = specOf(old)
  const backends = [defaultBackend, ...rules.flatMap(({ http }) => (http?.paths ?? []).map(({ backend }) => backend))]
  const known: IngressValidationOptions = {
    allowInvalidSecretName: tls.some(({ secretName }) => secretName && isDns1123Subdomain(secretName).length > 0),
    allowInvalidWildcardRule: rules.some(
      ({ host, http }) => host?.includes('*') && http && validateHttpRule(http, path, strict(gates)).length > 0,
    ),
    allowRelaxedServiceName: strict(gates).allowRelaxedServiceName || backends.some((backend) => /^\d/.test(backend?.service?.name ?? '')),
  }
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateFullMetadata(object.metadata, { namespaced: true }),
    ...validateSpec(specOf(object), known),
  ]
}

export function validateIngressStatusUpdate(object: Ingress, old: Ingress, _warn: unknown, gates: Gates): FieldError[] {
  const addresses = (item: Ingress) => item.status?.loadBalancer?.ingress
  const known = new Set((addresses(old) ?? []).flatMap(({ ip }) => ip ?? []))
  return [
    ...validateKubeFinalizers(object.metadata),
    ...each(addresses(object), field('status', 'loadBalancer', 'ingress'), ({ ip, hostname }, at) => [
      ...(ip ? validateLegacyIp(at.child('ip'), ip, known, hasStrictIps(gates)) : []),
      ...optionalString(hostname, at.child('hostname'), isDns1123Subdomain),
      ...(hostname && parseIp(hostname) ? [invalid(at.child('hostname'), hostname, 'must be a DNS name, not an IP address')] : []),
    ]),
  ]
}

function validateSpec({ rules, defaultBackend, tls, ingressClassName }: IngressSpec, known: IngressValidationOptions): FieldError[] {
  return [
    ...(!rules?.length && !defaultBackend ? [invalid(path, rules ?? null, 'either `defaultBackend` or `rules` must be specified')] : []),
    ...(defaultBackend ? validateIngressBackend(defaultBackend, path.child('defaultBackend'), known) : []),
    ...each(rules, path.child('rules'), (rule, at) => validateIngressRule(rule, at, known)),
    ...each(tls, path.child('tls'), (item, at) => validateTlsEntry(item, at, known)),
    ...(ingressClassName === undefined ? [] : validateString(ingressClassName, path.child('ingressClassName'), isDns1123Subdomain)),
  ]
}

const validateHostName = (host: string, at: FieldPath): FieldError[] =>
  validateString(host, at, host.includes('*') ? isWildcardDns1123Subdomain : isDns1123Subdomain)

const validateTlsEntry = (
  { hosts, secretName }: IngressTLS,
  at: FieldPath,
  { allowInvalidSecretName }: IngressValidationOptions,
): FieldError[] => [
  ...each(hosts, at.child('hosts'), validateHostName),
  ...(allowInvalidSecretName ? [] : optionalString(secretName, at.child('secretName'), isDns1123Subdomain)),
]

function validateIngressRule({ host = '', http }: IngressRule, at: FieldPath, known: IngressValidationOptions): FieldError[] {
  const errors: FieldError[] = []
  if (parseIp(host)) errors.push(invalid(at.child('host'), host, 'must be a DNS name, not an IP address'))
  if (host) errors.push(...validateHostName(host, at.child('host')))
  return !http || (host.includes('*') && known.allowInvalidWildcardRule)
    ? errors
    : [...errors, ...validateHttpRule(http, at.child('http'), known)]
}

const validateHttpRule = ({ paths }: HTTPIngressRuleValue, at: FieldPath, known: IngressValidationOptions): FieldError[] => [
  ...(paths?.length ? [] : [required(at.child('paths'))]),
  ...each(paths, at.child('paths'), (item, itemPath) => validateHttpPath(item, itemPath, known)),
]

const sequences = ['//', '/./', '/../', '%2f', '%2F']
const suffixes = ['/..', '/.']

function validateHttpPath(
  { pathType, path: target = '', backend }: HTTPIngressPath,
  at: FieldPath,
  known: IngressValidationOptions,
): FieldError[] {
  if (pathType === undefined) return [required(at.child('pathType'), 'pathType must be specified')]
  const fieldPath = at.child('path')
  const errors: FieldError[] = []
  const relative = !target.startsWith('/')
  if (pathType === 'Exact' || pathType === 'Prefix') {
    if (relative) errors.push(invalid(fieldPath, target, 'must be an absolute path'))
    for (const part of sequences) if (target.includes(part)) errors.push(invalid(fieldPath, target, `must not contain '${part}'`))
    for (const part of suffixes) if (target.endsWith(part)) errors.push(invalid(fieldPath, target, `cannot end with '${part}'`))
  } else if (pathType === 'ImplementationSpecific') {
    if (target && relative) errors.push(invalid(fieldPath, target, 'must be an absolute path'))
  } else errors.push(notSupported(at.child('pathType'), pathType, ['Exact', 'ImplementationSpecific', 'Prefix']))
  return [...errors, ...validateIngressBackend(backend ?? {}, at.child('backend'), known)]
}

function validateIngressBackend({ resource, service }: IngressBackend, at: FieldPath, known: IngressValidationOptions): FieldError[] {
  if (resource && service) return [invalid(at, '', 'cannot set both resource and service backends')]
  if (resource) return validateTypedReference(resource, at.child('resource'))
  if (!service) return [invalid(at, '', 'resource or service backend is required')]
  const errors = requiredString(service.name, at.child('service', 'name'), known.allowRelaxedServiceName ? isDns1123Label : isDns1035Label)
  const { name, number } = service.port ?? {}
  if (name && number) return [...errors, invalid(at, '', 'cannot set both port name & port number')]
  if (name) return [...errors, ...validateString(name, at.child('service', 'port', 'name'), isPortName)]
  if (number) return [...errors, ...portNumber(number, at.child('service', 'port', 'number'))]
  return [...errors, required(at, 'port name or number is required')]
}

/** Validates a reference to an object of any kind in the same namespace. */
export const validateTypedReference = (
  {
    apiGroup,
    kind,
    name,
  }: { readonly apiGroup?: string | undefined; readonly kind?: string | undefined; readonly name?: string | undefined },
  at: FieldPath,
): FieldError[] => [
  ...(apiGroup === undefined ? [] : validateString(apiGroup, at.child('apiGroup'), isDns1123Subdomain)),
  ...requiredString(kind, at.child('kind'), isPathSegmentName),
  ...requiredString(name, at.child('name'), isPathSegmentName),
]
