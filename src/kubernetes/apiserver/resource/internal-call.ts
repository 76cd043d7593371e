/** Builds the ApiCall for a write that the server itself initiates, so that it takes the same path as a client's. */
import type { Context } from '../../../kernel/context.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import type { RequestScope } from './request-scope.js'

export function internalCall({ signal, resets }: Pick<Context, 'signal' | 'resets'>, target: ResourceTarget): ApiCall {
  return {
    target,
    method: '',
    path: '',
    query: new URLSearchParams(),
    headers: {},
    body: new Uint8Array(),
    user: { name: 'system:apiserver', groups: ['system:masters'] },
    signal,
    resetState: resets.state,
    warnings: new Set(),
  }
}

/** Skips admission, for a deletion that follows from one that was admitted. */
export const admitsAll: RequestScope['admission'] = {
  admit: async () => {},
  validate: async () => {},
  callsWebhooks: () => false,
  admitUnstored: async () => {},
}
