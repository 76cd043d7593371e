/**
 * The Crypto port without cryptography: signatures that a seed decides, good for telling our own tokens from others' and
 * for nothing else. Real signatures differ on every call, which would make no two runs alike.
 */
import type { Claims, Crypto, TokenKeys } from '../apiserver/ports/crypto.js'

import { derOid, derSequence } from '../base/der.js'
import type { Random } from '../base/random.js'
import type { ControllerCrypto } from '../controllers/catalog.js'

const encoder = new TextEncoder()
const decoder = new TextDecoder()

export function createSimCrypto({ signing }: TokenKeys): Crypto {
  const signatureOf = (text: string) => digest(`${signing}/${text}`, 64)
  const encode = (value: unknown) =>
    btoa(String.fromCharCode(...encoder.encode(JSON.stringify(value)))).replace(/[+/=]/g, (c) => ({ '+': '-', '/': '_', '=': '' })[c] ?? '')
  const decode = (text: string): unknown =>
    JSON.parse(decoder.decode(Uint8Array.from(atob(text.replace(/[-_]/g, (c) => (c === '-' ? '+' : '/'))), (c) => c.charCodeAt(0))))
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

/** The controllers' port. It accepts every signature, and its own signatures verify nowhere. */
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

/** `digits` hexadecimal digits that depend on every character of the text: FNV-1a in two lanes, drawn out. */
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
