/** Parses the type and strength of a public key (SubjectPublicKeyInfo, RFC 5280 §4.1.2.7). */
import { DerError, derChildren, derContent, derElement, derTags, readOid } from '../../pki/der.js'

export type PublicKey =
  | { readonly type: 'ed25519' }
  /** `curve` is Go's name, such as `P-256`. */
  | { readonly type: 'ecdsa'; readonly curve: string }
  | { readonly type: 'rsa'; readonly bits: number }
  /** A known algorithm that is not supported for signing. */
  | { readonly type: 'other' }

const curves: Readonly<Record<string, string>> = {
  '1.3.132.0.33': 'P-224',
  '1.2.840.10045.3.1.7': 'P-256',
  '1.3.132.0.34': 'P-384',
  '1.3.132.0.35': 'P-521',
}
/** DSA and X25519, which Go can parse but does not sign certificates with. */
const others: ReadonlySet<string> = new Set(['1.2.840.10040.4.1', '1.3.101.110'])

/** Parses a DER public key. Throws DerError for an unknown algorithm or curve. */
export function publicKeyOf(bytes: Uint8Array): PublicKey {
  const whole = derElement(bytes)
  if (whole.to !== bytes.length) throw new DerError('x509: trailing data after ASN.1 of public-key')
  const [algorithm, key] = derChildren(bytes, whole, derTags.sequence)
  const [name, parameters] = derChildren(bytes, algorithm, derTags.sequence)
  const oid = readOid(bytes, name)
  if (key?.tag !== derTags.bitString) throw new DerError('asn1: structure error')
  if (oid === '1.3.101.112') return { type: 'ed25519' }
  if (oid === '1.2.840.113549.1.1.1') return { type: 'rsa', bits: modulusBits(derContent(bytes, key).subarray(1)) }
  if (others.has(oid)) return { type: 'other' }
  const curve = oid === '1.2.840.10045.2.1' ? curves[readOid(bytes, parameters)] : undefined
  if (curve === undefined) throw new DerError('x509: unknown public key algorithm')
  return { type: 'ecdsa', curve }
}

/** Returns the size of an RSA modulus in bits, rounded up to whole bytes. */
function modulusBits(bytes: Uint8Array): number {
  const [modulus] = derChildren(bytes, derElement(bytes), derTags.sequence)
  if (modulus?.tag !== derTags.integer) throw new DerError('x509: invalid RSA modulus')
  const content = derContent(bytes, modulus)
  return 8 * (content[0] === 0 ? content.length - 1 : content.length)
}
