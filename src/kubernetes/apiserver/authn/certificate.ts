/** Maps a client certificate to a user: CN is the name and O the groups (authentication/request/x509). */

import { type Gates, isGateOn } from '../../api/gates/history.js'
import { userOfSubject } from '../../api/meta/authenticated-user.js'
import type { ClientCertificate } from '../../http/listener.js'
import type { User } from '../pipeline/request.js'

const users = new WeakMap<ClientCertificate, User | undefined>()

/**
 * Returns undefined for a certificate that names no valid user, or one that only the front-proxy CA signed. The result is cached per
 * certificate, so callers can use it as a map key.
 */
export function userOfCertificate(certificate: ClientCertificate, gates: Gates): User | undefined {
  if (certificate.signedFor === 'proxy') return undefined
  if (!users.has(certificate)) users.set(certificate, userOfSubject(certificate, isGateOn('AllowParsingUserUIDFromCertAuth', gates)))
  return users.get(certificate)
}
