/** Parses PKCS #10 certificate requests (RFC 2986), as far as admission and the signers need. */
import { type DerElement, derChildren, derContent, derElement, derOfPem, derTags, derWhole, readOid } from '../../pki/der.js'

export interface CertificateSubject {
  readonly commonName: string
  readonly organizations: readonly string[]
}

/** A parsed request. Unless noted, byte arrays are complete DER elements with tag and length. */
export interface CertificateRequest extends CertificateSubject {
  readonly subject: Uint8Array
  /** SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array
  /** The number of subject alternative names of each type. */
  readonly names: { readonly dns: number; readonly ip: number; readonly email: number; readonly uri: number }
  /** The value of the subjectAltName extension, if present. */
  readonly alternativeNames?: Uint8Array
  /** The signed bytes (CertificationRequestInfo). */
  readonly signed: Uint8Array
  /** The signature algorithm's OID, such as `1.2.840.10045.4.3.2`. */
  readonly algorithm: string
  /** The raw signature, without DER framing. */
  readonly signature: Uint8Array
}

/** A request cannot be parsed. */
export class CertificateRequestError extends Error {
  override readonly name = 'CertificateRequestError'
}

const commonNameOid = '2.5.4.3'
const organizationOid = '2.5.4.10'
const extensionRequestOid = '1.2.840.113549.1.9.14'
const alternativeNameOid = '2.5.29.17'
const bmpStringTag = 0x1e
/** Context tags of GeneralName (RFC 5280 §4.2.1.6). */
const nameTags = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const

/** Parses the subject from a CertificateSigningRequest's `spec.request`, which is base64-encoded PEM. Throws CertificateRequestError. */
export function certificateSubjectOf(base64: string): CertificateSubject {
  return reading(() => {
    const bytes = derOf(base64)
    // CertificationRequestInfo: version, subject, ...
    const [info] = derChildren(bytes, derElement(bytes), derTags.sequence)
    return subjectOf(bytes, derChildren(bytes, info, derTags.sequence)[1])
  })
}

/** Like certificateSubjectOf(), but parses the whole request. */
export function certificateRequestOf(base64: string): CertificateRequest {
  return reading(() => certificateRequestIn(derOf(base64)))
}

/** Parses a request in DER. Throws CertificateRequestError. */
export function certificateRequestIn(bytes: Uint8Array): CertificateRequest {
  return reading(() => {
    const whole = derElement(bytes)
    if (whole.to !== bytes.length) throw new Error('asn1: syntax error: trailing data')
    const [info, algorithm, signature] = derChildren(bytes, whole, derTags.sequence)
    const [, subject, publicKey, attributes] = derChildren(bytes, info, derTags.sequence)
    if (!info || !subject || !publicKey || signature?.tag !== derTags.bitString) throw new Error('asn1: structure error')
    const alternativeNames = attributes && alternativeNamesOf(bytes, attributes)
    const tags = alternativeNames ? derChildren(alternativeNames, derElement(alternativeNames)).map(({ tag }) => tag) : []
    const count = (wanted: number) => tags.filter((tag) => tag === wanted).length
    return {
      ...subjectOf(bytes, subject),
      subject: derWhole(bytes, subject),
      publicKey: derWhole(bytes, publicKey),
      names: { dns: count(nameTags.dns), ip: count(nameTags.ip), email: count(nameTags.email), uri: count(nameTags.uri) },
      ...(alternativeNames ? { alternativeNames } : {}),
      signed: derWhole(bytes, info),
      algorithm: readOid(bytes, derChildren(bytes, algorithm)[0]),
      // The first byte of a bit string is the number of unused bits.
      signature: derContent(bytes, signature).subarray(1),
    }
  })
}

function reading<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof CertificateRequestError
      ? error
      : new CertificateRequestError(error instanceof Error ? error.message : String(error))
  }
}

function derOf(base64: string): Uint8Array {
  let der: Uint8Array | undefined
  try {
    der = derOfPem(atob(base64), 'CERTIFICATE REQUEST')
  } catch {
    // Invalid base64 gets the same error below.
  }
  if (!der) throw new CertificateRequestError('PEM block type must be CERTIFICATE REQUEST')
  return der
}

function subjectOf(bytes: Uint8Array, subject: DerElement | undefined): CertificateSubject {
  const commonNames: string[] = []
  const organizations: string[] = []
  for (const set of derChildren(bytes, subject, derTags.sequence))
    for (const attribute of derChildren(bytes, set, derTags.set)) {
      const [type, value] = derChildren(bytes, attribute)
      const oid = readOid(bytes, type)
      if (!value) throw new Error('asn1: structure error')
      if (oid === commonNameOid) commonNames.push(textOf(bytes, value))
      if (oid === organizationOid) organizations.push(textOf(bytes, value))
    }
  return { commonName: commonNames.at(-1) ?? '', organizations }
}

function alternativeNamesOf(bytes: Uint8Array, attributes: DerElement): Uint8Array | undefined {
  for (const attribute of derChildren(bytes, attributes)) {
    const [type, values] = derChildren(bytes, attribute)
    if (readOid(bytes, type) !== extensionRequestOid) continue
    for (const extension of derChildren(bytes, derChildren(bytes, values)[0])) {
      const parts = derChildren(bytes, extension)
      const value = parts.at(-1)
      if (readOid(bytes, parts[0]) === alternativeNameOid && value) return derContent(bytes, value)
    }
  }
  return undefined
}

function textOf(bytes: Uint8Array, value: DerElement): string {
  const content = derContent(bytes, value)
  if (value.tag !== bmpStringTag) return new TextDecoder().decode(content)
  const units = Array.from({ length: Math.floor(content.length / 2) }, (_, i) => (content[2 * i] ?? 0) * 256 + (content[2 * i + 1] ?? 0))
  return String.fromCharCode(...units)
}
