/**
 * Wraps an actor's ports, so that they take the rare paths that are switched on (switches.ts). Each wrapper stays within the contract of its
 * port. Pauses use the actor's own clock, so they have no effect after its death.
 */
import { type Clock, sleep, type Timer } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import type { ActorRef, Context } from '../../../kernel/context.js'
import type { Protocol } from '../../../kernel/protocol.js'
import type { ApiRequest } from '../../../kubernetes/apiserver/protocol.js'
import type { Runtime } from '../../../kubernetes/node/runtime/runtime.js'
import type { StoreClient } from '../../../store/client.js'
import type { TxnParams } from '../../../store/protocol.js'
import type { RarePathName, RarePaths } from './switches.js'

function pauserOf(paths: RarePaths, { steadyClock }: Context): (name: RarePathName, site: string) => Promise<void> | undefined {
  return (name, site) => {
    const pauseMs = paths.pauseMs(name, site)
    return pauseMs > 0 ? sleep(steadyClock, pauseMs) : undefined
  }
}

/** The site of a write is its last operation and the resource of that key, such as 'delete pods'. */
function siteOf({ success }: TxnParams): string {
  const last = success.at(-1)
  return last && 'key' in last ? `${last.type} ${last.key.split('/')[2]}` : ''
}

export function rareStore(store: StoreClient, paths: RarePaths, context: Context): StoreClient {
  const pause = pauserOf(paths, context)
  const server = context.self.name
  const call = async <T>(site: string, send: () => Promise<T>): Promise<T> => {
    if (paths.take('store-refuses', site)) throw new CodedError('NoLeader', 'The store has no leader')
    const result = await send()
    await pause('response-late', site)
    return result
  }
  return {
    ...store,
    readRevision: (options) => call('readRevision', () => store.readRevision(options)),
    range(params, options) {
      const pageKeys = options?.onePage && paths.take('small-store-pages', server)?.between(2, 40)
      return call('range', () =>
        store.range(pageKeys ? { ...params, limit: Math.min(pageKeys, params.limit || pageKeys) } : params, options),
      )
    },
    async txn(params, options) {
      const site = siteOf(params)
      await pause('write-paused', site)
      const lost = paths.take('outcome-unknown', site)
      if (!lost) return call(site, () => store.txn(params, options))
      const result = lost.chance(0.6) ? await store.txn(params, options) : undefined
      const isResolved = options?.resolvesOutcome && lost.chance(0.7)
      if (!isResolved) throw new CodedError('LeaderChanged', "The store's leader changed")
      if (!result) throw new CodedError('NotApplied', 'The write was not applied')
      return result.succeeded ? { ...result, results: [] } : result
    },
    async *watch(params, options) {
      for await (const item of store.watch(params, options)) {
        await pause('cache-stalls', server)
        if (item.events.length > 0 && paths.take('cache-rebuilt', server)) throw new CodedError('Compacted', 'The revision is compacted')
        yield item
      }
    },
  }
}

export function rareRuntime(runtime: Runtime, paths: RarePaths, context: Context): Runtime {
  const pause = pauserOf(paths, context)
  const rare = <Parameters extends unknown[], T>(method: string, call: (...given: Parameters) => Promise<T>, mayFail = true) => {
    return async (...given: Parameters): Promise<T> => {
      await pause('runtime-slow', `before ${method}`)
      if (mayFail && paths.take('runtime-down', method)) throw new CodedError('RuntimeDown', 'Cannot reach the container runtime')
      const result = await call(...given)
      await pause('runtime-slow', `after ${method}`)
      return result
    }
  }
  return {
    ...runtime,
    list: rare('list', runtime.list),
    pullImage: rare('pullImage', runtime.pullImage),
    runSandbox: rare('runSandbox', runtime.runSandbox),
    stopSandbox: rare('stopSandbox', runtime.stopSandbox),
    removeSandbox: rare('removeSandbox', runtime.removeSandbox),
    createContainer: rare('createContainer', runtime.createContainer),
    // A failed start counts as a run of the container, so it would change the outcome of a pod that is never restarted.
    startContainer: rare('startContainer', runtime.startContainer, false),
    stopContainer: rare('stopContainer', runtime.stopContainer),
    removeContainer: rare('removeContainer', runtime.removeContainer),
  }
}

/** For a client of the API. A server may return a shorter page than a list asks for, and may end a watch early. */
export function withRareRequests<P extends Protocol, Config, Ports>(
  behaviour: Behaviour<P, Config, Ports>,
  paths: RarePaths,
): Behaviour<P, Config, Ports> {
  const shortened = (request: ApiRequest): ApiRequest => {
    const site = request.path.split('?')[0]?.split('/').at(-1) ?? ''
    const limit = (asked: string): string =>
      String(Math.min(Number(asked), paths.take('small-list-pages', site)?.between(1, 3) ?? Infinity))
    const timeout = (asked: string): string => (paths.leftMs > 1_000 && paths.take('short-watches', site) ? '1' : asked)
    return { ...request, path: request.path.replace(/(?<=[?&]limit=)\d+/, limit).replace(/(?<=[?&]timeoutSeconds=)\d+/, timeout) }
  }
  const rare = <T>(params: T): T =>
    paths.leftMs > 0 && (params as ApiRequest)?.method === 'GET' ? (shortened(params as ApiRequest) as T) : params
  const wrap = <Q extends Protocol>(ref: ActorRef<Q>): ActorRef<Q> => ({
    ...ref,
    call: (method, params, options) => ref.call(method, rare(params), options),
    stream: (method, params, options) => ref.stream(method, rare(params), options),
  })
  return {
    ...behaviour,
    init: (context, config, ports) => behaviour.init({ ...context, actor: (name) => wrap(context.actor(name)) }, config, ports),
  }
}

/** The kernel builds an actor's periodic timers from `after`, so those are late too. */
export function rareClock(clock: Clock, paths: RarePaths, actor: string): Clock {
  return {
    ...clock,
    after(delayMs, run) {
      let timer: Timer = clock.after(delayMs, () => {
        const latenessMs = paths.latenessMs(actor)
        if (latenessMs > 0) timer = clock.after(latenessMs, run)
        else run()
      })
      return { cancel: () => timer.cancel() }
    },
  }
}
