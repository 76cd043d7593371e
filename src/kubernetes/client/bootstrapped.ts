import type { Context } from '../../kernel/context.js'
import type { ApiServerProtocol } from '../apiserver/protocol.js'
import type { ResourceType } from './resources.js'

const timeoutMs = 2_000

/** Whether a resource's objects are exactly those that the API server created in a new cluster. False if it does not respond. */
export function isAsBootstrapped(context: Context, { group, version, resource }: ResourceType): Promise<boolean> {
  return context
    .actor<ApiServerProtocol>('apiserver')
    .call('isAsBootstrapped', { group, version, resource }, { timeoutMs })
    .catch(() => false)
}
