/**
 * Implements the Crypto port with node:crypto and jose. RSA keys sign with RS256 and P-256 keys with ES256. As in upstream, a key ID is the
 * base64url SHA-256 of the key's DER.
 */
import { createHash, createPrivateKey, createPublicKey, type KeyObject, timingSafeEqual } from 'node:crypto'
import { CompactSign, compactVerify, createLocalJWKSet, exportJWK, type JWK } from 'jose'
import { CodedError } from '../../../base/errors.js'
import { verifySignature } from '../../../base/pki/drivers/signatures.js'
import type { Claims, CreateCrypto, JsonWebKey } from '../ports/crypto.js'

interface VerifyingKey {
  readonly key: KeyObject
  readonly kid: string
  readonly alg: string
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()

/** Rejects with the code 'BadKey' if a PEM is not a supported key. */
export const createCrypto: CreateCrypto = async ({ signing, verifying = [] }) => {
  const privateKey = keyOf('sign', () => createPrivateKey(signing))
  const own = verifyingKey(createPublicKey(privateKey))
  const keys = [own, ...verifying.map((pem) => verifyingKey(keyOf('verify', () => createPublicKey(pem))))]
  return {
    sign: (claims) =>
      new CompactSign(encoder.encode(JSON.stringify(claims))).setProtectedHeader({ alg: own.alg, kid: own.kid }).sign(privateKey),
    async verify(token) {
      for (const { key, alg } of candidates(keys, token)) {
        try {
          const { payload } = await compactVerify(token, key, { algorithms: [alg] })
          return JSON.parse(decoder.decode(payload)) as Claims
        } catch {
          // Try the next key. A malformed token fails with all of them.
        }
      }
      return undefined
    },
    async verifyWith(token, foreign, algorithms) {
      try {
        const jwks = createLocalJWKSet({ keys: foreign as JWK[] })
        const { payload } = await compactVerify(token, jwks as Parameters<typeof compactVerify>[1], { algorithms: [...algorithms] })
        return JSON.parse(decoder.decode(payload)) as Claims
      } catch {
        // An unknown key, a bad signature or a malformed token.
        return undefined
      }
    },
    verifySignature,
    publicKeys: () =>
      Promise.all(
        keys.map(async ({ key, kid, alg }): Promise<JsonWebKey> => ({ use: 'sig', ...(await exportJWK(key)), kid, alg }) as JsonWebKey),
      ),
    sha512: (text) => createHash('sha512').update(text).digest('hex').toUpperCase(),
    sameSecret(a, b) {
      const left = Buffer.from(a)
      const right = Buffer.from(b)
      // Like Go's subtle.ConstantTimeCompare, it does not hide the length.
      return left.length === right.length && timingSafeEqual(left, right)
    },
  }
}

/** Returns the key that the token's `kid` names, or all keys if it has none. */
function candidates(keys: readonly VerifyingKey[], token: string): readonly VerifyingKey[] {
  try {
    const { kid } = JSON.parse(Buffer.from(token.split('.', 1)[0] ?? '', 'base64url').toString()) as { kid?: string }
    return kid === undefined ? keys : keys.filter((key) => key.kid === kid)
  } catch {
    return []
  }
}

function verifyingKey(key: KeyObject): VerifyingKey {
  const kid = createHash('sha256')
    .update(key.export({ type: 'spki', format: 'der' }))
    .digest('base64url')
  const curve = key.asymmetricKeyDetails?.namedCurve
  if (key.asymmetricKeyType === 'rsa') return { key, kid, alg: 'RS256' }
  if (key.asymmetricKeyType === 'ec' && curve === 'prime256v1') return { key, kid, alg: 'ES256' }
  throw new CodedError('BadKey', `Cannot use a service-account key: ${curve ?? key.asymmetricKeyType} is neither RSA nor P-256`)
}

function keyOf(use: string, make: () => KeyObject): KeyObject {
  try {
    return make()
  } catch (cause) {
    throw new CodedError('BadKey', `Cannot read the key to ${use} service-account tokens with`, { cause })
  }
}
