/**
 * Validates the PodSpec of a Pod or a template (ValidatePodSpec), in upstream's order. Its parts are validated in container.ts, volumes.ts,
 * scheduling.ts, security-context.ts, resources.ts and pod-os.ts. pod-rules.ts has the exceptions for updates.
 */

import type { Gates } from '../../gates/history.js'
import type { ObjectMeta } from '../../meta/object.js'
import type { PodDNSConfig, PodSpec, PodTemplateSpec } from '../../types/core-v1.js'
import { dnsLabel, dnsSubdomain, each, inRange, optionalString, qualifiedName, requiredOneOf, validateString } from '../checks.js'
import {
  duplicate,
  errorsOf,
  type FieldError,
  type FieldPath,
  forbiddenField,
  invalid,
  notFoundValue,
  required,
  tooLong,
} from '../field-path.js'
import { validateLegacyIp } from '../ip.js'
import { byteLength, isDns1123Label, isDns1123Subdomain, isDns1123SubdomainWithUnderscore } from '../names.js'
import { validateAnnotations, validateLabels } from '../object-meta.js'
import { hasStrictIps } from '../strict-ips.js'
import { type PodContext, validateEphemeralContainers, validateInitContainers, validateMainContainers } from './container.js'
import { validatePodAnnotations, validateProfilesMatchAnnotations } from './pod-annotations.js'
import { validatePodOs, validateWindowsHostProcess } from './pod-os.js'
import { validatePodLevelResources } from './pod-resources.js'
import { containersOf, type PodValidationOptions, templateValidationOptions } from './pod-rules.js'
import { validateContainerResources } from './resources.js'
import { validateAffinity, validateSchedulingGates, validateTolerations, validateTopologySpread } from './scheduling.js'
import { validatePodSecurityContext } from './security-context.js'
import { validateVolumes } from './volumes.js'

const int32Max = 2147483647

/** `meta` is the Pod's metadata, or undefined for a template. */
export function validatePodSpec(spec: PodSpec, path: FieldPath, meta: ObjectMeta | undefined, options: PodValidationOptions): FieldError[] {
  const found = validateVolumes(spec, path.child('volumes'), meta, options)
  const claims = new Set((spec.resourceClaims ?? []).map(({ name }) => name).filter(Boolean))
  const context: PodContext = { spec, volumes: found.known, claims, rules: options }
  const at = (name: string): FieldPath => path.child(name)
  return [
    ...(spec.terminationGracePeriodSeconds === undefined ? [required(at('terminationGracePeriodSeconds'))] : []),
    ...found.errors,
    ...validateResourceClaims(spec, at('resourceClaims'), meta),
    ...validateMainContainers(at('containers'), context),
    ...validateInitContainers(at('initContainers'), context),
    ...validateEphemeralContainers(at('ephemeralContainers'), context),
    ...validatePodLevelResources(spec, at('resources'), { claims, allowIndivisibleHugePages: options.allowIndivisibleHugePages }),
    ...validateHostNetworkPorts(spec, at('containers'), options),
    ...requiredOneOf(spec.restartPolicy, at('restartPolicy'), ['Always', 'OnFailure', 'Never']),
    ...requiredOneOf(spec.dnsPolicy, at('dnsPolicy'), ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None']),
    ...validateLabels(spec.nodeSelector, at('nodeSelector')),
    ...validatePodSecurityContext(spec, at('securityContext'), options.allowHostNamespaceSysctls),
    ...validateAffinity(spec.affinity, at('affinity'), options),
    ...validateDnsConfig(spec, at('dnsConfig'), options.gates),
    ...each(spec.readinessGates, at('readinessGates'), ({ conditionType = '' }, gate) =>
      qualifiedName(conditionType, gate.child('conditionType')),
    ),
    ...validateSchedulingGates(spec.schedulingGates, at('schedulingGates')),
    ...validateTopologySpread(spec.topologySpreadConstraints, at('topologySpreadConstraints'), options),
    ...validateWindowsHostProcess(spec, path),
    ...validateUserNamespace(spec, path, options),
    ...validateHostnameOverride(spec, at('hostnameOverride')),
    ...validateNames(spec, path, options.gates),
    ...(spec.overhead
      ? validateContainerResources({ limits: spec.overhead }, at('overhead'), {
          claims: new Set(),
          allowIndivisibleHugePages: options.allowIndivisibleHugePages,
        })
      : []),
    ...validatePodOs(spec, path),
    ...validateSchedulingGroup(spec.schedulingGroup, at('schedulingGroup')),
    ...validateFileKeyVolumes(spec, path),
  ]
}

/** Validates the names of referenced objects and of the host, and the fields that upstream checks between them. */
function validateNames(spec: PodSpec, path: FieldPath, gates: Gates): FieldError[] {
  const { activeDeadlineSeconds: deadline, runtimeClassName, preemptionPolicy } = spec
  const at = (name: string): FieldPath => path.child(name)
  return [
    ...optionalString(spec.serviceAccountName, at('serviceAccountName'), isDns1123Subdomain),
    ...optionalString(spec.nodeName, at('nodeName'), isDns1123Subdomain),
    ...(deadline === undefined ? [] : inRange(deadline, at('activeDeadlineSeconds'), 1, int32Max)),
    ...optionalString(spec.hostname, at('hostname'), isDns1123Label),
    ...optionalString(spec.subdomain, at('subdomain'), isDns1123Label),
    ...validateTolerations(spec.tolerations, at('tolerations')),
    ...each(spec.hostAliases, at('hostAliases'), ({ ip, hostnames }, itemPath) => [
      ...validateLegacyIp(itemPath.child('ip'), ip ?? '', undefined, hasStrictIps(gates)),
      ...each(hostnames, itemPath.child('hostnames'), dnsSubdomain),
    ]),
    ...optionalString(spec.priorityClassName, at('priorityClassName'), isDns1123Subdomain),
    ...(runtimeClassName === undefined ? [] : dnsSubdomain(runtimeClassName, at('runtimeClassName'))),
    ...(preemptionPolicy === undefined ? [] : requiredOneOf(preemptionPolicy, at('preemptionPolicy'), ['PreemptLowerPriority', 'Never'])),
  ]
}

/** Validates the template's labels and annotations. */
export function validatePodTemplateMeta(
  template: PodTemplateSpec | undefined,
  path: FieldPath,
  old: PodTemplateSpec | undefined,
  gates: Gates,
): FieldError[] {
  const { metadata = {}, spec = { containers: [] } } = template ?? {}
  return [
    ...validateLabels(metadata.labels, path.child('labels')),
    ...validateAnnotations(metadata.annotations, path.child('annotations')),
    ...validatePodAnnotations(metadata.annotations, spec, path.child('annotations'), templateValidationOptions(old, gates)),
  ]
}

/** Validates a workload's Pod template (ValidatePodTemplateSpec). `old` is the template before an update. */
export function validatePodTemplateSpec(
  template: PodTemplateSpec | undefined,
  path: FieldPath,
  old: PodTemplateSpec | undefined,
  gates: Gates,
): FieldError[] {
  const { metadata = {}, spec = { containers: [] } } = template ?? {}
  return [
    ...validatePodTemplateMeta(template, path, old, gates),
    ...validatePodSpec(spec, path.child('spec'), undefined, templateValidationOptions(old, gates)),
    ...validateProfilesMatchAnnotations(metadata.annotations, spec, path.child('spec')),
    ...(spec.ephemeralContainers?.length
      ? [forbiddenField(path.child('spec', 'ephemeralContainers'), 'ephemeral containers not allowed in pod template')]
      : []),
  ]
}

function validateResourceClaims(spec: PodSpec, path: FieldPath, meta: ObjectMeta | undefined): FieldError[] {
  const isStatic = meta?.annotations?.['kubernetes.io/config.mirror'] !== undefined
  const seen = new Set<string>()
  return each(spec.resourceClaims, path, (claim, at) => {
    const { name, resourceClaimName: own, resourceClaimTemplateName: template } = claim
    if (isStatic) return [{ reason: 'FieldValueForbidden', field: '', detail: 'Forbidden: static pods do not support resource claims' }]
    const errors: FieldError[] = []
    if (!name) errors.push(required(at.child('name')))
    else if (seen.has(name)) errors.push(duplicate(at.child('name'), name))
    else errors.push(...dnsLabel(name, at.child('name')))
    if (name) seen.add(name)
    const value = { Name: name ?? '', ResourceClaimName: own ?? null, ResourceClaimTemplateName: template ?? null }
    if (own !== undefined && template !== undefined)
      errors.push(invalid(at, value, 'at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified'))
    if (own === undefined && template === undefined)
      errors.push(invalid(at, value, 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`'))
    if (own !== undefined) errors.push(...dnsSubdomain(own, at.child('resourceClaimName')))
    if (template !== undefined) errors.push(...dnsSubdomain(template, at.child('resourceClaimTemplateName')))
    return errors
  })
}

function validateSchedulingGroup(group: PodSpec['schedulingGroup'], path: FieldPath): FieldError[] {
  if (!group) return []
  const at = path.child('podGroupName')
  const { podGroupName: name } = group
  return name === undefined ? [invalid(at, null, 'must specify one of: `podGroupName`')] : dnsSubdomain(name, at)
}

/** With hostNetwork, hostPort must equal containerPort. A template may leave hostPort unset. */
function validateHostNetworkPorts({ hostNetwork, containers }: PodSpec, path: FieldPath, { isPod }: PodValidationOptions): FieldError[] {
  if (!hostNetwork) return []
  return each(containers, path, ({ ports }, at) =>
    each(ports, at.child('ports'), ({ hostPort = 0, containerPort = 0 }, itemPath) =>
      (isPod || hostPort !== 0) && hostPort !== containerPort
        ? [invalid(itemPath.child('hostPort'), hostPort, 'must match `containerPort` when `hostNetwork` is true')]
        : [],
    ),
  )
}

const nameserversMax = 3
const searchPathsMax = 32
const searchListBytesMax = 2048

function validateDnsConfig({ dnsConfig: config, dnsPolicy }: PodSpec, path: FieldPath, gates: Gates): FieldError[] {
  if (dnsPolicy === 'None') {
    if (!config) return [required(path, 'must provide `dnsConfig` when `dnsPolicy` is None')]
    if (!config.nameservers?.length)
      return [required(path.child('nameservers'), 'must provide at least one DNS nameserver when `dnsPolicy` is None')]
  }
  return config ? validateDnsParts(config, path, gates) : []
}

function validateDnsParts({ nameservers = [], searches = [], options }: PodDNSConfig, path: FieldPath, gates: Gates): FieldError[] {
  const servers = path.child('nameservers')
  const list = path.child('searches')
  const errors: FieldError[] = []
  if (nameservers.length > nameserversMax)
    errors.push(invalid(servers, nameservers, `must not have more than ${nameserversMax} nameservers`))
  errors.push(...each(nameservers, servers, (ip, at) => validateLegacyIp(at, ip, undefined, hasStrictIps(gates))))
  if (searches.length > searchPathsMax) errors.push(invalid(list, searches, `must not have more than ${searchPathsMax} search paths`))
  if (byteLength(searches.join(' ')) > searchListBytesMax)
    errors.push(invalid(list, searches, `must not have more than ${searchListBytesMax} characters (including spaces) in the search list`))
  errors.push(
    ...each(searches, list, (search, at) =>
      search === '.' ? [] : validateString(search.replace(/\.$/, ''), at, isDns1123SubdomainWithUnderscore),
    ),
  )
  return [...errors, ...each(options, path.child('options'), ({ name }, at) => (name ? [] : [required(at, 'must not be empty')]))]
}

/** A Pod with a user namespace may not share the node's network, PID or IPC namespace, or use block devices. */
function validateUserNamespace(spec: PodSpec, path: FieldPath, { allowUserNamespaceVolumeDevices }: PodValidationOptions): FieldError[] {
  if (spec.hostUsers !== false) return []
  const forbid = (at: FieldPath): FieldError => forbiddenField(at, 'when `hostUsers` is false')
  const errors: FieldError[] = []
  if (spec.hostNetwork) errors.push(forbid(path.child('hostNetwork')))
  if (spec.hostPID) errors.push(forbid(path.child('HostPID')))
  if (spec.hostIPC) errors.push(forbid(path.child('HostIPC')))
  if (allowUserNamespaceVolumeDevices) return errors
  for (const { container, list, i } of containersOf(spec))
    if (container.volumeDevices?.length) errors.push(forbid(path.child(list).index(i).child('volumeDevices')))
  return errors
}

const hostnameBytesMax = 64

function validateHostnameOverride({ hostnameOverride: name, setHostnameAsFQDN, hostNetwork }: PodSpec, path: FieldPath): FieldError[] {
  if (name === undefined) return []
  return [
    ...(setHostnameAsFQDN ? [forbiddenField(path, 'may not be specified when setHostnameAsFQDN is true')] : []),
    ...(hostNetwork ? [forbiddenField(path, 'may not be specified when hostNetwork is true')] : []),
    ...(byteLength(name) > hostnameBytesMax ? [tooLong(path, hostnameBytesMax)] : []),
    ...dnsSubdomain(name, path),
  ]
}

/** An environment variable's fileKeyRef must refer to an emptyDir volume. */
function validateFileKeyVolumes(spec: PodSpec, path: FieldPath): FieldError[] {
  const known = new Map((spec.volumes ?? []).map((volume) => [volume.name, volume]))
  return errorsOf(containersOf(spec), ({ container, list, i }) =>
    each(container.env, path.child(list).index(i).child('env'), ({ valueFrom }, at) => {
      if (!valueFrom?.fileKeyRef) return []
      const name = valueFrom.fileKeyRef.volumeName ?? ''
      const fieldPath = at.child('valueFrom', 'fileKeyRef', 'volumeName')
      const volume = known.get(name)
      if (!volume) return [notFoundValue(fieldPath, name)]
      return volume.emptyDir ? [] : [invalid(fieldPath, name, 'referenced volume must be of type emptyDir')]
    }),
  )
}
