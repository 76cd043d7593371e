/**
 * The node authorizer: a kubelet reads its own node and its own Pods, and of secrets, config maps, claims and the like
 * those that its Pods name (plugin/pkg/auth/authorizer/node, with AuthorizeNodeWithSelectors). What a node may write is
 * narrowed by the admission plugin NodeRestriction.
 */
import { parseFieldSelector, requiredFieldValue } from '../../api/meta/fields.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { User } from '../pipeline/request.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Attributes, Decision, PolicyRule } from './authorizer.js'
import { createNodeGraph, type NodeGraph } from './node-graph.js'
import type { Named } from './pod-references.js'
import { ruleAllows } from './rules.js'

const userPrefix = 'system:node:'
const leaseNamespace = 'kube-node-lease'

/** The name of the node that a user is; undefined for who is none, '' for one without a name. */
export function nodeOf({ name, groups }: User): string | undefined {
  return name.startsWith(userPrefix) && groups.includes('system:nodes') ? name.slice(userPrefix.length) : undefined
}

/** Judges nodes; undefined for everybody else. `rules`: what all nodes may of what is not judged by name. */
export type NodeAuthorizer = (attributes: Attributes, rules: readonly PolicyRule[]) => Decision | undefined

/** A request of a node, as the judges see it. */
interface Asked {
  readonly node: string
  readonly attributes: Attributes
  readonly verb: string
  readonly subresource: string
  readonly namespace: string
  readonly name: string
  readonly graph: NodeGraph
  readonly lookup: Lookup
}

/** True, or why not ('' when there is nothing to say). */
type Judge = (asked: Asked) => true | string

export function createNodeAuthorizer(lookup: Lookup): NodeAuthorizer {
  const graph = createNodeGraph(lookup)
  return (attributes, rules) => {
    const node = nodeOf(attributes.user)
    if (node === undefined) return undefined
    if (node === '') return { allowed: false, reason: `unknown node for user ${JSON.stringify(attributes.user.name)}` }
    const { resource, verb } = attributes
    const judge = resource && judges[`${resource.group}/${resource.resource}`]
    if (!judge || !resource) return { allowed: rules.some((rule) => ruleAllows(rule, attributes)), reason: '' }
    const { subresource, namespace, name } = resource
    const verdict = judge({ node, attributes, verb, subresource, namespace, name, graph, lookup })
    return verdict === true ? { allowed: true, reason: '' } : { allowed: false, reason: verdict }
  }
}

const unrelated = ({ node }: Asked): string => `no relationship found between node '${node}' and this object`

/** By name, and only when a Pod of the node names it. */
function named(kind: Named): Judge {
  return (asked) => {
    const { node, namespace, name, graph } = asked
    if (name === '') return 'No Object name found'
    return graph.needs(node, kind, namespace, name) || unrelated(asked)
  }
}

/** By name, and only when the object says that it is the node's. */
function owned(resource: { readonly group: string; readonly resource: string }): Judge {
  return (asked) => {
    const { node, namespace, name, lookup } = asked
    if (name === '') return 'No Object name found'
    const spec = lookup.get(resource, namespace, name)?.spec as { nodeName?: string } | undefined
    return spec?.nodeName === node || unrelated(asked)
  }
}

const reading =
  (judge: Judge): Judge =>
  (asked) => {
    if (!['get', 'list', 'watch'].includes(asked.verb)) return 'can only read resources of this type'
    if (asked.subresource !== '') return 'cannot read subresource'
    return asked.namespace === '' ? 'can only read namespaced object of this type' : judge(asked)
  }

const getting =
  (judge: Judge): Judge =>
  (asked) => {
    if (asked.verb !== 'get') return 'can only get individual resources of this type'
    return asked.subresource === '' ? judge(asked) : 'cannot get subresource'
  }

/** Whether a list or watch is of what is the node's by this field. */
function selectsNode({ attributes, node }: Asked, field: string): boolean {
  if (!attributes.fieldSelector) return false
  try {
    return requiredFieldValue(parseFieldSelector(attributes.fieldSelector), field) === node
  } catch {
    return false
  }
}

const claim = named('persistentvolumeclaims')
const claimJudge: Judge = (asked) => {
  if (asked.subresource !== 'status') return getting(claim)(asked)
  return asked.verb === 'update' || asked.verb === 'patch' ? claim(asked) : 'can only get/update/patch this type'
}

/** A volume is needed when its claim is. */
const volumeJudge: Judge = (asked) => {
  const { lookup, name, graph, node } = asked
  if (name === '') return 'No Object name found'
  const volume = lookup.get({ group: '', resource: 'persistentvolumes' }, '', name) as
    | (KubeObject & { spec?: { claimRef?: { namespace?: string; name?: string } } })
    | undefined
  const reference = volume?.spec?.claimRef
  return graph.needs(node, 'persistentvolumeclaims', reference?.namespace ?? '', reference?.name ?? '') || unrelated(asked)
}

const accountJudge: Judge = (asked) => {
  const { verb, name, subresource } = asked
  if (verb === 'get' && subresource === '') return reading(named('serviceaccounts'))(asked)
  if (verb !== 'create' || name === '') return 'can only create tokens for individual service accounts'
  if (subresource !== 'token') return 'can only create token subresource of serviceaccount'
  return named('serviceaccounts')(asked)
}

const writing = ['get', 'create', 'update', 'patch', 'delete']

const leaseJudge: Judge = ({ verb, namespace, name, node }) => {
  if (!writing.includes(verb)) return 'can only get, create, update, patch, or delete a node lease'
  if (namespace !== leaseNamespace) return `can only access leases in the ${JSON.stringify(leaseNamespace)} system namespace`
  return verb === 'create' || name === node || 'can only access node lease with the same name as the requesting node'
}

const csiNodeJudge: Judge = ({ verb, subresource, name, node }) => {
  if (!writing.includes(verb)) return 'can only get, create, update, patch, or delete a CSINode'
  if (subresource !== '') return 'cannot authorize CSINode subresources'
  return verb === 'create' || name === node || 'can only access CSINode with the same name as the requesting node'
}

const slice = owned({ group: 'resource.k8s.io', resource: 'resourceslices' })
const sliceJudge: Judge = (asked) => {
  const { verb, subresource } = asked
  if (subresource !== '') return 'cannot authorize ResourceSlice subresources'
  if (verb === 'create') return true
  if (writing.includes(verb)) return slice(asked)
  if (['watch', 'list', 'deletecollection'].includes(verb))
    return selectsNode(asked, 'spec.nodeName') || 'can only list/watch/deletecollection resourceslices with nodeName field selector'
  return 'only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection'
}

const certificate = owned({ group: 'certificates.k8s.io', resource: 'podcertificaterequests' })
const certificateJudge: Judge = (asked) => {
  const { verb, subresource } = asked
  if (subresource !== '') return 'nodes may not access the status subresource of PodCertificateRequests'
  if (verb === 'create') return true
  if (verb === 'get') return certificate(asked)
  if (verb !== 'list' && verb !== 'watch') return `nodes may not ${verb} podcertificaterequests`
  return selectsNode(asked, 'spec.nodeName') || 'can only list/watch podcertificaterequests with nodeName field selector'
}

const nodeJudge: Judge = ({ verb, subresource, name, node }) => {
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
const podJudge: Judge = (asked) => {
  const { verb, subresource, name } = asked
  if (subresource === 'status') return verb === 'update' || verb === 'patch' || ''
  if (subresource === 'eviction') return verb === 'create' || ''
  if (subresource !== '') return ''
  if (verb === 'get') return asked.graph.had(asked.node, asked.namespace, name) || pod(asked)
  if (verb === 'create' || verb === 'delete') return true
  if (verb !== 'list' && verb !== 'watch') return ''
  if (selectsNode(asked, 'spec.nodeName')) return true
  return name === '' ? 'can only list/watch pods with spec.nodeName field selector' : pod(asked)
}

const judges: Readonly<Record<string, Judge>> = {
  '/secrets': reading(named('secrets')),
  '/configmaps': reading(named('configmaps')),
  '/persistentvolumeclaims': claimJudge,
  '/persistentvolumes': getting(volumeJudge),
  'resource.k8s.io/resourceclaims': getting(named('resourceclaims')),
  'storage.k8s.io/volumeattachments': getting(owned({ group: 'storage.k8s.io', resource: 'volumeattachments' })),
  '/serviceaccounts': accountJudge,
  'coordination.k8s.io/leases': leaseJudge,
  'storage.k8s.io/csinodes': csiNodeJudge,
  'resource.k8s.io/resourceslices': sliceJudge,
  'certificates.k8s.io/podcertificaterequests': certificateJudge,
  '/nodes': nodeJudge,
  '/pods': podJudge,
}
