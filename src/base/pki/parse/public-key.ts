/** Parses public keys (SubjectPublicKeyInfo, RFC 5280 §4.1.2.7). Whether a point is on its curve is left to node:crypto. */
import { DerError } from '../der.js'
import { algorithmIdentifierOf, ed25519Id, isNull } from './algorithms.js'
import { DerReader, isNegative } from './der-reader.js'

export type PublicKey =
  | { readonly type: 'ed25519'; readonly point: Uint8Array }
  /** `curve` is Go's name, such as `P-256`. */
  | { readonly type: 'ecdsa'; readonly curve: string; readonly curveId: string; readonly point: Uint8Array }
  | { readonly type: 'rsa'; readonly bits: number; readonly modulus: Uint8Array; readonly exponent: number }
  /** A key that cannot verify signatures. `isKnown` is true for DSA and X25519, which Go can at least parse. */
  | { readonly type: 'other'; readonly isKnown: boolean }

export const keyIds = { rsa: '1.2.840.113549.1.1.1', ecdsa: '1.2.840.10045.2.1', dsa: '1.2.840.10040.4.1', x25519: '1.3.101.110' } as const

const curves: Readonly<Record<string, { readonly name: string; readonly coordinateBytes: number }>> = {
  '1.3.132.0.33': { name: 'P-224', coordinateBytes: 28 },
  '1.2.840.10045.3.1.7': { name: 'P-256', coordinateBytes: 32 },
  '1.3.132.0.34': { name: 'P-384', coordinateBytes: 48 },
  '1.3.132.0.35': { name: 'P-521', coordinateBytes: 66 },
}
const uncompressedPoint = 4

/** Throws DerError for a malformed key or an unknown curve. */
export function publicKeyOf(der: Uint8Array): PublicKey {
  const input = new DerReader(der, 'public key')
  const fields = input.enter()
  input.expectEnd()
  const { id, parameters } = algorithmIdentifierOf(fields.element().der)
  const key = fields.alignedBits()
  if (id === keyIds.rsa) return rsaKeyOf(parameters, key)
  if (id === keyIds.ecdsa) return ecdsaKeyOf(parameters, key)
  if (id === keyIds.dsa) return dsaKeyOf(parameters, key)
  const fitsCurve25519 = parameters.length === 0 && key.length === 32
  if (id === ed25519Id) return fitsCurve25519 ? { type: 'ed25519', point: key } : input.fail('Ed25519 takes 32 bytes and no parameters')
  return { type: 'other', isKnown: id === keyIds.x25519 && fitsCurve25519 }
}

function rsaKeyOf(parameters: Uint8Array, key: Uint8Array): PublicKey {
  if (!isNull(parameters)) throw new DerError('x509: RSA key missing NULL parameters')
  const fields = new DerReader(key, 'RSA public key').enter()
  const modulus = readPositive(fields)
  const exponent = fields.integer()
  if (exponent <= 0) fields.fail('the exponent is not positive')
  const leadingBits = 32 - Math.clz32(modulus[0] ?? 0)
  return { type: 'rsa', bits: leadingBits + 8 * (modulus.length - 1), modulus, exponent }
}

function ecdsaKeyOf(parameters: Uint8Array, point: Uint8Array): PublicKey {
  const curveId = new DerReader(parameters, 'ECDSA parameters').oid()
  const curve = curves[curveId]
  if (!curve) throw new DerError('x509: unsupported elliptic curve')
  if (point[0] !== uncompressedPoint || point.length !== 1 + 2 * curve.coordinateBytes)
    throw new DerError('ecdsa: invalid uncompressed public key')
  return { type: 'ecdsa', curve: curve.name, curveId, point }
}

function dsaKeyOf(parameters: Uint8Array, key: Uint8Array): PublicKey {
  readPositive(new DerReader(key, 'DSA public key'))
  const fields = new DerReader(parameters, 'DSA parameters').enter()
  for (const _parameter of ['p', 'q', 'g']) readPositive(fields)
  return { type: 'other', isKnown: true }
}

/** Returns the integer without its sign byte. */
function readPositive(fields: DerReader): Uint8Array {
  const bytes = fields.integerBytes()
  if (isNegative(bytes) || !bytes.some(Boolean)) fields.fail('a number is not positive')
  return bytes[0] === 0 ? bytes.subarray(1) : bytes
}
