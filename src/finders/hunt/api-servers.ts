/** Gives a hunt access to all API servers. Each remembers only its own writes and refusals, so all of them must be queried. */

import type { Started } from '../../cluster/threads/lifecycle.js'
import type { ActorRef } from '../../kernel/context.js'
import type { ApiServerProtocol } from '../../kubernetes/apiserver/protocol.js'

export const apiCallOptions = { timeoutMs: 5_000 } as const

export const apiServersOf = ({ context }: Started): ActorRef<ApiServerProtocol>[] =>
  context.running().flatMap(({ role, name }) => (role === 'apiserver' ? [context.actor<ApiServerProtocol>(name)] : []))
