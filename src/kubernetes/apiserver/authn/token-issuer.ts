/**
 * Issues service account tokens for the TokenRequest subresource. The claims follow pkg/serviceaccount/claims.go. service-account.ts
 * validates them.
 */
import type { Clock } from '../../../base/clock.js'
import type { Ids } from '../../../base/ids.js'
import type { Crypto } from '../ports/crypto.js'
import type { TokenClaims } from '../resource/resources.js'

/** Signs a token. `expirationMs`, since the epoch, becomes status.expirationTimestamp. */
export type SignToken = (claims: TokenClaims) => Promise<{ readonly token: string; readonly expirationMs: number }>

/** A kubelet's request for 3607 s is extended to a year, so that clients that never reload their token keep working (KEP-1205). */
const warnOnlyExpirationSeconds = 3607
const extendedExpirationSeconds = 365 * 24 * 3600

/** `issuer` is the `iss` claim. `audience` is the API server's own, and the default for a request without audiences. */
export function createTokenIssuer(options: {
  clock: Clock
  ids: Ids
  crypto: Crypto
  issuer: string
  audience: string
  extendsTokens?: boolean
}): SignToken {
  const { clock, ids, crypto, issuer, audience, extendsTokens = true } = options
  return async ({ namespace, serviceAccount, audiences, expirationSeconds, boundObject, node }) => {
    const now = Math.floor(clock.now() / 1000)
    const pod = boundObject?.kind === 'Pod' ? boundObject : undefined
    const extended =
      extendsTokens && expirationSeconds === warnOnlyExpirationSeconds && pod !== undefined && audiences.every((one) => one === audience)
    const boundNode = boundObject?.kind === 'Node' ? boundObject : pod && node
    const secret = boundObject?.kind === 'Secret' ? boundObject : undefined
    const token = await crypto.sign({
      aud: audiences.length > 0 ? audiences : [audience],
      exp: now + (extended ? extendedExpirationSeconds : expirationSeconds),
      iat: now,
      iss: issuer,
      jti: ids.uid(),
      'kubernetes.io': {
        namespace,
        ...(boundNode ? { node: reference(boundNode) } : {}),
        ...(pod ? { pod: reference(pod) } : {}),
        ...(secret ? { secret: reference(secret) } : {}),
        serviceaccount: reference(serviceAccount),
        ...(extended ? { warnafter: now + expirationSeconds } : {}),
      },
      nbf: now,
      sub: `system:serviceaccount:${namespace}:${serviceAccount.name}`,
    })
    return { token, expirationMs: (now + expirationSeconds) * 1000 }
  }
}

function reference({ name, uid }: { readonly name: string; readonly uid: string }): { name: string; uid: string } {
  return { name, uid }
}
