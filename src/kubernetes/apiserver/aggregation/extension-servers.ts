/** The registered extension servers, indexed by group-version, with their cached discovery and OpenAPI documents. */
import type { ApiVersionDiscovery } from '../../api/discovery/documents.js'
import type { OtherDocuments } from '../../api/openapi/compile.js'
import type { APIService } from '../../api/types/apiregistration-v1.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { DiscoveredServer } from './discovery.js'
import { type ExtensionServer, extensionServerOf, type ProxyClient } from './extension-server.js'

const apiServices = { group: 'apiregistration.k8s.io', resource: 'apiservices' }

export class ExtensionServers {
  readonly #servers = new Map<string, ExtensionServer>()
  readonly #client: ProxyClient | undefined
  readonly #documents = new Map<string, OtherDocuments>()
  readonly #discoveries = new Map<string, ApiVersionDiscovery>()

  constructor(client: ProxyClient | undefined) {
    this.#client = client
  }

  /** Starts tracking APIServices. Call it after the watch cache has synced. */
  follow(lookup: Lookup): void {
    for (const object of lookup.list<APIService>(apiServices)) this.#take(object)
    lookup.subscribe(apiServices, ({ type, object }) => {
      if (type === 'DELETED') this.#drop(keyOf((object as APIService).spec))
      else this.#take(object as APIService)
    })
  }

  /** Returns the extension server for a path, or undefined if the path is served locally. */
  at(path: string): ExtensionServer | undefined {
    if (this.#servers.size === 0 || !path.startsWith('/apis/')) return undefined
    const [, , group = '', version = ''] = path.split('/', 4)
    return this.#servers.get(`${group}/${version}`)
  }

  /** Records a server's discovery, or marks it stale if `discovery` is undefined. Returns whether a new document differs from the last. */
  discovered({ group, version }: ExtensionServer, discovery: ApiVersionDiscovery | undefined): boolean {
    const key = `${group}/${version}`
    const isNew = discovery !== undefined && JSON.stringify(discovery) !== JSON.stringify(this.#discoveries.get(key))
    this.#discoveries.set(key, discovery ?? { version, ...this.#discoveries.get(key), freshness: 'Stale' })
    return isNew
  }

  described({ group, version }: ExtensionServer, documents: OtherDocuments): void {
    this.#documents.set(`${group}/${version}`, documents)
  }

  /** The OpenAPI documents of all extension servers. */
  documents(): readonly OtherDocuments[] {
    return [...this.#documents.values()]
  }

  all(): readonly DiscoveredServer[] {
    return [...this.#servers].map(([key, server]) => ({
      server,
      discovery: this.#discoveries.get(key) ?? { version: server.version, freshness: 'Stale' },
    }))
  }

  #drop(key: string): void {
    this.#servers.delete(key)
    this.#discoveries.delete(key)
    this.#documents.delete(key)
  }

  #take(object: APIService): void {
    const key = keyOf(object.spec)
    const server = extensionServerOf(object, this.#client)
    const known = this.#servers.get(key)
    if (!server) return this.#drop(key)
    // Connections are pooled by the endpoint object, so keep it if it is unchanged.
    const same = known && JSON.stringify(known.endpoint) === JSON.stringify(server.endpoint)
    this.#servers.set(key, same ? { ...server, endpoint: known.endpoint } : server)
  }
}

function keyOf(spec: APIService['spec']): string {
  return `${spec?.group ?? ''}/${spec?.version ?? ''}`
}
