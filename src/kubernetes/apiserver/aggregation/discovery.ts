/**
 * Fetches the discovery documents of extension servers and merges them into this server's, ordered by priority (kube-aggregator's
 * pkg/apiserver/handler_apis.go and handler_discovery.go).
 */

import type { Random } from '../../../base/random.js'
import type {
  ApiGroup,
  ApiGroupDiscovery,
  ApiGroupDiscoveryList,
  ApiResource,
  ApiResourceList,
  ApiVersionDiscovery,
} from '../../api/discovery/documents.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { serviceAddress } from '../egress/service-address.js'
import type { Outbound } from '../ports/outbound.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { type ExtensionServer, userHeaders } from './extension-server.js'
import { groupPriorityOf } from './local-services.js'

/** An extension server and its last known discovery document. */
export interface DiscoveredServer {
  readonly server: Pick<ExtensionServer, 'group' | 'version' | 'groupPriority' | 'versionPriority'>
  readonly discovery: ApiVersionDiscovery
}

const timeoutMs = 5_000
const aggregator = { name: 'system:kube-aggregator', groups: ['system:masters'] }
const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json'

export interface DiscoveryPorts {
  readonly lookup: Lookup
  readonly random: Random
  readonly outbound: Outbound
}

/**
 * Returns a function that GETs JSON from an extension server as the aggregator. It resolves to undefined for any status but 200, and
 * rejects with an ApiError or the code 'OutboundFailed'.
 */
export function getterOf({ endpoint, service }: ExtensionServer, { lookup, random, outbound }: DiscoveryPorts) {
  return async (path: string): Promise<unknown> => {
    const at = serviceAddress(lookup, random, service)
    const headers = { ...userHeaders(aggregator), accept }
    const { status, body } = await outbound.request(endpoint, { method: 'GET', path, at, timeoutMs, headers })
    return status === 200 ? (JSON.parse(body) as unknown) : undefined
  }
}

/** Fetches a server's aggregated discovery, or else its legacy discovery. Rejects if a request fails. */
export async function discover({ group, version }: ExtensionServer, get: (path: string) => Promise<unknown>): Promise<ApiVersionDiscovery> {
  const all = (await get('/apis')) as Partial<ApiGroupDiscoveryList> | undefined
  if (all?.kind === 'APIGroupDiscoveryList') {
    const found = all.items?.find(({ metadata }) => metadata.name === group)
    return { ...found?.versions.find((one) => one.version === version), version, freshness: 'Current' }
  }
  const { resources = [] } = ((await get(`/apis/${group}/${version}`)) ?? {}) as Partial<ApiResourceList>
  return { version, resources: discovered(resources), freshness: 'Current' }
}

/** Converts an APIResourceList to the aggregated form, which nests subresources under their resource. */
export function discovered(resources: readonly ApiResource[]): unknown[] {
  const kindOf = ({ group = '', version = '', kind }: ApiResource): unknown => ({ group, version, kind })
  return resources
    .filter(({ name }) => !name.includes('/'))
    .map((resource) => {
      const { name, singularName, namespaced, verbs, shortNames, categories } = resource
      const subresources = resources.filter((one) => one.name.startsWith(`${name}/`))
      return {
        resource: name,
        responseKind: kindOf(resource),
        scope: namespaced ? 'Namespaced' : 'Cluster',
        singularResource: singularName,
        verbs,
        ...(shortNames ? { shortNames } : {}),
        ...(categories ? { categories } : {}),
        ...(subresources.length > 0
          ? {
              subresources: subresources.map((one) => ({
                subresource: one.name.slice(name.length + 1),
                responseKind: kindOf(one),
                verbs: one.verbs,
              })),
            }
          : {}),
      }
    })
}

/** Merges the extension servers' groups into the list for /apis. */
export function withGroups(own: readonly ApiGroup[], others: readonly DiscoveredServer[]): ApiGroup[] {
  return merged(own, others, {
    nameOf: ({ name }) => name,
    make: ({ group }, versions) => {
      const all = versions.map(({ version }) => ({ groupVersion: apiVersionOf({ group, version }), version }))
      return { name: group, versions: all, preferredVersion: all[0] ?? { groupVersion: '', version: '' } }
    },
    add: (group, made) => ({ ...group, versions: [...group.versions, ...made.versions] }),
  })
}

/** Merges the extension servers' groups into the aggregated discovery document. */
export function withDiscovery(own: readonly ApiGroupDiscovery[], others: readonly DiscoveredServer[]): ApiGroupDiscovery[] {
  return merged(own, others, {
    nameOf: ({ metadata }) => metadata.name ?? '',
    make: ({ group }, versions) => ({ metadata: { name: group }, versions }),
    add: (group, made) => ({ ...group, versions: [...group.versions, ...made.versions] }),
  })
}

interface Form<T> {
  readonly nameOf: (group: T) => string
  readonly make: (server: DiscoveredServer['server'], versions: readonly ApiVersionDiscovery[]) => T
  /** Adds an extension server's versions to an existing group. */
  readonly add: (group: T, made: T) => T
}

function merged<T>(own: readonly T[], others: readonly DiscoveredServer[], { nameOf, make, add }: Form<T>): T[] {
  const groups = [...own]
  const priorities = new Map<string, number>()
  const priorityOf = (name: string): number => priorities.get(name) ?? groupPriorityOf(name)
  const byGroup = new Map<string, DiscoveredServer[]>()
  for (const one of others) byGroup.set(one.server.group, [...(byGroup.get(one.server.group) ?? []), one])
  for (const [name, servers] of byGroup) {
    const [first, ...rest] = servers.sort((a, b) => b.server.versionPriority - a.server.versionPriority)
    if (!first) continue
    const made = make(
      first.server,
      [first, ...rest].map(({ discovery }) => discovery),
    )
    const known = groups.findIndex((group) => nameOf(group) === name)
    if (known >= 0) {
      groups[known] = add(groups[known] as T, made)
      continue
    }
    const priority = Math.max(...servers.map(({ server }) => server.groupPriority))
    priorities.set(name, priority)
    const behind = (group: T): boolean => {
      const other = priorityOf(nameOf(group))
      return other < priority || (other === priority && nameOf(group) > name)
    }
    const at = groups.findIndex(behind)
    groups.splice(at < 0 ? groups.length : at, 0, made)
  }
  return groups
}
