/** Authentication and authorization for the kubelet API: a client certificate or a TokenReview, then SubjectAccessReviews. */

import type { Clock } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Logger } from '../../../base/log.js'
import { forgetful, type Resets } from '../../../kernel/resets.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { userOfSubject } from '../../api/meta/authenticated-user.js'
import { ApiError, tooManyRequests, unauthorized } from '../../api/meta/status.js'
import type { TokenReview, UserInfo } from '../../api/types/authentication-v1.js'
import type { SubjectAccessReview } from '../../api/types/authorization-v1.js'
import type { Client } from '../../client/client.js'
import { resourceType, subjectAccessReviews } from '../../client/resources.js'
import type { HttpRequest } from '../../http/listener.js'
import { permissionFor } from '../../kubelet-api/permissions.js'

interface AccessParts {
  readonly client: Pick<Client, 'create'>
  readonly clock: Clock
  readonly log: Logger
  readonly resets: Resets
  readonly node: string
  readonly gates?: Gates
}

const tokenReviews = resourceType<TokenReview>('authentication.k8s.io/v1', 'tokenreviews', 'TokenReview', false)

/** Upstream's defaults. */
const ttlMs = { token: 120_000, allowed: 300_000, denied: 30_000 }
const cacheEntriesMax = 1024
const pendingReviewsMax = 64
const tokenLengthMax = 32 * 1024
const reviewTimeoutMs = 10_000

/** The check rejects with an ApiError: 401, 403, 429 or 500. */
export function createAccessCheck(parts: AccessParts): (incoming: HttpRequest) => Promise<void> {
  const { client, clock, node } = parts
  const reviewToken = cachedReview(
    parts,
    () => ttlMs.token,
    async (token: string, signal) => {
      const { status } = await client.create(
        tokenReviews,
        { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', metadata: {}, spec: { token } },
        { signal },
      )
      return status?.authenticated ? status.user : undefined
    },
  )
  const reviewAccess = cachedReview(
    parts,
    (allowed) => (allowed ? ttlMs.allowed : ttlMs.denied),
    async (spec: SubjectAccessReview['spec'], signal) => {
      const { status } = await client.create(
        subjectAccessReviews,
        { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', metadata: {}, spec },
        { signal },
      )
      return status?.allowed === true
    },
  )
  return async (incoming) => {
    const token = bearerToken(incoming)
    const user = certificateUser(incoming, clock.now(), parts.gates) ?? (token ? await reviewToken(token) : undefined)
    if (!user?.username) throw unauthorized()
    const subject = { user: user.username, uid: user.uid, groups: user.groups, extra: user.extra }
    const { verb, subresources } = permissionFor(incoming, parts.gates)
    const request = `user=${user.username}, verb=${verb}, resource=nodes`
    for (const subresource of subresources) {
      const allowed = await reviewAccess({
        ...subject,
        resourceAttributes: { verb, version: 'v1', resource: 'nodes', subresource, name: node },
      })
      if (allowed === undefined) throw new ApiError(500, 'InternalError', `Authorization error (${request}, subresource=${subresource})`)
      if (allowed) return
    }
    throw new ApiError(403, 'Forbidden', `Forbidden (${request}, subresource(s)=[${subresources.join(' ')}])\n`)
  }
}

function certificateUser({ certificate }: HttpRequest, now: number, gates: Gates = {}): UserInfo | undefined {
  // A connection can outlive its certificate.
  if (typeof certificate !== 'object' || certificate.expiresAt < now) return undefined
  const user = userOfSubject(certificate, isGateOn('AllowParsingUserUIDFromCertAuth', gates))
  if (!user) return undefined
  const { name, ...rest } = user
  return { username: name, ...rest }
}

function bearerToken({ headers }: HttpRequest): string | undefined {
  const token = /^bearer (\S+)/i.exec(headers['authorization'] ?? '')?.[1]
  return token && token.length <= tokenLengthMax ? token : undefined
}

/** An LRU cache in which concurrent requests share one review. A review that fails gives undefined and is not cached. */
function cachedReview<Question, Result>(
  { clock, log, resets }: AccessParts,
  ttlOf: (result: unknown) => number,
  review: (question: Question, signal: AbortSignal) => Promise<Result>,
): (question: Question) => Promise<Result | undefined> {
  const currentCache = forgetful(resets, () => new Map<string, { readonly result: Result; readonly expiresAt: number }>())
  const pending = new Map<string, Promise<Result | undefined>>()
  async function load(key: string, question: Question): Promise<Result | undefined> {
    const cache = currentCache()
    const deadline = new AbortController()
    const timer = clock.after(reviewTimeoutMs, () => deadline.abort())
    try {
      const result = await review(question, deadline.signal)
      if (cache.size >= cacheEntriesMax) cache.delete(cache.keys().next().value as string)
      cache.set(key, { result, expiresAt: clock.monotonic() + ttlOf(result) })
      return result
    } catch (error) {
      log.warn('Cannot review a request to the kubelet API', { error: messageOf(error) })
      return undefined
    } finally {
      timer.cancel()
      pending.delete(key)
    }
  }
  return async (question) => {
    const key = JSON.stringify(question)
    const cache = currentCache()
    const cached = cache.get(key)
    cache.delete(key)
    if (cached && cached.expiresAt > clock.monotonic()) {
      cache.set(key, cached)
      return cached.result
    }
    if (!pending.has(key)) {
      if (pending.size >= pendingReviewsMax) throw tooManyRequests('Too many requests, please try again later.', 1)
      pending.set(key, load(key, question))
    }
    return pending.get(key)
  }
}
