/** Classifies the API requests of the operator and of a workload command. */

import { filterOfResource, isWriteVerb, qualifiedResource } from '../../faults/verdicts/requests.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { type RequestInfo, requestInfo } from '../../kubernetes/apiserver/pipeline/router.js'
import type { ApiRequest } from '../../kubernetes/apiserver/protocol.js'

export interface ClientRequest extends RequestInfo {
  /** Such as 'update widgets.example.com/status'. */
  readonly label: string
  /** Such as 'widgets.example.com' or 'pods'. */
  readonly qualified: string
  /** The resource, namespace and selectors. A list and the watch that follows it have the same one. */
  readonly collection: string
  /** NAMESPACE/NAME, or '' for a collection. */
  readonly object: string
  /** For events, leases, reviews, and paths such as discovery. */
  readonly isIncidental: boolean
  /** False for incidental requests and dry runs. */
  readonly isWrite: boolean
  readonly isStream: boolean
  /** client-go's informers ask for bookmarks and a random timeout of five to ten minutes. */
  readonly isInformerWatch: boolean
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
  const { verb, subresource } = info
  const qualified = qualifiedResource(info)
  const isIncidental = info.type !== 'resource' || filterOfResource(qualified) !== undefined
  const isWrite = isWriteVerb(verb) && !isIncidental && !query.has('dryRun')
  const hasVersion = headers?.['content-type']?.includes('protobuf') ? verb === 'update' : decoder.decode(body).includes('resourceVersion')
  const timeoutSeconds = Number(query.get('timeoutSeconds'))
  return {
    ...info,
    label: `${verb} ${qualified}${subresource && `/${subresource}`}`,
    qualified,
    collection: JSON.stringify([qualified, info.namespace, query.get('labelSelector') ?? '', query.get('fieldSelector') ?? '']),
    object: objectId(info),
    isIncidental,
    isWrite,
    isStream: verb === 'watch' || query.has('follow'),
    isInformerWatch: verb === 'watch' && query.get('allowWatchBookmarks') === 'true' && timeoutSeconds >= 300 && timeoutSeconds < 600,
    isConditional: verb !== 'create' && hasVersion,
    allowsStale: ['list', 'get', 'watch'].includes(verb) && query.get('resourceVersion') === '0',
  }
}
