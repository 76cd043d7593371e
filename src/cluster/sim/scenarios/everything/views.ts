/** A view is a resource with selectors, as in a list or a watch request. The commit log determines what a client must see in a view. */

import type { Random } from '../../../../base/random.js'
import { semanticallyEqual } from '../../../../kubernetes/api/meta/equality.js'
import { apiVersionOf, type KubeObject } from '../../../../kubernetes/api/meta/object.js'
import type { ListOptions } from '../../../../kubernetes/client/client.js'
import * as api from '../../../../kubernetes/client/resources.js'
import type { CommitLog } from './commit-log.js'
import { fieldsOf, payloadOf, widgetsOf, widgetVersions } from './requests/request.js'

export interface View {
  readonly resource: api.ResourceType
  readonly select: Pick<ListOptions, 'namespace' | 'labelSelector' | 'fieldSelector'>
  matches(object: KubeObject): boolean
}

const resources: readonly api.ResourceType[] = [
  ...[api.configMaps, api.pods, api.services, api.endpointSlices, api.ipAddresses, api.resourceQuotas, api.leases],
  ...[api.replicaSets, api.deployments, api.persistentVolumes, api.persistentVolumeClaims, api.controllerRevisions],
]

export const isCustom = (resource: api.ResourceType): boolean => !resources.includes(resource)

/** Picks a random view. It contains an object that has changed recently, because such an object is likely to change again. */
export function drawView(log: CommitLog, random: Random, { hasCustom = false, changesMax = 200 } = {}): View {
  const version = random.pick(widgetVersions)
  const resourceOf = (object: KubeObject): api.ResourceType | undefined =>
    resources.find(({ kind }) => kind === object.kind) ?? (hasCustom ? widgetsOf(object, version) : undefined)
  const recent = log.objects.slice(-changesMax).filter(({ object }) => resourceOf(object))
  const kinds = [...new Set(recent.map(({ object }) => object.kind))]
  const kind = kinds.length > 0 ? random.pick(kinds) : 'Pod'
  const { object } = recent.findLast((change) => change.object.kind === kind) ?? {}
  const resource = (object && resourceOf(object)) ?? api.pods
  if (!object || random.chance(0.4)) return { resource, select: {}, matches: () => true }
  const { name, labels = {} } = object.metadata
  const namespace = random.chance(0.6) ? object.metadata.namespace : undefined
  const nodeOf = (pod: KubeObject): string => (pod['spec'] as { nodeName?: string } | undefined)?.nodeName ?? ''
  const selectors: (readonly [View['select'], View['matches']])[] = [
    [{}, () => true],
    [{ fieldSelector: `metadata.name=${name}` }, ({ metadata }) => metadata.name === name],
    [{ fieldSelector: `metadata.name!=${name}` }, ({ metadata }) => metadata.name !== name],
  ]
  for (const [key, value] of Object.entries(labels).slice(0, 2)) {
    const labelOf = ({ metadata }: KubeObject): string | undefined => metadata.labels?.[key]
    selectors.push([{ labelSelector: `${key}=${value}` }, (one) => labelOf(one) === value])
    selectors.push([{ labelSelector: `${key},${key} notin (${value})` }, (one) => labelOf(one) !== undefined && labelOf(one) !== value])
  }
  if (isCustom(resource)) {
    const { value = '' } = fieldsOf(object)
    const fieldSelector = `spec.${payloadOf(apiVersionOf(resource))}=${value.replace('\\', '\\\\')}`
    selectors.push([{ fieldSelector }, (one) => (fieldsOf(one).value ?? '') === value])
  }
  if (kind === 'Pod') selectors.push([{ fieldSelector: `spec.nodeName=${nodeOf(object)}` }, (pod) => nodeOf(pod) === nodeOf(object)])
  const [select, matches] = random.pick(selectors)
  return {
    resource,
    select: { ...select, ...(namespace && { namespace }) },
    matches: (one) => (!namespace || one.metadata.namespace === namespace) && matches(one),
  }
}

export const describeView = ({ resource, select }: View): string => [resource.resource, ...Object.values(select)].join(' ')

/** Identifies one version of an object. */
export const versionOf = (object: api.ApiObject): string =>
  `${api.keyOf(object)} at ${object.metadata.resourceVersion} (uid ${object.metadata.uid?.slice(0, 8)})`

/** Returns how the objects differ from the view at a revision, or undefined if they do not. */
export function differenceAt(log: CommitLog, view: View, revision: number, objects: readonly api.ApiObject[]): string | undefined {
  const served = [apiVersionOf(view.resource), 'meta.k8s.io/v1']
  const unconverted = objects.find(({ apiVersion = '' }) => !served.includes(apiVersion))
  if (unconverted) return `has ${versionOf(unconverted)} in the version ${unconverted.apiVersion}`
  const expected = log.objectsAt(view.resource.kind, revision).filter(view.matches).map(versionOf)
  const actual = objects.map(versionOf)
  const missing = expected.find((one) => !actual.includes(one))
  if (missing) return `lacks ${missing}, which the store had at revision ${revision}`
  const surplus = actual.find((one, i) => !expected.includes(one) || actual.indexOf(one) !== i)
  return surplus && `has ${surplus}, which the store did not have at revision ${revision}, or has it twice`
}

/** Returns how a served object differs from the stored one, apart from its resourceVersion. It may be converted, or only metadata. */
export function contentDifference(view: View, served: api.ApiObject, stored: KubeObject): string | undefined {
  const isMetadata = served.apiVersion === 'meta.k8s.io/v1'
  if (!isMetadata && served.apiVersion !== apiVersionOf(view.resource))
    return `has ${versionOf(served)} in the version ${served.apiVersion}`
  const contentOf = (one: KubeObject): object => ({
    ...(isMetadata ? {} : isCustom(view.resource) ? fieldsOf(one) : one),
    metadata: { ...one.metadata, resourceVersion: '' },
  })
  return semanticallyEqual(contentOf(served as KubeObject), contentOf(stored)) ? undefined : `has other content in ${versionOf(served)}`
}

interface ExpectedEvent {
  readonly revision: number
  readonly text: string
  readonly object: KubeObject
}

/**
 * Returns the first event after a revision that a watch of the view must deliver. An object that starts or stops matching the view's
 * selectors appears as ADDED or DELETED.
 */
export function nextEvent(log: CommitLog, view: View, after: number): ExpectedEvent | undefined {
  for (const { type, object, previous, revision } of log.changesOf(view.resource.kind, after)) {
    const was = previous !== undefined && view.matches(previous)
    const is = type !== 'DELETED' && view.matches(object)
    if (is) return { revision, text: `${was ? 'MODIFIED' : 'ADDED'} ${versionOf(object)}`, object }
    if (was) return { revision, text: `DELETED ${versionOf(object)}`, object: previous }
  }
  return undefined
}
