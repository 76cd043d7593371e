/** NaCl's secretbox (XSalsa20 and Poly1305), which node:crypto lacks. */
import { xsalsa20poly1305 } from '@noble/ciphers/salsa.js'

/** Returns the tag followed by the ciphertext. `nonce` has 24 bytes and `key` has 32. */
export function secretboxSeal(key: Uint8Array, nonce: Uint8Array, text: Uint8Array): Uint8Array {
  return xsalsa20poly1305(key, nonce).encrypt(text)
}

/** Undefined when authentication fails. */
export function secretboxOpen(key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
  try {
    return xsalsa20poly1305(key, nonce).decrypt(sealed)
  } catch {
    return undefined
  }
}
