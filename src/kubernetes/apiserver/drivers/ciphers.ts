/** Implements the Ciphers port with node:crypto (OpenSSL). */
import { type CipherGCMTypes, createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import type { Ciphers } from '../encryption/ciphers.js'

const tagBytes = 16

export const nodeCiphers: Ciphers = {
  random: (length) => new Uint8Array(randomBytes(length)),
  gcmSeal(key, nonce, text, additional) {
    const cipher = createCipheriv(gcm(key), key, nonce, { authTagLength: tagBytes })
    cipher.setAAD(additional)
    return Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()])
  },
  gcmOpen(key, nonce, sealed, additional) {
    if (sealed.length < tagBytes) return undefined
    const decipher = createDecipheriv(gcm(key), key, nonce, { authTagLength: tagBytes })
    decipher.setAAD(additional)
    decipher.setAuthTag(sealed.subarray(sealed.length - tagBytes))
    return orUndefined(() => Buffer.concat([decipher.update(sealed.subarray(0, sealed.length - tagBytes)), decipher.final()]))
  },
  cbcEncrypt(key, iv, text) {
    const cipher = createCipheriv(`aes-${key.length * 8}-cbc`, key, iv)
    return Buffer.concat([cipher.update(text), cipher.final()])
  },
  cbcDecrypt(key, iv, text) {
    const decipher = createDecipheriv(`aes-${key.length * 8}-cbc`, key, iv)
    return orUndefined(() => Buffer.concat([decipher.update(text), decipher.final()]))
  },
}

function gcm(key: Uint8Array): CipherGCMTypes {
  return `aes-${key.length * 8}-gcm` as CipherGCMTypes
}

/** OpenSSL throws on a bad tag or padding. The port reports that as undefined. */
function orUndefined(finish: () => Buffer): Uint8Array | undefined {
  try {
    return finish()
  } catch {
    return undefined
  }
}
