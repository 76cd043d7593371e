/**
 * Serves the APIs of add-on actors. They have no APIService object: Helm would refuse to install a chart that contains one of the
 * same name, and it would outlive the add-on. An APIService or CRD for the same group-version takes precedence while it exists,
 * unless the APIService's pods are simulated.
 */

import { joinBytes } from '../../../base/bytes.js'
import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { whenActive } from '../../../kernel/on-demand.js'
import { methodNotAllowed, serviceUnavailable } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import { noSuchResource, type RequestInfo } from '../pipeline/router.js'
import { parseAccept } from '../response/negotiation.js'
import { type DiscoveredServer, discovered } from './discovery.js'
import type { ExtensionServers } from './extension-servers.js'
import type { AddonApi, AddonApiProtocol, AddonApiRequest } from './protocol.js'

export interface AddonApisOptions {
  readonly context: Context
  readonly registry: Registry
  readonly extensions: ExtensionServers
  readonly addonApis?: readonly AddonApi[] | undefined
}

const timeoutMs = 30_000
/** The priorities in metrics-server's APIService. */
const priorities = { groupPriority: 100, versionPriority: 100 }

const pathOf = ({ group, version }: Pick<AddonApi, 'group' | 'version'>): string => `/apis/${group}/${version}`
const json = (status: number, body: string | Uint8Array): HttpResponse => ({
  type: 'whole',
  status,
  headers: { 'content-type': 'application/json' },
  body,
})

export class AddonApis {
  readonly #options: AddonApisOptions

  constructor(options: AddonApisOptions) {
    this.#options = options
  }

  /** For discovery: the extension servers and the add-ons' APIs. */
  all(): readonly DiscoveredServer[] {
    const { extensions, addonApis = [] } = this.#options
    const own = addonApis
      .filter((api) => !this.#isReplaced(api))
      .map(
        ({ group, version, resources }): DiscoveredServer => ({
          server: { group, version, ...priorities },
          discovery: { version, resources: discovered(resources), freshness: 'Current' },
        }),
      )
    const isOwn = ({ server }: DiscoveredServer) => own.some((one) => pathOf(one.server) === pathOf(server))
    return [...extensions.all().filter((one) => !isOwn(one)), ...own]
  }

  /** Undefined if the request is not for an add-on. */
  serve(info: RequestInfo, query: URLSearchParams, incoming: HttpRequest): Promise<HttpResponse> | undefined {
    const api = this.#options.addonApis?.find((one) =>
      info.type === 'resource' ? info.group === one.group && info.version === one.version : info.path.replace(/\/$/, '') === pathOf(one),
    )
    return api && !this.#isReplaced(api) ? this.#respond(api, info, query, incoming) : undefined
  }

  /** A group's versions are replaced together, so that clients do not get different data by the version that they prefer. */
  #isReplaced({ group }: AddonApi): boolean {
    const { addonApis = [], extensions, registry } = this.#options
    return addonApis.some((api) => api.group === group && (extensions.at(pathOf(api))?.simulated === false || registry.serves(api)))
  }

  async #respond(api: AddonApi, info: RequestInfo, query: URLSearchParams, { headers, signal }: HttpRequest): Promise<HttpResponse> {
    const { group, version, resources } = api
    const { verb, resource, namespace } = info
    if (verb !== 'get' && verb !== 'list') throw methodNotAllowed(info, verb)
    if (info.type === 'path')
      return json(200, JSON.stringify({ kind: 'APIResourceList', apiVersion: 'v1', groupVersion: `${group}/${version}`, resources }))
    const served = resources.find(({ name }) => name === resource)
    if (!served || info.subresource || (served.namespaced ? verb === 'get' && !namespace : namespace)) throw noSuchResource()
    return this.#read(api, signal, {
      version,
      resource,
      namespace,
      name: verb === 'get' ? info.name : '',
      labelSelector: query.get('labelSelector') ?? '',
      fieldSelector: query.get('fieldSelector') ?? '',
      asTable: parseAccept(headers.accept ?? '')[0]?.params.get('as') === 'Table',
    })
  }

  async #read({ actor }: AddonApi, cancelled: AbortSignal, request: AddonApiRequest): Promise<HttpResponse> {
    const { context } = this.#options
    const late = new AbortController()
    const timer = context.clock.after(timeoutMs, () => late.abort(new Error(`no response within ${timeoutMs / 1000} s`)))
    const signal = AbortSignal.any([cancelled, late.signal])
    const activate = (): void => context.supervise({ type: 'activate', name: actor })
    try {
      return await whenActive(context.clock, activate, signal, async () => {
        const pieces = []
        for await (const piece of context.actor<AddonApiProtocol>(actor).stream('read', request, { signal })) pieces.push(piece)
        return json(pieces[0]?.status ?? 503, joinBytes(pieces.map(({ bytes }) => bytes)))
      })
    } catch (error) {
      throw serviceUnavailable(`${actor} is unavailable: ${messageOf(late.signal.reason ?? error)}`)
    } finally {
      timer.cancel()
    }
  }
}
