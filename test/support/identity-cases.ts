/**
 * Credentials, each with the user that kube-apiserver derives from them. test/oracle/certificates checks these expectations against a real
 * kube-apiserver.
 */
import { derOid, derSequence, derTags, derValue } from '../../src/base/pki/der.js'
import { frontProxyCases, issue, reviewAt } from './certificate-cases.js'

const { users, proxies } = frontProxyCases
const attribute =
  (id: string) =>
  (value: string, tag: number = derTags.utf8String) =>
    derValue(derTags.set, derSequence(derOid(id), derValue(tag, Buffer.from(value))))
const [name, group, uid] = ['2.5.4.3', '2.5.4.10', '1.3.6.1.4.1.57683.2'].map(attribute)
const [anonymous, authenticated, unauthenticated] = ['system:anonymous', 'system:authenticated', 'system:unauthenticated']

const certificate = (...attributes: Uint8Array[]) => ({
  sent: [issue('', users, [], { subject: derSequence(...attributes) })],
  headers: {},
})
const token = (value: string) => ({ sent: [], headers: { authorization: `Bearer ${value}` } })
const proxied = (user: string, ...groups: string[]) => ({
  sent: [issue('proxy', proxies, [])],
  headers: { 'x-user': user, 'x-group': groups },
})
const impersonated = (user: string, ...groups: string[]) => ({
  ...certificate(name('admin'), group('system:masters')),
  headers: { 'impersonate-user': user, 'impersonate-group': groups },
})
const user = (username: string, ...groups: string[]) => ({ username, groups })

export const identityTokens = `anonymous,${anonymous},,dev\noutsider,ann,,"dev,${unauthenticated}"\n`

/** `write` saves a file, and returns its path. */
export const identityFlags = (write: (name: string, text: string) => string) => ({
  'client-ca-file': write('users', users.pem),
  'requestheader-client-ca-file': write('proxies', proxies.pem),
  'requestheader-username-headers': 'X-User',
  'requestheader-group-headers': 'X-Group',
})

/** Lets members of the group dev create a SelfSubjectReview, even if they are not in system:authenticated. */
export const identityBinding = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRoleBinding',
  metadata: { name: 'dev' },
  roleRef: { kind: 'ClusterRole', name: 'system:basic-user' },
  subjects: [{ kind: 'Group', name: 'dev' }],
}

export const twoUids = certificate(name('ann'), uid('1'), uid('2'))

/** Each case has a title, the certificates and headers to send, and the expected user or the HTTP status of the refusal. */
export const identityCases = [
  ['anonymous by certificate', certificate(name(anonymous), group('dev')), user(anonymous, 'dev')],
  ['anonymous by token', token('anonymous'), user(anonymous, 'dev')],
  ['anonymous by proxy', proxied(anonymous, 'dev'), user(anonymous, 'dev')],
  ['anonymous by impersonation', impersonated(anonymous, 'dev'), user(anonymous, 'dev', unauthenticated)],
  ['anonymous without a group', certificate(name(anonymous)), 403],
  ['unauthenticated by certificate', certificate(name('ann'), group('dev'), group(unauthenticated)), user('ann', 'dev', unauthenticated)],
  ['unauthenticated by token', token('outsider'), user('ann', 'dev', unauthenticated)],
  ['unauthenticated by proxy', proxied('ann', 'dev', unauthenticated), user('ann', 'dev', unauthenticated)],
  ['unauthenticated by impersonation', impersonated('ann', 'dev', unauthenticated), user('ann', 'dev', unauthenticated)],
  ['already authenticated', certificate(name('ann'), group(authenticated)), user('ann', authenticated)],
  ['empty group by proxy', proxied('ann', '', 'dev'), user('ann', 'dev', authenticated)],
  ['uid', certificate(name('ann'), uid('1')), { ...user('ann', authenticated), uid: '1' }],
  ['two uids', twoUids, 401],
  ['two uids and a token', { ...token('anonymous'), sent: twoUids.sent }, user(anonymous, 'dev')],
  ['empty uid', certificate(name('ann'), uid('')), 401],
  ['two names', certificate(name('ann'), name('bob')), user('bob', authenticated)],
  ['byte order mark', certificate(name('\ufeffann')), user('\ufeffann', authenticated)],
  ['BMPString with a terminator', certificate(name('\0a\0\0', derTags.bmpString)), user('a', authenticated)],
] as const

/** Returns the user that the server derives from the credentials, without the `extra` field, or the HTTP status if it refuses them. */
export async function identityAt(server: string, { sent, headers }): Promise<object | number> {
  const review = await reviewAt(server, sent, headers)
  if (typeof review === 'number') return review
  const { extra: _, ...identity } = review
  return identity
}
