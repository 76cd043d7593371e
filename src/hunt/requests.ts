/** Classifies the API requests of the operator and of a workload command. */
import type { KubeObject } from '../api/meta/object.js'
import { type RequestInfo, requestInfo } from '../apiserver/pipeline/router.js'
import type { ApiRequest } from '../apiserver/protocol.js'

export interface ClientRequest extends RequestInfo {
  /** Such as 'update widgets.example.com/status'. */
  readonly label: string
  /** NAMESPACE/NAME, or '' for a collection. */
  readonly object: string
  /** False for events, leases, reviews and dry runs. */
  readonly isWrite: boolean
  readonly isStream: boolean
  /** Whether it carries a resourceVersion, so that it can conflict. */
  readonly isConditional: boolean
  /** Whether the API may respond with an old state. */
  readonly allowsStale: boolean
}

const decoder = new TextDecoder()

export const objectId = ({ namespace, name }: { readonly namespace?: string | undefined; readonly name: string }): string =>
  name && namespace ? `${namespace}/${name}` : name

/** A generated name is shown as PREFIX*, since it differs in every run. */
export const stableId = ({ metadata }: KubeObject): string =>
  objectId(metadata.generateName ? { ...metadata, name: `${metadata.generateName}*` } : metadata)

export function classify({ method, path, headers, body }: ApiRequest): ClientRequest {
  const [pathname = '', search] = path.split(/\?(.*)/)
  const query = new URLSearchParams(search)
  const info = requestInfo(method, pathname, query)
  const { verb, group, resource, subresource } = info
  const qualified = group ? `${resource}.${group}` : resource
  const isIncidental = /^(events|events\.events\.k8s\.io|leases\.coordination\.k8s\.io|\w+reviews\.auth\w+\.k8s\.io)$/.test(qualified)
  const isWrite = info.type === 'resource' && /^(create|update|patch|delete)/.test(verb) && !isIncidental && !query.has('dryRun')
  const hasVersion = headers?.['content-type']?.includes('protobuf') ? verb === 'update' : decoder.decode(body).includes('resourceVersion')
  return {
    ...info,
    label: `${verb} ${qualified}${subresource && `/${subresource}`}`,
    object: objectId(info),
    isWrite,
    isStream: verb === 'watch' || query.has('follow'),
    isConditional: verb !== 'create' && hasVersion,
    allowsStale: (verb === 'list' || verb === 'get') && query.get('resourceVersion') === '0',
  }
}
