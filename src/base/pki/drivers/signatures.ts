/** Verifies signatures with node:crypto. */
import { constants, createPublicKey, type KeyObject, verify } from 'node:crypto'
import { toBase64Url } from '../../bytes.js'
import { DerError, derBits, derOid, derSequence } from '../der.js'
import { keyIds, type PublicKey } from '../parse/public-key.js'
import type { VerifySignature } from '../verify/signature.js'

export const verifySignature: VerifySignature = (publicKey, { digest, saltBytes }, data, signature) => {
  // OpenSSL would accept a PSS signature that lacks its leading zeros.
  if (publicKey.type === 'rsa' && signature.length !== publicKey.modulus.length) return false
  const saltLength = saltBytes === 'any' ? constants.RSA_PSS_SALTLEN_AUTO : saltBytes
  const pss = saltLength === undefined ? {} : { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength }
  try {
    return verify(digest, data, { key: importKey(publicKey), ...pss }, signature)
  } catch {
    // OpenSSL cannot use the key.
    return false
  }
}

/** Throws DerError for an ECDSA key that is not a point on its curve. */
export function checkPoint(key: PublicKey): void {
  try {
    if (key.type === 'ecdsa') importKey(key)
  } catch (cause) {
    throw new DerError('x509: the public key is not on its curve', { cause })
  }
}

/** Builds the key from its parsed numbers, so that OpenSSL cannot read the original bytes in another way. */
function importKey(key: PublicKey): KeyObject {
  switch (key.type) {
    case 'ed25519':
      return createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x: toBase64Url(key.point) } })
    case 'rsa': {
      const exponent = Buffer.alloc(4)
      exponent.writeUInt32BE(key.exponent)
      return createPublicKey({ format: 'jwk', key: { kty: 'RSA', n: toBase64Url(key.modulus), e: toBase64Url(exponent) } })
    }
    case 'ecdsa': {
      // The key is imported as DER, because JWK does not support the curve P-224.
      const info = derSequence(derSequence(derOid(keyIds.ecdsa), derOid(key.curveId)), derBits(key.point))
      return createPublicKey({ format: 'der', type: 'spki', key: Buffer.from(info) })
    }
    case 'other':
      throw new DerError('x509: unsupported type of public key')
  }
}
