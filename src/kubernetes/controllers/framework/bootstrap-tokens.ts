/** Helpers for bootstrap tokens, the Secrets in kube-system with which new nodes join (k8s.io/cluster-bootstrap util/secrets). */

import { textOfBase64 } from '../../../base/bytes.js'
import type { Secret } from '../../api/types/core-v1.js'
import type { Informer } from '../../client/informer.js'
import { secrets } from '../../client/resources.js'
import type { ControllerKit } from './controller.js'

export function watchBootstrapTokens(kit: ControllerKit): Informer<Secret> {
  return kit.watch(secrets, { select: { namespace: 'kube-system', fieldSelector: 'type=bootstrap.kubernetes.io/token' } })
}

/** Returns a decoded field of the Secret's data, or '' if it is missing. */
export function tokenField({ data }: Secret, name: string): string {
  const value = data?.[name]
  return value === undefined ? '' : textOfBase64(value)
}

/** Returns the milliseconds until the token expires: Infinity without an expiration, and 0 or less if it has expired or is malformed. */
export function tokenLeftMs(secret: Secret, now: number): number {
  const expiration = tokenField(secret, 'expiration')
  if (expiration === '') return Number.POSITIVE_INFINITY
  // As lenient as the API server's authenticator, so that a token is not deleted while it is still accepted.
  const at = Date.parse(expiration)
  return Number.isNaN(at) ? 0 : at - now
}
