/**
 * The routes by which releases up to 0.2.0 call the control API's methods. The table is read in both directions: a cluster serves them to
 * the commands of those releases, and a command uses them on a cluster that such a release started. A new method gets no row.
 */

import type { Method } from '../../../cluster/threads/control/methods.js'
import type { Fields } from '../../../cluster/threads/control/wire.js'
import { exactJson, parseExact } from '../../../kubernetes/api/codec/exact-json.js'
import type { Route } from './client.js'

/** Without a conversion, the request's body is the method's fields, and the response's body is its result. */
export interface ReleasedRoute {
  readonly route: Route
  /** In the cluster: the method's fields for a request. */
  toFields?(body: Fields, params: readonly string[], query: URLSearchParams): Fields
  /** In the cluster: the response for the method's result. */
  toResponse?(result: unknown, call: (method: Method) => Promise<unknown>): unknown
  /** In the command: the request for the method's fields. */
  toRequest?(fields: Fields): { readonly route?: Route; readonly body?: Fields }
  /** In the command: the method's result for a response. */
  toResult?(response: unknown): unknown
}

type Conversion = Omit<ReleasedRoute, 'route'>

/** The route has another name for one field. */
const renamed = (field: string, released: string): Conversion => ({
  toFields: ({ [released]: value, ...rest }) => ({ ...rest, [field]: value }),
  toRequest: ({ [field]: value, ...rest }) => ({ body: { ...rest, [released]: value } }),
})

/** The response is an object with the result as its only field. */
const resultIn = (field: string): Conversion => ({
  toResponse: (result) => ({ [field]: result }),
  toResult: (response) => (response as Fields)[field],
})

const noResult: Conversion = { toResponse: () => undefined }

/** A List as JSON text, which keeps 64-bit integers. Empty text if there is no object. */
export const listText = (items: readonly unknown[]): string =>
  items.length > 0 ? `${exactJson({ apiVersion: 'v1', kind: 'List', items }, 2)}\n` : ''

export const releasedRoutes: Readonly<Partial<Record<Method, ReleasedRoute>>> = {
  checkpoint: { route: 'POST /control/checkpoint', ...noResult },
  reset: { route: 'POST /control/reset', ...renamed('checkpoint', 'name') },
  diagnostics: { route: 'POST /control/diagnostics' },
  why: { route: 'POST /control/why', ...renamed('ref', 'object') },
  'logs.search': { route: 'POST /control/search' },
  'clock.now': { route: 'POST /control/now', ...resultIn('now') },
  'clock.advance': { route: 'POST /control/advance', toResponse: async (_, call) => ({ now: await call('clock.now') }) },
  'client.apiResources': { route: 'POST /control/api-resources' },
  'client.list': {
    route: 'POST /control/list',
    ...renamed('type', 'resource'),
    toFields: ({ resource, ...options }) => ({ ...options, type: resource, allNamespaces: true }),
    toResponse: listText,
    toResult: (text: string) => (text === '' ? [] : (parseExact(text) as Fields)['items']),
  },
  'client.logs': {
    route: 'POST /control/pod-log',
    toFields: ({ name, ...options }) => ({ ...options, ref: `pod/${name}` }),
    toRequest: ({ ref, ...options }) => ({ body: { ...options, name: String(ref).replace(/^pod\//, '') } }),
  },
  'tokens.create': { route: 'POST /control/token-create' },
  'tokens.list': { route: 'POST /control/token-list' },
  'tokens.delete': { route: 'POST /control/token-delete', ...renamed('token', 'name') },
  'cloud.instances': { route: 'POST /control/instance-list' },
  'cloud.deleteInstance': { route: 'POST /control/instance-delete' },
  'nodes.list': { route: 'POST /control/node-list' },
  'nodes.add': { route: 'POST /control/node-add' },
  'nodes.stop': { route: 'POST /control/node-stop' },
  'nodes.start': { route: 'POST /control/node-start' },
  'nodes.remove': { route: 'POST /control/node-remove' },
  'chaos.inject': {
    route: 'POST /control/chaos-inject',
    toFields: ({ fault }) => ({ ...(fault as Fields), countHits: true }),
    toRequest: ({ countHits: _, ...fault }) => ({ body: { fault } }),
  },
  'chaos.heal': { route: 'POST /control/chaos-heal', ...resultIn('hits') },
  'chaos.healAll': { route: 'POST /chaos/heal' },
  'chaos.install': { route: 'POST /chaos/install' },
  'chaos.randomPlan': { route: 'POST /chaos/random' },
  'store.status': { route: 'GET /store/status' },
  'store.members': { route: 'GET /store/members' },
  'store.defragment': { route: 'POST /store/defragment', ...noResult },
  'store.changeMember': {
    route: 'POST /store/members/*/(add|remove|promote)',
    ...noResult,
    toFields: (_, [name, action]) => ({ name, action }),
    toRequest: ({ name, action }) => ({ route: `POST /store/members/${encodeURIComponent(String(name))}/${action}` }),
  },
  'store.moveLeader': {
    route: 'POST /store/leader',
    ...resultIn('leader'),
    toFields: (_body, _params, query) => ({ to: query.get('to') }),
    toRequest: ({ to }) => (to === undefined ? {} : { route: `POST /store/leader?to=${encodeURIComponent(String(to))}` }),
  },
}
