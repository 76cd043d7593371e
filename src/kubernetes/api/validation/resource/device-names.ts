/** Validates the names that DRA uses: drivers, pools, requests, attributes, capacities and share IDs. */
import { type Check, dnsLabel, dnsSubdomain, validateString } from '../checks.js'
import { validateCsiDriverName } from '../core/volume-sources.js'
import { errorsOf, type FieldError, type FieldPath, invalid, required, tooLong } from '../field-path.js'
import { byteLength, isCIdentifier } from '../names.js'

const poolNameBytesMax = 253
const idBytesMax = 32
/** The maximum length of an attribute or capacity name with its domain. Error paths truncate longer keys. */
export const qualifiedBytesMax = 63 + 1 + idBytesMax

/** DRA driver names follow the rules of CSI driver names. */
export const driverName: Check<string | undefined> = validateCsiDriverName

/** A pool name consists of DNS subdomains separated by slashes. */
export function validatePoolName(name: string | undefined, path: FieldPath): FieldError[] {
  if (!name) return [required(path)]
  return [
    ...(byteLength(name) > poolNameBytesMax ? [tooLong(path, poolNameBytesMax)] : []),
    ...errorsOf(name.split('/'), (part) => dnsSubdomain(part, path)),
  ]
}

/** A share ID must be a lower-case UUID. */
export function validateShareId(id: string, path: FieldPath): FieldError[] {
  const message = uuidError(id)
  if (message !== undefined) return [invalid(path, id, `error validating uid: ${message}`)]
  if (id.length === 36 && id === id.toLowerCase()) return []
  const form = '`xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters'
  return [invalid(path, id, `uid must be in RFC 4122 normalized form, ${form}`)]
}

const uuid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i
const urn = 'urn:uuid:'

/** Returns the error of github.com/google/uuid for text that it cannot parse. */
function uuidError(id: string): string | undefined {
  const wrong = 'invalid UUID format'
  const length = byteLength(id)
  if (length === 32) return /^[0-9a-f]{32}$/i.test(id) ? undefined : wrong
  if (length === 36) return uuid.test(id) ? undefined : wrong
  // For the URN and braced forms, upstream checks only the prefix or the braces.
  if (length === 36 + urn.length)
    return id.slice(0, urn.length).toLowerCase() === urn ? undefined : `invalid urn prefix: ${JSON.stringify(id.slice(0, urn.length))}`
  if (length === 38) return /^\{.*\}$/s.test(id) ? undefined : 'invalid bracketed UUID format'
  return `invalid UUID length: ${length}`
}

/** Validates `name` or `domain/name`. As upstream, it accepts any name with more slashes. */
export function validateQualifiedName(name: string, path: FieldPath): FieldError[] {
  const [first = '', second, ...more] = name.split('/')
  if (second === undefined) return validateIdentifier(first, path)
  if (more.length > 0) return []
  return [
    ...(first === '' ? [invalid(path, '', 'the domain must not be empty')] : driverName(first, path)),
    ...(second === '' ? [invalid(path, '', 'the name must not be empty')] : validateIdentifier(second, path)),
  ]
}

/** Requires `domain/name`. */
export const validateFullyQualifiedName = (name: string, path: FieldPath): FieldError[] => [
  ...validateQualifiedName(name, path),
  ...(name.includes('/') ? [] : [invalid(path, name, 'a fully qualified name must be a domain and a name separated by a slash')]),
]

const validateIdentifier = (id: string, path: FieldPath): FieldError[] => [
  ...(byteLength(id) > idBytesMax ? [tooLong(path, idBytesMax)] : []),
  ...validateString(id, path, isCIdentifier),
]

/** Maps the name of each request in a claim to the names of its subrequests. */
export type RequestNames = ReadonlyMap<string, ReadonlySet<string>>

/** Validates a reference of the form `request` or `request/subrequest`. */
export function validateRequestReference(name: string, path: FieldPath, known: RequestNames): FieldError[] {
  const unknown = invalid(
    path,
    name,
    "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'",
  )
  const [request = '', alternative, ...more] = name.split('/')
  if (more.length > 0) return [unknown]
  const alternatives = known.get(request)
  const isKnown = alternatives !== undefined && (alternative === undefined || alternatives.has(alternative))
  return [...dnsLabel(request, path), ...(alternative === undefined ? [] : dnsLabel(alternative, path)), ...(isKnown ? [] : [unknown])]
}
