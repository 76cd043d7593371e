/**
 * Authorizes the ResourceClaim fields that need extra permissions: admin access, the allocation, and drivers' device status
 * (pkg/registry/resource/utils.go).
 */
import { isGateOn } from '../../gates/history.js'
import type { WriteAuthorizer } from '../../kind.js'
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  DeviceRequest,
  ResourceClaim,
  ResourceClaimStatus,
  ResourceClaimTemplate,
} from '../../types/resource-v1.js'
import { same } from '../checks.js'
import { type FieldError, type FieldPath, field, forbiddenField, internalError } from '../field-path.js'
import { isDns1123Subdomain } from '../names.js'

const adminLabel = 'resource.kubernetes.io/admin-access'
const nodeNameKey = 'authentication.kubernetes.io/node-name'
const serviceAccountName = /^system:serviceaccount:[^:]+:[^:]+$/

const statusOf = (object: ResourceClaim): ResourceClaimStatus => object.status ?? {}

/** Authorizes a create or, with `old`, a status update. */
export function authorizeClaimWrite(object: ResourceClaim, old: ResourceClaim | undefined, authorizer: WriteAuthorizer): FieldError[] {
  if (!old) return authorizeAdminRequests(object.spec?.devices?.requests, authorizer)
  const current = statusOf(object)
  const previous = statusOf(old)
  const admin = authorizeAdminResults(current.allocation, previous.allocation, authorizer)
  if (!isGateOn('DRAResourceClaimGranularStatusAuthorization', authorizer.gates)) return admin
  return [
    ...admin,
    ...authorizeBinding(current, previous, authorizer),
    ...(current.allocation ? authorizeDriverStatus(current, previous, authorizer) : []),
  ]
}

export const authorizeTemplateWrite = (
  object: ResourceClaimTemplate,
  _old: ResourceClaimTemplate | undefined,
  authorizer: WriteAuthorizer,
): FieldError[] => authorizeAdminRequests(object.spec?.spec?.devices?.requests, authorizer)

function authorizeAdminRequests(requests: readonly DeviceRequest[] = [], authorizer: WriteAuthorizer): FieldError[] {
  const first = requests.findIndex(({ exactly }) => exactly?.adminAccess)
  return first < 0 ? [] : authorizeAdminAccess(field('spec', 'devices', 'requests').index(first), authorizer)
}

/** Admin access that the old allocation already had is not checked again. */
function authorizeAdminResults(
  current: AllocationResult | undefined,
  previous: AllocationResult | undefined,
  authorizer: WriteAuthorizer,
): FieldError[] {
  const firstAdminIndex = (allocation: AllocationResult | undefined): number =>
    allocation?.devices?.results?.findIndex(({ adminAccess: isAdmin }) => isAdmin) ?? -1
  if (firstAdminIndex(previous) >= 0 || firstAdminIndex(current) < 0) return []
  return authorizeAdminAccess(field('status', 'allocation', 'devices', 'results').index(firstAdminIndex(current)), authorizer)
}

function authorizeAdminAccess(path: FieldPath, { namespace, namespaceLabels }: WriteAuthorizer): FieldError[] {
  const at = path.child('adminAccess')
  const labels = namespaceLabels()
  if (!labels) return [internalError(at, `could not retrieve namespace to verify admin access: namespaces "${namespace}" not found`)]
  if (labels[adminLabel] === 'true') return []
  return [forbiddenField(at, `admin access to devices requires the \`${adminLabel}: true\` label on the containing namespace`)]
}

/** Changing allocation or reservedFor requires cluster-wide permission on resourceclaims/binding. */
function authorizeBinding(
  current: ResourceClaimStatus,
  previous: ResourceClaimStatus,
  { verb, denialReason }: WriteAuthorizer,
): FieldError[] {
  if (same(current.allocation, previous.allocation) && same(current.reservedFor, previous.reservedFor)) return []
  const message = denialReason({ verb, subresource: 'binding', namespace: '', name: '' })
  if (message === undefined) return []
  const needs = `requires resource="resourceclaims/binding", verb="${verb}" permission: ${message}`
  return [forbiddenField(field('status', 'allocation'), `changing status.allocation or status.reservedFor ${needs}`)]
}

/**
 * Changing a driver's device status requires permission on resourceclaims/driver for that driver, either on the associated node or on any
 * node.
 */
function authorizeDriverStatus(
  current: ResourceClaimStatus,
  previous: ResourceClaimStatus,
  { namespace, verb, user, denialReason }: WriteAuthorizer,
): FieldError[] {
  const isOnNode = serviceAccountName.test(user.name) && runsOn(user.extra?.[nodeNameKey], nodeOf(current.allocation))
  const verbs = [...(isOnNode ? [`associated-node:${verb}`] : []), `arbitrary-node:${verb}`]
  return changedDrivers(current.devices, previous.devices).flatMap((name) => {
    const denials = verbs.map((item) => denialReason({ verb: item, subresource: 'driver', namespace, name }))
    if (denials.includes(undefined)) return []
    const needs = `requires resource="resourceclaims/driver", verb="[${verbs.join(' ')}]" permission: ${denials[0]}`
    return [forbiddenField(field('status', 'devices'), `changing status.devices ${needs}`)]
  })
}

function changedDrivers(current: readonly AllocatedDeviceStatus[] = [], previous: readonly AllocatedDeviceStatus[] = []): string[] {
  const idOf = ({ driver, pool, device, shareID = '' }: AllocatedDeviceStatus): string => [driver, pool, device, shareID].join('\n')
  const [now, then] = [current, previous].map((list) => new Map(list.map((item) => [idOf(item), item])))
  const changed = current.filter((item) => !same(item, then?.get(idOf(item))))
  const gone = previous.filter((item) => !now?.has(idOf(item)))
  return [...new Set([...changed, ...gone].map(({ driver }) => driver))].sort()
}

/** Returns the node's name if the allocation's selector selects exactly one node by name. */
function nodeOf(allocation: AllocationResult | undefined): string | undefined {
  const [term, ...others] = allocation?.nodeSelector?.nodeSelectorTerms ?? []
  const [only, ...more] = term?.matchFields ?? []
  if (!only || others.length + more.length + (term?.matchExpressions?.length ?? 0) > 0) return undefined
  const { key, operator, values = [] } = only
  return key === 'metadata.name' && operator === 'In' && values.length === 1 ? values[0] : undefined
}

const runsOn = (nodes: readonly string[] = [], node: string | undefined): boolean =>
  node !== undefined && nodes.length === 1 && nodes[0] === node && isDns1123Subdomain(node).length === 0
