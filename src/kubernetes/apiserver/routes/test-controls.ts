/**
 * POST /troupe/v1/METHOD: passes an administrator's call of the test API to the cluster's main thread. Flow control, API faults and the
 * request timeout do not apply, so that a fault can always be healed.
 */

import { messageOf } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import type { Context } from '../../../kernel/context.js'
import { ApiError, serviceUnavailable } from '../../api/meta/status.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import type { Authorizer } from '../authz/authorizer.js'
import { forbiddenRequest } from '../authz/forbidden.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { User } from '../pipeline/request.js'
import { noSuchMethod } from '../pipeline/router.js'
import type { ApiFrame, TestControlProtocol } from '../protocol.js'

const prefix = '/troupe/v1/'
const everything = { group: '*', version: '*', resource: '*', subresource: '', namespace: '', name: '' }

export const isTestControl = (path: string): boolean => path.startsWith(prefix)

/** Such a client can heal the store while a restarted server still waits for it. */
export const needsNoCache = ({ certificate }: HttpRequest): boolean =>
  typeof certificate === 'object' && certificate.organizations.includes('system:masters')

/** `users` are the authenticated user and the impersonated one. A reset rewrites every object, so a rule for the path is not enough. */
export async function serveTestControl(
  { context, authorizer }: { readonly context: Context; readonly authorizer: Authorizer },
  incoming: HttpRequest,
  users: readonly User[],
): Promise<HttpResponse> {
  for (const user of users) {
    const attributes = { user, verb: '*', resource: everything }
    const { allowed } = await retryWhenResolved(() => authorizer.authorize(attributes))
    if (!allowed || user.name === 'system:anonymous') throw forbiddenRequest(attributes, 'the test API is for cluster administrators')
  }
  if (incoming.method !== 'POST') throw noSuchMethod()
  return forward(context, incoming).catch((error: unknown) => {
    throw error instanceof ApiError ? error : serviceUnavailable(`the call was interrupted, and may have taken effect: ${messageOf(error)}`)
  })
}

async function forward(context: Context, incoming: HttpRequest): Promise<HttpResponse> {
  const path = incoming.url.slice(prefix.length)
  const stream = context.actor<TestControlProtocol>('cluster').stream('control', { path }, { signal: incoming.signal })
  // A call that waits must not hold up the server's shutdown.
  const leave = (): void => stream.close(new Error('the API server is stopping'))
  context.signal.addEventListener('abort', leave)
  try {
    let size = 0
    for await (const bytes of incoming.bodyStream()) {
      size += bytes.length
      if (size > limits.testCallBytesMax)
        throw new ApiError(413, 'RequestEntityTooLarge', `the body of a call is limited to ${limits.testCallBytesMax / 2 ** 20} MiB`)
      await stream.send({ bytes })
    }
    stream.end()
    const frames = stream[Symbol.asyncIterator]()
    const first = await frames.next()
    if (first.done || !('head' in first.value)) throw new Error('the cluster sent no response')
    return { type: 'stream', ...first.value.head, chunks: bodyOf(frames) }
  } catch (error) {
    stream.close(error)
    throw error
  } finally {
    context.signal.removeEventListener('abort', leave)
  }
}

async function* bodyOf(frames: AsyncIterator<ApiFrame>): AsyncGenerator<Uint8Array> {
  for await (const frame of { [Symbol.asyncIterator]: () => frames }) if ('bytes' in frame) yield frame.bytes
}
