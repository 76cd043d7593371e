/**
 * Runs the part of an actor that reconciles: a controller, the scheduler or an add-on. A reset stops it, and calls its start function
 * again afterwards. So a component forgets its queues, backoffs, timers and any state of its own without having code for that.
 */
import type { Context } from '../../kernel/context.js'
import { openScope, type Scope } from '../../kernel/scope.js'
import { type Client, createClient } from './client.js'
import type { InformerContext } from './informer.js'
import { KeptWatches } from './kept-watches.js'
import { type Election, whileLeading } from './leadership.js'
import type { Transport } from './transport.js'

export interface ComponentOptions {
  readonly userAgent: string
  /** Defaults to the user agent. */
  readonly fieldManager?: string
  readonly election: Election | undefined
}

/**
 * `start` must create all of the component's state, and use only the context and client that it is given. Returns a getter for its
 * result, which is undefined while this host does not lead and while a reset holds the component.
 */
export function runComponent<T>(
  actor: Context,
  { userAgent, fieldManager, election }: ComponentOptions,
  start: (context: Context, client: Client) => T,
): () => T | undefined {
  let running: { readonly scope: Scope; readonly result: T } | undefined
  whileLeading(actor, election, (transport) => {
    const watches = new KeptWatches(actor, createClient({ transport, clock: actor.clock, userAgent }))
    function follow(phase = actor.resets.state.phase): void {
      if (phase === 'held' || phase === 'restored') {
        watches.detachAll()
        running?.scope.close()
        running = undefined
        return
      }
      // If the reset ended while the component was still held, its caches may be behind, so it lists again.
      if (actor.resets.state.phase === 'running') watches.closeUnused()
      if (running) return
      const scope = openScope(actor)
      const context: InformerContext = { ...scope.context, watches }
      const client = createClient({ transport: scoped(transport, context.signal), clock: context.clock, userAgent, fieldManager })
      running = { scope, result: start(context, client) }
      // The barrier (barrier.ts) waits until all actors are idle. One of its queries can restart this component and get its report at once.
      // The informers have queued nothing by then, so this brief task keeps the component from looking idle.
      actor.activity.during({ kind: 'work', what: 'starting' }, Promise.resolve(), context.signal)
    }
    actor.resets.onPhase(follow, actor.signal)
    follow()
  })
  return () => running?.result
}

/** Once the signal is aborted, requests never settle. As after a crash, the code that awaits them goes no further. */
function scoped(transport: Transport, signal: AbortSignal): Transport {
  function unlessStopped<T>(send: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (signal.aborted) return
      send().then(
        (response) => signal.aborted || resolve(response),
        (error: unknown) => signal.aborted || reject(error),
      )
    })
  }
  return {
    request: (request, options) => unlessStopped(() => transport.request(request, { signal, ...options })),
    open: (request, options) => unlessStopped(() => transport.open(request, { signal, ...options })),
  }
}
