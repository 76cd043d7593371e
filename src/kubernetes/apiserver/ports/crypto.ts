/**
 * The Crypto port: token signing, verification and hashing. drivers/crypto.ts implements it. Real signatures cannot be reproduced from a
 * seed, so the simulator has its own implementation.
 */

import type { VerifySignature } from '../../../base/pki/verify/signature.js'

/** The claims of a JWT (RFC 7519), as JSON. */
export type Claims = Readonly<Record<string, unknown>>

export interface JsonWebKey {
  readonly kty: string
  readonly kid?: string
  readonly alg?: string
  readonly use?: string
  readonly [member: string]: unknown
}

export interface Crypto {
  /** Signs the claims with the service account key and returns a compact JWS. */
  sign(claims: Claims): Promise<string>
  /** Returns a token's claims if a service account key signed it, or else undefined. The claims are not validated. */
  verify(token: string): Promise<Claims | undefined>
  /** Like verify(), with the given keys and algorithms (RFC 7518). Absent in implementations that do not support OIDC. */
  verifyWith?(token: string, keys: readonly JsonWebKey[], algorithms: readonly string[]): Promise<Claims | undefined>
  /** Absent in implementations that do not verify third-party signatures. */
  readonly verifySignature?: VerifySignature
  /** The public keys that verify() accepts (RFC 7517). */
  publicKeys(): Promise<readonly JsonWebKey[]>
  /** SHA-512 in upper-case hex, the format of ETags and OpenAPI hashes. */
  sha512(text: string): string
  /** Compares two secrets in constant time. */
  sameSecret(a: string, b: string): boolean
}

/** The private signing key, and further public keys to accept, such as those from before a key rotation. All are PEM. */
export interface TokenKeys {
  readonly signing: string
  readonly verifying?: readonly string[]
}

export type CreateCrypto = (keys: TokenKeys) => Promise<Crypto>
