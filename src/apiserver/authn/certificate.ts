/** Maps a client certificate to a user: CN is the name and O the groups (authentication/request/x509). */

import type { ClientCertificate } from '../../http/listener.js'
import type { User } from '../pipeline/request.js'
import { authenticated, credentialIdKey } from './user.js'

const users = new WeakMap<ClientCertificate, User>()

/**
 * Returns undefined for a certificate without a CN, or one that only the front-proxy CA signed. The result is cached per certificate, so
 * callers can use it as a map key.
 */
export function userOfCertificate(certificate: ClientCertificate): User | undefined {
  if (certificate.commonName === '' || certificate.signedFor === 'proxy') return undefined
  let user = users.get(certificate)
  if (!user) {
    const extra = { [credentialIdKey]: [`X509SHA256=${certificate.fingerprint}`] }
    user = authenticated({ name: certificate.commonName, groups: certificate.organizations, extra })
    users.set(certificate, user)
  }
  return user
}
