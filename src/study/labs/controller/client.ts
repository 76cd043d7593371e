/** Runs the student's controller with an API client and a cache, as a library such as controller-runtime does. */
import type { Actor, ActorContext } from '../../user-actors/types.js'
import { type ApiObject, type Child, type Database, find, type Kind, kinds, type Objects, type Target } from './objects.js'
import { type CacheUpdate, type Listing, requestTimeoutMs } from './watches.js'

interface CacheEvent {
  readonly type: 'added' | 'modified' | 'deleted'
  readonly object: ApiObject
}

type Controller = Actor<unknown, { changed?(event: CacheEvent): unknown }>

/** Throws for a misuse of the API. The unhandled rejection also crashes the controller, whose retry loop would otherwise hide the error. */
function refuse(problem: string): never {
  const error = new TypeError(problem)
  void Promise.reject(error)
  throw error
}

function checkKind(method: string, kind: Kind, allowed: readonly Kind[] = kinds): Kind {
  return allowed.includes(kind) ? kind : refuse(`${method}(): the kind must be ${allowed.join(' or ')}, not ${JSON.stringify(kind)}`)
}

function targetOf(method: string, kind: Kind, name: string, allowed?: readonly Kind[]): Target {
  checkKind(method, kind, allowed)
  return typeof name === 'string' ? { kind, name } : refuse(`${method}(): the name must be a string, not ${JSON.stringify(name)}`)
}

function checkFields(method: string, value: object, allowed: readonly string[]): void {
  const unknown = Object.keys(value).find((field) => !allowed.includes(field))
  if (unknown) refuse(`${method}(): unknown field "${unknown}"; the fields are ${allowed.join(', ')}`)
}

const metadata = ['kind', 'name', 'uid', 'resourceVersion']

function apiOf(call: (method: string, message: unknown) => Promise<unknown>): object {
  return {
    get: (kind: Kind, name: string) => call('get', targetOf('api.get', kind, name)),
    create(child: Child) {
      const isPod = targetOf('api.create', child?.kind, child?.name, ['Volume', 'Pod']).kind === 'Pod'
      checkFields('api.create', child, ['kind', 'name', 'owner', ...(isPod ? ['version'] : [])])
      if (typeof child.owner !== 'string') refuse('api.create(): owner must be the uid of a Database')
      if (isPod && typeof child.version !== 'number') refuse('api.create(): a Pod needs a number as its version')
      return call('create', child)
    },
    update(database: Database) {
      targetOf('api.update', database?.kind, database?.name, ['Database'])
      checkFields('api.update', database, [...metadata, 'spec', 'status', 'finalizers', 'deleting'])
      if (!database.spec || !database.status || !Array.isArray(database.finalizers))
        refuse('api.update() takes a whole Database, with its spec, status and finalizers')
      return call('update', database)
    },
    delete(kind: Kind, name: string, preconditions: object = {}) {
      checkFields('api.delete', preconditions, ['uid', 'resourceVersion'])
      return call('delete', { ...targetOf('api.delete', kind, name, ['Volume', 'Pod']), ...preconditions })
    },
  }
}

const cacheOf = (objects: () => Objects): object => ({
  get: (kind: Kind, name: string) => structuredClone(find(objects(), targetOf('cache.get', kind, name))),
  list: (kind: Kind) => structuredClone(objects()[checkKind('cache.list', kind)]),
})

function restricted(context: ActorContext): ActorContext {
  const refused = (what: string) => () => refuse(`This lab does not allow ${what}. A controller has only api and cache.`)
  const storage = { get: refused('storage'), set: refused('storage') }
  return { ...context, storage, actor: refused('actor()'), monitor: refused('monitor()'), stop: refused('stop()') }
}

function eventsBetween(before: readonly ApiObject[], after: readonly ApiObject[]): CacheEvent[] {
  const events: CacheEvent[] = []
  for (const object of before) if (!after.some(({ name }) => name === object.name)) events.push({ type: 'deleted', object })
  for (const object of after) {
    const old = before.find(({ name }) => name === object.name)
    if (old?.resourceVersion !== object.resourceVersion) events.push({ type: old ? 'modified' : 'added', object })
  }
  return events
}

export const withClient =
  (controller: Actor<never> | undefined): Actor =>
  async (context) => {
    const call = (method: string, message?: unknown) => context.actor('api').call(method, message, { timeoutMs: requestTimeoutMs })
    const list = (): Promise<unknown> => call('list').catch(list)
    let { session, objects } = (await list()) as Listing
    const started = Promise.resolve((controller as Controller)(restricted(context), { api: apiOf(call), cache: cacheOf(() => objects) }))
    const checked = started.then((own) => (typeof own?.changed === 'function' ? own : refuse('controller() must return { changed }')))
    const report = (events: readonly CacheEvent[]): void => {
      for (const event of events) void checked.then((own) => own.changed?.(structuredClone(event)))
    }
    for (const kind of kinds) report(eventsBetween([], objects[kind]))
    return {
      watch(update: CacheUpdate): void {
        if (update.session !== session) return
        report(eventsBetween(objects[update.kind], update.objects))
        objects = { ...objects, [update.kind]: update.objects }
      },
    }
  }
