/** Types and helpers shared by the token authenticators. */
import type { KubeObject } from '../../api/meta/object.js'
import type { User } from '../pipeline/request.js'

export interface TokenVerdict {
  readonly user: User
  /** The intersection of the token's audiences and the requested ones. */
  readonly audiences: readonly string[]
}

/** Returns the unverified `iss` claim, which selects the authenticator. Returns undefined if the token is not a JWT. */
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

/** Tokens bound to a terminating object stay valid this long past its deletionTimestamp, so that a Pod can shut down cleanly. */
const deletionLeewayMs = 60_000

/** Whether the object exists with this UID, and is not past its deletionTimestamp by more than the leeway. */
export function isLive(object: KubeObject | undefined, uid: string, now: number): boolean {
  if (!object || object.metadata.uid !== uid) return false
  const { deletionTimestamp } = object.metadata
  return deletionTimestamp === undefined || Date.parse(deletionTimestamp) > now - deletionLeewayMs
}
