/**
 * Builds the discovery documents, which tell clients what resources exist: /api, /apis, /apis/<group>, /api/v1, /apis/<group>/<version>,
 * and the aggregated form of /api and /apis (apidiscovery.k8s.io/v2).
 */
import { type Gates, isGateOn } from '../gates/history.js'
import type { Kind, Subresource } from '../kind.js'
import { apiVersionOf } from '../meta/object.js'
import type { GroupVersions, Registry } from '../registry.js'

interface GroupVersionForDiscovery {
  readonly groupVersion: string
  readonly version: string
}

/** meta.k8s.io/v1 APIGroup. */
export interface ApiGroup {
  readonly kind?: 'APIGroup'
  readonly apiVersion?: 'v1'
  readonly name: string
  readonly versions: readonly GroupVersionForDiscovery[]
  readonly preferredVersion: GroupVersionForDiscovery
}

/** meta.k8s.io/v1 APIResource. */
export interface ApiResource {
  readonly name: string
  readonly singularName: string
  readonly namespaced: boolean
  readonly group?: string
  readonly version?: string
  readonly kind: string
  readonly verbs: readonly string[]
  readonly shortNames?: readonly string[]
  readonly categories?: readonly string[]
  readonly storageVersionHash?: string
}

/** meta.k8s.io/v1 APIResourceList. As upstream, the core group's list has no `apiVersion`. */
export interface ApiResourceList {
  readonly kind: 'APIResourceList'
  readonly apiVersion?: 'v1'
  readonly groupVersion: string
  readonly resources: readonly ApiResource[]
}

/** apidiscovery.k8s.io APIVersionDiscovery. `freshness` is Stale if the server behind this version is unreachable. */
export interface ApiVersionDiscovery {
  readonly version: string
  readonly resources?: readonly unknown[]
  readonly freshness: 'Current' | 'Stale'
}

export interface ApiGroupDiscovery {
  readonly metadata: { readonly name?: string }
  readonly versions: readonly ApiVersionDiscovery[]
}

export interface ApiGroupDiscoveryList {
  readonly kind: 'APIGroupDiscoveryList'
  readonly apiVersion: string
  readonly metadata: object
  readonly items: readonly ApiGroupDiscovery[]
}

/** GET /api. `serverAddress` is host:port as clients reach it. */
export function apiVersions(registry: Registry, serverAddress: string): { readonly kind: 'APIVersions' } & Record<string, unknown> {
  return {
    kind: 'APIVersions',
    versions: registry.groups().find(({ group }) => group === '')?.versions ?? [],
    serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress }],
  }
}

/** GET /apis. */
export function apiGroupList(registry: Registry): { kind: 'APIGroupList'; apiVersion: 'v1'; groups: ApiGroup[] } {
  return { kind: 'APIGroupList', apiVersion: 'v1', groups: namedGroups(registry).map(groupOf) }
}

/** GET /apis/<group>; undefined when there is no such group. */
export function apiGroup(registry: Registry, group: string): (ApiGroup & { readonly kind: 'APIGroup' }) | undefined {
  const found = namedGroups(registry).find((candidate) => candidate.group === group)
  return found && { kind: 'APIGroup', apiVersion: 'v1', ...groupOf(found) }
}

/** GET /api/<version> (group '') and /apis/<group>/<version>; undefined when nothing is served there. */
export function apiResourceList(registry: Registry, group: string, version: string): ApiResourceList | undefined {
  if (!registry.serves({ group, version })) return undefined
  const resources = registry
    .kindsOf(group, version)
    .flatMap((kind) => [resourceOf(kind, registry.gates), ...kind.subresources.map((subresource) => subresourceOf(kind, subresource))])
  return {
    kind: 'APIResourceList',
    ...(group === '' ? {} : { apiVersion: 'v1' }),
    groupVersion: apiVersionOf({ group, version }),
    resources,
  }
}

/** GET /api or /apis with `as=APIGroupDiscoveryList`. Versions v2 and v2beta1 have the same content. */
export function aggregatedDiscovery(registry: Registry, root: 'api' | 'apis', version: 'v2' | 'v2beta1' = 'v2'): ApiGroupDiscoveryList {
  const groups = root === 'api' ? registry.groups().filter(({ group }) => group === '') : customLast(registry)
  return {
    kind: 'APIGroupDiscoveryList',
    apiVersion: `apidiscovery.k8s.io/${version}`,
    metadata: {},
    items: groups.map(({ group, versions }) => ({
      metadata: group === '' ? {} : { name: group },
      versions: versions.map((name) => ({
        version: name,
        resources: [...registry.kindsOf(group, name)].sort(byPlural).map(discoveredResource),
        freshness: 'Current' as const,
      })),
    })),
  }
}

/** Lists the built-in groups first, then custom resource groups by name, regardless of creation order. */
function customLast(registry: Registry): GroupVersions[] {
  const groups = namedGroups(registry)
  const custom = groups.filter(({ group }) => !registry.hasBuiltIn(group)).sort((a, b) => (a.group < b.group ? -1 : 1))
  return [...groups.filter(({ group }) => registry.hasBuiltIn(group)), ...custom]
}

const byPlural = (a: Kind, b: Kind): number => (a.plural < b.plural ? -1 : a.plural > b.plural ? 1 : 0)

const namedGroups = (registry: Registry): GroupVersions[] => registry.groups().filter(({ group }) => group !== '')

function groupOf({ group, versions }: GroupVersions): ApiGroup {
  const forDiscovery = (version: string): GroupVersionForDiscovery => ({ groupVersion: apiVersionOf({ group, version }), version })
  return { name: group, versions: versions.map(forDiscovery), preferredVersion: forDiscovery(versions[0] ?? '') }
}

function resourceOf(kind: Kind, gates: Gates): ApiResource {
  return {
    name: kind.plural,
    singularName: kind.singular,
    namespaced: kind.namespaced,
    kind: kind.kind,
    verbs: kind.verbs,
    ...(kind.shortNames.length ? { shortNames: kind.shortNames } : {}),
    ...(kind.categories.length ? { categories: kind.categories } : {}),
    ...(kind.storageVersionHash && isGateOn('StorageVersionHash', gates) ? { storageVersionHash: kind.storageVersionHash } : {}),
  }
}

function subresourceOf(kind: Kind, { name, group, version, kind: body, verbs }: Subresource): ApiResource {
  return {
    name: `${kind.plural}/${name}`,
    singularName: '',
    namespaced: kind.namespaced,
    ...(version === undefined ? {} : { group: group ?? '', version }),
    kind: body,
    verbs,
  }
}

function discoveredResource(kind: Kind): unknown {
  // Only custom resources report their group and version here. Built-in kinds inherit those of the list.
  const own = kind.versions ? { group: kind.group, version: kind.version } : { group: '', version: '' }
  return {
    resource: kind.plural,
    responseKind: { ...own, kind: kind.kind },
    scope: kind.namespaced ? 'Namespaced' : 'Cluster',
    singularResource: kind.singular,
    verbs: kind.verbs,
    ...(kind.shortNames.length ? { shortNames: kind.shortNames } : {}),
    ...(kind.categories.length ? { categories: kind.categories } : {}),
    ...(kind.subresources.length
      ? {
          subresources: kind.subresources.map(({ name, group = own.group, version = own.version, kind: body, verbs }) => ({
            subresource: name,
            responseKind: { group, version, kind: body },
            verbs,
          })),
        }
      : {}),
  }
}
