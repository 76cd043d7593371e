/**
 * Encrypts and decrypts stored values in upstream's exact format, 'k8s:enc:<provider>:v1:<key>:' followed by the ciphertext
 * (apiserver/pkg/storage/value/encrypt), so that either server can read the other's data. The first provider's first key encrypts. Any
 * configured key can decrypt, which allows key rotation.
 */
import { CodedError } from '../../../base/errors.js'
import type { Ciphers } from './ciphers.js'
import type { EncryptionKey, EncryptionProvider } from './protocol.js'
import { secretboxOpen, secretboxSeal } from './secretbox.js'

export interface Transformer {
  /** `key` is the store key. aesgcm authenticates it, so a value cannot be moved to another key. */
  toStore(value: Uint8Array, key: string): Uint8Array
  /** Throws a CodedError 'CannotDecrypt'. */
  fromStore(value: Uint8Array, key: string): Uint8Array
  /** Whether toStore() would now use a different key or provider for this value. */
  isOutdated(value: Uint8Array): boolean
}

const commonPrefix = 'k8s:enc:'
const encoder = new TextEncoder()
const prefixBytes = encoder.encode(commonPrefix)

type Cipher = Exclude<EncryptionProvider, { type: 'identity' }>['type']

export function createTransformer(providers: readonly EncryptionProvider[], ciphers: Ciphers): Transformer {
  const [first] = providers
  const readers = providers.flatMap((provider) =>
    provider.type === 'identity' ? [] : provider.keys.map((key) => readerOf(provider.type, key)),
  )
  const readsPlain = providers.some(({ type }) => type === 'identity')
  const [writingKey] = first && first.type !== 'identity' ? first.keys : []
  const writtenPrefix = first && first.type !== 'identity' && writingKey ? encoder.encode(prefixOf(first.type, writingKey)) : undefined
  return {
    toStore(value, key) {
      if (!first || first.type === 'identity' || !writingKey || !writtenPrefix) return value
      return join(writtenPrefix, seal(first.type, writingKey.secret, value, encoder.encode(key), ciphers))
    },
    fromStore(value, key) {
      for (const { prefix, type, secret } of readers) {
        if (!startsWith(value, prefix)) continue
        const opened = open(type, secret, value.subarray(prefix.length), encoder.encode(key), ciphers)
        if (!opened) throw undecryptable(key, 'the configured key with this name cannot decrypt it')
        return opened
      }
      const cipher = readers.find(({ type }) => startsWith(value, encoder.encode(`${commonPrefix}${type}:v1:`)))?.type
      if (cipher)
        throw undecryptable(key, `no matching key was found for the provided ${cipher === 'secretbox' ? 'Secretbox' : 'AES'} transformer`)
      if (startsWith(value, prefixBytes)) throw undecryptable(key, 'no matching prefix found')
      if (!readsPlain) throw undecryptable(key, 'it is not encrypted, and there is no identity provider')
      return value
    },
    isOutdated: (value) => (writtenPrefix ? !startsWith(value, writtenPrefix) : startsWith(value, prefixBytes)),
  }
}

function undecryptable(key: string, why: string): CodedError {
  return new CodedError('CannotDecrypt', `unable to transform key "${key}": ${why}`, { details: { key, why } })
}

function prefixOf(type: Cipher, { name }: EncryptionKey): string {
  return `${commonPrefix}${type}:v1:${name}:`
}

function readerOf(type: Cipher, key: EncryptionKey): { type: Cipher; prefix: Uint8Array; secret: Uint8Array } {
  return { type, prefix: encoder.encode(prefixOf(type, key)), secret: key.secret }
}

/** Returns the nonce followed by the ciphertext. */
function seal(type: Cipher, secret: Uint8Array, value: Uint8Array, additional: Uint8Array, ciphers: Ciphers): Uint8Array {
  const nonce = ciphers.random(nonceBytes[type])
  switch (type) {
    case 'aesgcm':
      return join(nonce, ciphers.gcmSeal(secret, nonce, value, additional))
    case 'aescbc':
      return join(nonce, ciphers.cbcEncrypt(secret, nonce, value))
    case 'secretbox':
      return join(nonce, secretboxSeal(secret, nonce, value))
  }
}

const nonceBytes: Readonly<Record<Cipher, number>> = { aesgcm: 12, aescbc: 16, secretbox: 24 }

function open(type: Cipher, secret: Uint8Array, stored: Uint8Array, additional: Uint8Array, ciphers: Ciphers): Uint8Array | undefined {
  const nonce = stored.subarray(0, nonceBytes[type])
  const rest = stored.subarray(nonceBytes[type])
  if (nonce.length < nonceBytes[type] || rest.length === 0) return undefined
  switch (type) {
    case 'aesgcm':
      return ciphers.gcmOpen(secret, nonce, rest, additional)
    case 'aescbc':
      return rest.length % 16 === 0 ? ciphers.cbcDecrypt(secret, nonce, rest) : undefined
    case 'secretbox':
      return secretboxOpen(secret, nonce, rest)
  }
}

function join(a: Uint8Array, b: Uint8Array): Uint8Array {
  const joined = new Uint8Array(a.length + b.length)
  joined.set(a)
  joined.set(b, a.length)
  return joined
}

function startsWith(value: Uint8Array, prefix: Uint8Array): boolean {
  if (value.length < prefix.length) return false
  for (let i = 0; i < prefix.length; i++) if (value[i] !== prefix[i]) return false
  return true
}
