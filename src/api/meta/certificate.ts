/** Parses the parts of X.509 certificates (RFC 5280) that the API needs: validity period, public key, names and CA flag. */
import { type DerElement, DerError, derChildren, derContent, derElement, derTags, derWhole, readOid, readTime } from '../../pki/der.js'

export interface Certificate {
  /** Milliseconds since the epoch. */
  readonly notBefore: number
  readonly notAfter: number
  /** SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array
  readonly dnsNames: readonly string[]
  readonly emailAddresses: readonly string[]
  /** Whether the basic constraints mark it as a CA. */
  readonly isAuthority: boolean
}

const basicConstraintsOid = '2.5.29.19'
const alternativeNameOid = '2.5.29.17'
/** Context tags of the optional certificate fields and of GeneralName (§4.2.1.6). */
const tags = { version: 0xa0, extensions: 0xa3, email: 0x81, dns: 0x82 } as const

/** Parses a DER certificate. Throws DerError if it is malformed. */
export function certificateOf(bytes: Uint8Array): Certificate {
  const whole = derElement(bytes)
  if (whole.to !== bytes.length) throw new DerError('x509: trailing data')
  const [info, , signature] = derChildren(bytes, whole, derTags.sequence)
  const parts = derChildren(bytes, info, derTags.sequence)
  if (parts[0]?.tag === tags.version) parts.shift()
  const [serial, , , validity, , publicKey, ...rest] = parts
  if (serial?.tag !== derTags.integer || publicKey?.tag !== derTags.sequence || signature?.tag !== derTags.bitString)
    throw new DerError('x509: malformed certificate')
  const [from, to] = derChildren(bytes, validity, derTags.sequence)
  const extensions = extensionsOf(
    bytes,
    rest.find(({ tag }) => tag === tags.extensions),
  )
  const names = listOf(extensions.get(alternativeNameOid))
  const named = (tag: number): string[] => names.filter((name) => name.tag === tag).map(({ text }) => text)
  return {
    notBefore: readTime(bytes, from),
    notAfter: readTime(bytes, to),
    publicKey: derWhole(bytes, publicKey),
    dnsNames: named(tags.dns),
    emailAddresses: named(tags.email),
    // BasicConstraints starts with cA, which is omitted when false.
    isAuthority: listOf(extensions.get(basicConstraintsOid)).some(({ tag, text }) => tag === 0x01 && text !== '\0'),
  }
}

/** Returns the extension values by OID. */
function extensionsOf(bytes: Uint8Array, element: DerElement | undefined): Map<string, Uint8Array> {
  const found = new Map<string, Uint8Array>()
  if (!element) return found
  for (const extension of derChildren(bytes, derChildren(bytes, element)[0], derTags.sequence)) {
    const parts = derChildren(bytes, extension, derTags.sequence)
    const value = parts.at(-1)
    if (value?.tag !== derTags.octetString) throw new DerError('x509: malformed extension')
    found.set(readOid(bytes, parts[0]), derContent(bytes, value))
  }
  return found
}

/** Returns the elements of a DER sequence, with each content as a binary string. */
function listOf(bytes: Uint8Array | undefined): { readonly tag: number; readonly text: string }[] {
  if (!bytes) return []
  return derChildren(bytes, derElement(bytes), derTags.sequence).map((part) => ({
    tag: part.tag,
    text: String.fromCharCode(...derContent(bytes, part)),
  }))
}
