/**
 * A deterministic fake of the Ciphers port. Real nonces differ on every call, which would break replay. A GCM ciphertext opens only with
 * its own key, nonce and additional data, but nothing here is secure.
 */

import type { Random } from '../../base/random.js'
import type { Ciphers } from '../../kubernetes/apiserver/encryption/ciphers.js'

const tagBytes = 16
const blockBytes = 16

export function createSimCiphers(random: Random): Ciphers {
  const seal = (key: Uint8Array, nonce: Uint8Array, text: Uint8Array, additional: Uint8Array): Uint8Array =>
    joined(mixed(key, nonce, text), stream(tagBytes, key, nonce, additional, text))
  return {
    random: (length) => random.bytes(length),
    gcmSeal: seal,
    gcmOpen(key, nonce, sealed, additional) {
      if (sealed.length < tagBytes) return undefined
      const text = mixed(key, nonce, sealed.subarray(0, sealed.length - tagBytes))
      return same(seal(key, nonce, text, additional), sealed) ? text : undefined
    },
    cbcEncrypt(key, iv, text) {
      const padding = blockBytes - (text.length % blockBytes)
      return mixed(key, iv, joined(text, new Uint8Array(padding).fill(padding)))
    },
    cbcDecrypt(key, iv, text) {
      const padded = mixed(key, iv, text)
      const padding = padded.at(-1) ?? 0
      return padding >= 1 && padding <= blockBytes ? padded.subarray(0, padded.length - padding) : undefined
    },
  }
}

/** XORs the text with a keystream. The same call encrypts and decrypts. */
function mixed(key: Uint8Array, nonce: Uint8Array, text: Uint8Array): Uint8Array {
  const over = stream(text.length, key, nonce)
  return text.map((byte, i) => byte ^ (over[i] as number))
}

/** Returns pseudorandom bytes that depend on every byte of `parts` (FNV-1a, then xorshift). */
function stream(length: number, ...parts: readonly Uint8Array[]): Uint8Array {
  let hash = 0x811c9dc5
  for (const part of parts) for (const byte of [part.length & 255, ...part]) hash = Math.imul(hash ^ byte, 0x01000193)
  let state = hash >>> 0 || 1
  return Uint8Array.from({ length }, () => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return (state >>> 11) & 255
  })
}

function joined(a: Uint8Array, b: Uint8Array): Uint8Array {
  const both = new Uint8Array(a.length + b.length)
  both.set(a)
  both.set(b, a.length)
  return both
}

function same(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i])
}
