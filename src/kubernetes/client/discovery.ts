/**
 * Lists all resources that a server has, for the garbage collector and the namespace controller. It uses aggregated discovery (two
 * requests), and falls back to one request per group version on older servers.
 */

import { messageOf } from '../../base/errors.js'
import { apiVersionOf } from '../api/meta/object.js'
import type { Client } from './client.js'
import { type ResourceType, resourceType } from './resources.js'

export interface DiscoveredResource extends ResourceType {
  readonly verbs: readonly string[]
}

export interface Discovery {
  /** Each resource once, in its group's preferred version and in the server's order. */
  readonly resources: readonly DiscoveredResource[]
  /** Each resource in every version that is served. */
  readonly allVersions: readonly DiscoveredResource[]
  /** The group versions that could not be read. Their resources may be missing from `resources`. */
  readonly failures: readonly { readonly groupVersion: string; readonly message: string }[]
}

interface AggregatedGroup {
  readonly metadata?: { readonly name?: string }
  readonly versions?: readonly {
    readonly version: string
    readonly freshness?: string
    readonly resources?: readonly {
      readonly resource: string
      readonly responseKind?: { readonly kind?: string }
      readonly scope?: string
      readonly verbs?: readonly string[]
    }[]
  }[]
}
interface ResourceList {
  readonly resources?: readonly {
    readonly name: string
    readonly kind: string
    readonly namespaced: boolean
    readonly verbs?: readonly string[]
  }[]
}

const aggregatedAccept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json'

export async function discover(client: Client): Promise<Discovery> {
  const resources: DiscoveredResource[] = []
  const allVersions: DiscoveredResource[] = []
  const failures: { groupVersion: string; message: string }[] = []
  const seen = new Set<string>()
  const add = (group: string, version: string, resource: string, kind: string, namespaced: boolean, verbs: readonly string[]) => {
    if (resource.includes('/')) return
    const found = { ...resourceType(apiVersionOf({ group, version }), resource, kind, namespaced), verbs }
    allVersions.push(found)
    if (!seen.has(`${resource}.${group}`)) resources.push(found)
    seen.add(`${resource}.${group}`)
  }
  const readLegacy = async (group: string, version: string) => {
    const groupVersion = apiVersionOf({ group, version })
    try {
      const list = (await client.raw({ method: 'GET', path: group === '' ? `/api/${version}` : `/apis/${groupVersion}` })) as ResourceList
      for (const { name, kind, namespaced, verbs = [] } of list.resources ?? []) add(group, version, name, kind, namespaced, verbs)
    } catch (error) {
      failures.push({ groupVersion, message: messageOf(error) })
    }
  }
  for (const path of ['/api', '/apis']) {
    const response = (await client.raw({ method: 'GET', path, headers: { accept: aggregatedAccept } })) as {
      readonly kind?: string
      readonly items?: readonly AggregatedGroup[]
      readonly versions?: readonly string[]
      readonly groups?: readonly { readonly name: string; readonly versions: readonly { readonly version: string }[] }[]
    }
    if (response.kind === 'APIGroupDiscoveryList') {
      for (const { metadata, versions = [] } of response.items ?? [])
        for (const { version, freshness, resources: served = [] } of versions) {
          const group = metadata?.name ?? ''
          if (freshness === 'Stale')
            failures.push({ groupVersion: apiVersionOf({ group, version }), message: 'stale GroupVersion discovery' })
          for (const { resource, responseKind, scope, verbs = [] } of served)
            add(group, version, resource, responseKind?.kind ?? '', scope === 'Namespaced', verbs)
        }
      continue
    }
    for (const version of response.versions ?? []) await readLegacy('', version)
    for (const { name, versions } of response.groups ?? []) for (const { version } of versions) await readLegacy(name, version)
  }
  return { resources, allVersions, failures }
}
