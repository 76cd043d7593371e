/** Validates signer names (`example.com/name`) and ClusterTrustBundle names (`example.com:name:bundle`). */
import { type FieldError, type FieldPath, invalid, required, tooLong } from './field-path.js'
import { byteLength, isDns1123Label, isDns1123Subdomain, nameRules, type StringRule } from './names.js'

const domainBytesMax = 253
const pathBytesMax = 253 + 63 + 1

/** Requires `domain/path`, with a domain of at least two labels (ValidateSignerName). */
export function validateSignerName(name: string, path: FieldPath): FieldError[] {
  if (name === '') return [required(path)]
  const [domain, rest, ...more] = name.split('/')
  if (domain === undefined || rest === undefined || more.length > 0)
    return [invalid(path, name, "must be a fully qualified domain and path of the form 'example.com/signer-name'")]
  const labels = domain.split('.')
  return [
    ...(byteLength(domain) > domainBytesMax ? [tooLong(path, domainBytesMax)] : []),
    ...firstLabelErrors(labels, isDns1123Label).map((text) => invalid(path, domain, text)),
    ...(labels.length < 2 ? [invalid(path, domain, 'should be a domain with at least two segments separated by dots')] : []),
    ...firstLabelErrors(rest.split('.'), isDns1123Subdomain).map((text) => invalid(path, rest, text)),
    ...(byteLength(name) > domainBytesMax + pathBytesMax + 1 ? [tooLong(path, domainBytesMax + pathBytesMax + 1)] : []),
  ]
}

function firstLabelErrors(labels: readonly string[], rule: StringRule): string[] {
  for (const label of labels) {
    const texts = rule(label)
    if (texts.length > 0) return texts.map((text) => `validating label ${JSON.stringify(label)}: ${text}`)
  }
  return []
}

/** Whether the signer is under kubernetes.io, where stricter limits apply. */
export const isKubernetesSigner = (name: string): boolean => /(^|\.)kubernetes\.io$/.test(name.split('/')[0] ?? '')

/** A bundle with a signer must have the signer's name as a prefix. `generated` is true for a generateName. */
export function isClusterTrustBundleName(name: string, signer: string, generated = false): string[] {
  const rule = nameRules['dns-subdomain']
  if (signer === '')
    return name.includes(':') ? ['ClusterTrustBundle without signer name must not have ":" in its name'] : rule(name, generated)
  const prefix = `${signer.replaceAll('/', ':')}:`
  if (!name.startsWith(prefix)) return [`ClusterTrustBundle for signerName ${signer} must be named with prefix ${prefix}`]
  return rule(name.slice(prefix.length), generated)
}

/** Extracts the signer from a bundle's name. Returns '' if there is none. */
export const signerOfBundle = (name: string): string => name.slice(0, Math.max(0, name.lastIndexOf(':'))).replaceAll(':', '/')
