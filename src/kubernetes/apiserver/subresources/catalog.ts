/** The handlers of the non-streaming subresources, except status. */
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import type { RequestScope } from '../resource/request-scope.js'
import { binding } from './binding.js'
import { eviction } from './eviction.js'
import { scale } from './scale.js'
import { token } from './token.js'
import { approvalRules, ephemeralContainersRules, finalizeRules, resizeRules, wholeObject } from './whole-object.js'

export type SubresourceHandler = (scope: RequestScope, call: ApiCall, target: ResourceTarget) => Promise<HandlerResult>

export const subresourceHandlers: Readonly<Record<string, SubresourceHandler | undefined>> = {
  approval: wholeObject(approvalRules),
  binding,
  ephemeralcontainers: wholeObject(ephemeralContainersRules),
  eviction,
  finalize: wholeObject(finalizeRules),
  resize: wholeObject(resizeRules),
  scale,
  token,
}
