/** Builds the attributes of a request that the authorizer checks. */
import type { Attributes } from '../authz/authorizer.js'
import type { User } from './request.js'
import type { RequestInfo } from './router.js'

export function attributesOf(info: RequestInfo, user: User, query: URLSearchParams): Attributes {
  if (info.type === 'path') return { user, verb: info.verb, path: info.path }
  const fieldSelector = query.get('fieldSelector')
  const labelSelector = query.get('labelSelector')
  return {
    user,
    verb: info.verb,
    resource: info,
    ...(fieldSelector ? { fieldSelector } : {}),
    ...(labelSelector ? { labelSelector } : {}),
  }
}
