/**
 * Authenticates bootstrap tokens (`abcdef.0123456789abcdef`), which a joining node uses until it has a certificate. Each is backed by a
 * Secret in kube-system (plugin/pkg/auth/authenticator/token/bootstrap).
 */
import type { Clock } from '../../../base/clock.js'
import type { User } from '../pipeline/request.js'
import type { Crypto } from '../ports/crypto.js'
import type { Lookup } from '../watch-cache/lookup.js'

const tokenForm = /^([a-z0-9]{6})\.([a-z0-9]{16})$/
const extraGroupForm = /^system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]$/

interface Options {
  readonly clock: Clock
  readonly crypto: Crypto
  readonly lookup: Lookup
}

/** Returns undefined unless `token` is a valid bootstrap token. */
export async function userOfBootstrapToken(token: string, options: Options): Promise<User | undefined> {
  const [, id, secret] = tokenForm.exec(token) ?? []
  if (id === undefined || secret === undefined) return undefined
  const user = cachedUser(id, secret, options)
  if (user) return user
  // The token's Secret may be newer than the watch cache.
  await options.lookup.refresh()
  return cachedUser(id, secret, options)
}

function cachedUser(id: string, secret: string, { clock, crypto, lookup }: Options): User | undefined {
  const object = lookup.get({ group: '', resource: 'secrets' }, 'kube-system', `bootstrap-token-${id}`)
  if (object?.type !== 'bootstrap.kubernetes.io/token' || object.metadata.deletionTimestamp) return undefined
  const data = (object.data ?? {}) as Record<string, string>
  const value = (key: string): string => decodeBase64(data[key] ?? '')
  if (value('token-id') !== id || !crypto.sameSecret(value('token-secret'), secret)) return undefined
  const expiration = value('expiration')
  if (expiration !== '' && !(Date.parse(expiration) > clock.now())) return undefined
  if (value('usage-bootstrap-authentication') !== 'true') return undefined
  const extra = value('auth-extra-groups')
    .split(',')
    .map((group) => group.trim())
    .filter((group) => group !== '')
  if (!extra.every((group) => extraGroupForm.test(group))) return undefined
  return { name: `system:bootstrap:${id}`, groups: ['system:bootstrappers', ...extra] }
}

function decodeBase64(text: string): string {
  try {
    return atob(text)
  } catch {
    return ''
  }
}
