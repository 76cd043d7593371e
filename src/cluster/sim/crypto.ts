/**
 * A deterministic fake of the Crypto port. Real signatures differ on every call, which would break replay. These signatures distinguish
 * this cluster's tokens from others, but are not secure.
 */

import { fromUrlAlphabet, textOfBase64, toBase64Url } from '../../base/bytes.js'
import { derOid, derSequence } from '../../base/pki/der.js'
import type { Random } from '../../base/random.js'
import type { Claims, Crypto, TokenKeys } from '../../kubernetes/apiserver/ports/crypto.js'
import type { ControllerCrypto } from '../../kubernetes/controllers/loader.js'

const encoder = new TextEncoder()

export function createSimCrypto({ signing }: TokenKeys): Crypto {
  const signatureOf = (text: string) => digest(`${signing}/${text}`, 64)
  const encode = (value: unknown) => toBase64Url(encoder.encode(JSON.stringify(value)))
  const decode = (text: string): unknown => JSON.parse(textOfBase64(fromUrlAlphabet(text)))
  return {
    async sign(claims) {
      const text = `${encode({ alg: 'none', typ: 'JWT' })}.${encode(claims)}`
      return `${text}.${signatureOf(text)}`
    },
    async verify(token) {
      const [header = '', claims = '', signature = ''] = token.split('.')
      return signature === signatureOf(`${header}.${claims}`) ? (decode(claims) as Claims) : undefined
    },
    publicKeys: async () => [],
    sha512: (text) => digest(text, 128).toUpperCase(),
    sameSecret: (a, b) => a === b,
  }
}

/** The controllers' crypto port. It accepts every signature, and no real verifier accepts the signatures that it makes. */
export function createSimControllerCrypto(random: Random): ControllerCrypto {
  const hash = (text: string) => encoder.encode(digest(text, 32))
  return {
    verify: () => true,
    signer: (key) => ({ algorithm: derSequence(derOid('1.2.840.10045.4.3.2')), sign: (data) => hash(`${key}/${data.join()}`) }),
    digest: hash,
    authenticate: (secret, text) => hash(`${secret}/${text}`),
    random: (length) => Uint8Array.from({ length }, () => random.below(256)),
  }
}

/** Returns `digits` hexadecimal digits that depend on every character of the text, from two FNV-1a style lanes. */
function digest(text: string, digits: number): string {
  let a = 0x811c9dc5
  let b = 0x01000193
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    a = Math.imul(a ^ code, 0x01000193)
    b = Math.imul(b ^ (code + 0x9e), 0x85ebca6b)
    b ^= b >>> 13
  }
  let out = ''
  while (out.length < digits) {
    a = Math.imul(a ^ b, 0x01000193)
    b = Math.imul(b ^ (a >>> 15), 0x85ebca6b)
    out += (a >>> 0).toString(16).padStart(8, '0')
  }
  return out.slice(0, digits)
}
