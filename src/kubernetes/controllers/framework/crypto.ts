/** The cryptography port of the signing controllers. drivers/crypto.ts implements it with Node. */
import type { VerifySignature } from '../../../base/pki/verify/signature.js'

export interface ControllerCrypto {
  readonly verify: VerifySignature
  /** Returns a SHA-256 signer for a PEM private key. Its `algorithm` is a DER-encoded AlgorithmIdentifier. */
  signer(key: string): { readonly algorithm: Uint8Array; sign(data: Uint8Array): Uint8Array }
  /** Returns the SHA-256 hash of the text. */
  digest(text: string): Uint8Array
  /** Returns the HMAC-SHA256 of the text. */
  authenticate(secret: string, text: string): Uint8Array
  /** Returns cryptographically secure random bytes. */
  random(length: number): Uint8Array
}
