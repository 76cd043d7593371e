/** Validates domain-prefixed names such as `example.com/path`. */
import { entriesOf } from './checks.js'
import { errorsOf, type FieldError, type FieldPath, invalid, required, tooLong } from './field-path.js'
import { byteLength, isDns1123Subdomain, isHttpPath, isQualifiedName } from './names.js'
import { annotationsBytesMax } from './object-meta.js'

/** IsDomainPrefixedPath. */
export function validateDomainPrefixedPath(value: string, path: FieldPath): FieldError[] {
  if (value === '') return [required(path)]
  const slash = value.indexOf('/')
  if (slash < 0 || slash === 0 || slash === value.length - 1)
    return [invalid(path, value, 'must be a domain-prefixed path (such as "acme.io/foo")')]
  const domain = value.slice(0, slash)
  const rest = value.slice(slash + 1)
  return [
    ...isDns1123Subdomain(domain).map((text) => invalid(path, domain, text)),
    ...isHttpPath(rest).map((text) => invalid(path, rest, text)),
  ]
}

/**
 * Validates the annotations that a Pod passes to a signer. Keys must be domain-prefixed, and the usual size limit for annotations applies.
 */
export function validateUserAnnotations(annotations: Readonly<Record<string, string>> | undefined, path: FieldPath): FieldError[] {
  const entries = entriesOf(annotations)
  const size = entries.reduce((sum, [key, value]) => sum + byteLength(key) + byteLength(value), 0)
  const errors = errorsOf(entries, ([key]) => validateDomainPrefixedKey(key.toLowerCase(), path))
  return size > annotationsBytesMax ? [...errors, tooLong(path, annotationsBytesMax)] : errors
}

/** IsDomainPrefixedKey. */
function validateDomainPrefixedKey(key: string, path: FieldPath): FieldError[] {
  if (key === '') return [required(path)]
  const errors = isQualifiedName(key).map((text) => invalid(path, key, text))
  if (errors.length > 0 || key.includes('/')) return errors
  return [invalid(path, key, 'must be a domain-prefixed key (such as "acme.io/foo")')]
}
