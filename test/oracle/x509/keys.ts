/**
 * Insecure keys that are derived from their names, so that a case can be replayed. Their signatures are deterministic too, except with PSS.
 */
import {
  checkPrimeSync,
  constants,
  createECDH,
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  sign,
} from 'node:crypto'
import { derBits, derInteger, derOctets, derOid, derValue, derSequence as seq } from '../../../src/base/pki/der.js'
import { createRandom, type Random } from '../../../src/base/random.js'
import { treeOf } from './der-tree.js'

export interface Key {
  readonly type: 'ed25519' | 'ecdsa' | 'rsa'
  /** SubjectPublicKeyInfo. */
  readonly info: Uint8Array
  sign(data: Uint8Array, digest: string, saltLength?: number): Uint8Array
}

const numberOf = (bytes: Uint8Array): bigint => BigInt(`0x${Buffer.from(bytes).toString('hex')}`)
function integer(value: bigint): Uint8Array {
  const hex = value.toString(16)
  return derInteger(Buffer.from(hex.length % 2 ? `0${hex}` : hex, 'hex'))
}

function ed25519(random: Random): Key {
  const pkcs8 = seq(integer(0n), seq(derOid('1.3.101.112')), derOctets(derOctets(random.bytes(32))))
  const key = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' })
  return { type: 'ed25519', info: createPublicKey(key).export({ type: 'spki', format: 'der' }), sign: (data) => sign(null, data, key) }
}

/**
 * Returns an ECDSA key that signs by hand, because Node's signatures have a random nonce. With the nonce 1, r is the x coordinate of the
 * curve's generator, and s is digest + r × secret.
 */
function ecdsa(random: Random, namedCurve: string, id: string, form: 'uncompressed' | 'compressed' | 'hybrid' = 'uncompressed'): Key {
  const explicit = generateKeyPairSync('ec', { namedCurve, paramEncoding: 'explicit' }).publicKey.export({ type: 'spki', format: 'der' })
  const [, , , generator, order] = treeOf(explicit).children[0].children[1].children.map(({ bytes }) => bytes)
  const size = (generator.length - 1) / 2
  const r = numberOf(generator.subarray(1, 1 + size))
  const secret = random.bytes(20)
  const pair = createECDH(namedCurve)
  pair.setPrivateKey(secret)
  return {
    type: 'ecdsa',
    info: seq(seq(derOid('1.2.840.10045.2.1'), derOid(id)), derBits(pair.getPublicKey(null, form))),
    sign(data, digest) {
      const hash = numberOf(createHash(digest).update(data).digest().subarray(0, size))
      return seq(integer(r), integer((hash + r * numberOf(secret)) % numberOf(order)))
    },
  }
}

const inverse = (value: bigint, modulus: bigint): bigint =>
  value === 1n ? 1n : modulus - (inverse(modulus % value, value) * modulus - 1n) / value

const rsaInfo = (modulus: bigint, exponent: bigint): Uint8Array =>
  seq(seq(derOid('1.2.840.113549.1.1.1'), derValue(5)), derBits(seq(integer(modulus), integer(exponent))))

/** Returns an RSA key of this size. The exponent `e` must be a prime or 1. */
function rsa(random: Random, bits: number, e = 65537n): Key {
  function prime(size: number): bigint {
    let candidate = (3n << BigInt(size - 2)) | numberOf(random.bytes(60)) | 1n
    while (candidate % e === 1n || !checkPrimeSync(candidate)) candidate += 2n
    return candidate
  }
  const [p, q] = [prime(512), prime(bits - 512)]
  const d = inverse(e, (p - 1n) * (q - 1n))
  const pkcs1 = seq(...[0n, p * q, e, d, p, q, d % (p - 1n), d % (q - 1n), inverse(q % p, p)].map(integer))
  const key = createPrivateKey({ key: Buffer.from(pkcs1), format: 'der', type: 'pkcs1' })
  return {
    type: 'rsa',
    info: rsaInfo(p * q, e),
    sign(data, digest, saltLength) {
      const usesPss = saltLength !== undefined && (bits > 1024 || digest !== 'sha512')
      return sign(digest, data, usesPss ? { key, saltLength, padding: constants.RSA_PKCS1_PSS_PADDING } : key)
    },
  }
}

const publicOnly = (info: Uint8Array): Key => ({ type: 'rsa', info, sign: () => new Uint8Array(64) })
const p256 = ['prime256v1', '1.2.840.10045.3.1.7'] as const

const makers: Readonly<Record<string, (random: Random) => Key>> = {
  ed25519,
  p256: (random) => ecdsa(random, ...p256),
  rsa: (random) => rsa(random, 1088),
  p224: (random) => ecdsa(random, 'secp224r1', '1.3.132.0.33'),
  p384: (random) => ecdsa(random, 'secp384r1', '1.3.132.0.34'),
  p521: (random) => ecdsa(random, 'secp521r1', '1.3.132.0.35'),
  secp256k1: (random) => ecdsa(random, 'secp256k1', '1.3.132.0.10'),
  compressed: (random) => ecdsa(random, ...p256, 'compressed'),
  hybrid: (random) => ecdsa(random, ...p256, 'hybrid'),
  rsa1023: (random) => rsa(random, 1023),
  rsa1024: (random) => rsa(random, 1024),
  exponent1: (random) => rsa(random, 1024, 1n),
  exponent3: (random) => rsa(random, 1024, 3n),
  exponent31Bits: (random) => rsa(random, 1024, 2n ** 31n - 1n),
  exponent32Bits: (random) => rsa(random, 1024, 2n ** 31n + 11n),
  rsa8192: () => publicOnly(rsaInfo(2n ** 8191n + 1n, 3n)),
  rsa8193: () => publicOnly(rsaInfo(2n ** 8192n + 1n, 3n)),
  dsa: () => publicOnly(seq(seq(derOid('1.2.840.10040.4.1'), seq(...[23n, 11n, 4n].map(integer))), derBits(integer(8n)))),
  x25519: (random) => publicOnly(seq(seq(derOid('1.3.101.110')), derBits(random.bytes(32)))),
  ed448: (random) => publicOnly(seq(seq(derOid('1.3.101.113')), derBits(random.bytes(57)))),
}

export const keyKinds = Object.keys(makers)
const made = new Map<string, Key>()

export function keyOf(kind: string, index = 0): Key {
  const name = `${kind}/${index}`
  if (!made.has(name)) made.set(name, makers[kind](createRandom(name)))
  return made.get(name)
}
