/** What authenticators of tokens share: the issuer that a JWT names, and what they answer. */
import type { KubeObject } from '../../api/meta/object.js'
import type { User } from '../pipeline/request.js'

export interface TokenVerdict {
  readonly user: User
  /** Audiences that both the token and the caller name. */
  readonly audiences: readonly string[]
}

/** The iss in the payload, unverified: it says whose business a token is. Undefined for what is no JWT. */
export function issuerOf(token: string): string | undefined {
  const parts = token.split('.')
  if (parts.length !== 3) return undefined
  try {
    const payload = (parts[1] as string).replaceAll('-', '+').replaceAll('_', '/')
    const { iss } = JSON.parse(atob(payload)) as { iss?: unknown }
    return typeof iss === 'string' ? iss : undefined
  } catch {
    return undefined
  }
}

/** Milliseconds for which a deleted object's tokens go on working, so that a pod can shut down in order. */
const deletionLeewayMs = 60_000

/** Whether this very object is there, or was until a minute ago. */
export function isLive(object: KubeObject | undefined, uid: string, now: number): boolean {
  if (!object || object.metadata.uid !== uid) return false
  const { deletionTimestamp } = object.metadata
  return deletionTimestamp === undefined || Date.parse(deletionTimestamp) > now - deletionLeewayMs
}
