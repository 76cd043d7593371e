/** The rules for users that the API server and the kubelet share (apiserver/pkg/authentication). */
import type { SubjectIdentity } from '../../../base/pki/parse/distinguished-name.js'

export const authenticatedGroup = 'system:authenticated'
export const unauthenticatedGroup = 'system:unauthenticated'
export const anonymousName = 'system:anonymous'

/** The `extra` key that identifies the credential used. */
export const credentialIdKey = 'authentication.kubernetes.io/credential-id'

interface CertificateUser {
  readonly name: string
  readonly uid?: string
  readonly groups: string[]
  readonly extra: Record<string, string[]>
}

/** Adds the group system:authenticated, unless the user is system:anonymous or is already in that group or in system:unauthenticated. */
export function authenticated<User extends { readonly name: string; readonly groups: readonly string[] }>(user: User): User {
  const { name, groups } = user
  if (name === anonymousName || groups.includes(authenticatedGroup) || groups.includes(unauthenticatedGroup)) return user
  return { ...user, groups: [...groups, authenticatedGroup] }
}

/**
 * Returns the user of a trusted client certificate. It returns undefined if the certificate has no common name or, with `readsUid`, if it
 * has an empty uid or several uids.
 */
export function userOfSubject(
  certificate: SubjectIdentity & { readonly fingerprint: string },
  readsUid: boolean,
): CertificateUser | undefined {
  const [uid, ...otherUids] = readsUid ? certificate.uids : []
  if (certificate.commonName === '' || uid === '' || otherUids.length > 0) return undefined
  return authenticated({
    name: certificate.commonName,
    ...(uid === undefined ? {} : { uid }),
    groups: [...certificate.organizations],
    extra: { [credentialIdKey]: [`X509SHA256=${certificate.fingerprint}`] },
  })
}
