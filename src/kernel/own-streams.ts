/** Opens streams on an actor's own handlers, with flow control. An actor cannot send messages to itself. Items are not copied. */
import { CodedError } from '../base/errors.js'
import { limits } from '../base/limits.js'
import type { Address } from './address.js'
import type { Instance } from './behaviour.js'
import type { ActorRef } from './context.js'
import type { Protocol } from './protocol.js'
import { createStreamEnd, type StreamHandle, type StreamWire } from './stream-end.js'

export function ownStreams<P extends Protocol>(self: Address, { streams }: Instance<P>): Pick<ActorRef<P>, 'stream'> {
  return {
    stream(method, params, { signal, credit = limits.streamCreditItemsDefault } = {}) {
      const handler = streams?.[method]
      if (!handler) throw new CodedError('NoSuchMethod', `"${self.name}" has no stream "${method}"`)
      signal?.throwIfAborted()
      const caller: StreamHandle = createStreamEnd(
        wireTo(() => callee),
        { credit, window: credit },
      )
      const callee: StreamHandle = createStreamEnd(
        wireTo(() => caller),
        { credit, window: credit },
      )
      const cancel = (): void => caller.close(new CodedError('Cancelled', 'the stream was cancelled'))
      const closed = new AbortController()
      signal?.addEventListener('abort', cancel, { once: true })
      void callee.closed.then(() => {
        signal?.removeEventListener('abort', cancel)
        closed.abort()
      })
      handler(params, callee as never, { from: self, signal: closed.signal }).then(
        () => callee.close(),
        (error: unknown) => callee.close(error),
      )
      return caller as never
    },
  }
}

function wireTo(peer: () => StreamHandle): StreamWire {
  return {
    item: (item) => queueMicrotask(() => peer().incoming.item(item)),
    credit: (items) => queueMicrotask(() => peer().incoming.credit(items)),
    end: () => queueMicrotask(() => peer().incoming.end()),
    close: (error) => queueMicrotask(() => peer().incoming.close(error)),
  }
}
