/**
 * The Node authorizer (plugin/pkg/auth/authorizer/node, with AuthorizeNodeWithSelectors). A kubelet may read its own Node, its own Pods,
 * and the Secrets, ConfigMaps, claims and other objects that those Pods reference. The NodeRestriction admission plugin limits its writes.
 */
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { parseFieldSelector, requiredFieldValue } from '../../api/meta/fields.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { User } from '../pipeline/request.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Attributes, Decision, PolicyRule } from './authorizer.js'
import { createNodeGraph, type NodeGraph } from './node-graph.js'
import type { ReferencedResource } from './pod-references.js'
import { ruleAllows } from './rules.js'

const userPrefix = 'system:node:'
const leaseNamespace = 'kube-node-lease'

/** Returns the name of the node that the user represents: undefined if the user is not a node, '' if the name is missing. */
export function nodeOf({ name, groups }: User): string | undefined {
  return name.startsWith(userPrefix) && groups.includes('system:nodes') ? name.slice(userPrefix.length) : undefined
}

/** Returns undefined if the user is not a node. `rules` apply to the resources that have no check in this file. */
export type NodeAuthorizer = (attributes: Attributes, rules: readonly PolicyRule[]) => Decision | undefined

interface NodeRequest {
  readonly node: string
  readonly attributes: Attributes
  readonly verb: string
  readonly subresource: string
  readonly namespace: string
  readonly name: string
  readonly graph: NodeGraph
  readonly lookup: Lookup
  readonly gates: Gates
}

/** Returns true to allow the request, or else the reason, which may be empty. */
type Check = (request: NodeRequest) => true | string

export function createNodeAuthorizer(lookup: Lookup, gates: Gates = {}): NodeAuthorizer {
  const graph = createNodeGraph(lookup)
  return (attributes, rules) => {
    const node = nodeOf(attributes.user)
    if (node === undefined) return undefined
    if (node === '') return { allowed: false, reason: `unknown node for user ${JSON.stringify(attributes.user.name)}` }
    const { resource, verb } = attributes
    const check = resource && checks[`${resource.group}/${resource.resource}`]
    if (!check || !resource) return { allowed: rules.some((rule) => ruleAllows(rule, attributes)), reason: '' }
    const { subresource, namespace, name } = resource
    const verdict = check({ node, attributes, verb, subresource, namespace, name, graph, lookup, gates })
    return verdict === true ? { allowed: true, reason: '' } : { allowed: false, reason: verdict }
  }
}

const unrelated = ({ node }: NodeRequest): string => `no relationship found between node '${node}' and this object`

/** Allows a request for a named object that a Pod on the node references. */
function referenced(kind: ReferencedResource): Check {
  return (request) => {
    const { node, namespace, name, graph } = request
    if (name === '') return 'No Object name found'
    return graph.needs(node, kind, namespace, name) || unrelated(request)
  }
}

/** Allows a request for a named object whose spec.nodeName is the node. */
function owned(resource: { readonly group: string; readonly resource: string }): Check {
  return (request) => {
    const { node, namespace, name, lookup } = request
    if (name === '') return 'No Object name found'
    const spec = lookup.get(resource, namespace, name)?.spec as { nodeName?: string } | undefined
    return spec?.nodeName === node || unrelated(request)
  }
}

const readOnly =
  (check: Check): Check =>
  (request) => {
    if (!['get', 'list', 'watch'].includes(request.verb)) return 'can only read resources of this type'
    if (request.subresource !== '') return 'cannot read subresource'
    return request.namespace === '' ? 'can only read namespaced object of this type' : check(request)
  }

const getOnly =
  (check: Check): Check =>
  (request) => {
    if (request.verb !== 'get') return 'can only get individual resources of this type'
    return request.subresource === '' ? check(request) : 'cannot get subresource'
  }

/** Whether the request's field selector requires `field` to equal the node's name. */
function selectsNode({ attributes, node }: NodeRequest, field: string): boolean {
  if (!attributes.fieldSelector) return false
  try {
    return requiredFieldValue(parseFieldSelector(attributes.fieldSelector), field) === node
  } catch {
    return false
  }
}

const claim = referenced('persistentvolumeclaims')
const checkClaim: Check = (request) => {
  if (request.subresource !== 'status') return getOnly(claim)(request)
  return request.verb === 'update' || request.verb === 'patch' ? claim(request) : 'can only get/update/patch this type'
}

/** A node may read a PersistentVolume if one of its Pods references the bound claim. */
const checkVolume: Check = (request) => {
  const { lookup, name, graph, node } = request
  if (name === '') return 'No Object name found'
  const volume = lookup.get<KubeObject & { spec?: { claimRef?: { namespace?: string; name?: string } } }>(
    { group: '', resource: 'persistentvolumes' },
    '',
    name,
  )
  const reference = volume?.spec?.claimRef
  return graph.needs(node, 'persistentvolumeclaims', reference?.namespace ?? '', reference?.name ?? '') || unrelated(request)
}

const checkServiceAccount: Check = (request) => {
  const { verb, name, subresource } = request
  const mayRead = isGateOn('KubeletServiceAccountTokenForCredentialProviders', request.gates)
  if (mayRead && verb === 'get' && subresource === '') return readOnly(referenced('serviceaccounts'))(request)
  if (verb !== 'create' || name === '') return 'can only create tokens for individual service accounts'
  if (subresource !== 'token') return 'can only create token subresource of serviceaccount'
  return referenced('serviceaccounts')(request)
}

const singleObjectVerbs = ['get', 'create', 'update', 'patch', 'delete']

const checkLease: Check = ({ verb, namespace, name, node }) => {
  if (!singleObjectVerbs.includes(verb)) return 'can only get, create, update, patch, or delete a node lease'
  if (namespace !== leaseNamespace) return `can only access leases in the ${JSON.stringify(leaseNamespace)} system namespace`
  return verb === 'create' || name === node || 'can only access node lease with the same name as the requesting node'
}

const checkCsiNode: Check = ({ verb, subresource, name, node }) => {
  if (!singleObjectVerbs.includes(verb)) return 'can only get, create, update, patch, or delete a CSINode'
  if (subresource !== '') return 'cannot authorize CSINode subresources'
  return verb === 'create' || name === node || 'can only access CSINode with the same name as the requesting node'
}

const slice = owned({ group: 'resource.k8s.io', resource: 'resourceslices' })
const checkResourceSlice: Check = (request) => {
  const { verb, subresource } = request
  if (subresource !== '') return 'cannot authorize ResourceSlice subresources'
  if (verb === 'create') return true
  if (singleObjectVerbs.includes(verb)) return slice(request)
  if (['watch', 'list', 'deletecollection'].includes(verb))
    return selectsNode(request, 'spec.nodeName') || 'can only list/watch/deletecollection resourceslices with nodeName field selector'
  return 'only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection'
}

const certificate = owned({ group: 'certificates.k8s.io', resource: 'podcertificaterequests' })
const checkPodCertificateRequest: Check = (request) => {
  const { verb, subresource } = request
  if (subresource !== '') return 'nodes may not access the status subresource of PodCertificateRequests'
  if (verb === 'create') return true
  if (verb === 'get') return certificate(request)
  if (verb !== 'list' && verb !== 'watch') return `nodes may not ${verb} podcertificaterequests`
  return selectsNode(request, 'spec.nodeName') || 'can only list/watch podcertificaterequests with nodeName field selector'
}

const checkNode: Check = ({ verb, subresource, name, node }) => {
  if (subresource === 'status') return verb === 'update' || verb === 'patch' || ''
  if (subresource !== '') return ''
  if (['create', 'update', 'patch'].includes(verb)) return true
  if (!['get', 'list', 'watch'].includes(verb)) return ''
  if (name === node) return true
  return name === ''
    ? `node '${node}' cannot read all nodes, only its own Node object`
    : `node '${node}' cannot read '${name}', only its own Node object`
}

const pod = owned({ group: '', resource: 'pods' })
const checkPod: Check = (request) => {
  const { verb, subresource, name } = request
  if (subresource === 'status') return verb === 'update' || verb === 'patch' || ''
  if (subresource === 'eviction') return verb === 'create' || ''
  if (subresource !== '') return ''
  if (verb === 'get') return request.graph.had(request.node, request.namespace, name) || pod(request)
  if (verb === 'create' || verb === 'delete') return true
  if (verb !== 'list' && verb !== 'watch') return ''
  if (selectsNode(request, 'spec.nodeName')) return true
  return name === '' ? 'can only list/watch pods with spec.nodeName field selector' : pod(request)
}

const checks: Readonly<Record<string, Check>> = {
  '/secrets': readOnly(referenced('secrets')),
  '/configmaps': readOnly(referenced('configmaps')),
  '/persistentvolumeclaims': checkClaim,
  '/persistentvolumes': getOnly(checkVolume),
  'resource.k8s.io/resourceclaims': getOnly(referenced('resourceclaims')),
  'storage.k8s.io/volumeattachments': getOnly(owned({ group: 'storage.k8s.io', resource: 'volumeattachments' })),
  '/serviceaccounts': checkServiceAccount,
  'coordination.k8s.io/leases': checkLease,
  'storage.k8s.io/csinodes': checkCsiNode,
  'resource.k8s.io/resourceslices': checkResourceSlice,
  'certificates.k8s.io/podcertificaterequests': checkPodCertificateRequest,
  '/nodes': checkNode,
  '/pods': checkPod,
}
