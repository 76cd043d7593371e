/** Resolves kinds and kubectl's resource names by aggregated discovery, like client-go's RESTMapper. */

import { CodedError } from '../../../base/errors.js'
import { spellsType, type TypeNames } from '../../../kubernetes/api/discovery/type-names.js'
import { apiVersionOf } from '../../../kubernetes/api/meta/object.js'
import type { Client } from '../../../kubernetes/client/client.js'
import type { ResourceType } from '../../../kubernetes/client/resources.js'
import type { AnyRef, ObjectModel } from './kinds.js'
import { modelClassOf } from './models.js'

export interface Target {
  readonly resource: ResourceType
  readonly name: string
  /** '' for a cluster-scoped object. */
  readonly namespace: string
}

/** A line of `kubectl api-resources -o wide`, with its subresources. */
export interface ApiResource {
  /** The plural, such as 'deployments'. */
  readonly name: string
  /** Such as 'apps/v1'. */
  readonly apiVersion: string
  /** The kind, such as 'Deployment'. */
  readonly kind: string
  /** Whether its objects belong to a namespace. */
  readonly namespaced: boolean
  /** Abbreviations, such as 'deploy'. */
  readonly shortNames: readonly string[]
  /** The groups of resources that include it, such as 'all'. */
  readonly categories: readonly string[]
  /** The supported verbs, such as 'get' and 'watch'. */
  readonly verbs: readonly string[]
  /** Such as 'status' and 'scale'. */
  readonly subresources: readonly string[]
}

interface Mapping extends ResourceType {
  readonly described: ApiResource
  readonly names: TypeNames
}

interface GroupDiscovery {
  readonly metadata?: { readonly name?: string }
  readonly versions?: readonly {
    readonly version: string
    readonly resources?: readonly {
      readonly resource: string
      readonly singularResource?: string
      readonly shortNames?: readonly string[]
      readonly responseKind?: { readonly kind?: string }
      readonly scope?: string
      readonly categories?: readonly string[]
      readonly verbs?: readonly string[]
      readonly subresources?: readonly { readonly subresource: string }[]
    }[]
  }[]
}

const headers = { accept: 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList' }

export class ResourceMapper {
  readonly #client: Client
  /** In the server's order of preference. */
  #mappings: readonly Mapping[] = []

  constructor(client: Client) {
    this.#client = client
  }

  /** Call it when CRDs may have changed. */
  invalidate(): void {
    this.#mappings = []
  }

  /** `text` is NAME, NAME.GROUP or NAME.VERSION.GROUP. Throws 'UnknownResource'. */
  byName(text: string, signal: AbortSignal): Promise<ResourceType> {
    const matches = ({ names }: Mapping) => spellsType(String(text), names)
    return this.#find(matches, `the server has no resource type "${text}"`, signal)
  }

  async byKind(object: ObjectModel, signal: AbortSignal): Promise<ResourceType> {
    const { apiVersion, kind } = Object(object) as ObjectModel
    if (!apiVersion || !kind) {
      const model = modelClassOf(object)
      if (!model) throw new CodedError('InvalidOption', 'the object needs an apiVersion and a kind')
      const isModel = (one: Mapping) =>
        one.kind === model.kind && one.version === model.version && (one.group || 'core').startsWith(model.group)
      return this.#find(isModel, `the server has no kind "${model.kind}" in a version "${model.version}"`, signal)
    }
    const matches = (one: Mapping) => one.kind === kind && apiVersionOf(one) === apiVersion
    return this.#find(matches, `the server has no kind "${kind}" in version "${apiVersion}"; a custom kind needs its CRD`, signal)
  }

  async target(ref: AnyRef, namespace: string | undefined, signal: AbortSignal): Promise<Target> {
    const isText = typeof ref === 'string'
    const [type, name, extra] = isText ? ref.split('/') : [kindOf(ref), ref?.metadata?.name]
    if (!type || !name || extra !== undefined)
      throw new CodedError(
        'InvalidOption',
        'expected TYPE/NAME, such as deployment/web, or an object with apiVersion, kind and metadata.name',
      )
    const resource = await (isText ? this.byName(type, signal) : this.byKind(ref, signal))
    return { resource, name, namespace: resource.namespaced ? (!isText && ref.metadata?.namespace) || namespace || 'default' : '' }
  }

  /** Reads discovery again. Each resource appears once, in the most preferred version that serves it. */
  async resources(signal: AbortSignal): Promise<ApiResource[]> {
    const preferred = new Map<string, ApiResource>()
    for (const { resource, group, described } of await this.#load(signal))
      if (!preferred.has(`${resource}.${group}`)) preferred.set(`${resource}.${group}`, structuredClone(described))
    return [...preferred.values()]
  }

  /** Reads discovery again. */
  async groupVersions(signal: AbortSignal): Promise<string[]> {
    const groups = await this.#groups(signal)
    return groups
      .flatMap(({ metadata, versions = [] }) => versions.map(({ version }) => apiVersionOf({ group: metadata?.name ?? '', version })))
      .sort()
  }

  async #groups(signal: AbortSignal): Promise<GroupDiscovery[]> {
    const lists = await Promise.all(['/api', '/apis'].map((path) => this.#client.raw({ method: 'GET', path, headers }, { signal })))
    return (lists as { items?: GroupDiscovery[] }[]).flatMap(({ items = [] }) => items)
  }

  async #load(signal: AbortSignal): Promise<readonly Mapping[]> {
    this.#mappings = (await this.#groups(signal)).flatMap(mappingsOf)
    return this.#mappings
  }

  async #find(matches: (mapping: Mapping) => boolean, problem: string, signal: AbortSignal): Promise<ResourceType> {
    const found = this.#mappings.find(matches) ?? (await this.#load(signal)).find(matches)
    if (!found) throw new CodedError('UnknownResource', problem)
    return found
  }
}

function mappingsOf({ metadata, versions = [] }: GroupDiscovery): Mapping[] {
  return versions.flatMap(({ version, resources = [] }) =>
    resources.map(
      ({ resource, singularResource, shortNames = [], responseKind, scope, categories = [], verbs = [], subresources = [] }) => {
        const kind = responseKind?.kind ?? ''
        const type = { group: metadata?.name ?? '', version, resource, kind, namespaced: scope === 'Namespaced' }
        const names = { ...type, plural: resource, singular: singularResource, shortNames }
        const identity = { name: resource, apiVersion: apiVersionOf(type), kind, namespaced: type.namespaced }
        const described = { ...identity, shortNames, categories, verbs, subresources: subresources.map(({ subresource }) => subresource) }
        return { ...type, names, described }
      },
    ),
  )
}

const kindOf = (object: ObjectModel): string | undefined => object?.kind ?? modelClassOf(object)?.kind

/** 'deployment/web', for messages. */
export function nameOf(ref: AnyRef): string {
  return typeof ref === 'string' ? ref : `${String(kindOf(ref) ?? 'object').toLowerCase()}/${ref?.metadata?.name ?? ''}`
}
