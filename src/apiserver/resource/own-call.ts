/** A request that nobody made: what the server does of its own accord goes the way of all others. */
import type { Context } from '../../kernel/context.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'

export function ownCall({ signal }: Pick<Context, 'signal'>, target: ResourceTarget): ApiCall {
  return {
    target,
    method: '',
    path: '',
    query: new URLSearchParams(),
    headers: {},
    body: new Uint8Array(),
    user: { name: 'system:apiserver', groups: ['system:masters'] },
    signal,
    warnings: [],
  }
}
