/**
 * The Ciphers port: AES and random bytes for encryption at rest. drivers/ciphers.ts implements it. All methods are synchronous, so a value
 * is encrypted in the same tick as its write.
 */

export interface Ciphers {
  /** Cryptographically secure random bytes. */
  random(length: number): Uint8Array
  /** AES-GCM (NIST SP 800-38D) with a 12-byte nonce. Returns the ciphertext followed by a 16-byte tag. */
  gcmSeal(key: Uint8Array, nonce: Uint8Array, text: Uint8Array, additional: Uint8Array): Uint8Array
  /** Returns undefined if authentication fails. */
  gcmOpen(key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array, additional: Uint8Array): Uint8Array | undefined
  /** AES-CBC with PKCS #7 padding. */
  cbcEncrypt(key: Uint8Array, iv: Uint8Array, text: Uint8Array): Uint8Array
  /** Returns undefined if the padding is invalid. */
  cbcDecrypt(key: Uint8Array, iv: Uint8Array, text: Uint8Array): Uint8Array | undefined
}
