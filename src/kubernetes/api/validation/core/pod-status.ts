/** Validates updates of a Pod's status. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import { grouped } from '../../../../base/lists.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import type {
  Container,
  ContainerStatus,
  Pod,
  PodCondition,
  PodExtendedResourceClaimStatus,
  PodResourceClaimStatus,
  PodSpec,
  PodStatus,
  ResourceStatus,
} from '../../types/core-v1.js'
import {
  dnsLabel,
  dnsSubdomain,
  each,
  immutable,
  inRange,
  oneOf,
  optionalString,
  qualifiedName,
  validateKubeFinalizers,
} from '../checks.js'
import { duplicate, type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../field-path.js'
import { parseIp, validateLegacyIp } from '../ip.js'
import { isDns1123Subdomain } from '../names.js'
import { hasStrictIps } from '../strict-ips.js'
import { validatePodAnnotationsUpdate } from './pod-annotations.js'
import { podValidationOptions } from './pod-rules.js'

const status = field('status')
const idMax = 2147483647
const lists = ['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses'] as const

export function validatePodStatusUpdate(pod: Pod, old: Pod, _warn: unknown, gates: Gates): FieldError[] {
  const spec = pod.spec ?? { containers: [] }
  const previous = old.spec ?? { containers: [] }
  const current = pod.status ?? {}
  const oldStatus = old.status ?? {}
  const generation = current.observedGeneration ?? 0
  return [
    ...validateKubeFinalizers(pod.metadata),
    ...validatePodAnnotationsUpdate(pod, old, field('metadata', 'annotations'), podValidationOptions(previous, old.metadata, gates, true)),
    ...each(current.conditions, status.child('conditions'), validateCondition),
    ...(spec.nodeName === previous.nodeName ? [] : [forbiddenField(status.child('nodeName'), 'may not be changed directly')]),
    ...validateNominatedNode(current, oldStatus, previous, gates),
    ...(generation < 0 ? [invalid(status.child('observedGeneration'), generation, 'must be a non-negative integer')] : []),
    ...immutable(current.qosClass ?? '', oldStatus.qosClass ?? '', status.child('qosClass')),
    ...validateStateTransitions(current, oldStatus, previous),
    ...validateClaimStatuses(current.resourceClaimStatuses, spec, status.child('resourceClaimStatuses')),
    ...validateExtendedClaim(current.extendedResourceClaimStatus, spec, status.child('extendedResourceClaimStatus')),
    ...validateAddresses(current.podIPs, oldStatus.podIPs, status.child('podIPs'), gates),
    ...(current.hostIPs?.length && current.hostIPs[0]?.ip !== current.hostIP
      ? [invalid(status.child('hostIPs').index(0).child('ip'), current.hostIPs[0]?.ip ?? '', 'must be equal to `hostIP`')]
      : []),
    ...validateAddresses(current.hostIPs, oldStatus.hostIPs, status.child('hostIPs'), gates),
    ...lists.flatMap((list) =>
      each(current[list], status.child(list), ({ user }, at) =>
        validateContainerUser(user, at.child('user', 'linux'), gates, spec.os?.name),
      ),
    ),
    ...validateAllocatedResources(current.containerStatuses, spec.containers, status.child('containerStatuses')),
    ...validateAllocatedResources(current.initContainerStatuses, spec.initContainers, status.child('initContainerStatuses')),
    ...each(current.ephemeralContainerStatuses, status.child('ephemeralContainerStatuses'), ({ allocatedResourcesStatus: list }, at) =>
      list?.length ? [forbiddenField(at.child('allocatedResourcesStatus'), 'must not be specified in container status')] : [],
    ),
  ]
}

const systemConditions = ['PodScheduled', 'Ready', 'Initialized']

function validateCondition({ type = '', observedGeneration = 0 }: PodCondition, path: FieldPath): FieldError[] {
  return [
    ...(observedGeneration < 0 ? [invalid(path.child('observedGeneration'), observedGeneration, 'must be a non-negative integer')] : []),
    ...(systemConditions.includes(type) ? [] : qualifiedName(type, path.child('Type'))),
  ]
}

function validateNominatedNode(current: PodStatus, oldStatus: PodStatus, previous: PodSpec, gates: Gates): FieldError[] {
  const name = current.nominatedNodeName ?? ''
  if (name === (oldStatus.nominatedNodeName ?? '') || name === '') return []
  const at = status.child('nominatedNodeName')
  return [
    ...optionalString(name, at, isDns1123Subdomain),
    ...(previous.nodeName && isGateOn('ClearingNominatedNodeNameAfterBinding', gates)
      ? [forbiddenField(at, 'may not be set on pods that are already bound to a node')]
      : []),
  ]
}

/** A terminated container must stay terminated unless its restart policy allows a restart. */
function validateStateTransitions(current: PodStatus, oldStatus: PodStatus, spec: PodSpec): FieldError[] {
  const mayRestart = (policy: string | undefined, exitCode: number): boolean =>
    policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0)
  const containers = new Map(spec.containers.map((container) => [container.name, container]))
  const sidecars = new Set(spec.initContainers?.filter(({ restartPolicy }) => restartPolicy === 'Always').map(({ name }) => name))
  const main = (name: string, exitCode: number): boolean => {
    const container = containers.get(name)
    if (
      container?.restartPolicyRules?.some(
        ({ exitCodes }) => (exitCodes?.values ?? []).includes(exitCode) === (exitCodes?.operator === 'In'),
      )
    )
      return true
    return mayRestart(container?.restartPolicy ?? spec.restartPolicy, exitCode)
  }
  const init = (name: string, exitCode: number): boolean => mayRestart(spec.restartPolicy, exitCode) || sidecars.has(name)
  return [
    ...validateStaysTerminated(current.containerStatuses, oldStatus.containerStatuses, status.child('containerStatuses'), main),
    ...validateStaysTerminated(current.initContainerStatuses, oldStatus.initContainerStatuses, status.child('initContainerStatuses'), init),
    ...validateStaysTerminated(
      current.ephemeralContainerStatuses,
      oldStatus.ephemeralContainerStatuses,
      status.child('ephemeralContainerStatuses'),
      () => false,
    ),
  ]
}

type Statuses = readonly ContainerStatus[] | undefined

function validateStaysTerminated(
  current: Statuses,
  oldStatus: Statuses,
  path: FieldPath,
  allowed: (name: string, exitCode: number) => boolean,
): FieldError[] {
  const unterminated = grouped(
    (current ?? []).filter(({ state }) => !state?.terminated),
    ({ name }) => name,
  )
  return each(oldStatus, path, ({ name, state }, at) => {
    if (!state?.terminated || allowed(name, state.terminated.exitCode ?? 0)) return []
    return (unterminated.get(name) ?? []).map(() => forbiddenField(at.child('state'), 'may not be transitioned to non-terminated state'))
  })
}

function validateClaimStatuses(
  list: readonly PodResourceClaimStatus[] | undefined,
  { resourceClaims = [] }: PodSpec,
  path: FieldPath,
): FieldError[] {
  const declared = new Set(resourceClaims.map(({ name }) => name))
  const seen = new Set<string>()
  return each(list, path, ({ name = '', resourceClaimName: claim }, at) => {
    const errors: FieldError[] = []
    if (!declared.has(name)) errors.push(invalid(at.child('name'), name, 'must match the name of an entry in `spec.resourceClaims`'))
    if (seen.has(name)) errors.push(duplicate(at.child('name'), name))
    seen.add(name)
    return claim === undefined ? errors : [...errors, ...dnsSubdomain(claim, at.child('name'))]
  })
}

function validateExtendedClaim(claim: PodExtendedResourceClaimStatus | undefined, spec: PodSpec, path: FieldPath): FieldError[] {
  if (!claim) return []
  const containers = new Map([...(spec.initContainers ?? []), ...spec.containers].map((container) => [container.name, container]))
  const seen = new Set<string>()
  const errors = claim.requestMappings?.length ? [] : [required(path.child('requestMappings'), 'at least one request mapping is required')]
  errors.push(
    ...each(claim.requestMappings, path.child('requestMappings'), ({ containerName, resourceName, requestName }, at) => {
      const fieldErrors: FieldError[] = []
      const container = containers.get(containerName)
      if (!container)
        fieldErrors.push(
          invalid(
            at.child('containerName'),
            containerName,
            'must match the name of an entry in spec.initContainers.name or spec.containers.name',
          ),
        )
      else if (container.resources?.requests?.[resourceName] === undefined) {
        const text =
          'must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests'
        fieldErrors.push(invalid(at.child('resourceName'), resourceName, text))
      }
      fieldErrors.push(...dnsLabel(requestName ?? '', path.child('requestName')))
      const key = JSON.stringify([containerName, resourceName])
      if (seen.has(key))
        fieldErrors.push(duplicate(at.child('containerName'), containerName), duplicate(at.child('resourceName'), resourceName))
      seen.add(key)
      return fieldErrors
    }),
  )
  const name = claim.resourceClaimName
  return [...errors, ...(name ? dnsSubdomain(name, path.child('resourceClaimName')) : [required(path.child('resourceClaimName'))])]
}

type Addresses = readonly { readonly ip: string }[] | undefined

/** Allows at most one address of each IP family. */
function validateAddresses(list: Addresses, old: Addresses, path: FieldPath, gates: Gates): FieldError[] {
  const known = new Set((old ?? []).map(({ ip }) => ip))
  const errors = each(list, path, ({ ip }, at) => validateLegacyIp(at, ip ?? '', known, hasStrictIps(gates)))
  const families = (list ?? []).map(({ ip }) => parseIp(ip ?? '')?.family)
  if (families.length < 2 || (families.length === 2 && new Set(families).size === 2)) return errors
  return [
    ...errors,
    invalid(
      path,
      (list ?? []).map(({ ip }) => ({ IP: ip })),
      'may specify no more than one IP for each IP family',
    ),
  ]
}

function validateContainerUser(user: ContainerStatus['user'], path: FieldPath, { kubernetesVersion }: Gates, os = 'linux'): FieldError[] {
  const linux = user?.linux
  if (!linux) return []
  if (os === 'windows') return [forbiddenField(path, 'cannot be set for a windows pod')]
  return [
    ...inRange(linux.uid ?? 0, path.child('uid'), 0, minorOf(kubernetesVersion) < 37 ? idMax : 2 ** 32 - 1),
    ...inRange(linux.gid ?? 0, path.child('gid'), 0, idMax),
    ...each(linux.supplementalGroups, path.child('supplementalGroups'), (id, at) => inRange(id, at, 0, idMax)),
  ]
}

function validateAllocatedResources(
  statuses: readonly ContainerStatus[] | undefined,
  containers: readonly Container[] = [],
  path: FieldPath,
): FieldError[] {
  const requestsByContainer = new Map(containers.map((container) => [container.name, requestedBy(container)]))
  return each(statuses, path, ({ name, allocatedResourcesStatus: list }, statusPath) =>
    each(list, statusPath.child('allocatedResourcesStatus'), (resource, at) => [
      ...(requestsByContainer.get(name)?.has(resource.name) === false
        ? [invalid(at.child('name'), resource.name, notRequestedMessage(resource.name))]
        : []),
      ...validateHealth(resource, at.child('resources')),
    ]),
  )
}

const requestedBy = ({ resources }: Container): Set<string> =>
  new Set([
    ...Object.keys(resources?.requests ?? {}),
    ...(resources?.claims ?? []).map(({ name, request }) => `claim:${name}${request ? `/${request}` : ''}`),
  ])

const notRequestedMessage = (name: string): string =>
  name.startsWith('claim:')
    ? "must match one of the container's resource claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty"
    : "must match one of the container's resource requests"

function validateHealth({ resources }: ResourceStatus, path: FieldPath): FieldError[] {
  const seen = new Set<string>()
  return each(resources, path, ({ resourceID: id, health: state }, at) => {
    const errors = oneOf(state, at.child('health'), ['Healthy', 'Unhealthy', 'Unknown'])
    if (seen.has(id)) errors.push(duplicate(at.child('resourceID'), id))
    seen.add(id)
    return errors
  })
}
