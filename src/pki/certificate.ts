/** Parses X.509 certificates (RFC 5280). Node's X509Certificate does not expose their extensions. */
import { latin1, sameBytes } from '../base/bytes.js'
import { type DerElement, DerError, derChildren, derContent, derElement, derTags, derWhole, readOid, readTime } from './der.js'

export interface Certificate extends AlternativeNames {
  readonly der: Uint8Array
  readonly version: number
  /** Distinguished names in DER. */
  readonly subject: Uint8Array
  readonly issuer: Uint8Array
  /** Milliseconds since the epoch. */
  readonly notBefore: number
  readonly notAfter: number
  /** SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array
  /** AlgorithmIdentifier in DER. */
  readonly signatureAlgorithm: Uint8Array
  /** Whether the basic constraints mark it as a CA. */
  readonly isAuthority: boolean
  /** By object identifier. */
  readonly extensions: ReadonlyMap<string, Extension>
}

export interface AlternativeNames {
  readonly dnsNames: readonly string[]
  readonly emailAddresses: readonly string[]
  readonly uris: readonly string[]
  readonly ipAddresses: readonly Uint8Array[]
}

interface Extension {
  readonly critical: boolean
  readonly value: Uint8Array
}

/** A DER element that has been cut out of its parent. */
export interface Field {
  readonly tag: number
  readonly der: Uint8Array
  readonly content: Uint8Array
}

export const extensionIds = {
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  crlDistributionPoints: '2.5.29.31',
  certificatePolicies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  policyConstraints: '2.5.29.36',
  extKeyUsage: '2.5.29.37',
  inhibitAnyPolicy: '2.5.29.54',
} as const

const tags = { boolean: 0x01, version: 0xa0, extensions: 0xa3 } as const
/** The forms of GeneralName (§4.2.1.6) that Go reads. */
export const nameTags = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const

/** Parses a DER certificate. Throws DerError if it is malformed. */
export function certificateOf(der: Uint8Array): Certificate {
  const whole = derElement(der)
  if (whole.to !== der.length) throw new DerError('x509: trailing data')
  const [info, outerAlgorithm, signature] = derChildren(der, whole, derTags.sequence)
  const parts = derChildren(der, info, derTags.sequence)
  const versionField = parts[0]?.tag === tags.version ? parts.shift() : undefined
  const version = versionField ? (der[versionField.to - 1] ?? 0) + 1 : 1
  const [serial, algorithm, issuer, validity, subject, publicKey, ...rest] = parts
  const sequence = (element: DerElement | undefined): Uint8Array => {
    if (element?.tag !== derTags.sequence) throw new DerError('x509: malformed certificate')
    return derWhole(der, element)
  }
  if (serial?.tag !== derTags.integer || signature?.tag !== derTags.bitString) throw new DerError('x509: malformed certificate')
  if ((der[serial.from] ?? 0) >= 0x80) throw new DerError('x509: negative serial number')
  if (!sameBytes(sequence(algorithm), sequence(outerAlgorithm)))
    throw new DerError("x509: inner and outer signature algorithm identifiers don't match")
  const [from, to] = derChildren(der, validity, derTags.sequence)
  const list = version === 3 ? rest.find(({ tag }) => tag === tags.extensions) : undefined
  const extensions = extensionsOf(list && derContent(der, list))
  return {
    der,
    version,
    subject: sequence(subject),
    issuer: sequence(issuer),
    notBefore: readTime(der, from),
    notAfter: readTime(der, to),
    publicKey: sequence(publicKey),
    signatureAlgorithm: sequence(algorithm),
    isAuthority: extensionFields({ extensions }, 'basicConstraints').some(isTrue),
    extensions,
    ...groupNames(extensionFields({ extensions }, 'subjectAltName')),
  }
}

const isTrue = ({ tag, content }: Field): boolean => tag === tags.boolean && content[0] !== 0

function extensionsOf(list: Uint8Array | undefined): Map<string, Extension> {
  const found = new Map<string, Extension>()
  for (const { der } of fieldsOf(list)) {
    const [first, ...rest] = fieldsOf(der)
    const value = rest.at(-1)
    if (!first || value?.tag !== derTags.octetString) throw new DerError('x509: malformed extension')
    const id = oidOf(first)
    if (found.has(id)) throw new DerError(`x509: certificate contains duplicate extension with OID "${id}"`)
    found.set(id, { critical: rest.some(isTrue), value: value.content })
  }
  return found
}

/** The children of a constructed element, or none if it is absent. */
export function fieldsOf(der: Uint8Array | undefined): Field[] {
  if (!der) return []
  return derChildren(der, derElement(der)).map((one) => ({ tag: one.tag, der: derWhole(der, one), content: derContent(der, one) }))
}

/** For an extension whose value is a sequence. */
export const extensionFields = ({ extensions }: Pick<Certificate, 'extensions'>, name: keyof typeof extensionIds): Field[] =>
  fieldsOf(extensions.get(extensionIds[name])?.value)

/** For an extension whose value is a primitive element. */
export function extensionContent({ extensions }: Certificate, name: keyof typeof extensionIds): Uint8Array | undefined {
  const value = extensions.get(extensionIds[name])?.value
  return value && derContent(value, derElement(value))
}

export const oidOf = (field: Field | undefined): string => (field ? readOid(field.der, derElement(field.der)) : '')

/** Reads the content of an integer that limits a count. An absent or negative one sets no limit. */
export const limitOf = (content: Uint8Array | undefined): number =>
  content && (content[0] ?? 0) < 0x80 ? content.reduce((sum, byte) => sum * 256 + byte, 0) : Number.POSITIVE_INFINITY

export function groupNames(names: readonly Field[]): AlternativeNames {
  const tagged = (wanted: number): Uint8Array[] => names.filter(({ tag }) => tag === wanted).map(({ content }) => content)
  return {
    dnsNames: tagged(nameTags.dns).map(latin1),
    emailAddresses: tagged(nameTags.email).map(latin1),
    uris: tagged(nameTags.uri).map(latin1),
    ipAddresses: tagged(nameTags.ip),
  }
}

/** Empty if the subject has none. */
export function commonNameOf({ subject }: Certificate): string {
  const attributes = fieldsOf(subject).flatMap((set) => fieldsOf(set.der).map(({ der }) => fieldsOf(der)))
  return new TextDecoder().decode(attributes.findLast(([type]) => oidOf(type) === '2.5.4.3')?.[1]?.content)
}
