/** Decides whether a signature is acceptable, by Go's rules and with Go's messages. The caller supplies the cryptography. */
import type { SignatureAlgorithm } from '../parse/algorithms.js'
import type { PublicKey } from '../parse/public-key.js'
import type { Signed } from '../parse/signed.js'

/** Returns whether the signature is valid, and false for an unusable key. The caller must ensure that the algorithm suits the key. */
export type VerifySignature = (key: PublicKey, algorithm: SignatureAlgorithm, data: Uint8Array, signature: Uint8Array) => boolean

const rsaBitsMin = 1024
const rsaExponentMax = 2 ** 31 - 1
const failures = {
  rsa: 'crypto/rsa: verification error',
  ecdsa: 'x509: ECDSA verification failure',
  ed25519: 'x509: Ed25519 verification failure',
} as const

/**
 * Returns why the signature is not valid for this key, or undefined if it is valid. SHA-1 is accepted, as a certificate request may use it.
 */
export function signatureProblem({ algorithm, signed, signature }: Signed, key: PublicKey, verify: VerifySignature): string | undefined {
  if (!algorithm || key.type === 'other') return 'x509: cannot verify signature: algorithm unimplemented'
  if (algorithm.digest === 'md5') return insecure('MD5-RSA')
  if (algorithm.keyType !== key.type)
    return `x509: signature algorithm specifies an ${algorithm.keyType} public key, but have public key of type ${key.type}`
  return keyProblem(key) ?? (verify(key, algorithm, signed, signature) ? undefined : failures[key.type])
}

/** Like signatureProblem(), but for a certificate, which may not use SHA-1. */
export function certificateSignatureProblem(certificate: Signed, key: PublicKey, verify: VerifySignature): string | undefined {
  const { algorithm } = certificate
  if (algorithm?.digest === 'sha1') return insecure(algorithm.keyType === 'rsa' ? 'SHA1-RSA' : 'ECDSA-SHA1')
  return signatureProblem(certificate, key, verify)
}

const insecure = (name: string): string => `x509: cannot verify signature: insecure algorithm ${name}`

/** Returns why the key cannot be used to verify any signature, or undefined if it can. */
export function keyProblem(key: PublicKey): string | undefined {
  if (key.type === 'other') return 'x509: unsupported type of public key'
  if (key.type !== 'rsa') return undefined
  const { bits, modulus, exponent } = key
  if (bits < rsaBitsMin) return `crypto/rsa: ${bits}-bit keys are insecure`
  if ((modulus.at(-1) ?? 0) % 2 === 0) return 'crypto/rsa: public modulus is even'
  return exponent < 3 || exponent > rsaExponentMax || exponent % 2 === 0 ? 'crypto/rsa: invalid public exponent' : undefined
}
