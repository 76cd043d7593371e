/** The extension servers that there are now, by what they serve; a request asks for its own without a search. */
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

  /** Called when the watch cache is filled. */
  follow(lookup: Lookup): void {
    for (const object of lookup.list(apiServices)) this.#take(object as unknown as APIService)
    lookup.subscribe(apiServices, ({ type, object }) => {
      if (type === 'DELETED') this.#drop(keyOf((object as APIService).spec))
      else this.#take(object as unknown as APIService)
    })
  }

  /** Who serves this path; undefined for what this server has itself. */
  at(path: string): ExtensionServer | undefined {
    if (this.#servers.size === 0 || !path.startsWith('/apis/')) return undefined
    const [, , group = '', version = ''] = path.split('/', 4)
    return this.#servers.get(`${group}/${version}`)
  }

  /** What a server was found to serve; undefined when it does not tell. Whether that is news. */
  discovered({ group, version }: ExtensionServer, discovery: ApiVersionDiscovery | undefined): boolean {
    const key = `${group}/${version}`
    const isNew = discovery !== undefined && JSON.stringify(discovery) !== JSON.stringify(this.#discoveries.get(key))
    this.#discoveries.set(key, discovery ?? { version, ...this.#discoveries.get(key), freshness: 'Stale' })
    return isNew
  }

  described({ group, version }: ExtensionServer, documents: OtherDocuments): void {
    this.#documents.set(`${group}/${version}`, documents)
  }

  /** OpenAPI of all of them. */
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
    // The same endpoint keeps its connections.
    const same = known && JSON.stringify(known.endpoint) === JSON.stringify(server.endpoint)
    this.#servers.set(key, same ? { ...server, endpoint: known.endpoint } : server)
  }
}

function keyOf(spec: APIService['spec']): string {
  return `${spec?.group ?? ''}/${spec?.version ?? ''}`
}
