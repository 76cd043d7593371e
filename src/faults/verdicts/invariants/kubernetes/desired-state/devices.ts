/** The scheduler gives a pod's claims free devices of their class, on the pod's node. A class selects at most one attribute, `app`. */
import type { Node, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import type { Device, DeviceClass, ResourceClaim, ResourceSlice } from '../../../../../kubernetes/api/types/resource-v1.js'
import { allows } from './fit.js'
import type { History } from './history.js'
import { isTerminating, nameOf, unless } from './rule.js'

const kinds = { claim: 'resource.k8s.io/ResourceClaim', class: 'resource.k8s.io/DeviceClass', slice: 'resource.k8s.io/ResourceSlice' }

const devicesOf = ({ status }: ResourceClaim): string[] =>
  status?.allocation?.devices?.results?.map((one) => `${one.pool}/${one.device}`) ?? []
const isReserved = ({ status }: ResourceClaim, pod: Pod): boolean =>
  status?.reservedFor?.some(({ uid }) => uid === pod.metadata.uid) ?? false

function isOfClass({ attributes }: Device, { spec }: DeviceClass): boolean {
  return (spec.selectors ?? []).every(({ cel }) => cel?.expression.endsWith(`"${attributes?.['app']?.string}"`))
}

const reaches = (node: Node, { status }: ResourceClaim): boolean => allows(status?.allocation?.nodeSelector, node)

/** A claim that its template has not produced yet has the name ''. */
function claimNamesOf({ spec, status }: Pod): string[] {
  const generated = (name: string): string => status?.resourceClaimStatuses?.find((one) => one.name === name)?.resourceClaimName ?? ''
  return (spec?.resourceClaims ?? []).map(({ name, resourceClaimName }) => resourceClaimName ?? generated(name))
}

const withExtended = (pod: Pod): string[] => [
  ...claimNamesOf(pod),
  ...[pod.status?.extendedResourceClaimStatus?.resourceClaimName ?? []].flat(),
]

/** The ways to meet the claim's first request. */
function choicesOf({ spec }: ResourceClaim): { readonly deviceClassName: string; readonly count?: number | bigint | undefined }[] {
  const { exactly, firstAvailable = [] } = spec.devices?.requests?.[0] ?? {}
  return exactly ? [exactly] : [...firstAvailable]
}

function extendedRequestsOf({ spec }: Pod): [name: string, amount: string][] {
  return (spec?.containers ?? [])
    .flatMap(({ resources }) => Object.entries(resources?.requests ?? {}))
    .filter(([name]) => name.includes('/'))
}

/** Whether the kubelet must accept all of the pod's claims. */
export function hasDevices(pod: Pod, cluster: History): boolean {
  const claims = withExtended(pod).map((name) => cluster.get<ResourceClaim>(kinds.claim, pod.metadata.namespace, name))
  return claims.every((claim) => claim && isReserved(claim, pod) && cluster.lifeOf(claim).keeps(({ metadata }) => metadata.ownerReferences))
}

/** Whether the node certainly has the devices that the pod needs. */
export function offersDevices(node: Node, pod: Pod, cluster: History): boolean {
  const used = cluster.all<ResourceClaim>(kinds.claim).flatMap(devicesOf)
  const free = cluster
    .all<ResourceSlice>(kinds.slice)
    .filter(({ spec }) => spec.allNodes || spec.nodeName === nameOf(node))
    .flatMap(({ spec }) => (spec.devices ?? []).filter(({ name }) => !used.includes(`${spec.pool.name}/${name}`)))
  const hasFree = (one: DeviceClass | undefined, count: unknown = 1): boolean =>
    one !== undefined && free.filter((device) => isOfClass(device, one)).length >= Number(count)
  const classNamed = (name: string): DeviceClass | undefined => cluster.get(kinds.class, undefined, name)
  const isUsable = (name: string): boolean => {
    const claim = cluster.get<ResourceClaim>(kinds.claim, pod.metadata.namespace, name)
    if (!claim || isTerminating(claim) || !cluster.lifeOf(claim).keeps(({ metadata }) => metadata.ownerReferences)) return false
    if (claim.status?.allocation) return reaches(node, claim)
    const choices = choicesOf(claim)
    return (
      choices.every((one) => classNamed(one.deviceClassName)) && choices.some((one) => hasFree(classNamed(one.deviceClassName), one.count))
    )
  }
  const isBacked = ([resource, amount]: readonly [string, string]): boolean => {
    const classes = cluster.all<DeviceClass>(kinds.class).filter(({ spec }) => spec.extendedResourceName === resource)
    return classes.length > 0 && classes.every((one) => hasFree(one, amount))
  }
  const names = claimNamesOf(pod)
  const extended = extendedRequestsOf(pod)
  return names.length + extended.length <= 1 && names.every(isUsable) && extended.every(isBacked)
}

/** Checks the write that binds a pod. */
export function* missingDevices(pod: Pod, node: Node, cluster: History): Iterable<string> {
  const claims = cluster.lives<ResourceClaim>(kinds.claim).flatMap(({ versions }) => versions)
  for (const name of withExtended(pod))
    if (!claims.some((claim) => nameOf(claim) === name && claim.status?.allocation && isReserved(claim, pod) && reaches(node, claim)))
      yield `is bound, but its claim ${name} has no devices for it on ${nameOf(node)}`
  if (extendedRequestsOf(pod).length > 0 && !pod.status?.extendedResourceClaimStatus)
    yield 'is bound without a claim for its extended resources'
}

/** Checks the write that allocates a claim. As upstream, the write of a scheduler that has crashed can arrive late and take a used device. */
export function* wrongAllocation(claim: ResourceClaim, before: ResourceClaim | undefined, cluster: History): Iterable<string> {
  const own = devicesOf(claim)
  if (!claim.status?.allocation || before?.status?.allocation) return
  const others = cluster.all<ResourceClaim>(kinds.claim).filter((other) => other !== claim)
  const offered = cluster.lives<ResourceSlice>(kinds.slice).flatMap(({ versions }) => versions)
  const classes = cluster.lives<DeviceClass>(kinds.class).flatMap(({ versions }) => versions)
  const isOffered = (id: string, className: string): boolean =>
    offered.some(({ spec }) =>
      spec.devices?.some(
        (one) => `${spec.pool.name}/${one.name}` === id && classes.some((to) => nameOf(to) === className && isOfClass(one, to)),
      ),
    )
  yield* unless({
    'has a device of another claim': !cluster.isCalm(claim) || !others.flatMap(devicesOf).some((id) => own.includes(id)),
    'has devices that it has not requested':
      (claim.spec.devices?.requests?.length ?? 0) > 1 ||
      choicesOf(claim).some(
        ({ deviceClassName, count = 1 }) => new Set(own).size === Number(count) && own.every((id) => isOffered(id, deviceClassName)),
      ),
    'is allocated without a finalizer': claim.metadata.finalizers?.includes('resource.kubernetes.io/delete-protection'),
  })
}
