/** Resolves kinds and kubectl's resource names by aggregated discovery, like client-go's RESTMapper. */
import { apiVersionOf } from '../../api/meta/object.js'
import { CodedError } from '../../base/errors.js'
import type { Client } from '../../client/client.js'
import type { ResourceType } from '../../client/resources.js'
import type { ObjectRef } from './kinds.js'

export interface Target {
  readonly resource: ResourceType
  readonly name: string
  /** '' for a cluster-scoped object. */
  readonly namespace: string
}

interface Mapping extends ResourceType {
  /** Plural, singular, kind and short names, in lower case. */
  readonly names: readonly string[]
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
    const [name = '', ...rest] = String(text).toLowerCase().split('.')
    const matches = ({ names, group, version }: Mapping) =>
      names.includes(name) && ['', group, `${version}.${group}`].includes(rest.join('.'))
    return this.#find(matches, `the server has no resource type "${text}"`, signal)
  }

  byKind({ apiVersion, kind }: { readonly apiVersion: string; readonly kind: string }, signal: AbortSignal): Promise<ResourceType> {
    const matches = (one: Mapping) => one.kind === kind && apiVersionOf(one) === apiVersion
    return this.#find(matches, `the server has no kind "${kind}" in version "${apiVersion}"; a custom kind needs its CRD`, signal)
  }

  async target(ref: ObjectRef, namespace: string | undefined, signal: AbortSignal): Promise<Target> {
    const isText = typeof ref === 'string'
    const [type, name, extra] = isText ? ref.split('/') : [ref?.kind, ref?.metadata?.name]
    if (!type || !name || extra !== undefined)
      throw new CodedError(
        'InvalidOption',
        'expected TYPE/NAME, such as deployment/web, or an object with apiVersion, kind and metadata.name',
      )
    const resource = await (isText ? this.byName(type, signal) : this.byKind(ref, signal))
    return { resource, name, namespace: resource.namespaced ? (!isText && ref.metadata.namespace) || namespace || 'default' : '' }
  }

  async #find(matches: (mapping: Mapping) => boolean, problem: string, signal: AbortSignal): Promise<ResourceType> {
    const cached = this.#mappings.find(matches)
    if (cached) return cached
    const lists = await Promise.all(['/api', '/apis'].map((path) => this.#client.raw({ method: 'GET', path, headers }, { signal })))
    this.#mappings = (lists as { items?: GroupDiscovery[] }[]).flatMap(({ items = [] }) => items.flatMap(mappingsOf))
    const found = this.#mappings.find(matches)
    if (!found) throw new CodedError('UnknownResource', problem)
    return found
  }
}

function mappingsOf({ metadata, versions = [] }: GroupDiscovery): Mapping[] {
  return versions.flatMap(({ version, resources = [] }) =>
    resources.map(({ resource, singularResource, shortNames = [], responseKind, scope }) => {
      const kind = responseKind?.kind ?? ''
      const names = [resource, singularResource || resource, kind.toLowerCase(), ...shortNames]
      return { group: metadata?.name ?? '', version, resource, kind, namespaced: scope === 'Namespaced', names }
    }),
  )
}

/** 'deployment/web', for messages. */
export function nameOf(ref: ObjectRef): string {
  return typeof ref === 'string' ? ref : `${String(ref?.kind).toLowerCase()}/${ref?.metadata?.name ?? ''}`
}
