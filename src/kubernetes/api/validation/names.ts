/**
 * Rules for names, labels and keys, with the messages of k8s.io/apimachinery/pkg/util/validation and pkg/api/validate/content. As upstream,
 * each is*() function returns a list of messages, which is empty for a valid value. The caller adds the field path (field-path.ts).
 *
 * IP addresses are validated in ip.ts, and whole metadata in object-meta.ts.
 */

/** Returns the error messages for a string. */
export type StringRule = (value: string) => string[]

/** Returns a string's length in UTF-8 bytes, like Go's len(). */
export function byteLength(text: string): number {
  let length = 0
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit < 0x80) length += 1
    else if (unit < 0x800) length += 2
    else if (unit >= 0xd800 && unit < 0xdc00 && i + 1 < text.length) {
      length += 4
      i++
    } else length += 3
  }
  return length
}

const maxLengthError = (max: number): string => `must be no more than ${max} characters`
/** The newer wording, which label keys and values use. */
const maxBytesError = (max: number): string => `must be no more than ${max} bytes`
export const inclusiveRangeError = (low: number, high: number): string => `must be between ${low} and ${high}, inclusive`
export const emptyError = 'must be non-empty'

/** Builds `<what> (e.g. 'a',  or 'b', regex used for validation is '<pattern>')`. The odd punctuation is upstream's. */
export function regexError(what: string, pattern: string, ...examples: readonly string[]): string {
  if (examples.length === 0) return `${what} (regex used for validation is '${pattern}')`
  return `${what} (e.g. ${examples.map((example) => `'${example}', `).join(' or ')}regex used for validation is '${pattern}')`
}

const anchored = (pattern: string): RegExp => new RegExp(`^(?:${pattern})$`)

const dns1123LabelFormat = '[a-z0-9]([-a-z0-9]*[a-z0-9])?'
const dns1123SubdomainFormat = `${dns1123LabelFormat}(\\.${dns1123LabelFormat})*`
const underscoreLabelFormat = '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?'
const underscoreSubdomainFormat = `${underscoreLabelFormat}(\\.${underscoreLabelFormat})*`
const dns1035LabelFormat = '[a-z]([-a-z0-9]*[a-z0-9])?'
const wildcardFormat = `\\*\\.${dns1123SubdomainFormat}`
const labelKeyFormat = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]'
const labelValueFormat = `(${labelKeyFormat})?`
const cIdentifierFormat = '[A-Za-z_][A-Za-z0-9_]*'
const configMapKeyFormat = '[-._a-zA-Z0-9]+'
const percentFormat = '[0-9]+%'
const httpHeaderFormat = '[-A-Za-z0-9]+'
const httpPathFormat = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+"

const dns1123Label = anchored(dns1123LabelFormat)
const dns1123Subdomain = anchored(dns1123SubdomainFormat)
const underscoreSubdomain = anchored(underscoreSubdomainFormat)
const dns1035Label = anchored(dns1035LabelFormat)
const wildcard = anchored(wildcardFormat)
const labelKey = anchored(labelKeyFormat)
const labelValue = anchored(labelValueFormat)
const cIdentifier = anchored(cIdentifierFormat)
const configMapKey = anchored(configMapKeyFormat)
const percent = anchored(percentFormat)
const httpHeader = anchored(httpHeaderFormat)
const httpPath = anchored(httpPathFormat)

const alphanumericRule = "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character"

/** An RFC 1123 label: at most 63 characters, lower case, no dots. */
export function isDns1123Label(value: string): string[] {
  const errors = byteLength(value) > 63 ? [maxLengthError(63)] : []
  if (dns1123Label.test(value)) return errors
  if (dns1123Subdomain.test(value)) return [...errors, 'must not contain dots']
  const rule =
    "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character"
  return [...errors, regexError(rule, dns1123LabelFormat, 'my-name', '123-abc')]
}

/** An RFC 1123 subdomain: at most 253 characters, labels joined by dots. */
export function isDns1123Subdomain(value: string): string[] {
  const errors = byteLength(value) > 253 ? [maxLengthError(253)] : []
  if (dns1123Subdomain.test(value)) return errors
  const rule =
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character"
  return [...errors, regexError(rule, dns1123SubdomainFormat, 'example.com')]
}

/** Like isDns1123Label(), with the messages of declarative validation (k8s-short-name). */
export const isShortName: StringRule = (value) =>
  isDns1123Label(value).map((text) => (text === maxLengthError(63) ? maxBytesError(63) : text))

const tooManyBytes = (value: string): string[] => (byteLength(value) > 253 ? [maxBytesError(253)] : [])

/** Like isDns1123Subdomain(), with the messages of declarative validation (k8s-long-name). */
export const isLongName: StringRule = (value) => [
  ...tooManyBytes(value),
  ...isDns1123Subdomain(value).filter((text) => text !== maxLengthError(253)),
]

/** Like isLongName(), but case-insensitive (k8s-long-name-caseless). */
export function isLongNameOfAnyCase(value: string): string[] {
  if (dns1123Subdomain.test(value.toLowerCase())) return tooManyBytes(value)
  const rule =
    "an RFC 1123 subdomain must consist of alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character"
  return [...tooManyBytes(value), regexError(rule, dns1123SubdomainFormat, 'Example.com')]
}

/** Like isDns1123Subdomain(), but allows underscores. Used for a Pod's DNS search paths. */
export function isDns1123SubdomainWithUnderscore(value: string): string[] {
  const errors = byteLength(value) > 253 ? [maxLengthError(253)] : []
  if (underscoreSubdomain.test(value)) return errors
  const rule =
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', and must start and end with an alphanumeric character"
  return [...errors, regexError(rule, underscoreSubdomainFormat, 'example.com')]
}

/** `*.` followed by a DNS subdomain. Used for Ingress hosts. */
export function isWildcardDns1123Subdomain(value: string): string[] {
  const errors = byteLength(value) > 253 ? [maxLengthError(253)] : []
  if (wildcard.test(value)) return errors
  const rule =
    "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character"
  return [...errors, regexError(rule, wildcardFormat, '*.example.com')]
}

/** An RFC 1035 label: an RFC 1123 label that starts with a letter (Service names before 1.36, generated port names). */
export function isDns1035Label(value: string): string[] {
  const errors = byteLength(value) > 63 ? [maxLengthError(63)] : []
  if (dns1035Label.test(value)) return errors
  const rule =
    "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character"
  return [...errors, regexError(rule, dns1035LabelFormat, 'my-name', 'abc-123')]
}

/** `[prefix/]name`, the form of label keys, annotation keys, finalizers and condition types. */
export function isQualifiedName(value: string): string[] {
  const errors: string[] = []
  const parts = value.split('/')
  const message = regexError(alphanumericRule, labelKeyFormat, 'MyName', 'my.name', '123-abc')
  if (parts.length > 2) return [`a valid label key ${message} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`]
  const name = parts[parts.length - 1] ?? ''
  if (parts.length === 2) {
    const prefix = parts[0] ?? ''
    if (prefix === '') errors.push(`prefix part ${emptyError}`)
    else errors.push(...isPrefix(prefix))
  }
  if (name === '') errors.push(`name part ${emptyError}`)
  else if (byteLength(name) > 63) errors.push(`name part ${maxBytesError(63)}`)
  if (!labelKey.test(name)) errors.push(`name part ${message}`)
  return errors
}

function isPrefix(prefix: string): string[] {
  const errors = byteLength(prefix) > 253 ? [`prefix part ${maxBytesError(253)}`] : []
  return [
    ...errors,
    ...(dns1123Subdomain.test(prefix)
      ? []
      : isDns1123Subdomain(prefix)
          .slice(-1)
          .map((text) => `prefix part ${text}`)),
  ]
}

/** A label value: empty, or at most 63 characters. */
export function isLabelValue(value: string): string[] {
  const errors = byteLength(value) > 63 ? [maxBytesError(63)] : []
  if (labelValue.test(value)) return errors
  return [
    ...errors,
    regexError(`a valid label must be an empty string or ${alphanumericRule.slice(5)}`, labelValueFormat, 'MyValue', 'my_value', '12345'),
  ]
}

export function isCIdentifier(value: string): string[] {
  if (cIdentifier.test(value)) return []
  const rule = "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_'"
  return [regexError(rule, cIdentifierFormat, 'my_name', 'MY_NAME', 'MyName')]
}

function changesDirectory(value: string): string[] {
  if (value === '.') return ["must not be '.'"]
  if (value === '..') return ["must not be '..'"]
  return value.startsWith('..') ? ["must not start with '..'"] : []
}

/** A ConfigMap or Secret key, which must be usable as a file name. */
export function isConfigMapKey(value: string): string[] {
  const errors = byteLength(value) > 253 ? [maxLengthError(253)] : []
  if (!configMapKey.test(value)) {
    const rule = "a valid config key must consist of alphanumeric characters, '-', '_' or '.'"
    errors.push(regexError(rule, configMapKeyFormat, 'key.name', 'KEY_NAME', 'key-name'))
  }
  return [...errors, ...changesDirectory(value)]
}

/** An environment variable name: any printable ASCII except '='. */
export function isRelaxedEnvVarName(value: string): string[] {
  if (value === '') return [`environment variable name ${emptyError}`]
  return /^[ -<>-~]+$/.test(value)
    ? []
    : ["a valid environment variable name must consist only of printable ASCII characters other than '='"]
}

/** A port name (an IANA service name). */
export function isPortName(value: string): string[] {
  const errors = byteLength(value) > 15 ? [maxLengthError(15)] : []
  if (!/^[-a-z0-9]+$/.test(value)) errors.push('must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)')
  if (!/[a-z]/.test(value)) errors.push('must contain at least one letter (a-z)')
  if (value.includes('--')) errors.push('must not contain consecutive hyphens')
  if (value.startsWith('-') || value.endsWith('-')) errors.push('must not begin or end with a hyphen')
  return errors
}

export function isPortNumber(port: number): string[] {
  return isInRange(port, 1, 65535)
}

/** Both bounds are inclusive. */
export function isInRange(value: number | bigint, low: number, high: number): string[] {
  return value >= low && value <= high ? [] : [inclusiveRangeError(low, high)]
}

/** A percentage such as `25%`. */
export function isPercent(value: string): string[] {
  const rule = "a valid percent string must be a numeric string followed by an ending '%'"
  return percent.test(value) ? [] : [regexError(rule, percentFormat, '1%', '93%')]
}

export function isHttpHeaderName(value: string): string[] {
  const rule = "a valid HTTP header must consist of alphanumeric characters or '-'"
  return httpHeader.test(value) ? [] : [regexError(rule, httpHeaderFormat, 'X-Header-Name')]
}

/** The part of a domain-prefixed path after the domain (`acme.io/<path>`). */
export function isHttpPath(value: string): string[] {
  return httpPath.test(value) ? [] : [regexError('Invalid path', httpPathFormat)]
}

/** A name that is safe in a URL path and a storage key, such as an RBAC name. */
export function isPathSegmentName(value: string): string[] {
  if (value === '.' || value === '..') return [`may not be '${value}'`]
  return isPathSegmentPrefix(value)
}

/** A prefix of a path segment name. */
function isPathSegmentPrefix(value: string): string[] {
  return ['/', '%'].filter((part) => value.includes(part)).map((part) => `may not contain '${part}'`)
}

/** Validates an object's name. `prefix` is true for a generateName, which gets a random suffix. */
export type NameRule = (name: string, prefix: boolean) => string[]

/** The rules that Strategy.nameRule can name. */
export const nameRules: Readonly<Record<'dns-subdomain' | 'dns-label' | 'dns-1035-label' | 'path-segment', NameRule>> = {
  'dns-subdomain': (name, prefix) => isDns1123Subdomain(prefix ? maskTrailingDash(name) : name),
  'dns-label': (name, prefix) => isDns1123Label(prefix ? maskTrailingDash(name) : name),
  'dns-1035-label': (name, prefix) => isDns1035Label(prefix ? maskTrailingDash(name) : name),
  'path-segment': (name, prefix) => (prefix ? isPathSegmentPrefix(name) : isPathSegmentName(name)),
}

/** A generateName may end in a dash. As upstream, this also replaces the character before the dash. */
function maskTrailingDash(name: string): string {
  return name.length > 1 && name.endsWith('-') ? `${name.slice(0, -2)}a` : name
}
