/** What the user's own clients, such as an operator, watch and have last requested. The report of a failed test shows it. */
import { keepRecent } from '../../../base/lists.js'
import type { Context } from '../../../kernel/context.js'
import { forgetful } from '../../../kernel/resets.js'
import { formatGroupResource } from '../../api/meta/status.js'
import type { HttpRequest } from '../../http/listener.js'
import type { ClientActivity, ClientRequest } from '../protocol.js'
import { clientNameOf } from './client-trace.js'
import { ObservedFeed } from './observed-feed.js'
import type { HandlerResult, User } from './request.js'
import type { RequestInfo } from './router.js'

interface Request {
  readonly incoming: HttpRequest
  readonly info: RequestInfo
  readonly user: User | undefined
}

const clientsMax = 20
const requestsMax = 5
const textLengthMax = 300

/** Undefined for Troupe's components and for the test's own handle. In the simulator, a user's controller has the role `cluster`. */
function nameOf({ incoming, user }: Request): string | undefined {
  const { actor } = incoming
  if (!actor) return clientNameOf(incoming, user)
  return actor.role === 'external' || (actor.role === 'cluster' && actor.name !== 'cluster') ? actor.name : undefined
}

export class RecentClients {
  readonly #clock: Context['clock']
  readonly #requests: () => Map<string, ClientRequest[]>
  /** Unlike the requests, these outlast a reset. */
  readonly #watches = new Set<ClientActivity['watches'][number] & { readonly client: string }>()

  constructor({ clock, resets }: Pick<Context, 'clock' | 'resets'>) {
    this.#clock = clock
    this.#requests = forgetful(resets, () => new Map())
  }

  list(): ClientActivity[] {
    const watches = [...this.#watches]
    const names = [...new Set([...watches.map(({ client }) => client), ...this.#requests().keys()])].slice(-clientsMax)
    const watchesOf = (name: string) => watches.filter(({ client }) => client === name).slice(0, 100)
    return names.map((name) => ({ name, watches: watchesOf(name), requests: this.#requests().get(name) ?? [] }))
  }

  /** `code` is 0 if the connection was broken. A leader's renewals would hide all else, so requests for Leases count only if they fail. */
  responded(request: Request, code: number): void {
    const { info } = request
    const client = info.type === 'resource' && nameOf(request)
    if (!client || (info.resource === 'leases' && code === 200)) return
    const path = [formatGroupResource(info), info.name, info.subresource].filter(Boolean).join('/')
    const text = `${info.verb} ${path}${info.namespace && ` in ${info.namespace}`}`.slice(0, textLengthMax)
    const earlier = this.#requests().get(client) ?? []
    keepRecent(this.#requests(), client, [...earlier.slice(1 - requestsMax), { text, code, at: this.#clock.now() }], clientsMax)
  }

  /** Returns the result to send. */
  handled(request: Request & { readonly query: URLSearchParams }, result: HandlerResult): HandlerResult {
    const client = result.type === 'watch' && nameOf(request)
    if (!client) return result
    const { info, query } = request
    const selectors = ['labelSelector', 'fieldSelector'].flatMap((name) => query.get(name) || []).join(',')
    const scope = `${info.namespace && ` in ${info.namespace}`}${selectors && ` with ${selectors}`}`.slice(0, textLengthMax)
    const watch = { client, resource: formatGroupResource(info), scope }
    this.#watches.add(watch)
    return {
      ...result,
      events: new ObservedFeed(
        result.events,
        () => {},
        () => this.#watches.delete(watch),
      ),
    }
  }
}
